package diff

import (
	"cmp"

	"kafsck/replica/block"
	"kafsck/replica/counterpart"
)

// outcomes looks up what became of the transactions of one log. It reads the markers when they are first needed.
type outcomes struct {
	content Content
	markers *markers
	err     error // a failed read
}

func (o *outcomes) of(b *block.Block) counterpart.Outcome {
	if b.Legacy || !b.Attributes.Transactional() {
		return counterpart.NoTransaction
	}
	if o.err == nil && (o.markers == nil || b.Base < o.markers.from) {
		o.markers, o.err = findMarkers(o.content, b.Base)
	}
	switch {
	case o.err != nil:
		return counterpart.Open
	case o.markers.aborted.Holds(b):
		return counterpart.Aborted
	case o.markers.last[b.ProducerID] > b.Last:
		return counterpart.Committed
	}
	return counterpart.Open
}

// isEmptiedWithoutMarker reports whether the cleaner has emptied a batch's transaction, whose marker this log has since lost.
// The cleaner passes no open transaction, and removes a committed record only for a later one of its key.
func (o *outcomes) isEmptiedWithoutMarker(b *block.Block) bool {
	return o.of(b) == counterpart.Open && o.err == nil && b.Next() <= o.markers.emptied[b.ProducerID]
}

// twinJudge decides whether the records of a log stand for equal ones of a holder.
type twinJudge struct{ log, holder *outcomes }

func newTwinJudge(log, holder Content) twinJudge {
	return twinJudge{&outcomes{content: log}, &outcomes{content: holder}}
}

// judge takes the batches of two equal records. If it cannot read an outcome, the log's record stands for nothing.
func (j twinJudge) judge(theirs, mine *block.Block) counterpart.Answer {
	// Within one epoch it is the same batch, and only its marker can be lost.
	isSameAppend := theirs.Epoch == mine.Epoch && theirs.Base == mine.Base
	if isSameAppend || mine.Control() || !theirs.Attributes.Transactional() {
		return counterpart.Yes
	}
	sameProducer := theirs.ProducerID == mine.ProducerID && theirs.ProducerEpoch == mine.ProducerEpoch
	answer := counterpart.Judge(j.holder.of(mine), sameProducer, func() counterpart.Outcome { return j.log.of(theirs) })
	if j.err() != nil {
		return counterpart.No
	}
	return answer
}

// err returns a failed read.
func (j twinJudge) err() error { return cmp.Or(j.holder.err, j.log.err) }
