package cli

import (
	"context"
	"io"
	"path/filepath"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/dumptext"
	"kafsck/tui"
)

// loneFiles returns the arguments for the browser if they are files that only dump decodes, and otherwise nil.
func (b browse) loneFiles(a *console.App) *tui.Files {
	if b.tour != nil || !dump.AreLoneFiles(a, b.req.Paths) {
		return nil
	}
	return &tui.Files{
		Name:    filepath.Base(b.req.Paths[0]) + words.When(len(b.req.Paths) > 1, " and others"),
		Command: visible.Command(append([]string{"kafsck", "dump", "--records"}, b.req.Paths...)...),
		Print: func(ctx context.Context, w io.Writer) error {
			toScreen := &console.App{Stdout: w, Stderr: w, RawOut: w, RawErr: io.Discard, Opener: a.Opener}
			return dump.Run(ctx, toScreen, b.req.Paths, &dump.Options{Records: true, Values: dump.ValueFormat(dumptext.ValueAuto)})
		},
	}
}
