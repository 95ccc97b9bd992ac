package prestart

import (
	"cmp"
	"context"
	"slices"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/keptend"
)

// holdTime is how long truncated batches stay at least after they were graded never committed or sent again, in case that is wrong.
const holdTime = 30 * 24 * time.Hour

// review decides what is still needed of one earlier file. The comparison with the logs decides what stays, and a grade
// only for how long.
type review struct {
	file    *logdir.PrestartFile
	history keptend.History
	// The present time lies between these two.
	earliestMs, latestMs int64
	ends                 []*reviewedEnd
}

// reviewedEnd is one log of that file.
type reviewedEnd struct {
	kept  *logdir.PrestartLog
	now   *bundle.LogNow
	state keptend.State
	// next is its entry in the file after this run.
	next bundle.LogEnd
	// isHarmless is set if this run has made or confirmed next.Grade.
	isHarmless     bool
	needsWatermark bool
	// isNeedless is set if none of it is needed for its own sake.
	isNeedless bool
	// isSpare is set if it is needed only because its topic would still have records that an acks=1 producer may miss.
	isSpare bool
}

// compare finds the state of each end, from a few of its batches.
func (v *review) compare(ctx context.Context) {
	for _, l := range v.file.Logs {
		e := &reviewedEnd{kept: l, now: keptend.Compare(ctx, l), next: *l.LogEnd}
		e.state = v.history.Judge(v.file.Ends, l.LogEnd, e.now)
		e.needsWatermark = v.history.NeedsWatermark(v.file.Ends, l.LogEnd, e.now)
		e.next.Fork = keptend.ForkOf(l.LogEnd, e.now)
		switch e.state {
		case keptend.Lost:
			e.next.Lost = keptend.LossOf(l.LogEnd, e.now)
			e.next.Grade = nil
		case keptend.Harmless:
			v.setGrade(e, keptend.GradeByElections(l.LogEnd))
		}
		v.ends = append(v.ends, e)
	}
}

// setGrade leaves a stored grade and its time as they are, unless more was truncated since.
func (v *review) setGrade(e *reviewedEnd, g *bundle.Grade) {
	e.isHarmless = true
	if !keptend.IsGraded(e.kept.LogEnd, e.now) {
		g.TimeMs = v.latestMs
		e.next.Grade = g
	}
}

// grade also grades again what has a stored grade, because stronger evidence may have appeared.
func (v *review) grade(ctx context.Context, c *logdir.Case, search grader) {
	truncated := lists.Filter(v.ends, func(e *reviewedEnd) bool { return e.state == keptend.Truncated && e.kept.Lost == nil })
	if len(truncated) == 0 {
		return
	}
	forks := map[string]fork{}
	for _, e := range truncated {
		l := e.kept.LogEnd
		f := fork{offset: *e.next.Fork, end: l.Last.End, isClean: true, minISR: v.history.MinISR}
		if !keptend.IsGraded(l, e.now) {
			f.afterTakeover = v.history.HadTakeover(v.file.Ends, l)
			f.isClean = !f.afterTakeover && v.history.ShowsEveryLeader(v.file.Ends, l)
		}
		forks[l.Partition] = f
	}
	results := search(ctx, c, v.file, forks)
	for _, e := range truncated {
		switch result := results[e.kept.Partition]; {
		case result.lost != nil:
			e.next.Lost = result.lost
			e.next.Grade = nil
		case result.harmless != nil:
			result.harmless.AssumesFlush = v.history.AssumesFlush(v.file.Ends, e.kept.LogEnd)
			v.setGrade(e, result.harmless)
		}
	}
}

// onlyWaits reports whether the file stays only until some logs have followed a leader, and so is not worth shrinking.
func (v *review) onlyWaits() bool {
	waits := func(e *reviewedEnd) bool { return e.state == keptend.Unchanged }
	staysLonger := func(e *reviewedEnd) bool { return e.state != keptend.Needless && !waits(e) }
	return slices.ContainsFunc(v.ends, waits) && !slices.ContainsFunc(v.ends, staysLonger)
}

// decide returns the entries that stay. They are valid after an error too, because an end that was not read stays in full.
func (v *review) decide(ctx context.Context) (logs []*bundle.LogEnd, err error) {
	for _, e := range v.ends {
		err = cmp.Or(err, v.shrink(ctx, e))
	}
	mayHaveLoss := slices.ContainsFunc(v.ends, (*reviewedEnd).mayHaveLoss)
	for _, e := range v.ends {
		name, _ := logdir.ParseDirName(e.kept.Partition)
		switch {
		case mayHaveLoss && isOfCoordinator(name.Topic):
			// Its commits and transactions show what the loss means, and compaction removes them from the log.
			e.next.Segments = e.kept.Segments
		case !e.isNeedless:
		case mayHaveLoss && !e.kept.EndsBelowWatermark():
			// Where the log ended shows which records this disk never had.
			e.keepFrom(nil)
			e.next.Fork = nil
			e.next.Grade = nil
		default:
			continue
		}
		logs = append(logs, &e.next)
	}
	return logs, err
}

func (e *reviewedEnd) mayHaveLoss() bool {
	isTruncated := e.next.Fork != nil || e.state >= keptend.Suspect
	mayHaveLostRecords := isTruncated && !e.isHarmless && !e.isNeedless
	return mayHaveLostRecords || e.needsWatermark
}

// shrink drops the batches of an end that are not needed. In any case that it does not name, all of them stay.
func (v *review) shrink(ctx context.Context, e *reviewedEnd) (err error) {
	if e.state > keptend.Truncated {
		return nil
	}
	var d keptend.Difference
	if e.now != nil {
		d, err = keptend.Scan(ctx, e.kept)
		if err != nil {
			return err
		}
	}
	isExplained := d.Missing == nil || (e.isHarmless && d.Missing.End > e.next.Grade.From)
	e.isSpare = isExplained && v.isHeldLongEnough(e)
	switch {
	case e.state == keptend.Needless && d.Missing != nil: // the log is damaged, which the check reports
	case e.state == keptend.Needless:
		e.isNeedless = !e.needsWatermark
		// An emptied log is Needless before its start too, when a crash loop must still find its entry.
		e.next.Shrunk = e.next.Shrunk || len(e.kept.Segments) > 0
		if d.Shared != nil {
			e.keepFrom(d.Shared)
		}
	case e.isSpare && !v.mayHaveLastCopy(e):
		e.isNeedless = true
	case d.Shared != nil && e.next.Fork != nil && d.Shared.End <= *e.next.Fork:
		return e.keepFromFork(ctx, d.Shared)
	case isExplained && e.state == keptend.Harmless:
		return e.keepGraded(ctx)
	}
	return nil
}

func (v *review) isHeldLongEnough(e *reviewedEnd) bool {
	if !e.isHarmless || e.needsWatermark {
		return false
	}
	return !e.next.Grade.AssumesFlush && e.next.Grade.TimeMs <= v.earliestMs-holdTime.Milliseconds()
}

// mayHaveLastCopy reports whether a graded end may have acknowledged records that the topic would still have. The
// coordinators acknowledge only what is committed.
func (v *review) mayHaveLastCopy(e *reviewedEnd) bool {
	g := e.next.Grade
	name, _ := logdir.ParseDirName(e.kept.Partition)
	mayBeAcknowledged := len(g.NeverCommitted) > 0 && !isOfCoordinator(name.Topic)
	return mayBeAcknowledged && !v.history.WouldHaveExpired(e.kept, g.From, v.earliestMs-g.TimeMs)
}

// isSpare reports whether the file stays only for such records, and returns the time of their newest grade.
func (v *review) isSpare() (gradedMs int64, isSpare bool) {
	for _, e := range lists.Without(v.ends, func(e *reviewedEnd) bool { return e.isNeedless }) {
		if !e.isSpare {
			return 0, false
		}
		gradedMs = max(gradedMs, e.next.Grade.TimeMs)
	}
	return gradedMs, true
}

// keepFromFork keeps the last shared batch too, which shows that the truncation went no further.
func (e *reviewedEnd) keepFromFork(ctx context.Context, shared *keptend.Batch) (err error) {
	first := shared
	if !e.isHarmless {
		first, err = keptend.Segments(e.kept.Kept()).StartOfTransactions(ctx, shared)
	}
	if err == nil {
		e.keepFrom(first)
	}
	return err
}

// keepGraded keeps what a start may have truncated of an end that can no longer be compared with its log.
func (e *reviewedEnd) keepGraded(ctx context.Context) error {
	before, err := keptend.Segments(e.kept.Kept()).LastBelow(ctx, e.next.Grade.From)
	if before != nil && err == nil {
		e.keepFrom(before)
	}
	return err
}

// keepFrom drops the batches before one, or all of them if it is nil.
func (e *reviewedEnd) keepFrom(first *keptend.Batch) {
	e.next.Shrunk = true
	// What was left out is older still, so it is not needed either.
	e.next.LeftOut = ""
	e.next.Limit = ""
	e.next.Risk = 0
	switch {
	case first == nil:
		e.next.Segments = nil
	case first.Epoch >= 0: // a message of the old formats does not show its first offset
		e.next.Segments = e.kept.SegmentsFrom(first.Segment, first.Position, first.Base)
	}
}

// isWorthWriting keeps a large file from being copied each night for a small gain.
func (v *review) isWorthWriting(logs []*bundle.LogEnd) bool {
	hasNews := func(e *reviewedEnd) bool {
		hasExpired := e.isNeedless && e.isHarmless && !slices.Contains(logs, &e.next)
		isNewProof := e.needsWatermark && e.next.Shrunk != e.kept.Shrunk
		isNewlyJudged := e.next.Fork != e.kept.Fork || e.next.Grade != e.kept.Grade
		return hasExpired || isNewProof || isNewlyJudged
	}
	return slices.ContainsFunc(v.ends, hasNews) || isClearlyMore(bytesOf(v.file.Ends.Logs), bytesOf(logs))
}

func bytesOf(logs []*bundle.LogEnd) (bytes int64) {
	for _, l := range logs {
		bytes += l.Bytes()
	}
	return bytes
}
