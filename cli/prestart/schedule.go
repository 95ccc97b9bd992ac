package prestart

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// readers is how many logs of one directory are read at once.
	readers = 4
	// smallestStep is how little a step takes if space is short. firstCopy and largestCopy limit what is copied out of
	// turn, or in vain, if the time runs out.
	smallestStep, firstCopy, largestCopy, largestClone = 2 << 10, 256 << 10, 128 << 20, 256 << 20
	// sharesOfRoom is the least number of steps into which the remaining room is divided.
	sharesOfRoom = 256
)

// The stages of a pass.
const (
	findTargets = iota
	findCoordinators
	fill
	stagesPerPass
)

// schedule decides which log takes the next step: the one in the earliest stage, and among those the one whose kept
// records are the newest. So whenever time or space runs out, the logs of a class reach back about equally far.
type schedule struct {
	// patience is how long a step may take before the other logs go on without it.
	patience time.Duration
	// waiting has the logs of each directory, with the next one last.
	waiting map[*logdir.LogDir][]*logEnd
	running map[*logEnd]time.Time // until when each is waited for
	done    chan outcome[*logEnd, logEnd]
	// For each pass, these have the number of logs in it, their missing bytes, and the period that they cover.
	logs, missing, sinceMs []int64
	// minuteShare is the smallest step for the last minutes. It is a little less than an equal share of their room.
	minuteShare int64
}

// keepEnds takes the steps until ctx ends, and notes for each log what stopped it.
func keepEnds(ctx context.Context, logs []*logEnd, patience time.Duration) {
	s := &schedule{
		patience: patience, waiting: map[*logdir.LogDir][]*logEnd{}, running: map[*logEnd]time.Time{}, done: make(chan outcome[*logEnd, logEnd], len(logs)),
		logs: make([]int64, len(passes)), missing: make([]int64, len(passes)), sinceMs: slices.Repeat([]int64{never}, len(passes)),
	}
	for _, l := range logs {
		s.enqueue(l)
	}
	tick := time.NewTicker(max(patience/4, time.Millisecond))
	defer tick.Stop()
	for s.startSteps(ctx); len(s.running) > 0; s.startSteps(ctx) {
		select {
		case step := <-s.done: // a step returns when ctx ends, even if its read hangs
			s.complete(step)
		case <-tick.C:
		}
	}
	for _, l := range logs {
		if !l.ended {
			l.stop(errTimeout)
		}
	}
}

func (l *logEnd) pass() int { return l.stage / stagesPerPass }

// hasWork reports whether a log has something to do in its stage.
func (l *logEnd) hasWork() bool {
	p := passes[l.pass()]
	followsOthers := l.isCoordinator() && p.withCoordinators
	switch l.stage % stagesPerPass {
	case findTargets:
		return !followsOthers && p.concerns(l)
	case findCoordinators:
		return followsOthers
	}
	return l.target != nil
}

func (l *logEnd) stop(cause error) {
	l.ended = true
	if errors.Is(cause, context.DeadlineExceeded) || errors.Is(cause, context.Canceled) {
		cause = errTimeout
	}
	l.isLate = errors.Is(cause, errTimeout)
	if !l.isWanted() {
		return
	}
	l.LeftOut = segment.PlainCause(cause).Error()
	l.Risk = passes[l.pass()].risk
	switch {
	case errors.Is(cause, errNoRoom):
		l.Limit = bundle.RoomLimit
	case errors.Is(cause, errOverDefault):
		l.Limit = bundle.DefaultLimit
	case errors.Is(cause, errOverMinute):
		l.Limit = bundle.MinuteLimit
	}
}

// byUrgency orders logs from the least to the most urgent.
func byUrgency(a, b *logEnd) int {
	if order := cmp.Or(cmp.Compare(b.stage, a.stage), cmp.Compare(a.reachedMs, b.reachedMs)); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(b.Bytes(), a.Bytes()), cmp.Compare(b.Partition, a.Partition))
}

// enqueue moves a log on to the next stage in which it has work.
func (s *schedule) enqueue(l *logEnd) {
	l.ended = l.ended || (l.begun && l.from.Segment == 0 && l.from.Position == 0)
	for !l.ended && !l.hasWork() {
		l.stage++
		l.ended = l.pass() == len(passes)
	}
	if l.ended {
		return
	}
	s.logs[l.pass()]++
	s.missing[l.pass()] += l.missing()
	queue := s.waiting[l.dir.LogDir]
	at, _ := slices.BinarySearchFunc(queue, l, byUrgency)
	s.waiting[l.dir.LogDir] = slices.Insert(queue, at, l)
}

func (s *schedule) complete(step outcome[*logEnd, logEnd]) {
	l := step.item
	delete(s.running, l)
	s.logs[l.pass()]--
	s.missing[l.pass()] -= l.missing()
	if step.value.dir != nil { // it was not abandoned
		*l = step.value
	}
	if l.stage%stagesPerPass == findTargets {
		s.sinceMs[l.pass()] = min(s.sinceMs[l.pass()], l.targetMs)
	}
	l.targetMs = never
	l.stage = l.pass()*stagesPerPass + fill
	if step.err != nil {
		l.stop(step.err)
	}
	s.enqueue(l)
}

// startSteps starts as many steps as the order allows.
func (s *schedule) startSteps(ctx context.Context) {
	busy := map[*logdir.LogDir]int{}
	stage := len(passes) * stagesPerPass // the earliest of the steps that are waited for
	for l, until := range s.running {
		busy[l.dir.LogDir]++
		if time.Now().Before(until) {
			stage = min(stage, l.stage)
		}
	}
	isWaiting := stage < len(passes)*stagesPerPass
	for started := int64(0); ctx.Err() == nil; started++ {
		var next *logEnd
		for dir, queue := range s.waiting {
			hasTurn := len(queue) > 0 && busy[dir] < readers
			if hasTurn && (next == nil || byUrgency(lists.Last(queue), next) > 0) {
				next = lists.Last(queue)
			}
		}
		if next == nil || next.stage > stage {
			return
		}
		// Steps that run at once share the room by bytes. So if it is short, they run in rounds of only a few.
		step, fits := s.stepOf(next)
		isRoundFull := isWaiting || started > s.logs[next.pass()]/sharesOfRoom
		if next.target != nil && !fits && isRoundFull {
			return
		}
		dir := next.dir.LogDir
		s.waiting[dir] = s.waiting[dir][:len(s.waiting[dir])-1]
		busy[dir]++
		stage = next.stage
		s.start(ctx, next, step)
	}
}

// stepOf returns the size of a log's next step, and whether all of its pass is known to fit.
func (s *schedule) stepOf(l *logEnd) (step int64, fits bool) {
	clones := l.out.clones.Load()
	left := l.out.room.left(l.out.fileSystem, passes[l.pass()], clones)
	missing := s.missing[l.pass()]
	fits = l.target != nil && missing+missing/16 < left
	step = largestClone
	if !clones {
		step = min(firstCopy+l.Bytes()/4, largestCopy)
	}
	if !fits {
		share := left / max(4*s.logs[l.pass()], sharesOfRoom)
		if passes[l.pass()].lastMinute { // small steps would divide the room more fairly, but delay every healthy restart
			s.minuteShare = cmp.Or(s.minuteShare, left/s.logs[l.pass()]*7/8)
			share = max(share, s.minuteShare)
		}
		step = min(step, max(share, min(l.Bytes(), left)/8, smallestStep))
	}
	return step, fits
}

func (s *schedule) start(ctx context.Context, l *logEnd, step int64) {
	s.running[l] = time.Now().Add(s.patience)
	p := passes[l.pass()]
	sinceMs := int64(never)
	if l.stage%stagesPerPass == findCoordinators {
		sinceMs = s.sinceMs[l.pass()]
	}
	work := *l
	go func() {
		after, err := await(ctx, func() (_ logEnd, err error) {
			if work.target == nil {
				err = work.findTarget(ctx, p, sinceMs)
			}
			// The first step follows at once, because a slow disk may not let all logs find their targets.
			if work.target != nil && err == nil {
				err = work.extend(ctx, p, step)
			}
			return work, err
		})
		s.done <- outcome[*logEnd, logEnd]{l, after, err}
	}()
}
