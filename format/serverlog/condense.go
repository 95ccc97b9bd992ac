package serverlog

import (
	"context"
	"io"
)

// Condense is Read, and also returns the lines that the result rests on: the events, the stages of each start, the errors
// with their exceptions, the changes of the fetchers, and the first line that names the broker, the cluster or the release.
func Condense(ctx context.Context, name string, r io.Reader, opt Options) (f *File, text []byte, err error) {
	f, err = readKeeping(ctx, name, r, opt, func(line []byte) { text = append(append(text, line...), '\n') })
	return f, text, err
}

// gathered changes with every line that adds to a File, apart from its counters and the remarks of an excerpt.
type gathered struct {
	events, names, entries, entryBytes int
	fetchers                           int
	dropped                            int64
	preallocates                       bool
}

func (f *File) gathered() gathered {
	g := gathered{events: len(f.Events), names: len(f.Brokers) + len(f.Clusters) + len(f.Versions), entries: f.entries.added, fetchers: f.fetchers.taken,
		dropped: f.Dropped, preallocates: f.Preallocates}
	if n := len(f.entries.list); n > 0 {
		g.entryBytes = f.entries.list[n-1].bytes
	}
	return g
}
