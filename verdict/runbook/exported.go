package runbook

import (
	"slices"

	"kafsck/verdict"
)

// This file says which records the exports so far account for.

// maxFutileExports ends the requests for records that every export leaves out without naming their partition.
const maxFutileExports = 3

// written returns the records that no further export would add, even from other inputs.
func (p Progress) written() verdict.Saved {
	saved := verdict.Saved{}
	for _, x := range p.Exports {
		saved.Merge(x.Records)
		saved.Merge(x.Tried)
	}
	return saved
}

// exported returns the records that the exports have, or name as damaged.
func (p Progress) exported() verdict.Saved {
	saved := p.written()
	for _, x := range p.Exports {
		saved.Merge(x.Damaged)
	}
	return saved
}

// InAnyExport returns the records that need no further export to be kept, also those that no restore sends.
func InAnyExport(p Progress) verdict.Saved {
	p.Exports = slices.Concat(p.Exports, p.Unproved)
	saved := p.exported()
	for _, x := range p.Exports {
		saved.Merge(x.HeldBack)
	}
	return saved
}

// described returns the records that the exports have, or name as damaged or in no copy.
func (p Progress) described() verdict.Saved {
	saved := p.exported()
	for _, x := range p.Exports {
		saved.Merge(x.NoCopy)
	}
	return saved
}

// futileExports are those that have added no record to the earlier ones.
type futileExports []verdict.Export

func (p Progress) futileExports() (list futileExports) {
	saved := verdict.Saved{}
	for _, x := range p.Exports {
		if !x.Removed && saved.Has(x.Records) {
			list = append(list, x)
		}
		saved.Merge(x.Records)
	}
	return list
}

// haveTried reports whether another export of a partition would be futile too. An export of other topics does not show that.
func (list futileExports) haveTried(partition string) bool {
	hasRead := func(x verdict.Export) bool { return x.Tried[partition] != nil }
	return len(list) >= maxFutileExports || slices.ContainsFunc(list, hasRead)
}
