package model

import (
	"errors"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/internal/lists"
)

// Estimates lets the comparisons of one partition go on where its bundles lack detail, and records what they lacked.
type Estimates struct {
	// Count grows whenever a result is estimated.
	Count int
	// Lacks would have made the results exact. ForAcks kept acknowledgements from being looked up.
	Lacks, ForAcks []*bundle.Missing
}

// Begin makes the content of each copy an estimating one, until end is called.
func (e *Estimates) Begin(p *Partition) (end func()) {
	lacksDetail := slices.ContainsFunc(p.Copies, func(c *Copy) bool {
		if !c.Readable() || !c.Log.FromBundle() {
			return false
		}
		// The hashes of a supplement are useless for a batch that the cleaner has rewritten since the first bundle.
		supplemented := len(c.Log.Partition.Collected.Supplements()) > 0
		return supplemented || c.Log.Lacks(math.MinInt64, math.MaxInt64, bundle.Hashes) != nil
	})
	var changed []*Copy
	for c := range p.ReadableCopies {
		if lacksDetail && c.Override == nil {
			c.Override = diff.Estimating(c.Content(), e.Add)
			changed = append(changed, c)
		}
	}
	return func() {
		for _, c := range changed {
			c.Override = nil
		}
	}
}

// Add records that a result was estimated. err may name the missing detail.
func (e *Estimates) Add(err error) {
	e.Count++
	lack, ok := errors.AsType[*bundle.Missing](err)
	if ok && (len(e.Lacks) == 0 || *lists.Last(e.Lacks) != *lack) {
		e.Lacks = append(e.Lacks, lack)
	}
}

// WithoutAcks returns err, unless it says that a bundle lacks the hashes of acknowledged records. The losses that the
// logs show by themselves remain true then.
func (e *Estimates) WithoutAcks(err error) error {
	lack, ok := errors.AsType[*bundle.Missing](err)
	if !ok {
		return err
	}
	e.ForAcks = append(e.ForAcks, lack)
	return nil
}
