package incident

import (
	"kafsck/incident/history"
	"kafsck/incident/known"
	"kafsck/incident/model"
	"kafsck/internal/formats/knownfile"
	"kafsck/logdir"
)

// What the files of --known list; see Options.Known.
type (
	KnownList  = knownfile.List
	Known      = model.Known
	KnownLoss  = model.KnownLoss
	KnownState = model.KnownState
)

// The states of a KnownLoss, and the evidence that settles a listed Crash.
const (
	KnownRestored  = model.KnownRestored
	KnownListed    = model.KnownListed
	KnownHarmless  = model.KnownHarmless
	SettledByKnown = model.SettledByKnown
)

// LostKnown is the outcome of an unclean election whose losses the files list.
const LostKnown = history.LostKnown

// ApplyKnown does what Options.Known does, for a partition that another run has judged.
func ApplyKnown(list *KnownList, p *Partition) {
	known.Losses(list, p)
	known.Rest(list, p)
}

// ForeignKnown names the files of a list that are of another cluster than these inputs.
func (inc *Incident) ForeignKnown(list *KnownList) []logdir.PathError {
	return known.Foreign(list, inc.Clusters)
}
