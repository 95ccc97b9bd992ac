package cli

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/collect"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/keep"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/report"
)

// earlierEvidence returns the paths of each evidence that this run has to account for.
func (s *session) earlierEvidence(cmd *cobra.Command) ([][]string, error) {
	before := filesOf(cmd, beforeFlag)
	switch {
	case len(before) == 1 && folder.Is(before[0]):
		f, err := folder.Open(before[0])
		if err != nil {
			return nil, err
		}
		return f.Earlier(), input.AddKnown(s.app, s.opt.Known, f.Receipts()...)
	case len(before) > 0:
		return [][]string{before}, nil
	case s.run != nil && (s.run.recovered || cmd.Flags().Changed("missing")):
		return s.run.Earlier(), nil
	}
	return nil, nil
}

// checkClosing runs the closing check, if the flags or the folder call for it. The losses of the first evidence count as
// known afterwards. Unless the check has passed, that holds only for those of which no copy is left.
func (s *session) checkClosing(cmd *cobra.Command, in *input.Options) error {
	if !s.opt.Compare || cmd.Flags().Lookup(savedFlag) == nil {
		return nil
	}
	x := &verdict.Closing{}
	if s.run != nil {
		x.Closed = s.run.Closed()
		x.Outdated = s.paths.Progress.Folder.Started
		s.scope.Closing = x
	}
	var err error
	if s.paths.Before, err = s.earlierEvidence(cmd); len(s.paths.Before) == 0 || err != nil {
		return err
	}
	var first []*incident.Incident
	for _, paths := range s.paths.Before {
		inc, err := s.openEarlier(cmd, paths, in)
		if err != nil {
			return err
		}
		first = append(first, inc)
	}
	var lines bytes.Buffer
	j := report.NewJSON(&lines, "loss", s.app.Version)
	x.Check = closing.Check(cmd.Context(), first, s.inc, closing.Options{Receipts: s.opt.Known, Accepts: s.paths.Accepts, Skips: verdict.IsInternal,
		Judged: func(evidence int, p *incident.Partition) {
			j.Ruling(p)
			j.Losses(p)
			j.Undetermined(p)
			if evidence == 0 {
				x.Gone.Add(verdict.Total(p.Topic, verdict.GoneForGood(p, s.opt.Known)))
			}
		}})
	j.Summary(new(report.Scope), 0, false)
	if cmd.Context().Err() != nil {
		return exit.ErrInterrupted
	}
	s.scope.Closing = x
	s.firstLosses = lines.Bytes()
	s.app.ComplainAll(x.Check.Errors)
	s.dropFinishedResets(cmd.Context())
	read := s.opt.Known.Read
	if x.Check.Fails() || x.Check.Incomplete() {
		read = s.opt.Known.ReadGone
	}
	return read("the first evidence", bytes.NewReader(s.firstLosses))
}

// openEarlier opens one evidence for a verdict. It stays open as long as the session.
func (s *session) openEarlier(cmd *cobra.Command, paths []string, in *input.Options) (*incident.Incident, error) {
	c, err := logdir.Discover(paths, logdir.Options{Opener: s.app.Opener})
	s.earlier = append(s.earlier, c)
	if err != nil || len(c.Brokers) == 0 {
		return nil, exit.Usagef("the first evidence, %s, cannot be read or has no log directory", paths[0]).Hint("give the bundles or copies from before the recovery")
	}
	opt := incident.Options{Compare: true, Transactions: true, Quick: s.opt.Quick, QuickProbeBytes: s.opt.QuickProbeBytes, Match: in.Selects}
	inc := incident.Open(c, opt)
	if s.run != nil {
		inc = incident.Open(c, withStatements(opt, folder.Current(s.run.Statements, inc)))
	}
	for _, cl := range inc.Clusters {
		if !slices.ContainsFunc(s.inc.Clusters, func(now *incident.Cluster) bool { return now.ID == cl.ID || now.ID == "" || cl.ID == "" }) {
			return nil, exit.Usagef("the first evidence, %s, is of another cluster, %s", paths[0], cl.ID)
		}
	}
	if s.run == nil && folder.StartedSince(inc, folder.MomentOf(s.inc), -1) {
		return nil, exit.Usagef("--before %s: these inputs are newer than the PATHs", paths[0]).Hint("give the first evidence to --before, and the new copies as PATH")
	}
	return inc, nil
}

// acceptedTopics returns the topics of --accept-loss, which only some verbs have as a flag.
func (s *session) acceptedTopics(cmd *cobra.Command) acceptedLosses {
	var list input.Patterns
	if f := cmd.Flags().Lookup(acceptFlag); f != nil {
		list = *f.Value.(*input.Patterns)
	} else if s.run != nil {
		for _, x := range s.run.Statements {
			if x.Flag == acceptFlag {
				list = append(list, x.Value)
			}
		}
	}
	return acceptedLosses(list)
}

type acceptedLosses input.Patterns

// Match differs from that of Patterns in that an empty list matches nothing.
func (a acceptedLosses) Match(topic string) bool { return len(a) > 0 && input.Patterns(a).Match(topic) }

// withStatements adds to the options what the operator has said about who runs.
func withStatements(opt incident.Options, list []folder.Statement) incident.Options {
	ids := map[string]*[]int32{"down": &opt.Down, "running": &opt.Running, "dead": &opt.Dead}
	for _, s := range list {
		opt.Stopped = opt.Stopped || s.Flag == "stopped"
		if id, err := strconv.ParseInt(s.Value, 10, 32); err == nil && ids[s.Flag] != nil {
			*ids[s.Flag] = append(*ids[s.Flag], int32(id))
		}
	}
	return opt
}

// dropFinishedResets removes from the applied plans the resets of groups that have committed since. Repeating one would
// move the group back again.
func (s *session) dropFinishedResets(ctx context.Context) {
	for _, p := range s.paths.Applied {
		for i := 0; p.Plan.Adopted != nil && i < len(p.Plan.Adopted.Topics); i++ {
			t := &p.Plan.Adopted.Topics[i]
			t.Positions = slices.DeleteFunc(t.Positions, func(at repair.Position) bool {
				return slices.ContainsFunc(s.inc.Groups(ctx).Positions(t.Name, at.Partition), func(c incident.Commit) bool {
					return c.Group == at.Group && c.CommitMs >= p.Plan.Made.UnixMilli()
				})
			})
		}
		if after := p.Plan.AfterCrash; after != nil {
			after.Resets = slices.DeleteFunc(after.Resets, func(r repair.GroupReset) bool {
				return !slices.ContainsFunc(s.inc.Groups(ctx).Positions(r.Topic, r.Partition), func(c incident.Commit) bool {
					unchanged := !c.Deleted && c.CommitMs < p.Plan.Made.UnixMilli()
					return c.Group == r.Group && unchanged && c.Offset > r.Offset
				})
			})
		}
	}
}

// keeper gathers, while the verdict runs with --keep, the records that have to be copied into the folder.
type keeper struct {
	requests []collect.Request
	ranges   []incident.RecordRange
	limit    int64
}

func (k *keeper) add(ctx context.Context, p *incident.Partition) {
	k.requests = append(k.requests, collect.KeepRequests(ctx, p, k.limit)...)
	for _, x := range p.Facts.Unkept {
		if !x.InBundle && x.Bytes <= k.limit {
			k.ranges = append(k.ranges, x)
		}
	}
}

// newKeeper returns nil unless this run has to copy from log directories outside the folder.
func (s *session) newKeeper(cmd *cobra.Command) *keeper {
	if s.run == nil || !cmd.Flags().Changed(keepFlag) || !s.run.Latest().IsOutside() {
		return nil
	}
	return &keeper{limit: s.run.collectLimit()}
}

// collectLimit returns the size of the largest range that is kept.
func (run *incidentRun) collectLimit() int64 {
	if run == nil || run.keepLimit() < 0 {
		return keep.DefaultLimit
	}
	return run.keepLimit()
}

// keepRecords writes the bundles of the directories outside the folder, unless it has them already.
func (s *session) keepRecords(ctx context.Context) error {
	k := s.keeper
	round := s.run.Latest()
	records := verdict.Saved{}
	var bytes int64
	for _, x := range k.ranges {
		records.Of(x.Partition, x.TopicID).Add(x.Epochs[0], x.From, x.To)
		bytes += x.Bytes
	}
	if bytes > keep.DefaultLimit && s.run.keepLimit() < 0 { // the steps ask first
		k.requests = nil
		clear(records)
	}
	if round.HasKept() && round.Kept.Has(records) {
		return nil
	}
	return round.Keep(records, func(create func(string) (io.WriteCloser, error)) error {
		return collect.Keep(ctx, s.app, s.c, s.run.isOutside, collect.Options{Ranges: k.requests, QuickProbeBytes: s.opt.QuickProbeBytes}, create)
	})
}

// settleIncident runs after the last partition. It keeps the records, and closes the incident if nothing is left to do.
func (s *session) settleIncident(ctx context.Context, v *verdict.Case) error {
	if s.keeper != nil {
		if err := s.keepRecords(ctx); err != nil {
			return err
		}
	}
	x := s.scope.Closing
	v.Closing = x
	if x == nil {
		return nil
	}
	x.Open = s.run != nil && runbook.IsOpen(report.Steps(s.paths, &s.scope, ""))
	s.app.Fail(v.Status())
	if !s.closes || s.app.Bits != 0 || s.paths.Unfiltered != "" {
		x.Closed = x.Closed && s.app.Bits == 0
		return nil
	}
	x.Closed = true
	return s.run.Close(s.firstLosses)
}
