package serverlog

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"kafsck/format/textfile"
)

// maxLine is how much of a line is looked at, in bytes. Kafka's longest lines of
// interest name the partitions of one request; what matters stands at their front.
const maxLine = 16 << 10

// line is one line of a log.
type line struct {
	n     int64  // from 1
	bytes []byte // without its end; valid until the next call
	// cut: the line is longer than bytes, or the file ends inside it.
	cut bool
}

// lines reads lines of any length in bounded memory.
type lines struct {
	r   *bufio.Reader
	buf []byte
	n   int64
	// long counts lines beyond maxLine.
	long int64
	err  error // of the read that ended the line before
}

func newLines(r io.Reader) (*lines, error) {
	text, err := textfile.NewUncheckedReader(r)
	if err != nil {
		return nil, err
	}
	return &lines{r: bufio.NewReaderSize(text, 64<<10), buf: make([]byte, 0, maxLine)}, nil
}

// next returns the next line; io.EOF at the end, any other error is a failed read. What was
// read of a line before such an error is a line that is cut.
func (l *lines) next() (line, error) {
	if l.err != nil {
		return line{n: l.n + 1}, l.err
	}
	l.buf = l.buf[:0]
	l.n++
	cut := false
	for {
		chunk, err := l.r.ReadSlice('\n')
		ended := err == nil
		if ended {
			chunk = chunk[:len(chunk)-1]
		}
		if room := maxLine - len(l.buf); len(chunk) > room {
			chunk = chunk[:room]
			cut = true
		}
		l.buf = append(l.buf, chunk...)
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if cut {
			l.long++
		}
		l.err = err
		switch {
		case ended:
			return line{n: l.n, bytes: bytes.TrimSuffix(l.buf, []byte{'\r'}), cut: cut}, nil
		case len(l.buf) > 0:
			return line{n: l.n, bytes: l.buf, cut: true}, nil
		}
		return line{n: l.n}, err
	}
}
