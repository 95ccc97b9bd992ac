package txns

import (
	"math"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/topics"
)

// findGone notes whether some records of the partition are, or may be, on no disk.
func (l *tracedLog) findGone(p *model.Partition) {
	l.mayBeGone = slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.Open() })
	for _, x := range p.Losses {
		if len(x.HeldBy) > 0 && x.To != nil {
			l.heldTo = max(l.heldTo, *x.To)
		}
		l.mayBeGone = l.mayBeGone || (x.Committed != commitment.No && x.IsLowerBound())
		if x.Committed != commitment.No && len(x.HeldBy) == 0 {
			l.gone = true
			l.undated = l.undated || !l.isAtCut(&x)
		}
	}
}

// isAtCut reports whether a cut dates a loss. After a crash, the log end can lie after a damaged batch.
func (l *tracedLog) isAtCut(x *model.Loss) bool {
	if x.From == nil || len(l.cuts) == 0 {
		return false
	}
	return x.Cause == model.CauseCrash || l.cuts[0].offset <= *x.From
}

// doubt returns the part of a pipeline's input that the loss concerns. inDoubt is set if its input, output or commits are
// partly on no disk. list are the transactions of its producers, and reads the commits of all pipelines. A crash or a
// missing disk always may have lost records, so those count only if follow has found the pipeline uneven.
func (c *clusterTrace) doubt(p *topics.Pipeline, list []*transaction, reads []read, isUneven bool) (affected *groupreset.Doubt, inDoubt bool) {
	home := c.home(p.Home)
	inDoubt = len(p.Rewinds) > 0 || (p.Undecided && home != nil && len(home.cuts) > 0)
	reads = slices.DeleteFunc(slices.Clone(reads), func(r read) bool { return r.Group != p.ID() })
	sinceMs := c.firstAffected(reads)
	for _, l := range c.logs {
		isOutput := slices.Contains(p.Outputs, l.topic)
		if l != home && !isOutput && !slices.Contains(p.Inputs, l.topic) {
			continue
		}
		inDoubt = inDoubt || l.gone || l.mayBeGone && isUneven
		for i := 0; isOutput && l.kept != nil && i < len(l.cuts); i++ {
			sinceMs = min(sinceMs, l.cuts[i].beforeMs)
		}
		hasNoTime := l.undated || l.gone && isOutput && l.kept == nil
		if hasNoTime && (isOutput || l == home) {
			sinceMs = 0
		}
	}
	if home != nil && (home.gone || home.mayBeGone) && sinceMs == math.MaxInt64 { // no commit from before the loss is left
		sinceMs = 0
	}
	startMs := sinceMs
	for _, t := range list {
		if t.endMs+skewMs >= sinceMs {
			startMs = min(startMs, t.startMs)
		}
	}
	return doubtSince(startMs-skewMs, reads), inDoubt
}

func (t *transaction) lacksCommittedRecords() bool { return t.committed() && t.mayLackRecords() }

// doubtSince returns a doubt that begins with a pipeline's last commit before a time. The commits of each partition
// are in order.
func doubtSince(ms int64, reads []read) *groupreset.Doubt {
	d := &groupreset.Doubt{Rerun: []groupreset.Offset{}}
	before := map[place]int64{}
	for _, r := range reads {
		if r.AtMs < ms && !r.Pending && !r.Lost {
			d.FromMs = max(d.FromMs, r.AtMs)
			before[place{r.Topic, r.Partition}] = r.lostFrom
		} else {
			d.Include(r.Topic, r.Partition, min(r.From, r.lostFrom))
		}
	}
	for at, offset := range before {
		d.Include(at.topic, at.number, offset)
	}
	return d
}
