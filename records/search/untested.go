package search

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/records/query"
	"kafsck/records/registry"
)

// Doubts counts the records that may match although a search has not found them.
type Doubts struct {
	Untested Untested
	Caveats
}

// Merge adds the counts of later records.
func (d *Doubts) Merge(later Doubts) {
	d.Untested.Merge(later.Untested)
	d.Caveats.Add(later.Caveats)
}

// Untested counts the records that a query could not look into. It has one element for each cause.
type Untested []Failure

// Failure counts the records with one cause.
type Failure struct {
	Cause registry.Cause
	Count int64
	First string // the place of the first such record, and the decoder's message
}

// Add counts one record.
func (u *Untested) Add(cause registry.Cause, at query.Place, offset int64, decoded registry.Record) {
	if known := u.With(cause); known != nil {
		known.Count++
		return
	}
	first := strings.TrimSpace(fmt.Sprintf("%s offset %d", cmp.Or(at.Partition, at.File), offset))
	for _, v := range []*registry.Value{decoded.Value, decoded.Key} {
		if v.Cause() == cause && v.Framing == "" { // For a value with another framing, the label adds nothing to the cause.
			first += " (" + v.Label() + ")"
			break
		}
	}
	*u = append(*u, Failure{cause, 1, first})
}

// Merge adds the counts of later records.
func (u *Untested) Merge(later Untested) {
	for _, f := range later {
		if known := u.With(f.Cause); known != nil {
			known.Count += f.Count
		} else {
			*u = append(*u, f)
		}
	}
}

// With returns the element for a cause, or nil.
func (u Untested) With(cause registry.Cause) *Failure {
	for i := range u {
		if u[i].Cause == cause {
			return &u[i]
		}
	}
	return nil
}

// Total returns the number of records.
func (u Untested) Total() (n int64) {
	for _, f := range u {
		n += f.Count
	}
	return n
}
