// Package textfile reads text files in the forms in which users supply them: compressed, with a
// byte order mark, or in UTF-16, which a redirection in Windows PowerShell writes.
package textfile

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding/unicode"

	"kafsck/format/archive"
)

// BOM is the byte order mark in UTF-8. Files that were joined with cat have it on inner lines too.
const BOM = "\xef\xbb\xbf"

// NewReader returns the text of r in UTF-8, without a byte order mark. Bytes of other
// encodings pass through unchanged.
func NewReader(r io.Reader) (io.Reader, error) {
	content, _, err := archive.Decompress(r)
	if err != nil {
		return nil, err
	}
	in := bufio.NewReader(content)
	head, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return nil, err
	}
	// Without a byte order mark, recognise UTF-16 by the zero bytes in the first two characters.
	zeroAt := func(i int) bool {
		return len(head) == 4 && head[i] == 0 && head[i+2] == 0 && head[1-i] != 0 && head[3-i] != 0
	}
	switch {
	case bytes.HasPrefix(head, []byte(BOM)):
		_, err := in.Discard(len(BOM))
		return in, err
	case bytes.HasPrefix(head, []byte{0xff, 0xfe}) || zeroAt(1):
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Reader(in), nil
	case bytes.HasPrefix(head, []byte{0xfe, 0xff}) || zeroAt(0):
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(in), nil
	}
	if start, _ := in.Peek(in.Buffered()); bytes.Count(start, []byte("\r")) > 1 && !bytes.Contains(start, []byte("\n")) {
		return crLines{in}, nil
	}
	return in, nil
}

// crLines reads a file whose lines end in a carriage return alone.
type crLines struct{ r io.Reader }

func (c crLines) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	for i, b := range p[:n] {
		if b == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}
