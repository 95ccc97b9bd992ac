package logseek

import (
	"errors"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/logdir"
)

// recordedLogs returns the logs of a recording that Kafka wrote, with their indexes.
func recordedLogs(t *testing.T) (logs []Log) {
	c, err := logdir.Discover([]string{fixture.Unpack(t, "epoch-history/stage-c")}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	for p := range c.AllPartitions() {
		logs = append(logs, Log{Segments: slices.DeleteFunc(slices.Clone(p.Segments), func(s *logdir.Segment) bool {
			return s.Log == nil || s.Suffix != logdir.NoSuffix
		})})
	}
	return logs
}

func framesOf(t *testing.T, l Log) (frames []Frame) {
	if _, err := l.Scan(t.Context(), false, func(f *Frame) bool { frames = append(frames, *f); return true }); err != nil {
		t.Fatal(err)
	}
	return frames
}

func TestSeekAgreesWithScan(t *testing.T) {
	seeks := 0
	for _, l := range recordedLogs(t) {
		newest := int64(-1)
		for l.At = range l.Segments {
			frames := framesOf(t, l)
			for i, want := range frames {
				first, last := want.Offsets()
				targets := []Target{Offset.At(first), Offset.At(last), Position.At(want.End() - 1)}
				if want.MaxTimestamp() > newest {
					newest = want.MaxTimestamp()
					targets = append(targets, Time.At(newest))
				}
				if i == 0 || frames[i-1].Epoch() != want.Epoch() {
					targets = append(targets, Epoch.At(int64(want.Epoch())))
				}
				if i == len(frames)-1 {
					targets = append(targets, End.At(0))
				}
				for _, target := range targets {
					seeks++
					// The end of the file is a boundary too, but no place to start at.
					w, err := l.Seek(t.Context(), target, []int64{l.File().Size})
					if err != nil || w.Segment != l.At || w.Frames[w.Selected].Pos != want.Pos {
						t.Fatalf("%s: %+v does not lead to byte %d: %v", l.File().Path, target, want.Pos, err)
					}
				}
			}
		}
	}
	if seeks < 100 {
		t.Errorf("only %d seeks", seeks)
	}
}

func TestProbesAgreeWithScan(t *testing.T) {
	for _, l := range recordedLogs(t) {
		for l.At = range l.Segments {
			s, frames := l.Segments[l.At], framesOf(t, l)
			if len(frames) == 0 {
				continue
			}
			var entries, last int64
			for e, err := range IndexEntries(t.Context(), s.Index, s.BaseOffset) {
				if err != nil {
					t.Fatal(err)
				}
				entries, last = entries+1, e.Position
			}
			if got, err := LastIndexed(t.Context(), s); got != last || err != nil {
				t.Errorf("%s: last indexed position %d, want %d: %v", s.Log.Path, got, last, err)
			}
			got, err := Summarize(t.Context(), s)
			if err != nil || got.IndexEntries != entries || got.Batches != int64(len(frames)) || got.FirstMs != frames[0].Batch.BaseTimestamp {
				t.Errorf("%s: %+v, want %d entries and %d batches: %v", s.Log.Path, got, entries, len(frames), err)
			}
			if _, err := l.Before(t.Context(), frames[0].End()-1, nil); !errors.Is(err, ErrNoBoundary) {
				t.Errorf("%s: before the inside of a batch: %v", s.Log.Path, err)
			}
		}
	}
}
