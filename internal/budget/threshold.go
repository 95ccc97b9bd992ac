// This file has the switch that makes small logs behave like large ones. It is for sizes above which kafsck
// works in another way, such as in pages or through a temporary file, and has to give the same answer.

package budget

import (
	"os"
)

// TinyVariable names the environment variable that makes every threshold tiny. It is read when the program starts.
const TinyVariable = "KAFSCK_TINY_THRESHOLDS"

var useTiny = os.Getenv(TinyVariable) != ""

// Threshold returns the value of a threshold.
func Threshold[T int | int64](normal, tiny T) T {
	if useTiny {
		return tiny
	}
	return normal
}
