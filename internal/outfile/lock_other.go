//go:build !(linux || darwin || freebsd)

package outfile

import "os"

func lockedByOther(*os.File) bool { return false }
