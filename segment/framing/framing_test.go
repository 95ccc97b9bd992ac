package framing

import (
	"encoding/binary"
	"math"
	"testing"
)

func TestNextStopsWhereKafkaDoes(t *testing.T) {
	for _, c := range []struct {
		length int32
		end    int64
		want   error
	}{{14, 26, nil}, {14, 25, ErrEnd}, {13, 26, ErrLength}, {0, 17, ErrEnd}, {0, 18, ErrLength}, {math.MinInt32, 26, ErrLength}, {math.MaxInt32, 26, ErrEnd}} {
		log := make([]byte, c.end)
		binary.BigEndian.PutUint32(log[8:], uint32(c.length))
		e, err := Next(func(pos, n int64) ([]byte, error) { return log[pos : pos+n], nil }, 0, c.end)
		if err != c.want || err != ErrEnd && e.Length() != c.length {
			t.Errorf("length %d in %d bytes: %+v, %v; want %v", c.length, c.end, e, err, c.want)
		}
	}
}
