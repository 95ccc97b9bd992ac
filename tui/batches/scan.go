package batches

import (
	"context"

	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/ui"
)

// scan is a pass over an entire segment for the frames that a filter or "only faults" lets through.
type scan struct {
	filter string
	faults bool
	// done means that the pass has ended by itself, and truncated that it ended at maxHits.
	done, truncated bool
}

// maxHits bounds the frames that a scan keeps. Saving the list has no such limit.
const maxHits = 100_000

// matcher returns the scan's test of a frame, for use on one goroutine.
func (x scan) matcher(l *Log) func(*logseek.Frame) bool {
	one := make([]logseek.Frame, 1)
	rows := frameRows(l, "", one)
	filter, _ := ui.ParseFilter(x.filter, rows) // SetFilter has checked it
	return func(f *logseek.Frame) bool {
		one[0] = *f
		return (!x.faults || rows.LevelOf(0).Fault()) && filter.Matches(rows, 0)
	}
}

// SetFilter lists what passes the filter.
func (s *batchesScreen) SetFilter(text string, ctl ui.Control) error {
	f, err := ui.ParseFilter(text, s.Rows)
	if err != nil {
		return err
	}
	ctl.Run(s.setScan(words.If(f.Empty(), "", text), s.scan != nil && s.scan.faults, ctl))
	return nil
}

func (s *batchesScreen) Filter() string {
	if s.scan == nil {
		return ""
	}
	return s.scan.filter
}

// setScan starts a scan or, if there is nothing to scan for, lists all frames again.
func (s *batchesScreen) setScan(filter string, faults bool, ctl ui.Control) ui.Task {
	s.rememberCursor()
	switch {
	case filter != "" || faults:
		ctl.Restart()
		return s.startScan(&scan{filter: filter, faults: faults})
	case s.scan != nil:
		return s.goTo(s.log, s.target, ctl)
	}
	return nil
}

// startScan returns the task that lists the frames as it finds them.
func (s *batchesScreen) startScan(x *scan) ui.Task {
	s.scan, s.loaded, s.unread, x.done = x, true, nil, false
	s.frames.Reset(nil, true, true, 0)
	s.show()
	l, matches, onlyFaults := s.log, x.matcher(s.log), x.filter == ""
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		var hits []logseek.Frame
		publish := func(done bool) {
			found := hits // later appends do not change this slice
			emit(ui.Callback(func() ui.Task {
				s.frames.Items, x.done, x.truncated = found, done, len(found) == maxHits
				s.show()
				return nil
			}))
		}
		seen, due := 0, ui.Throttle()
		_, err := l.reader(ctx, "scanning").Scan(ctx, onlyFaults, func(f *logseek.Frame) bool {
			if matches(f) {
				hits = append(hits, *f)
			}
			if seen++; (seen%64 == 0 || !f.InLog()) && due() {
				publish(false)
			}
			return len(hits) < maxHits
		})
		publish(err == nil)
		return ui.Result(nil, err)
	})
}

// emptyText explains why a scan lists nothing.
func (x *scan) emptyText(failed error) string {
	switch {
	case failed != nil:
		return "Not complete: " + failed.Error()
	case !x.done:
		return "scanning the segment; nothing so far …"
	case x.faults && x.filter == "":
		return "No fault in this segment: all its batches are intact. z shows them again."
	case x.faults:
		return "No fault matches the filter. Press z for all batches."
	}
	return "No batch matches the filter. To search keys and values, press esc, r and /."
}

// status returns the text that follows the position in the status line.
func (x *scan) status(failed error) string {
	switch {
	case x.truncated:
		return " (only the first " + words.Comma(maxHits) + " are listed)"
	case !x.done && failed != nil:
		return " (not complete)"
	}
	return words.If(x.done, "", " so far")
}
