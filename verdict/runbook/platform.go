package runbook

import "runtime"

// RepairsInPlace reports whether this machine can change a log directory. Windows cannot lock one, so the steps there
// lead to patches, which are applied on the brokers. It is a variable so that tests on Linux can cover both cases.
var RepairsInPlace = runtime.GOOS != "windows"
