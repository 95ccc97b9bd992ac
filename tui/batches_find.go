package tui

import (
	"context"

	"kafsck/internal/logseek"
)

// foundSome is what a scan has found since the last time.
type foundSome struct {
	hits []hit
	over bool
	done bool
}

// foundLoaded is frames that were read again.
type foundLoaded []logseek.Frame

// setFilter lists what passes the filter.
func (s *batchesScreen) setFilter(text string, ctl control) (work, error) {
	if _, err := parseFilter(text, s.rows); err != nil {
		return nil, err
	}
	return s.searched(text, s.found != nil && s.found.faults, ctl), nil
}

func (s *batchesScreen) filter() string {
	if s.found == nil {
		return ""
	}
	return s.found.text
}

// searched begins to list what passes a filter, or all again.
func (s *batchesScreen) searched(text string, faults bool, ctl control) work {
	switch f, err := parseFilter(text, s.rows); {
	case err == nil && (faults || !f.empty()):
		ctl.restart()
		return s.search(text, faults)
	case err != nil || s.found == nil:
		return nil
	case s.selected() == nil: // nothing was found: back to the frames in memory
		s.leaveFound()
	}
	t := s.first
	if f := s.selected(); f != nil {
		t = logseek.Position.At(f.Pos)
	}
	return s.goTo(s.log, t, ctl)
}

func (s *batchesScreen) leaveFound() {
	s.found = nil
	s.show()
	s.to(0)
}

// search is work that lists what passes a filter.
func (s *batchesScreen) search(text string, faults bool) work {
	f, _ := parseFilter(text, s.rows)
	s.found = &foundFrames{text: text, faults: faults, near: map[int64]*logseek.Frame{}}
	s.show()
	s.to(0)
	l := s.log
	return stream(func(ctx context.Context, emit func(any) bool) any {
		fresh, seen, total, due := &foundSome{}, 0, 0, throttle()
		var current *logseek.Frame
		one := frameRows(l, "", 1, func(int) *logseek.Frame { return current })
		_, err := l.reader(ctx, "scanning").Scan(ctx, faults && f.empty(), func(fr *logseek.Frame) bool {
			current = fr
			if lv := frameLevel(fr, l.gaps); (!faults || lv.fault()) && f.matches(one, 0) {
				if fresh.over = total == maxHits; fresh.over {
					return false
				}
				fresh.hits, total = append(fresh.hits, hit{fr.Pos, fr.Expected, fr.Order, lv}), total+1
			}
			if seen++; (seen%64 == 0 || !fr.InLog()) && due() && emit(fresh) {
				fresh = &foundSome{}
			}
			return true
		})
		fresh.done = err == nil
		emit(fresh)
		return result(nil, err)
	})
}

// nextFault goes to the next frame with a fault: among those that are there, else by
// listing the faults.
func (s *batchesScreen) nextFault(ahead bool, ctl control) work {
	by := 1
	if !ahead {
		by = -1
	}
	if s.found != nil && s.found.faults {
		return s.moveBy(by, ctl)
	}
	for i := s.cursor + by; i >= 0 && i < s.len(); i += by {
		if s.rows.levelOf(s.at(i)).fault() {
			s.to(i)
			return s.more()
		}
	}
	if s.found != nil || ahead && s.tail || !ahead && s.head {
		ctl.say(noFurtherFault)
		return nil
	}
	f := s.selected()
	if f == nil {
		return nil
	}
	ctl.restart()
	s.reading = false
	return seekFault(s.log, f.Pos, ahead)
}
