package loss

import (
	"kafsck/batch"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/replica/block"
)

// nearFork is how many offsets on each side of a fork are read to see what its producers did.
const nearFork = 1000

// withoutResent corrects the trace of a truncated tail that nothing proves committed. Its producers may have
// had no acknowledgement and sent it again, and no copy is left to compare. lost is false if they all did.
func withoutResent(leader *model.Copy, fork int64, l *model.Loss) (lost bool, err error) {
	if l.Committed != commitment.Unknown || l.Records == nil {
		return true, nil
	}
	r, err := readResumption(leader, fork)
	if r.unbroken && r.retries >= *l.To-fork {
		return false, err
	}
	if r.retries > 0 {
		l.Records = nil
	}
	return true, err
}

// resumption is how the producers went on after a fork.
type resumption struct {
	// retries is the number of records after the fork that can be retries: the first batches of the
	// producers that wrote before it.
	retries int64
	// unbroken is set if every producer continues its sequence numbers across the fork. One that had lost an
	// acknowledged record there would have been refused, and gone on with a new producer epoch.
	unbroken bool
}

func readResumption(leader *model.Copy, fork int64) (resumption, error) {
	r := resumption{unbroken: true}
	last := map[int64]block.Block{} // of each producer, before the fork
	after := replica.ResendWindow{}
	for b, err := range leader.Blocks(fork-nearFork, fork+nearFork) {
		switch {
		case err != nil:
			return resumption{}, err
		case !replica.IsNumbered(&b):
			r.unbroken = false
		case b.Base < fork:
			last[b.ProducerID] = b
		case after.Add(&b):
			before, wrote := last[b.ProducerID]
			if wrote {
				r.retries += int64(b.Records)
			}
			isNew := !wrote && b.ProducerEpoch == 0 && b.BaseSequence == 0
			continues := wrote && b.ProducerEpoch == before.ProducerEpoch && b.BaseSequence == batch.IncrementSequence(before.LastSequence(), 1)
			if len(after[b.ProducerID]) == 1 && !isNew && !continues {
				r.unbroken = false
			}
		}
	}
	for id := range last {
		r.unbroken = r.unbroken && len(after[id]) > 0
	}
	return r, nil
}
