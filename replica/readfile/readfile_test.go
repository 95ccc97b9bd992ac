package readfile

import (
	"errors"
	"io"
	"testing"

	"kafsck/segment"
)

func TestErrorsNameTheFileAndPosition(t *testing.T) {
	inSection := &segment.ReadError{Op: "read", Pos: 8, Err: io.ErrUnexpectedEOF}
	if e, ok := errors.AsType[*segment.ReadError](WithPath(Shift(inSection, 100), "a")); !ok || e.Path != "a" || e.Pos != 108 {
		t.Errorf("%+v", e)
	}
	if e, ok := errors.AsType[*segment.ReadError](WithPath(WithPath(io.EOF, "inner"), "outer")); !ok || e.Path != "inner" || !errors.Is(e, io.EOF) {
		t.Errorf("%+v", e)
	}
	if err := WithPath(nil, "a"); err != nil {
		t.Error(err)
	}
}
