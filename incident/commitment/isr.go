package commitment

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/internal/words"
)

// ISRWindow is a time in which one in-sync replica set was in force under one
// leader epoch.
type ISRWindow struct {
	FromMs, ToMs   int64 // [FromMs, ToMs)
	ISR            []int32
	Replicas       int // size of the replica set
	MetadataOffset int64
	MinISR         int // min.insync.replicas in force, 0 unknown
	MinISRSource   string
	// Wrote is set if some batch shows that the leader wrote during this window.
	Wrote bool
}

// enough reports whether the ISR was large enough to commit records. Below min.insync.replicas, every release refuses
// acks=all producers, and since 3.7 the high watermark also stands still.
func (w *ISRWindow) enough() bool {
	return w.MinISR > 0 && len(w.ISR) > 0 && len(w.ISR) >= min(w.MinISR, max(w.Replicas, 1))
}

// ISRHistory uses the cluster metadata as evidence. A record that every member of the ISR had was committed, or would
// have been at the next fetch.
type ISRHistory struct {
	Source string
	// Numbering formats the metadata offsets in evidence. The zero value suits a KRaft metadata log.
	Numbering clusterstate.Numbering
	// Files lets evidence name the file of a change instead of Source. It may be empty.
	Files []clusterstate.SourceFile
	// Epochs holds the windows of each leader epoch in order of time.
	Epochs map[int32][]ISRWindow
}

// Cuts implements Witness.
func (w *ISRHistory) Cuts(int64, int64) []int64 { return nil }

// Testify implements Witness.
//
// The batch's largest timestamp selects the ISR. That timestamp comes from a client's clock, so it proves nothing if it
// lies outside the time of the epoch. A later ISR of the same epoch also counts if the leader wrote under it, because
// the high watermark then passed all earlier records.
func (w *ISRHistory) Testify(p *Piece) (Evidence, bool) {
	windows := w.Epochs[p.Epoch]
	at := slices.IndexFunc(windows, func(x ISRWindow) bool { return x.FromMs <= p.MaxTimestamp && p.MaxTimestamp < x.ToMs })
	if at < 0 || p.Epoch < 0 {
		return Evidence{}, false
	}
	for i := at; i < len(windows); i++ {
		x := &windows[i]
		if !x.enough() || i > at && !x.Wrote || !holdAll(p.Brokers, x.ISR) {
			continue
		}
		how := "had them"
		if i > at {
			how = fmt.Sprintf("had them, and the leader kept writing with that ISR from %s on", utc(x.FromMs))
		}
		return Evidence{Kind: ISRHistoryKind, Says: Yes, Source: clusterstate.Source{Name: w.Source, Numbering: w.Numbering, Files: w.Files}.Cite(x.MetadataOffset),
			Claim: fmt.Sprintf("all in-sync replicas [%s] %s (min.insync.replicas %d, %s)", words.Join(x.ISR, ", "), how, x.MinISR, x.MinISRSource)}, true
	}
	return Evidence{}, false
}

func holdAll(holders, isr []int32) bool {
	for _, m := range isr {
		if !slices.Contains(holders, m) {
			return false
		}
	}
	return true
}
