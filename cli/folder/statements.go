package folder

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/verdict/nodes"
)

const statementsFile = "flags.json"

// Stored is a statement that the operator has made once, and that later commands on the folder get too.
type Stored struct {
	statement.Statement
	// Copy is where the folder has the file that Value names, relative to the statement's own folder.
	Copy string `json:"copy,omitempty"`
	// Moment is that of the inputs that it was made about.
	Moment Moment `json:"moment"`
	// Round is the number of those inputs. The first release wrote none.
	Round int `json:"round,omitempty"`
	// Scope is set for --accept-loss.
	Scope *Scope `json:"scope,omitempty"`

	// missing gathers Scope.Missing while the statement is new.
	missing map[string][]missingRange
}

// holdsFor reports whether a statement says something about some inputs.
func (s *Stored) holdsFor(inc *incident.Incident) bool {
	switch s.Flag.Row().Lifetime {
	case statement.UntilClosed:
		return true
	case statement.ThisEvidence:
		return s.Moment == MomentOf(inc)
	}
	return !StartedSince(inc, s.Moment, s.BrokerID())
}

// fitting leaves out what was said about whether a broker runs if the inputs of a round lack it or refute that, and that
// a disk is dead if it has turned up.
func fitting(list []Stored, inc *incident.Incident, round int) []Stored {
	table := nodes.Of(inc)
	return lists.Without(list, func(s Stored) bool {
		isAbsent := (s.Flag == statement.Down || s.Flag == statement.Running) && nodeOf(inc, s.BrokerID()) == nil
		return isAbsent || isOutdated(s.Statement, table, round) || (s.Flag == statement.Dead && s.isReplaced(inc))
	})
}

// isOutdated reports whether the table contradicts a statement in evidence that the steps have asked for. On the first
// evidence, the operator knows better.
func isOutdated(s statement.Statement, table nodes.Table, round int) bool {
	var stated incident.Options
	statement.List{s}.Apply(&stated)
	return round > 1 && table.Contradicts(&stated)
}

// isReplaced reports whether a node that was stated dead no longer needs a new disk and a late start.
func (s *Stored) isReplaced(inc *incident.Incident) bool {
	id := s.BrokerID()
	node := nodeOf(inc, id)
	for _, cl := range inc.Clusters {
		switch {
		case cl.Metadata != nil && !cl.IsBroker(id): // no registration shows the start of a separate controller
			hasLeft := !slices.Contains(cl.Quorum.Voters, id) && StartedSince(inc, s.Moment, -1)
			return node != nil || hasLeft
		case cl.MayBeNewVoterDisk(id):
			return false
		}
	}
	return node != nil && node.HasPartitions()
}

// inForce returns the statements that hold for some inputs, and that no later one has replaced.
func inForce(list []Stored, inc *incident.Incident) (current []Stored) {
	for _, s := range list {
		if s.holdsFor(inc) {
			current = slices.DeleteFunc(current, func(old Stored) bool { return s.Replaces(old.Statement) })
			current = append(current, s)
		}
	}
	return current
}

// withCopies returns statements that name the folder's copies of their files.
func withCopies(stored []Stored) (list statement.List) {
	for _, s := range stored {
		if s.Copy != "" {
			prefix, _ := s.File()
			s.Value = prefix + s.Copy
		}
		list = append(list, s.Statement)
	}
	return list
}

// StatedOn returns the statements that hold for an entry of Earlier. What was said about a later round does not, unless
// it holds for the whole incident, or explains why a disk is absent.
func (f *Folder) StatedOn(inc *incident.Incident) statement.List {
	round := f.roundOfEarlier(inc.Case.Inputs)
	return withCopies(inForce(slices.DeleteFunc(fitting(f.Statements, inc, round), func(s Stored) bool {
		isAboutItsRound := s.Flag.Row().Lifetime != statement.UntilClosed && s.Flag != statement.Dead
		return isAboutItsRound && s.Round > round && s.Moment != MomentOf(inc)
	}), inc))
}

// canStore reports whether the folder keeps a statement of this command. It cannot copy a pattern, a pipe or a part of
// an archive.
func (r *Run) canStore(s statement.Statement) bool {
	row := s.Flag.Row()
	if _, path := s.File(); path != "" && !exists(path) {
		return false
	}
	return row.Lifetime != statement.ThisCommand && (r.command.IsVerdict || !row.OnlyFromVerdict)
}

// mergeStatements joins the statements of the command with those that the folder has for the inputs. repeats is set for
// the command that has made the folder, whose flags may be out of date if it is run again.
func (r *Run) mergeStatements(inc *incident.Incident, repeats bool) {
	stored := fitting(r.Statements, inc, r.Latest().number)
	known := inForce(stored, inc)
	if repeats {
		known = r.Statements
	}
	table := nodes.Of(inc)
	for _, s := range r.command.Stated {
		_, path := s.File()
		isOwnFile := path != "" && console.Within(path, r.Path)
		// An --accept-loss that is given again may cover more.
		isKnown := s.Flag != statement.AcceptLoss && slices.ContainsFunc(known, func(old Stored) bool { return old.Statement == s })
		switch {
		case isOutdated(s, table, r.Latest().number):
			r.note("--%s does not count, because %s shows Kafka running there. Its service manager may have started it again", s.Flag, r.Latest().Dir)
		case !r.canStore(s):
			r.NotKept = append(r.NotKept, s)
		case !isOwnFile && !isKnown:
			r.fresh = append(r.fresh, Stored{Statement: s, Moment: r.Moment, Round: r.Latest().number})
		}
	}
	current := inForce(append(stored, r.fresh...), inc)
	for _, s := range current {
		if _, path := s.File(); s.Flag == statement.ServerLog && !exists(path) { // recover has fetched it
			s.Statement = withCopies([]Stored{s})[0]
		}
		r.answers = append(r.answers, s.Statement)
	}
	for _, path := range incidentdir.Known(r.Path) {
		current = append(current, Stored{Statement: statement.Statement{Flag: statement.Known, Value: path}})
	}
	current = slices.DeleteFunc(current, func(s Stored) bool { return r.NotKept.Last(s.Flag) != "" })
	r.Stated = append(withCopies(current), r.NotKept...)
	r.Supplied = withCopies(slices.DeleteFunc(current, func(s Stored) bool { return slices.Contains(r.command.Stated, s.Statement) }))
}

// RecordStatements stores the new statements of the command, which are about inc. A closed folder takes none.
func (r *Run) RecordStatements(ctx context.Context, inc *incident.Incident) error {
	if r.wasClosed {
		return nil
	}
	for i := range r.fresh {
		if s := &r.fresh[i]; s.Flag == statement.AcceptLoss {
			s.Scope = scopeOf(ctx, s, inc, r.Rounds, r.IsRecovered())
		}
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	return r.record(slices.DeleteFunc(slices.Clone(r.fresh), r.hasAcceptance))
}

func (f *Folder) readStatements() error {
	f.Statements = nil
	for _, dir := range f.Files("stated-*") {
		var list []Stored
		if err := readDocument(filepath.Join(dir, statementsFile), &list); err != nil {
			return err
		}
		for _, s := range list {
			row := s.Flag.Row()
			isValid := row.Lifetime != statement.ThisCommand && (row.Form != statement.BrokerIDs || s.BrokerID() >= 0)
			if !isValid || s.Copy != "" && !filepath.IsLocal(s.Copy) {
				return fmt.Errorf("%s has the flag %q with a value that kafsck does not keep. Remove that folder, and give its flags again", dir, s.Flag)
			}
			if s.Copy != "" {
				s.Copy = filepath.Join(dir, s.Copy)
			}
			f.Statements = append(f.Statements, s)
		}
	}
	return nil
}

// record adds statements, with copies of the files that they name.
func (f *Folder) record(list []Stored) error {
	if len(list) == 0 {
		return nil
	}
	_, last := newest(f.Path, "stated-%d") // the operator may have left a gap by removing a statement
	dir, err := outfile.NewDir(filepath.Join(f.Path, fmt.Sprint("stated-", last+1)))
	if err != nil {
		return err
	}
	defer dir.Discard()
	for i := range list {
		s := &list[i]
		_, path := s.File()
		if path == "" {
			continue
		}
		s.Copy = fmt.Sprint(i+1, "/", filepath.Base(path))
		files := map[string]string{s.Copy: path}
		if Is(path) { // an earlier incident, whose evidence is not needed
			files = map[string]string{}
			for _, known := range incidentdir.Known(path) {
				files[s.Copy+"/"+filepath.Base(known)] = known
			}
		}
		for name, from := range files {
			if err := copyInto(dir, name, from); err != nil {
				return err
			}
		}
	}
	return commit(dir, statementsFile, list)
}
