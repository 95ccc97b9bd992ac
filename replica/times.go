package replica

import "kafsck/internal/lists"

// timeIndex has the largest timestamp up to each end, and up to each start, of the stretches of a log.
type timeIndex struct {
	ends, starts timeSteps
	source       timeSource
}

// timeSource changes whenever the stretches of a log do.
type timeSource struct {
	windows   int
	end       int64
	collected *collected
}

// timeSteps ascend in both fields.
type timeSteps []timeStep

type timeStep struct{ offset, ms int64 }

func stepsOf(list []timeStep) (steps timeSteps) {
	lists.SortBy(list, func(s timeStep) int64 { return s.offset })
	for _, s := range list {
		if s.ms > steps.latest() {
			steps = append(steps, s)
		}
	}
	return steps
}

func (s timeSteps) latest() int64 {
	if len(s) == 0 {
		return -1
	}
	return lists.Last(s).ms
}

func (s timeSteps) through(offset int64) int64 {
	return lists.Through(s, offset, func(s *timeStep) int64 { return s.offset }).latest()
}

// TimesAround returns a lower and an upper bound for the largest timestamp below an offset. A bound is -1 if
// there is no batch to take it from.
func (l *Log) TimesAround(offset int64) (atLeast, atMost int64) {
	source := timeSource{len(l.Fingerprint.windows), l.LogEndOffset, l.collected}
	x := l.timeIndex.Load()
	if x == nil || x.source != source {
		var ends, starts []timeStep
		for _, s := range l.stretches() {
			ends = append(ends, timeStep{s.To, s.MaxTimestampMs})
			starts = append(starts, timeStep{s.From, s.MaxTimestampMs})
		}
		x = &timeIndex{stepsOf(ends), stepsOf(starts), source}
		l.timeIndex.Store(x)
	}
	return x.ends.through(offset), x.starts.through(offset - 1)
}

// Coarsen is [Fingerprint.Coarsen], and also frees what was derived from the finer fingerprint.
func (l *Log) Coarsen() {
	l.Fingerprint.Coarsen()
	l.timeIndex.Store(nil)
}
