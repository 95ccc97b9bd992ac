package known

import (
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
)

// HasNewCrash reports whether a partition has gone on after a crash that no file lists.
func HasNewCrash(list *knownfile.List, p *model.Partition) bool {
	m := matcherOf(list, p)
	return slices.ContainsFunc(p.Crashes, func(c model.Crash) bool {
		isKnown := c.Past || c.SettledBy == model.SettledByKnown || m.listsCrash(&c)
		return !c.Pending && !isKnown
	})
}

// ListsHidden reports whether a file lists the record at an offset as one that is in the log, where an abort hides it.
// Such a range has no leader epochs.
func ListsHidden(list *knownfile.List, p *model.Partition, offset int64) bool {
	return len(matcherOf(list, p).entries(func(e entry) bool {
		from, to := e.bounds()
		return len(e.Epochs) == 0 && from <= offset && offset < to
	})) > 0
}
