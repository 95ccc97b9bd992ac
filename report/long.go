package report

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
)

// longValue is the size in bytes from which a key or value is written in chunks. The encoder would hold several copies
// of its text, and one record may be 64 MiB.
const longValue = 1 << 20

// longValues replaces large values with a random placeholder while a line is encoded. The chance that record data
// matches the placeholder is 1 in 2^192.
type longValues struct {
	mark []byte // 24 bytes: 32 characters in base64, and no padding
	list [][]byte
}

// value returns b for use as a field of a line, or the placeholder if b is large.
func (l *longValues) value(b *[]byte) *[]byte {
	if len(*b) < longValue {
		return b
	}
	if l.mark == nil {
		l.mark = make([]byte, 24)
		rand.Read(l.mark) // never fails
	}
	l.list = append(l.list, *b)
	return &l.mark
}

// write writes a line, replacing each placeholder with its value.
func (l *longValues) write(line []byte, write func([]byte)) {
	mark := base64.StdEncoding.AppendEncode(nil, l.mark)
	const chunk = 48 << 10 // a multiple of 3
	text := make([]byte, 0, base64.StdEncoding.EncodedLen(chunk))
	for _, b := range l.list {
		before, after, _ := bytes.Cut(line, mark)
		write(before)
		for len(b) > 0 {
			n := min(len(b), chunk)
			write(base64.StdEncoding.AppendEncode(text, b[:n]))
			b = b[n:]
		}
		line = after
	}
	write(line)
	l.list = l.list[:0]
}
