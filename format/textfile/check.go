package textfile

import (
	"bytes"
	"fmt"

	"golang.org/x/text/transform"
)

// FormError says that a file is not text in one of the forms that this package reads.
type FormError struct {
	Line int
	Has  string
}

func (e *FormError) Error() string {
	return fmt.Sprintf("line %d has %s. Save the file as UTF-8, or as UTF-16 with a byte order mark, with lines that end in LF or CRLF", e.Line, e.Has)
}

// Check returns a *FormError if a decoded text has something that no accepted form has.
func Check(text []byte) error {
	_, _, err := new(checker).Transform(make([]byte, len(text)), text, true)
	return err
}

// innerMark is what joining two files leaves, if the second began with a byte order mark.
const innerMark = "\n\ufeff"

// checker passes text on unchanged, up to the first line that would be misread.
type checker struct {
	transform.NopResetter
	lines int // that it has passed on
}

func (c *checker) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	n := len(src)
	if !atEOF {
		n = max(n-len(innerMark), 0) // The meaning of the last bytes depends on those that follow.
		err = transform.ErrShortSrc
	}
	if n > len(dst) {
		n = len(dst)
		err = transform.ErrShortDst
	}
	if at, has := firstFault(src); at < n {
		n = bytes.LastIndexByte(src[:at+1], '\n') + 1
		err = &FormError{c.lines + bytes.Count(src[:n], []byte("\n")) + 1, has}
	}
	c.lines += bytes.Count(src[:n], []byte("\n"))
	copy(dst, src[:n])
	return n, n, err
}

// firstFault returns the position and the name of the first thing that a text must not have, or its length.
func firstFault(text []byte) (at int, has string) {
	if i := bytes.IndexByte(text, 0); i >= 0 {
		text = text[:i]
		has = "a zero byte, so it is damaged, or in another encoding"
	}
	if i := bytes.Index(text, []byte(innerMark)); i >= 0 {
		text = text[:i]
		has = "a byte order mark, which may only begin the file"
	}
	for rest := text; ; {
		_, after, found := bytes.Cut(rest, []byte("\r"))
		if !found || len(after) == 0 {
			return len(text), has
		}
		if after[0] != '\n' && after[0] != '\r' {
			return len(text) - len(after) - 1, "a carriage return without a line feed"
		}
		rest = after
	}
}
