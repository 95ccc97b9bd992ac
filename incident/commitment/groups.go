package commitment

import (
	"fmt"
	"slices"

	"kafsck/internal/lists"
)

// GroupCommit is the highest offset that a consumer group committed in one leader epoch.
type GroupCommit struct {
	Group  string
	Offset int64 // the group had read up to Offset - 1
	// Epoch is the leader epoch of the last record that the group had read. It comes from the commit or, if ByTime is
	// set, from the time of the commit.
	Epoch    int32
	ByTime   bool
	CommitMs int64 // coordinator's clock, -1 unknown
	Source   string
}

// Claim says what the commit proves.
func (g *GroupCommit) Claim() string {
	return g.words("had read up to") + ", and consumers can read only committed records"
}

// Told describes a commit that does not prove the records committed.
func (g *GroupCommit) Told() string { return g.words("claims to have read up to") }

func (g *GroupCommit) words(verb string) string {
	s := fmt.Sprintf("group %s %s offset %d", g.Group, verb, g.Offset-1)
	if g.CommitMs >= 0 {
		s += ", and committed that at " + utc(g.CommitMs)
	}
	switch {
	case g.ByTime && g.Epoch < 0:
		s += " (the commit has no leader epoch, and the epoch at that time is unknown)"
	case g.ByTime:
		s += fmt.Sprintf(" (the commit has no leader epoch, but its time falls in epoch %d, well away from any unclean election)", g.Epoch)
	default:
		s += fmt.Sprintf(", in leader epoch %d", g.Epoch)
	}
	return s
}

// GroupCommits uses the commits of consumer groups as evidence. Kafka gives a consumer only records below the high
// watermark, also when it reads from a follower (KIP-392), so what a group had read was committed. A commit proves the
// records of its own epoch. It proves older ones only in a copy that also has records of that epoch, because they then
// belong to the same history.
type GroupCommits struct {
	// Highest holds, by epoch, the highest commit.
	Highest map[int32]GroupCommit
	// Epochs has, by the index of a copy, those keys of Highest that its batches have, in ascending order.
	Epochs map[int][]int32
}

// Cuts implements Witness.
func (w *GroupCommits) Cuts(from, to int64) (out []int64) {
	for _, g := range w.Highest {
		out = appendInside(out, from, to, g.Offset)
	}
	return out
}

// Testify implements Witness.
func (w *GroupCommits) Testify(p *Piece) (Evidence, bool) {
	proves := func(e int32) bool {
		g, found := w.Highest[e]
		return found && p.To <= g.Offset
	}
	var proving []int32
	if proves(p.Epoch) {
		proving = append(proving, p.Epoch)
	}
	for _, c := range p.Copies {
		if e, found := lists.Find(lists.From(w.Epochs[c], p.Epoch, func(e *int32) int32 { return *e }), proves); found {
			proving = append(proving, e)
		}
	}
	if p.Epoch < 0 || len(proving) == 0 {
		return Evidence{}, false
	}
	best := w.Highest[slices.Min(proving)]
	return Evidence{Kind: GroupCommitKind, Says: Yes, Claim: best.Claim(), Source: best.Source}, true
}
