package replica

import (
	"slices"
	"sync"

	"kafsck/epoch"
)

// EpochIndex answers questions about the leader epochs of a log without a pass over all of them. A partition gains an
// epoch with each election, so code that asks for each batch, loss or epoch has to ask here.
type EpochIndex struct {
	*epoch.Index // of Lineage
	// Known combines the batches with Credible, and AfterLoad with CredibleLoaded.
	Known, AfterLoad epoch.Starts

	// ListedStarts returns the offsets in Credible, in ascending order.
	ListedStarts func() []int64

	listed func() epoch.Cache // Credible without the entries that later ones contradict
	loaded epoch.Cache
	source epochSource
}

// epochSource identifies the fields from which an index was made. A later stage can replace them, as with Corrected.
type epochSource struct {
	lineage          sliceIdentity[epoch.Range]
	credible, loaded sliceIdentity[epoch.Entry]
	end              int64
}

type sliceIdentity[T comparable] struct {
	first  *T
	last   T // a pass extends the last range in place
	length int
}

func identityOf[T comparable](list []T) sliceIdentity[T] {
	if len(list) == 0 {
		return sliceIdentity[T]{}
	}
	return sliceIdentity[T]{&list[0], list[len(list)-1], len(list)}
}

// Epochs returns the index of the log's leader epochs, which it builds at the first use.
func (l *Log) Epochs() *EpochIndex {
	source := epochSource{identityOf(l.Lineage), identityOf(l.Credible()), identityOf(l.Loaded), l.LogEndOffset}
	if x := l.epochIndex.Load(); x != nil && x.source == source {
		return x
	}
	x := &EpochIndex{Index: epoch.NewIndex(l.Lineage), loaded: l.Loaded, source: source}
	if l.Corrected != nil {
		x.loaded = l.load(l.Corrected)
	}
	credible := l.Credible()
	x.Known = x.StartsWith(credible)
	x.AfterLoad = x.Known
	if !slices.Equal(credible, x.loaded) {
		x.AfterLoad = x.StartsWith(x.loaded)
	}
	x.listed = sync.OnceValue(func() epoch.Cache { return epoch.Load(credible) })
	x.ListedStarts = sync.OnceValue(func() (starts []int64) {
		for _, e := range credible {
			starts = append(starts, e.StartOffset)
		}
		slices.Sort(starts)
		return starts
	})
	l.epochIndex.Store(x)
	return x
}
