package registry

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
)

// These limits apply to one key or value. The output needs its own limit, because a few bytes of
// input can claim any number of empty items. That limit grows with the input, so that the time for a log does too.
const (
	maxPayload   = 4 << 20
	minOutput    = 64 << 10
	maxExpansion = 1000 // further bytes of output for each byte of input
	maxOutput    = 32 << 20
	maxDepth     = 100
	maxDecimal   = 1000 // for both the bytes and the scale of a decimal
)

var (
	errTooDeep  = fmt.Errorf("nested deeper than the limit of %d levels", maxDepth)
	errTooLarge = fmt.Errorf("expands beyond the limit of %d KiB plus %d times its size, or of %d MiB", minOutput>>10, maxExpansion, maxOutput>>20)
)

// output builds JSON with the fields in the order of their schema.
type output struct {
	bytes.Buffer
	limit   int // in bytes
	encoder *json.Encoder
}

// check enforces the limits before each value.
func (o *output) check(depth int) error {
	switch {
	case depth > maxDepth:
		return errTooDeep
	case o.Len() > o.limit:
		return errTooLarge
	}
	return nil
}

// next starts an element of an array or object.
func (o *output) next() {
	if last := o.Bytes()[o.Len()-1]; last != '[' && last != '{' {
		o.WriteByte(',')
	}
}

func (o *output) field(name string) {
	o.next()
	o.scalar(name)
	o.WriteByte(':')
}

// scalar writes a boolean, a number, a string, or bytes in base64.
func (o *output) scalar(v any) {
	var f float64
	switch v := v.(type) {
	case float32:
		f = float64(v)
	case float64:
		f = v
	}
	switch {
	case math.IsNaN(f):
		v = "NaN"
	case math.IsInf(f, 1):
		v = "Infinity"
	case math.IsInf(f, -1):
		v = "-Infinity"
	}
	if o.encoder == nil {
		o.encoder = json.NewEncoder(&o.Buffer)
		o.encoder.SetEscapeHTML(false)
	}
	if o.encoder.Encode(v) == nil {
		o.Truncate(o.Len() - 1) // the encoder's newline
	}
}

// decimal writes a big-endian two's complement integer, divided by 10^scale, as an exact number.
func (o *output) decimal(unscaled []byte, scale int) error {
	if len(unscaled) > maxDecimal || scale > maxDecimal || scale < -maxDecimal {
		return fmt.Errorf("a decimal of %d bytes with scale %d; size and scale may each be at most %d", len(unscaled), scale, maxDecimal)
	}
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
	}
	exact, _ := new(big.Rat).SetString(fmt.Sprintf("%de%d", n, -scale))
	o.WriteString(exact.FloatString(max(scale, 0)))
	return nil
}
