package cli

import (
	"errors"
	"math"
	"strconv"

	"kafsck/internal/parse"
)

// batchSizeFlag is --max-batch-size, in bytes; 0 is the default.
type batchSizeFlag int32

func (f *batchSizeFlag) String() string { return strconv.Itoa(int(*f)) }
func (f *batchSizeFlag) Type() string   { return "SIZE" }

func (f *batchSizeFlag) Set(s string) error {
	n, err := parse.Size(s)
	if err != nil || n < 1 || n > math.MaxInt32 {
		return errors.New("want a size below 2GiB, such as 256MiB")
	}
	*f = batchSizeFlag(n)
	return nil
}
