package verdict

import (
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// Exposure gathers whether one evidence shows a loss in a cluster that has consumer groups.
type Exposure struct {
	// held is set if this evidence still has some of the lost records.
	lost, held bool
	// groups counts the partitions of __consumer_offsets.
	groups int
}

// Add adds a partition. A crash that no start has followed is left to the plan.
func (x *Exposure) Add(p *model.Partition) {
	if p.Topic == internaltopic.ConsumerOffsets.String() {
		x.groups++
	}
	if crash := p.OpenCrash(); crash != nil && !crash.Pending {
		x.lost = true
	}
	for i := range p.Losses {
		l := &p.Losses[i]
		if l.Committed != commitment.No && LossClass(p, l) != Repairable {
			x.lost = true
			x.held = x.held || len(l.HeldBy) > 0
		}
	}
}

// Exists reports whether kafsck-restore has to judge the applications.
func (x Exposure) Exists() bool { return x.lost && x.groups > 0 }

// WithReaders returns the index of the evidence that shows best who had read the records that the evidence at first has.
// That is a later one if it has completed the inputs with partitions of __consumer_offsets, and still holds lost records.
func (x *Closing) WithReaders(first int) int {
	best := first
	for i := first + 1; i < len(x.Exposures); i++ {
		if x.Exposures[i].held && x.Exposures[i].groups > x.Exposures[best].groups {
			best = i
		}
	}
	return best
}

// WithLostRecords returns the index of the first earlier evidence that has lost records. x may be nil.
func (x *Closing) WithLostRecords() (index int, found bool) {
	if x == nil || x.Check == nil {
		return 0, false
	}
	first := slices.IndexFunc(x.Exposures, func(e Exposure) bool { return e.held })
	if first < 0 {
		return 0, false
	}
	return x.WithReaders(first), true
}

// HasWorkForExport reports whether an export of lost records may have to save or describe something of a partition.
func HasWorkForExport(p *model.Partition) bool {
	hasLoss := len(Parts(p)) > 0 || slices.ContainsFunc(p.Candidates, Loses)
	return hasLoss || p.OpenCrash() != nil || len(p.Hanging)+len(p.Hidden) > 0
}
