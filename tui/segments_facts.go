package tui

import (
	"context"
	"strings"

	"kafsck/internal/logseek"
)

// segmentFacts is the summary of a segment, once it has been read.
type segmentFacts struct {
	logseek.Summary
	row     int
	known   bool
	problem string // a failed read
}

// readFacts summarizes all segments in order. A failed read is reported in its row.
func readFacts(list []segmentRow) work {
	return stream(func(ctx context.Context, emit func(any) bool) any {
		add, due := progress(ctx, "reading the ends of the segments", int64(len(list)), false), throttle()
		var fresh []segmentFacts
		for i, x := range list {
			if add(1); x.seg == nil || x.seg.Log == nil {
				continue
			}
			summary, err := logseek.Summarize(ctx, x.seg)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			f := segmentFacts{Summary: summary, row: i, known: true}
			if err != nil { // all rows share the directory, so leave it out
				f.problem = strings.ReplaceAll(causeFirst(err).Error(), strings.TrimSuffix(x.seg.Log.Path, x.seg.Log.Name), "")
			}
			if fresh = append(fresh, f); due() && emit(fresh) {
				fresh = nil
			}
		}
		return fresh
	})
}
