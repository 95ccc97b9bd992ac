// Package textfile reads text files in the forms in which users supply them: compressed or not, in UTF-8 with or without
// a byte order mark, or in UTF-16 with one, which a redirection in Windows PowerShell writes. Lines end in LF or CRLF.
package textfile

import (
	"bufio"
	"io"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"kafsck/format/archive"
)

// NewReader returns the text of r in UTF-8, without a byte order mark. For a file of another form, it or a later read
// returns a *FormError.
func NewReader(r io.Reader) (io.Reader, error) { return checked(decode(r, transform.Nop)) }

// NewLatin1Reader is NewReader for a file that Java reads as ISO 8859-1, unless a byte order mark says otherwise.
func NewLatin1Reader(r io.Reader) (io.Reader, error) {
	return checked(decode(r, charmap.ISO8859_1.NewDecoder()))
}

// NewUncheckedReader is NewReader without the refusal of other forms. It suits a look at the kind of a file, and a log,
// in which a crash or a rotation leaves zero bytes.
func NewUncheckedReader(r io.Reader) (io.Reader, error) { return decode(r, transform.Nop) }

func decode(r io.Reader, unmarked transform.Transformer) (io.Reader, error) {
	content, _, err := archive.Decompress(r)
	if err != nil {
		return nil, err
	}
	return transform.NewReader(content, unicode.BOMOverride(unmarked)), nil
}

// checked reads the first line at once, so that no caller takes a file of another form for a file of another kind.
func checked(text io.Reader, err error) (io.Reader, error) {
	if err != nil {
		return nil, err
	}
	in := bufio.NewReader(transform.NewReader(text, &checker{}))
	if _, err := in.Peek(1); err != nil && err != io.EOF {
		return nil, err
	}
	return filling{in}, nil
}

// filling fills the buffer of each read. A bufio.Scanner searches a line again after every read, so short ones would make
// a long line take quadratic time.
type filling struct{ io.Reader }

func (f filling) Read(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = f.Reader.Read(p[n:])
		n += more
	}
	return n, err
}
