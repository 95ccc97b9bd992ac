package folder

import (
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/nodes"
)

// Command is what a command line asks of a folder.
type Command struct {
	App *console.App
	// Stated are the statements that were typed, and Brokers is the value of --broker.
	Stated  statement.List
	Brokers []logdir.BrokerID
	// IsVerdict is set for kafsck PATH, and Closes for its --close.
	IsVerdict, Closes bool

	opened *openedDirs // nil outside Add
}

// openedDirs are the directories that Add has open. They become a round, whose checks would otherwise list them twice more.
type openedDirs struct {
	realPaths []string
	inc       *incident.Incident
}

func (o *openedDirs) are(paths []string) bool {
	return o != nil && o.inc != nil && slices.EqualFunc(paths, o.realPaths, func(path, want string) bool {
		host, err := archive.RealPath(path)
		return err == nil && host == want
	})
}

// release ends the use of a result of peek.
func (c Command) release(inc *incident.Incident) {
	if c.opened == nil || c.opened.inc != inc {
		inc.Case.Close()
	}
}

// peek opens inputs for their metadata, without reporting anything. The command does that when it reads them itself.
func (c Command) peek(paths []string) (*incident.Incident, error) {
	if c.opened.are(paths) {
		return c.opened.inc, nil
	}
	found, err := logdir.Discover(paths, logdir.Options{BrokerIDs: c.Brokers, Opener: c.App.Opener})
	if err != nil {
		found.Close()
		return nil, err
	}
	return incident.Open(found, incident.Options{Quick: true}), nil
}

// Run is the folder of an incident, as one command uses it.
type Run struct {
	*Folder
	// Inputs are the paths of the newest evidence, and Moment is their moment.
	Inputs []string
	Moment Moment
	// Stated are the statements in force. Supplied are those of them that were not typed, and NotKept those that the next
	// command does not get from the folder.
	Stated, Supplied, NotKept statement.List

	command Command
	// wasClosed is set if the closing check had passed before this command.
	wasClosed bool
	// recovered is read from the files once, so that it cannot change during a command.
	recovered bool
	// started is set if a broker has started since the first evidence. --close does not change that.
	started bool
	// down counts the brokers that are out of service in the inputs, and brokers counts all.
	down, brokers int
	// fresh are the statements that this command adds.
	fresh []Stored
	// answers are the statements in force that the folder keeps, as they were typed.
	answers statement.List
	history []incidentdir.Entry
}

// Enter opens a folder for a command.
func Enter(path string, c Command) (*Run, error) {
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	if err := f.Verify(c); err != nil {
		return nil, err
	}
	return f.enter(c, false)
}

// enter expects a verified folder. repeats is as for mergeStatements.
func (f *Folder) enter(c Command, repeats bool) (*Run, error) {
	if len(f.Rounds) == 0 || len(f.Latest().Paths()) == 0 {
		return nil, exit.Usagef("%s has no evidence that can be read here", f.Path).Hint("put the bundles or copies of all nodes into %s", f.NextRound())
	}
	if misnamed := incidentdir.Misnamed(f.Path); len(misnamed) > 0 && !f.Closed() {
		return nil, exit.Usagef("%s is not read under that name, so the steps could be out of date", misnamed[0]).Hint("rename it to %s, or move it out of the folder", f.NextRound())
	}
	r := &Run{Folder: f, command: c, wasClosed: f.Closed(), history: incidentdir.History(f.Path)}
	inc, err := r.openNewest()
	if err != nil {
		return nil, err
	}
	defer c.release(inc)
	r.Moment = MomentOf(inc)
	r.scopeReleasedAnswers()
	r.mergeStatements(inc, repeats)
	var stated incident.Options
	r.Stated.Apply(&stated)
	r.started = StartedSince(inc, r.Rounds[0].seen.Moment, -1)
	r.down, r.brokers = nodes.Of(inc).Given(&stated).CountDown()
	r.recovered = r.showsRecovery()
	latest := r.Latest()
	latest.seen.Replaceable = latest.Host == "" && r.started && r.down == 0
	for i := range r.Rounds {
		if round := &r.Rounds[i]; round.isOlder {
			round.seen.Replaceable = true
		}
	}
	r.nameUnread()
	if note := f.UnusedEvidence(c.Stated); note != "" {
		r.note("%s", note)
	}
	if err := r.recordRounds(); err != nil { // a folder that cannot be written still gives its answer
		r.note("the checksums of the evidence were not recorded: %v", err)
	}
	return r, nil
}

// nameUnread says which parts of the folder the answer does not come from.
func (r *Run) nameUnread() {
	for _, round := range r.Rounds {
		if round.isOlder {
			r.note("%s is older than %s, so the steps come from that one. Newer evidence goes into %s", round.Dir, r.Latest().Dir, r.NextRound())
		}
		for _, path := range round.leftOut {
			r.note("%s is %s, and does not count", path, words.If(exists(path), "damaged", "absent"))
		}
	}
	if unread := incidentdir.Unread(r.Path); len(unread) > 0 {
		r.note("not read: %s. New evidence goes into %s, and an export has to be complete and unpacked", words.List(unread), r.NextRound())
	}
}

func (r *Run) note(format string, args ...any) {
	if !r.command.App.Quiet {
		r.command.App.Complain("note: "+format, args...)
	}
}

// IsRecovered reports whether the brokers have come back, so that the closing check applies. r may be nil.
func (r *Run) IsRecovered() bool { return r != nil && r.recovered }

func (r *Run) showsRecovery() bool {
	// Newer evidence alone is no sign of a recovery, because the steps also ask for it before one.
	isRenewed := len(r.Rounds) > 1 || r.Latest().IsOutside()
	changed := r.started || (isRenewed && len(r.Receipts()) > 0)
	// One broker that is down after a restore does not take the incident back to its start. Without the closing check, the
	// settled losses would count again, and the verdict would not ask for the same repair.
	isRepairing := r.down == 1 && r.brokers > 1 && len(r.Receipts()) > 0
	isBack := changed && (r.down == 0 || isRepairing)
	return r.wasClosed || r.command.Closes || isBack
}
