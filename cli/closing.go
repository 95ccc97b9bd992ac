package cli

import (
	"context"

	"kafsck/cli/earlier"
	"kafsck/cli/folder"
	"kafsck/cli/statement"
	"kafsck/incident/topics"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// checkClosing runs the closing check, if the flags or the folder call for it.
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
	if s.paths.Before, err = s.earlier.Paths(); len(s.paths.Before) == 0 || err != nil {
		return err
	}
	s.scope.Closing = x
	s.earlier.Exported = runbook.InAnyExport(s.paths.Progress)
	if err := s.earlier.Check(ctx, s.paths.Before, x); err != nil {
		return err
	}
	// The groups are read only if a plan has a reset.
	commits := func(topic string, partition int32) []topics.Commit {
		return s.inc.Groups(ctx).Positions(topic, partition)
	}
	for _, p := range s.paths.Applied {
		earlier.DropFinishedResets(p.Plan, folder.InServiceSinceMs(p.Plan, s.inc), commits)
	}
	return nil
}

// hasClosingCheck reports whether the inputs were compared with earlier evidence.
func (s *session) hasClosingCheck() bool { return s.earlier.First() != nil }
