//go:build !unix

package budget

import "math"

func systemLimits() (files, data int64) { return math.MaxInt64, math.MaxInt64 }
