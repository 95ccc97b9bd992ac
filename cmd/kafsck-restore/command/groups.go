package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

const resetFlag = "--reset-groups"

// manyGroups is the number above which the lines of an incident's groups no longer fit on one screen.
const manyGroups = 12

// settleGroups judges the export's groups by their live positions and, if asked to, resets them.
func (s *session) settleGroups(ctx context.Context) (err error) {
	if s.groups, err = s.restore.Groups(ctx); err != nil {
		return fmt.Errorf("checking the groups: %w", err)
	}
	if moved := lists.Filter(s.groups, s.mayMove); s.execute && len(moved) > 0 {
		err = s.restore.ResetGroups(ctx, moved, func() error {
			s.openGroups = new(len(moved)) // if the run is killed now, the steps must ask for another
			_, err := s.writeReceipts()
			return err
		})
	}
	if err == nil {
		s.restore.Describe(ctx, s.groups)
		s.saveDryRun()
	}
	return err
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
	groups := lists.Filter(s.groups, func(g *restore.Group) bool { return g.IsConcerned() || len(s.positionRows(g.Facts.Positions)) > 0 })
	if len(groups) == 0 {
		return nil
	}
	out = []string{"", "Applications (a position is a committed offset; a consumer may have read further):"}
	rank := func(g *restore.Group) int {
		return slices.Index([]bool{needsOwnLine(g), g.Open(), g.Facts.MayHaveSkipped(), g.Streams != nil, g.Moved, true}, true)
	}
	sorted := slices.SortedStableFunc(slices.Values(groups), func(a, b *restore.Group) int { return rank(a) - rank(b) })
	shown := maxRows
	if s.wholeIncident && len(sorted) > manyGroups {
		shown = 5
	}
	shown = max(shown, len(lists.Filter(sorted, needsOwnLine)))
	for _, g := range sorted[:min(len(sorted), shown)] {
		name := visible.Clip(g.ID, 120) + words.If(g.Kind == groupreset.Share, " (share group)", "") + words.If(g.Streams != nil, " (Kafka Streams)", "")
		out = append(out, visible.Wrap(indent, indent+indent, visible.Escape(name+": "+s.statement(g)), words.Width())...)
		for _, row := range s.positionRows(g.Facts.Positions) {
			out = append(out, paragraph(indent+indent+indent, row)...)
		}
	}
	if len(sorted) <= shown {
		return out
	}
	out = append(out, indent+"and "+words.Count(len(sorted)-shown, "more group", "more groups")+words.When(s.execute, ", which the receipt lists"))
	name := func(label string, is func(*restore.Group) bool) {
		if names := restore.IDs(lists.Filter(sorted[shown:], is)); len(names) > 0 {
			out = append(out, paragraph(indent, label+words.Some(names, maxRows))...)
		}
	}
	name("Stop these too: ", func(g *restore.Group) bool { return g.Active && s.mustStop(g) })
	name("These may have skipped records too: ", func(g *restore.Group) bool { return g.Facts.MayHaveSkipped() })
	return out
}

// needsOwnLine reports whether the summary of further groups would leave out something that a group's owner must know.
func needsOwnLine(g *restore.Group) bool {
	differs := slices.ContainsFunc(g.Facts.Positions, func(p receipt.Position) bool { return p.Change != nil && p.Before == p.After })
	return g.Memberless || g.Pipeline != nil || differs
}

func groupState(g *restore.Group, mayMove bool) string {
	moved := words.If(goesBack(g), "reset", "moved past the restored copies")
	switch {
	case g.Err != nil:
		return "not reset; " + strings.TrimSuffix(g.Err.Error(), ".") + words.If(cluster.IsGroupDenied(g.Err), ". A reset needs Read on the group", "")
	case g.Moved:
		return "was " + moved
	case g.Unmoved:
		return "is not reset, as you chose"
	case len(g.Moves) > 0:
		return "needs to be " + moved + words.If(mayMove, "", ", which "+resetFlag+" does. Otherwise it may skip records")
	case g.AwaitsChoice():
		return "waits for your choice"
	case g.ToSkip > 0:
		return "will be moved past " + words.Count(g.ToSkip, "restored copy", "restored copies")
	case len(g.Earlier) > 0:
		return "was reset by an earlier run"
	}
	return words.If(isDoubtful(g), "is not reset", "needs no reset")
}
