package cli

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"slices"

	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/internal/formats/knownfile"
	"kafsck/repair"
)

// checkClosing runs the closing check, if the flags or the folder call for it. The losses of the first evidence count as
// known afterwards. Unless the check has passed, that holds only for those of which no copy is left.
func (s *session) checkClosing(ctx context.Context) error {
	if !s.opt.Compare || !s.req.Takes(statement.Saved) {
		return nil
	}
	x := &verdict.Closing{Partial: s.req.IsPartial()}
	if s.run != nil {
		x.Closed = s.run.Closed()
		x.Outdated = s.paths.Progress.Folder.Started
		s.scope.Closing = x
	}
	var err error
	if s.paths.Before, err = s.earlierEvidence(); len(s.paths.Before) == 0 || err != nil {
		return err
	}
	s.scope.Closing = x
	if err := s.compareEarlier(ctx); err != nil {
		return err
	}
	s.app.ComplainAll(x.Check.Errors)
	s.dropFinishedResets(ctx)
	if len(s.firstLosses) == 0 {
		return nil
	}
	return s.opt.Known.ReadEvidence(bytes.NewReader(s.firstLosses), x.Check.Fails() || x.Check.Incomplete())
}

// compareEarlier judges each earlier evidence in the light of those before it, and compares it with the inputs.
func (s *session) compareEarlier(ctx context.Context) (err error) {
	x := s.scope.Closing
	x.Permanent.Known = s.opt.Known
	known := s.opt.Known.Past()
	var earlier []*incident.Incident
	for _, paths := range s.paths.Before {
		inc, err := s.openEarlier(ctx, paths, known)
		if err != nil {
			return err
		}
		earlier = append(earlier, inc)
	}
	s.evidence = &evidenceLog{first: earlier[0], gone: &x.Permanent, version: s.app.Version}
	accepts := func(_ int, old *incident.Partition, _ *closing.Gap) bool { return s.paths.Accepts(old.Topic) }
	if s.run != nil {
		accepts = s.run.Accepts
	}
	keepsSome := false // some topic has a loss that was not given up
	var exposure verdict.Exposure
	x.Check = closing.Check(ctx, earlier, s.inc, closing.Options{
		Receipts:    s.opt.Known,
		Accepts:     accepts,
		IsNewerThan: s.run.IsNewerThan,
		Memo:        s.run.Memo(),
		Version:     s.app.Version,
		Skips:       verdict.IsInternal,
		Judged: func(p *incident.Partition) {
			s.evidence.add(p)
			x.Earlier.Add(p)
			exposure.Add(p)
			if !verdict.IsInternal(p.Topic) && !s.paths.Accepts(p.Topic) {
				keepsSome = keepsSome || slices.ContainsFunc(p.Losses, func(l incident.Loss) bool { return l.Counts() })
			}
		},
		Finished: func() {
			x.Exposures = append(x.Exposures, exposure)
			exposure = verdict.Exposure{}
			if lines := s.evidence.finish(); lines != nil {
				s.firstLosses = append(s.firstLosses, lines...)
				err = cmp.Or(err, known.ReadEvidence(bytes.NewReader(lines), true))
			}
		},
	})
	x.Permanent.Onset = x.Check.Onset
	// The steps check the applications even then, but an operator who gives up every loss and closes at once does without.
	if s.req.Close && x.Check.Fates[closing.Accepted] > 0 && !keepsSome {
		x.Exposures = nil
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return err
}

// noteNewest passes on the partitions of the newest evidence, whose losses belong to the incident too.
func (s *session) noteNewest(partitions iter.Seq[*incident.Partition]) iter.Seq[*incident.Partition] {
	return func(yield func(*incident.Partition) bool) {
		for p := range partitions {
			s.evidence.add(p)
			if !yield(p) {
				return
			}
		}
		s.firstLosses = slices.Concat(s.firstLosses, s.evidence.finish(), knownfile.ClosedLine(folder.MomentOf(s.inc).TimeMs))
	}
}

// dropFinishedResets removes from the applied plans the resets of groups that have committed since. Repeating one would
// move the group back again.
func (s *session) dropFinishedResets(ctx context.Context) {
	for _, p := range s.paths.Applied {
		sinceMs := folder.InServiceSinceMs(p.Plan, s.inc)
		for i := 0; p.Plan.Adopted != nil && i < len(p.Plan.Adopted.Topics); i++ {
			t := &p.Plan.Adopted.Topics[i]
			t.Positions = slices.DeleteFunc(t.Positions, func(at repair.Position) bool {
				return slices.ContainsFunc(s.inc.Groups(ctx).Positions(t.Name, at.Partition), func(c incident.Commit) bool {
					return c.Group == at.Group && c.CommitMs >= sinceMs
				})
			})
		}
		if after := p.Plan.AfterCrash; after != nil {
			after.Resets = slices.DeleteFunc(after.Resets, func(r repair.GroupReset) bool {
				return !slices.ContainsFunc(s.inc.Groups(ctx).Positions(r.Topic, r.Partition), func(c incident.Commit) bool {
					unchanged := !c.Deleted && c.CommitMs < sinceMs
					return c.Group == r.Group && unchanged && c.Offset > r.Offset
				})
			})
		}
	}
}

// checkAcceptedTopics refuses an --accept-loss that matches no topic of any evidence.
func (s *session) checkAcceptedTopics() error {
	for _, x := range s.req.Stated {
		isStored := s.run != nil && slices.Contains(s.run.Supplied, x)
		if x.Flag == statement.AcceptLoss && !isStored && !s.hasTopic(x.Value) {
			return exit.Usagef("--accept-loss %q matches no topic of the evidence", x.Value).Hint("without this flag, the verdict names the topics that lack records")
		}
	}
	return nil
}

func (s *session) hasTopic(pattern string) bool {
	patterns := input.Patterns{pattern}
	for _, c := range append(slices.Clip(s.earlier), s.c) {
		for p := range c.AllPartitions() {
			if patterns.Match(p.Topic) {
				return true
			}
		}
	}
	return slices.ContainsFunc(s.inc.Clusters, func(cl *incident.Cluster) bool {
		return cl.State != nil && len(cl.State.TopicByName(pattern)) > 0
	})
}
