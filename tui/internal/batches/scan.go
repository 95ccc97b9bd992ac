package batches

import (
	"context"

	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/ui"
)

// scanChunk is what a scan has found since the last time.
type scanChunk struct {
	hits      []hit
	truncated bool
	done      bool
}

// reloadedFrames is frames that were read again.
type reloadedFrames []logseek.Frame

// SetFilter lists what passes the filter.
func (s *batchesScreen) SetFilter(text string, ctl ui.Control) (ui.Task, error) {
	if _, err := ui.ParseFilter(text, s.Rows); err != nil {
		return nil, err
	}
	return s.changeScan(text, s.scan != nil && s.scan.faults, ctl), nil
}

func (s *batchesScreen) Filter() string {
	if s.scan == nil {
		return ""
	}
	return s.scan.text
}

// changeScan begins to list what passes a filter, or all again.
func (s *batchesScreen) changeScan(text string, faults bool, ctl ui.Control) ui.Task {
	switch f, err := ui.ParseFilter(text, s.Rows); {
	case err == nil && (faults || !f.Empty()):
		ctl.Restart()
		return s.startScan(text, faults)
	case err != nil || s.scan == nil:
		return nil
	case s.selected() == nil: // nothing was found: back to the frames in memory
		s.endScan()
	}
	t := s.target
	if f := s.selected(); f != nil {
		t = logseek.Position.At(f.Pos)
	}
	return s.goTo(s.log, t, ctl)
}

func (s *batchesScreen) endScan() {
	s.scan = nil
	s.show()
	s.MoveTo(0)
}

// startScan returns a task that lists what passes a filter.
func (s *batchesScreen) startScan(text string, faults bool) ui.Task {
	f, _ := ui.ParseFilter(text, s.Rows)
	s.scan = &scanResults{text: text, faults: faults, frames: map[int64]*logseek.Frame{}}
	s.show()
	s.MoveTo(0)
	l := s.log
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		fresh, seen, total, due := &scanChunk{}, 0, 0, ui.Throttle()
		var current *logseek.Frame
		one := frameRows(l, "", 1, func(int) *logseek.Frame { return current })
		_, err := l.reader(ctx, "scanning").Scan(ctx, faults && f.Empty(), func(fr *logseek.Frame) bool {
			current = fr
			if lv := frameLevel(fr, l.Gaps); (!faults || lv.Fault()) && f.Matches(one, 0) {
				if fresh.truncated = total == maxHits; fresh.truncated {
					return false
				}
				fresh.hits, total = append(fresh.hits, hit{fr.Pos, fr.Expected, fr.Order, lv}), total+1
			}
			if seen++; (seen%64 == 0 || !fr.InLog()) && due() && emit(fresh) {
				fresh = &scanChunk{}
			}
			return true
		})
		fresh.done = err == nil
		emit(fresh)
		return ui.Result(nil, err)
	})
}

// nextFault goes to the next frame with a fault: among those that are there, else by
// listing the faults.
func (s *batchesScreen) nextFault(ahead bool, ctl ui.Control) ui.Task {
	by := 1
	if !ahead {
		by = -1
	}
	if s.scan != nil && s.scan.faults {
		return s.moveBy(by, ctl)
	}
	for i := s.Cursor + by; i >= 0 && i < s.Len(); i += by {
		if s.Rows.LevelOf(s.At(i)).Fault() {
			s.MoveTo(i)
			return s.prefetch()
		}
	}
	if s.scan != nil || ahead && s.atEnd || !ahead && s.atStart {
		ctl.Notify(noFurtherFault)
		return nil
	}
	f := s.selected()
	if f == nil {
		return nil
	}
	ctl.Restart()
	s.reading = false
	return seekFault(s.log, f.Pos, ahead)
}
