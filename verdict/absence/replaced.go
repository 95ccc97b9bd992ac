package absence

import (
	"context"
	"iter"
	"math"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

// replacedSegments returns the .log files of the directory that are no longer part of the log, because the cleaner was
// replacing them when the broker stopped or was copied.
func (x *Copy) replacedSegments() []*logdir.Segment {
	inLog := map[*logdir.Segment]bool{}
	for _, s := range x.Log.Segments {
		inLog[s] = true
	}
	return lists.Filter(x.Log.Partition.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Suffix == logdir.NoSuffix && !inLog[s] })
}

// runs is scan for the copy. It also marks the offsets that only a replaced file has.
func (x *Copy) runs(ctx context.Context, from, to int64) iter.Seq2[run, error] {
	own := scan(ctx, scanOptions{segments: x.Log.Segments, end: x.Log.LogEndOffset, decodes: x.Decodes}, from, to)
	originals := x.replacedSegments()
	if len(originals) == 0 || x.own.State.IsSetAside() {
		return own
	}
	return func(yield func(run, error) bool) {
		nextOriginal, stop := iter.Pull2(scan(ctx, scanOptions{segments: originals, end: math.MaxInt64}, from, to))
		defer stop()
		original := run{to: from}
		for r, err := range own {
			for err == nil && r.from < r.to {
				if original.to <= r.from {
					original, err, _ = nextOriginal() // Both scans cover the same offsets.
					continue
				}
				part := run{r.from, min(r.to, original.to), r.content}
				if original.content == data && (r.content == nothing || r.content == emptied) {
					part.content = replaced
				}
				if !yield(part, nil) {
					return
				}
				r.from = part.to
			}
			if err != nil {
				yield(run{}, err)
				return
			}
		}
	}
}
