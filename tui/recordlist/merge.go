package recordlist

import (
	"context"
	"math"
	"slices"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/overlap"
	"kafsck/logdir/logseek"
	"kafsck/verdict/narrate"
)

// merger reads several logs as one list. It always takes the earliest of the logs' next rows, so each log keeps its order even
// if its timestamps go back. A task changes only its own copy of a merger, and the screen takes that over with the page.
type merger []lane

// lane is how far one log has been read, in the two directions.
type lane struct {
	source *source
	ends   [2]laneEnd
}

// direction is an index into lane.ends.
type direction int

const (
	forwards direction = iota
	backwards
)

func (d direction) opposite() direction { return 1 - d }

// laneEnd is where the window ends in one log.
type laneEnd struct {
	// cut lies between the last row in the window and the first one beyond it.
	cut place
	// beyond are the rows that were read but are not due yet, the nearest first. isLast means that the log has no others.
	beyond []*row
	isLast bool
	reads  int
}

// share returns how much the next read of a log takes. It begins with few rows, because most of many logs add only one or
// none to a page, and grows for a log that keeps adding rows.
func (e *laneEnd) share(logs int) pageSize {
	const fewestRows, fewestBytes, mostDoublings = 4, 4 << 10, 6
	growth := min(e.reads, mostDoublings)
	return pageSize{min(max(pageRows/logs, fewestRows)<<growth, pageRows), min(max(pageBytes/int64(logs), fewestBytes)<<growth, pageBytes)}
}

// moveCut puts the cut on the far side of a row, as seen in a direction.
func (e *laneEnd) moveCut(r *row, d direction) {
	switch {
	case r.isFailedRead:
	case d == forwards:
		e.cut = r.placeAfter()
	default:
		e.cut = r.at
	}
}

// fill reads the next rows of a log, unless it has some.
func (l *lane) fill(ctx context.Context, d direction, logs int) {
	e := &l.ends[d]
	if len(e.beyond) > 0 || e.isLast {
		return
	}
	var p page
	if d == forwards {
		p = sources{l.source}.after(ctx, 0, e.cut, nil, e.share(logs))
	} else {
		p = sources{l.source}.before(ctx, 0, e.cut, e.share(logs))
		slices.Reverse(p.rows)
	}
	l.take(p, d)
}

// take keeps a page of the log. A failed read becomes its last row, so that one bad file does not end the whole list.
func (l *lane) take(p page, d direction) {
	e := &l.ends[d]
	e.beyond, e.isLast = p.rows, p.last || p.err != nil
	e.reads++
	if p.err != nil {
		at := place{segment: min(e.cut.segment, len(l.source.log.Segments)-1)}
		failure := gapRow(l.source, at, gap{narrate.LevelUnread, "the rest of this log cannot be read: " + readError(p.err).Error()})
		failure.isFailedRead = true
		e.beyond = append(e.beyond, failure)
	}
}

// seek puts both cuts before the first record at a target, or at the end of the log if it has none.
func (l *lane) seek(ctx context.Context, t target, logs int) {
	ahead, behind := &l.ends[forwards], &l.ends[backwards]
	if t == listStart {
		behind.isLast = true
		return
	}
	p := page{last: true}
	if t.Kind != logseek.End {
		var from place
		if from, p.err = l.source.locate(ctx, t.segment, t.Target); p.err == nil {
			p = sources{l.source}.after(ctx, 0, from, t.accepts, ahead.share(logs))
		}
	}
	ahead.cut = logEnd
	if len(p.rows) > 0 {
		ahead.cut = p.rows[0].at
	}
	behind.cut = ahead.cut
	l.take(p, forwards)
}

// each works on several logs at once. More goroutines than cores would hold up the screen.
func (m merger) each(do func(*lane)) {
	for range overlap.Map(len(m), budget.Jobs(), func(i int) bool { do(&m[i]); return true }) {
	}
}

// openMerged reads the page at a target. That is in the source with an index, and the others then follow its time. With an
// index of -1, the target applies to each source.
func (list sources) openMerged(ctx context.Context, index int, t target) opened {
	m := make(merger, len(list))
	for i, s := range list {
		m[i].source = s
	}
	// Among equal times, the lower partition comes first.
	ofLower, ofHigher := t, t
	if index >= 0 {
		m[index].seek(ctx, t, len(m))
		ofLower, ofHigher = listEnd, listEnd
		if first := m[index].ends[forwards].beyond; len(first) > 0 && first[0].mergeTime(forwards) < math.MaxInt64 {
			ms := first[0].mergeTime(forwards)
			ofLower, ofHigher = timeTarget(max(ms+1, 0)), timeTarget(max(ms, 0))
		}
	}
	m.each(func(l *lane) {
		switch {
		case l.source.index < index:
			l.seek(ctx, ofLower, len(m))
		case l.source.index > index:
			l.seek(ctx, ofHigher, len(m))
		}
	})
	o := opened{sources: list, page: m.read(ctx, forwards), atStart: t == listStart}
	if o.atEnd = o.last; len(o.rows) == 0 && !o.atStart {
		o.page = m.read(ctx, backwards)
		o.atStart, o.missed = o.last, true
	}
	return o
}

// mergeTime is the timestamp of a row. A gap has none, and is due as soon as its log gets to it.
func (r *row) mergeTime(d direction) int64 {
	switch {
	case r.record != nil:
		return r.record.Timestamp
	case d == forwards:
		return math.MinInt64
	}
	return math.MaxInt64
}

// due returns the lane whose row is the next in a direction, or nil. Among equal times, the lower partition comes first.
func (m merger) due(d direction) (next *lane) {
	var best int64
	for i := range m {
		rows := m[i].ends[d].beyond
		if len(rows) == 0 {
			continue
		}
		ms := rows[0].mergeTime(d)
		isBetter := (d == forwards) == (ms < best)
		if next == nil || isBetter {
			next, best = &m[i], ms
		}
	}
	return next
}

// read returns the next page in a direction, with the merger that follows it.
func (m merger) read(ctx context.Context, d direction) page {
	m = slices.Clone(m)
	p := page{merger: m}
	m.each(func(l *lane) { l.fill(ctx, d, len(m)) })
	for ctx.Err() == nil {
		l := m.due(d)
		if p.last = l == nil; p.last || len(p.rows) == pageRows {
			break
		}
		e := &l.ends[d]
		p.rows = append(p.rows, e.beyond[0])
		e.moveCut(e.beyond[0], d)
		e.beyond = e.beyond[1:]
		l.fill(ctx, d, len(m))
	}
	if ctx.Err() != nil {
		return page{err: ctx.Err()}
	}
	if d == backwards {
		slices.Reverse(p.rows)
	}
	return p
}

// forget takes the rows that the window has dropped at its end in a direction, in the order of the list.
func (m merger) forget(dropped []*row, d direction) {
	for i := range dropped {
		r := dropped[i]
		if d == forwards {
			r = dropped[len(dropped)-1-i]
		}
		e := &m[r.source.index].ends[d]
		*e = laneEnd{cut: e.cut}
		e.moveCut(r, d.opposite())
	}
}

// bytesBefore counts the bytes of all logs up to the last of the window's first rows, and in all.
func (m merger) bytesBefore(rows []*row) (before, total int64) {
	cuts := make([]place, len(m))
	for i := range m {
		cuts[i] = m[i].ends[backwards].cut
	}
	for _, r := range rows {
		cuts[r.source.index] = r.at
	}
	for i, cut := range cuts {
		inLog, all := m[i].source.bytesBefore(cut)
		before += inLog
		total += all
	}
	return before, total
}

// mergedByTime orders the rows of a search as a merger would. They come log by log, each in its order.
func mergedByTime(rows []*row) []*row {
	due := make(map[*row]int64, len(rows))
	for i, r := range rows {
		due[r] = r.record.Timestamp
		if i > 0 && rows[i-1].source == r.source {
			due[r] = max(due[r], due[rows[i-1]])
		}
	}
	lists.SortStableBy(rows, func(r *row) int64 { return due[r] })
	return rows
}
