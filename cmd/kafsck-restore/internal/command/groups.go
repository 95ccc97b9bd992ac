package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/internal/cluster"
	"kafsck/cmd/kafsck-restore/internal/restore"
	"kafsck/internal/admin/groupreset"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

const resetFlag = "--reset-groups"

// manyGroups is the number above which the lines of an incident's groups no longer fit on one screen.
const manyGroups = 12

// settleGroups judges the export's groups by their live positions and, if asked to, resets them.
func (s *session) settleGroups(ctx context.Context) (err error) {
	if s.groups, err = s.restore.Groups(ctx); err != nil {
		return fmt.Errorf("checking the groups: %w", err)
	}
	moved := lists.Filter(s.groups, s.mayMove)
	if !s.execute || len(moved) == 0 {
		return nil
	}
	return s.restore.ResetGroups(ctx, moved, func() error {
		s.openGroups = new(len(moved)) // if the run is killed now, the steps must ask for another
		_, err := s.writeReceipts()
		return err
	})
}

// mayMove reports whether the flags allow a group's moves.
func (s *session) mayMove(g *restore.Group) bool {
	return s.resetGroups || g.Unmoved || g.Spared && !goesBack(g)
}

func goesBack(g *restore.Group) bool {
	return slices.ContainsFunc(g.Moves, func(m groupreset.Done) bool { return m.Back() >= 0 || !g.Spared })
}

// groupsLeft counts the groups that were to be reset and were not. A pipeline that lacks output always is.
func (s *session) groupsLeft() (n int) {
	for _, g := range s.groups {
		if g.Open() && (s.mayMove(g) || g.Rewinds) {
			n++
		}
	}
	return n
}

// executeFlags are those that the command after a dry run needs.
func (s *session) executeFlags() []string {
	if !s.resetGroups && (len(s.restore.Outdated) > 0 || slices.ContainsFunc(s.groups, (*restore.Group).AtRisk)) {
		return []string{"--execute", resetFlag}
	}
	return []string{"--execute"}
}

// groupLines says what each group needs or has had, those that need attention first.
func (s *session) groupLines() (out []string) {
	if len(s.groups) == 0 {
		return nil
	}
	// No file and no request shows how far a consumer had read, so the numbers cannot include that.
	out = []string{"", "Applications (each also repeats what it had read after its last commit):"}
	rank := func(g *restore.Group) int {
		return slices.Index([]bool{needsOwnLine(g), g.Open(), g.Streams != nil, g.Moved, true}, true)
	}
	sorted := slices.SortedStableFunc(slices.Values(s.groups), func(a, b *restore.Group) int { return rank(a) - rank(b) })
	shown := maxRows
	if s.wholeIncident && len(sorted) > manyGroups {
		shown = 5
	}
	shown = max(shown, len(lists.Filter(sorted, needsOwnLine)))
	for _, g := range sorted[:min(len(sorted), shown)] {
		name := visible.Clip(g.ID, 120) + words.If(g.Kind == groupreset.Share, " (share group)", "") + words.If(g.Streams != nil, " (Kafka Streams)", "")
		out = append(out, visible.Wrap(indent, indent+indent, visible.Escape(name+": "+s.statement(g)), words.Width())...)
	}
	if len(sorted) <= shown {
		return out
	}
	var running []string
	var twice int64
	for _, g := range sorted[shown:] {
		twice = max(twice, g.Twice())
		if g.Active && s.mustStop(g) {
			running = append(running, g.ID)
		}
	}
	return append(out, paragraph(indent, "and "+words.Count(len(sorted)-shown, "more group", "more groups")+", of which each processes "+atMost(twice)+" twice."+
		words.Prefixed(" Stop these too: ", words.Some(running, maxRows)))...)
}

// needsOwnLine reports whether the number in the summary of further groups would be false for a group.
func needsOwnLine(g *restore.Group) bool { return g.Memberless || g.Pipeline != nil }

func groupState(g *restore.Group, mayMove bool) string {
	var moves []string
	for _, m := range g.Moves {
		moves = append(moves, fmt.Sprintf("%s-%d %sto %d", m.Topic, m.Partition, words.If(m.From < 0, "", fmt.Sprintf("from %d ", m.From)), m.To))
	}
	moved := words.If(goesBack(g), "reset in ", "moved past the restored copies in ") + words.Some(moves, 3)
	switch {
	case g.Err != nil:
		return "not reset; " + strings.TrimSuffix(g.Err.Error(), ".") + words.If(cluster.IsGroupDenied(g.Err), ". A reset needs Read on the group", "")
	case g.Moved:
		return "was " + moved
	case g.Unmoved:
		return "is not reset, as you chose"
	case len(moves) > 0:
		return "needs to be " + moved + words.If(mayMove, "", ", which "+resetFlag+" does. Otherwise it may skip records")
	case g.AwaitsChoice():
		return "waits for your choice"
	case g.ToSkip > 0:
		return "will be moved past " + words.Count(g.ToSkip, "restored copy", "restored copies")
	case len(g.Earlier) > 0:
		return "was reset by an earlier run"
	}
	return words.If(g.Memberless || g.Missed > 0, "is not reset", "needs no reset")
}
