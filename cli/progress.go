package cli

import (
	"context"
	"slices"

	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/statement"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// readProgress reads the exports and plans that the flags name or the folder has.
func (s *session) readProgress() (err error) {
	if !s.req.Takes(statement.Saved) {
		return nil
	}
	if err := folder.RefusePlainRead(s.c); err != nil {
		return err
	}
	s.done, err = folder.ReadProgress(&s.paths.Progress, s.app, s.inc, s.run, s.req.Saved, s.req.Applied)
	s.paths.Saved = s.done.NewestExport()
	s.paths.Applied = s.done.Applied
	s.paths.Progress.Lasting = s.req.Stated.Where(func(x statement.Statement) bool {
		return x.Flag.Row().Lifetime == statement.UntilClosed && x.Flag != statement.Saved && x.Flag != statement.Applied
	}).Words()
	return err
}

// lostBeforeRepair returns the committed records that an applied plan has found on no replica. The repair has lowered the
// high watermarks that showed them, and only the closing check reads the earlier evidence.
func (s *session) lostBeforeRepair() (list []verdict.LostTail) {
	for _, p := range s.paths.Applied {
		if after := p.Plan.AfterCrash; after != nil && !s.hasClosingCheck() {
			for _, m := range after.Missing {
				list = lists.AppendNew(list, verdict.LostTail{Partition: m.Partition, From: m.From, To: m.To})
			}
		}
	}
	return list
}

// readExport adds the export that this command has written to the progress.
func (s *session) readExport(name string, read func() (*input.SavedFile, error)) error {
	if s.done == nil {
		return nil
	}
	err := s.done.AddExport(name, read)
	s.paths.Saved = s.done.NewestExport()
	return err
}

// notePlan stores in a new plan how the incident goes on after it. out is the plan's file.
func (s *session) notePlan(plan *plan.Plan, out string) {
	p := s.paths.Progress
	p.Applied = append(slices.Clip(p.Applied), runbook.Planned{File: out})
	if s.run != nil && plan.Saved == "" && len(s.scope.Verdict.Restart.ToSave) > 0 {
		plan.Saved = s.run.Path // the export follows the start
	}
	plan.Files = runbook.PlanFiles(p.Applied)
	plan.Continuation = p.Continuation()
	if s.run == nil {
		c := plan.Continuation
		lasting := s.req.Stated.Where(func(x statement.Statement) bool { return x.Flag.Row().Lifetime != statement.ThisCommand })
		c.Flags = append(c.Flags, s.req.Verbs.Carried(lasting, "", c.Flags).Words()...)
	}
	plan.Continuation.CommandConfig = s.paths.CommandConfig
	plan.Continuation.EvidenceMs = folder.MomentOf(s.inc).TimeMs
	plan.Continuation.ModifiedUs = map[string]int64{}
	for _, b := range s.c.Brokers {
		plan.Continuation.ModifiedUs[b.String()] = repairrun.ModifiedUs(b)
	}
}

// settleIncident runs after the last partition. It keeps the records, decides on the steps, and closes the incident if nothing
// is left to do.
func (s *session) settleIncident(ctx context.Context, out *verbOutput) error {
	s.changes()
	if s.keeper != nil {
		if err := s.keeper.Write(ctx, s.c, s.opt.QuickProbeBytes); err != nil {
			return err
		}
	}
	s.app.Fail(s.decideVerdict(out).Status())
	x := s.scope.Closing
	if x == nil {
		return nil
	}
	closes := s.req.Close && s.app.Bits == 0 && s.paths.Unfiltered == ""
	if isClosed := closes || (x.Closed && s.app.Bits == 0); isClosed != x.Closed {
		x.Closed = isClosed
		s.decideVerdict(out)
	}
	if closes {
		return s.run.Close(s.earlier.Losses())
	}
	return nil
}
