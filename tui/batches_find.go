package tui

import (
	"context"

	"kafsck/batch"
	"kafsck/internal/logseek"
	"kafsck/logdir"
)

// foundSome is what a scan has found since the last time.
type foundSome struct {
	hits []hit
	over bool
	done bool
}

// foundLoaded is frames that were read again.
type foundLoaded []logseek.Frame

// frameCount is what there is in a segment; records as the headers count them.
type frameCount struct {
	file                    *logdir.File
	batches, records, other int64
	faults                  int64
	first, last             int64 // smallest and largest timestamp, ms; -1 none
}

func (c frameCount) text() string {
	t := countOf(c.batches, "batch", "batches") + ", " + countOf(c.records, "record", "records")
	if c.other > 0 {
		t += ", " + countOf(c.other, "stretch", "stretches") + " that is no batch"
	}
	if c.faults > 0 {
		return t + ", " + countOf(c.faults, "fault", "faults")
	}
	return t + ", all CRCs verify"
}

// setFilter lists what passes the filter.
func (s *batchesScreen) setFilter(text string, ctl *control) (work, error) {
	if _, err := parseFilter(text, frameColumns, &frameRows{}); err != nil {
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
func (s *batchesScreen) searched(text string, faults bool, ctl *control) work {
	switch f, err := parseFilter(text, frameColumns, &frameRows{}); {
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
	f, _ := parseFilter(text, frameColumns, &frameRows{})
	s.found = &foundFrames{text: text, faults: faults, near: map[int64]logseek.Frame{}}
	s.rows = &foundRows{s.found, s.log.gaps, s.log.File().Path, s.path()}
	s.order = nil
	clear(s.marks)
	s.cursor, s.table.first = 0, 0
	l := s.log
	return stream(func(ctx context.Context, emit func(any) bool) any {
		fresh, seen, total, due := &foundSome{}, 0, 0, throttle()
		one := &frameRows{list: make([]logseek.Frame, 1), gaps: l.gaps, file: l.File().Path}
		_, err := l.reader(ctx, "scanning").Scan(ctx, faults && f.empty(), func(fr *logseek.Frame) bool {
			one.list[0] = *fr
			if lv := frameLevel(fr, l.gaps); (!faults || lv.fault()) && f.matches(one, 0, frameColumns) {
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

// countWork counts all frames of a segment; it delivers a frameCount.
func countWork(l *logFiles) work {
	return func(ctx context.Context) any {
		c := frameCount{file: l.File(), first: -1, last: -1}
		_, err := l.reader(ctx, "scanning").Scan(ctx, false, func(f *logseek.Frame) bool {
			if c.add(f); frameLevel(f, l.gaps).fault() {
				c.faults++
			}
			return true
		})
		return result(c, err)
	}
}

func (c *frameCount) add(f *logseek.Frame) {
	if !f.InLog() {
		c.other++
		return
	}
	records, first := int64(max(f.Batch.RecordCount, 0)), f.MaxTimestamp()
	if a := f.Batch.Attributes; f.IsMessage() {
		records = 1
	} else if first >= 0 && a.TimestampType() == batch.CreateTime && !a.DeleteHorizon() {
		first = f.Batch.BaseTimestamp
	}
	if c.first < 0 {
		c.first = first
	}
	c.batches, c.records, c.last = c.batches+1, c.records+records, max(c.last, f.MaxTimestamp())
}

// takeFound takes what scans deliver.
func (s *batchesScreen) takeFound(v any, ctl *control) work {
	switch v := v.(type) {
	case frameCount:
		s.counted[v.file] = v
		ctl.say("%s", v.text())
		return nil
	case *foundSome:
		s.found.hits = append(s.found.hits, v.hits...)
		s.found.over, s.found.done = v.over, v.done
		if len(s.marked) > 0 {
			s.showMarks()
		}
		return s.found.load(s)
	case foundLoaded:
		s.found.loading = false
		if len(s.found.near) > framesKept {
			clear(s.found.near)
		}
		for _, f := range v {
			s.found.near[f.Pos] = f
		}
		return s.found.load(s)
	}
	return nil
}

// nextFault goes to the next frame with a fault: among those that are there, else by
// listing the faults.
func (s *batchesScreen) nextFault(ahead bool, ctl *control) work {
	by := 1
	if !ahead {
		by = -1
	}
	if s.found != nil && s.found.faults {
		return s.moveBy(by, ctl)
	}
	for i := s.cursor + by; i >= 0 && i < s.len(); i += by {
		if s.rows.Severity(s.at(i)).fault() {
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
