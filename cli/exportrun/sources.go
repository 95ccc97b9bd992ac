package exportrun

import (
	"context"
	"iter"

	"kafsck/records/export"
)

// filter reports whether a record of a source is wanted. A nil filter wants all records.
type filter func(*export.Source, *export.Record) bool

// recordsOf yields the wanted records of one source after the other.
func recordsOf(ctx context.Context, sources []*export.Source, wanted filter) iter.Seq2[*export.Record, error] {
	return func(yield func(*export.Record, error) bool) {
		for _, s := range sources {
			for r, err := range s.Records(ctx) {
				if err == nil && wanted != nil && !wanted(s, r) {
					continue
				}
				if !yield(r, err) || err != nil {
					return
				}
			}
		}
	}
}

// silenced returns copies of the sources that report nothing.
func silenced(sources []*export.Source) (copies []*export.Source) {
	for _, s := range sources {
		silent := *s
		silent.Skipped, silent.Missing = nil, nil
		copies = append(copies, &silent)
	}
	return copies
}

// compare yields the wanted records of the sources, each marked with what a log has in its place. The comparison reads
// the sources twice. Its first pass uses copies without callbacks, so that skipped bytes are reported only once.
func compare(ctx context.Context, sources []*export.Source, wanted filter, log *export.Source) iter.Seq2[*export.Record, error] {
	next := silenced(sources)
	return export.Compare(ctx, func() iter.Seq2[*export.Record, error] {
		records := recordsOf(ctx, next, wanted)
		next = sources
		return records
	}, log)
}
