package commitment

import (
	"fmt"

	"kafsck/broker/clusterstate"
)

// CleanSuccession says that after an epoch every election was clean.
type CleanSuccession struct {
	Leader         int32 // the next leader
	Epoch          int32 // its epoch
	Start          int64 // the offset at which that epoch starts in the leader's log
	MetadataOffset int64
	// OlderTail counts the offsets directly below Start at which that leader had records of an even earlier epoch.
	OlderTail int64
}

// CleanElection uses the cluster metadata as evidence that records were not committed. A leader from the ISR or the ELR
// has every committed record, so what it lacks from the start of its epoch on was never committed.
type CleanElection struct {
	Source string
	// Numbering formats the metadata offsets in evidence. The zero value suits a KRaft metadata log.
	Numbering clusterstate.Numbering
	// Files lets evidence name the file of a change instead of Source. It may be empty.
	Files []clusterstate.SourceFile
	// After holds, by leader epoch, the clean succession that ended it.
	After map[int32]CleanSuccession
}

// Cuts implements Witness.
func (w *CleanElection) Cuts(from, to int64) (out []int64) {
	for _, s := range w.After {
		out = appendInside(out, from, to, s.Start-s.OlderTail)
	}
	return out
}

// Testify implements Witness.
func (w *CleanElection) Testify(p *Piece) (Evidence, bool) {
	s, ok := w.After[p.Epoch]
	if !ok || s.Start-s.OlderTail > p.From {
		return Evidence{}, false
	}
	return Evidence{Kind: CleanElectionKind, Says: No, Source: clusterstate.Source{Name: w.Source, Numbering: w.Numbering, Files: w.Files}.Cite(s.MetadataOffset),
		Claim: fmt.Sprintf("broker %d was elected cleanly for epoch %d at offset %d without these records, and a clean leader has every committed record", s.Leader, s.Epoch, s.Start)}, true
}
