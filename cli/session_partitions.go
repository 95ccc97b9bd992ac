package cli

import (
	"context"
	"errors"
	"iter"
	"slices"

	"kafsck/cli/input"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/verdict"
)

// This file goes through the partitions, and keeps count of what could not be read.

// partitions judges and counts all partitions, and collects their exit bits. It ends early if the user interrupts,
// which the caller learns from the context.
func (s *session) partitions(ctx context.Context, bits func(*model.Partition) verdict.Status) iter.Seq[*model.Partition] {
	return func(yield func(*model.Partition) bool) {
		source := s.inc.SomePartitions(ctx, s.shard.Has)
		if s.merged != nil {
			source = s.merged.Partitions(ctx)
		}
		if s.hasClosingCheck() {
			source = s.earlier.NoteNewest(source)
		}
		for p := range source {
			if p.Facts = verdict.FactsOf(p); s.shardWriter != nil {
				s.shardWriter.Add(p)
			}
			if s.results != nil {
				s.results.Add(p)
			}
			s.scope.Add(p, p.AbsentReplicas().NotGiven)
			if s.keeper != nil {
				s.keeper.Add(ctx, p)
			}
			s.app.Fail(bits(p))
			if len(p.Errors) > 0 {
				s.app.Fail(exit.Incomplete)
			}
			if !yield(p) {
				return
			}
		}
	}
}

// noBits is for a verb whose exit code does not come from single partitions.
func noBits(*model.Partition) verdict.Status { return 0 }

// errors are the failed reads that belong to no partition.
func (s *session) errors() []logdir.PathError { return slices.Concat(s.c.Errors, s.inc.Errors, s.late) }

// explainErrors reports failed reads on stderr.
func (s *session) explainErrors() {
	list := s.c.Errors
	if s.inc != nil {
		list = s.errors()
	}
	s.app.ComplainAll(list)
}

// finishError turns the end of a loop over partitions into the command's error.
func finishError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if err != nil {
		return &exit.Failure{Bits: exit.Incomplete, Err: errors.Join(errors.New("writing the result"), err)}
	}
	return nil
}

// notUsed reports inputs or filters that a verb found no use for after the case was opened.
func (s *session) notUsed(errs []logdir.PathError) {
	if len(errs) > 0 {
		s.c.Errors = append(s.c.Errors, errs...)
		s.scope.Errors += len(errs)
		s.app.Fail(exit.Incomplete)
	}
}

// changes returns notes about files that changed while the partitions were read. Files that cannot be checked
// become errors in s.late. Only its first call looks at the files.
func (s *session) changes() []logdir.Note {
	if !s.isChangesChecked {
		s.isChangesChecked = true
		s.changed = s.findChanges()
	}
	return s.changed
}

func (s *session) findChanges() (notes []logdir.Note) {
	if s.merged != nil {
		notes, s.late = s.merged.Late()
		s.app.Fail(verdict.StatusOf(false, len(s.late) > 0))
		return notes
	}
	if s.read == nil {
		return nil
	}
	var x input.Changes
	x.CheckPartitions(slices.DeleteFunc(input.AllPartitions(s.c), func(p *logdir.Partition) bool {
		return p != p.LogDir.Metadata && !s.read(p.Topic, p.Partition)
	}))
	if s.late = x.Failed; len(s.late) > 0 {
		s.app.Fail(exit.Incomplete)
	}
	return x.Notes()
}
