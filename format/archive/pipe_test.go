package archive

import (
	"context"
	"io"
	"strings"
	"testing"
)

func TestAStalledPipeCanBeInterrupted(t *testing.T) {
	stalled, _ := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	o := &Opener{Context: ctx, TmpDir: t.TempDir(), Stdin: func() (io.ReadCloser, error) { return stalled, nil }}
	defer o.Close()
	pipe, err := o.Pipe(StdinName)
	cancel()
	if err == nil {
		_, err = pipe.Spooled()
	}
	if err == nil || !strings.Contains(err.Error(), context.Canceled.Error()) {
		t.Errorf("got %v, want the interruption", err)
	}
}
