package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// planWithStoppedGroups plans the restore. If it is going to be carried out, and needs groups to be stopped that still
// have members, it waits for them and plans again, because a stopped application can need other records.
func (s *session) planWithStoppedGroups(ctx context.Context, o restore.Options) (*restore.Restore, error) {
	r, err := restore.Plan(ctx, s.client, o, s.execute)
	if err != nil || !s.execute {
		return r, err
	}
	if slices.ContainsFunc(r.Problems, func(p restore.Problem) bool { return p.Check != restore.CheckApplication }) {
		return r, nil
	}
	groups, err := r.Groups(ctx)
	if err != nil {
		return nil, fmt.Errorf("checking the groups: %w", err)
	}
	awaited := restore.IDs(lists.Filter(groups, func(g *restore.Group) bool {
		isToBeReset := g.Err == nil && g.Open() && s.mayMove(g)
		return g.Active && (isToBeReset || g.MustStop())
	}))
	// A group may also have stopped just after the plan was refused because of it.
	if s.client.AwaitStopped(ctx, awaited) || len(r.Problems) > 0 && len(awaited) == 0 {
		return restore.Plan(ctx, s.client, o, true)
	}
	return r, ctx.Err()
}

// outageLines name the parts of the cluster that the run had to do without.
func (s *session) outageLines() (out []string) {
	outages := s.client.Outages
	if names := outages.Leaderless(); len(names) > 0 {
		out = paragraph("OFFLINE  ", words.Some(names, 5)+" had no leader. Transactions and positions there were not checked, and are in none of the figures.")
	}
	unanswered := func(what string, err error) {
		if err != nil {
			out = append(out, paragraph("OFFLINE  ", "Some "+what+" were not checked, because their coordinator did not answer: "+strings.TrimSuffix(err.Error(), ".")+".")...)
		}
	}
	unanswered("groups", outages.OfGroups())
	unanswered("transactions", outages.OfTransactions())
	return out
}

// outageHidesResult reports whether the live check lacked a coordinator, or a partition of its files.
func (s *session) outageHidesResult() bool {
	outages := s.client.Outages
	leaderless := outages.Leaderless()
	for p := range s.restore.All() {
		if _, found := slices.BinarySearch(leaderless, p.Lost.Name()); found {
			return true
		}
	}
	return outages.OfGroups() != nil || outages.OfTransactions() != nil
}
