package agent

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/format/archive"
	"kafsck/internal/fixture"
)

func TestANodeMayLackAPartitionThatAllAreAskedFor(t *testing.T) {
	opener := &archive.Opener{Context: t.Context()}
	defer opener.Close()
	var bundle, messages bytes.Buffer
	w := &work{app: &console.App{Stdout: io.Discard, Stderr: &messages, RawOut: &bundle, RawErr: io.Discard, Opener: opener}}
	w.request.Dirs = []string{fixture.Unpack(t, "unclean-election/stage-b/broker-1")}
	w.request.Collect = collect.Options{Whole: []string{"unclean-demo-0", "elsewhere-0"}}
	if err := w.carryOut(t.Context(), Collect, nil); err != nil || bundle.Len() == 0 {
		t.Fatalf("got %d bytes and the error %v, want a bundle", bundle.Len(), err)
	}
	if w.app.Bits != 0 || strings.Contains(messages.String(), "elsewhere-0") {
		t.Errorf("exit code %d with %q, want 0 and no complaint", w.app.Bits, messages.String())
	}
}
