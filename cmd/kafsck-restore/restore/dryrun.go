package restore

import (
	"slices"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// isSelected reports whether a reset of the last dry run concerns this run.
func (r *Restore) isSelected(m receipt.Shown) bool {
	return r.WholeIncident || slices.ContainsFunc(r.Topics, func(t *Topic) bool { return t.Name == m.Topic })
}

// wasBeyond reports whether a dry run saw a group beyond the end of a log, and the group has not gone back since.
func (r *Restore) wasBeyond(group string, at cluster.Place, position int64) bool {
	return slices.ContainsFunc(r.DryRun.Resets, func(m receipt.Shown) bool {
		isSame := m.Group == group && placeOf(at).has(m.Done)
		return isSame && m.Beyond && position > m.To
	})
}

// Unmade returns the resets that the next run has to know of.
func (r *Restore) Unmade() receipt.DryRun {
	unmade := lists.Without(r.DryRun.Resets, func(m receipt.Shown) bool {
		isMade := slices.ContainsFunc(r.Outdated, func(g *Group) bool { return g.Moved && g.ID == m.Group })
		return (isMade && m.Beyond) || (r.described != nil && r.isSelected(m))
	})
	for _, g := range r.described {
		for _, p := range lists.Filter(g.Facts.Positions, func(p receipt.Position) bool { return p.Due }) {
			m := *g.moveIn(place{p.Topic, p.Partition})
			isOutdated := !m.Moved
			unmade = append(unmade, receipt.Shown{Done: m, Beyond: isOutdated || slices.ContainsFunc(r.late, m.Settles)})
		}
	}
	return receipt.DryRun{ClusterID: r.ClusterID, Resets: unmade}
}

// changeOf compares a position with the resets that the last dry run has shown for its group. It returns nil if they agree.
func (r *Restore) changeOf(g *Group, p receipt.Position, shown []receipt.Shown) *receipt.Change {
	at := place{p.Topic, p.Partition}
	m, wasShown := lists.Find(shown, func(m receipt.Shown) bool { return at.has(m.Done) })
	// A dry run cannot know the offsets of the restored copies that a spared group skips.
	isReset := g.moveIn(at) != nil && (!g.Spared || p.After < p.Before)
	switch {
	case !r.executes, r.DryRun.ClusterID == "":
		return nil
	case !wasShown && isReset:
		return &receipt.Change{From: -1, To: -1, Why: receipt.NotShown}
	case !wasShown, m.From == p.Before && m.To == p.After:
		return nil
	case m.Beyond && g.Spared && !isReset: // MoveOutdated has made it
		return nil
	case g.Unmoved:
		return &receipt.Change{From: m.From, To: m.To, Why: receipt.ResetDeclined}
	case m.From != p.Before:
		return &receipt.Change{From: m.From, To: m.To, Why: receipt.GroupMoved}
	}
	return &receipt.Change{From: m.From, To: m.To, Why: receipt.TargetChanged}
}
