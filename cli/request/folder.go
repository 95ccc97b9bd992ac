package request

import (
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/folder"
	"kafsck/cli/statement"
	"kafsck/internal/exit"
)

// AnyPath describes a PATH to somebody who has left it out.
const AnyPath = "a PATH: a log directory, a partition directory, or a folder of several"

// Open enters the folder of an incident, if the PATHs or --keep name one, and merges its answers into the request.
func (r *Request) Open(a *console.App) error {
	if err := r.RefuseConflicts(); err != nil {
		return err
	}
	if err := r.resolveFiles(a); err != nil {
		return err
	}
	run, err := r.enterFolder(a)
	if err != nil || run == nil {
		return err
	}
	r.Folder = run
	r.Paths = run.Inputs
	r.repeated = run.NotKept
	for _, s := range run.Supplied {
		// A statement with an Option has no field. It reaches the analysis through InForce.
		if s.Flag.Row().Option != nil || !r.Verbs.takes(r.Verb, s.Flag, r.Purpose) {
			continue
		}
		if err := r.State(s.Flag, s.Value); err != nil {
			return exit.Usagef("%s: %v", run.Path, err).Hint("remove the folder stated-N that has this flag, and give it again")
		}
	}
	return nil
}

// RefuseConflicts refuses flags that exclude each other, before a folder stores any of them.
func (r *Request) RefuseConflicts() error {
	if r.Close && r.IsPartial() {
		return exit.Usagef("--close has to check all partitions").Hint("leave out --topic, --partition and --shard")
	}
	for _, id := range r.Stated.Values(statement.Running) {
		running := statement.Statement{Flag: statement.Running, Value: id}
		for _, other := range r.Stated {
			if other != running && other.Replaces(running) {
				return exit.Usagef("--running and --%s contradict each other about broker %s", other.Flag, id).Hint("give only the one that was true when its files were copied")
			}
		}
	}
	return nil
}

// enterFolder opens the folder that the PATHs or --keep name, and adds the PATHs to it. It returns nil if there is none.
func (r *Request) enterFolder(a *console.App) (*folder.Run, error) {
	c := folder.Command{App: a, Stated: r.Stated, Brokers: r.Input.Brokers, IsVerdict: r.Verb == "" || r.Verb == Verdict, Closes: r.Close}
	at := slices.IndexFunc(r.Paths, folder.Is)
	keeps := r.Keep != ""
	keepsElsewhere := at >= 0 && keeps && filepath.Clean(r.Keep) != filepath.Clean(r.Paths[at])
	switch {
	case (at >= 0 || keeps) && len(r.Leaders.Paths) > 0:
		return nil, exit.Usagef("the folder of an incident takes no path for --leader, because its evidence changes").Hint("give PARTITION=ID, such as orders-0=2")
	case at >= 0 && len(r.Paths) > 1, keepsElsewhere:
		f, err := folder.Open(r.Paths[at])
		if err != nil {
			return nil, err
		}
		return nil, exit.Usagef("%s is the folder of an incident, which has to be the only PATH", r.Paths[at]).Hint("put newer bundles or copies of all nodes into a new folder, %s", f.NextRound())
	case at >= 0:
		return folder.Enter(r.Paths[0], c)
	case keeps && len(r.Paths) > 0:
		return folder.Add(r.Keep, r.Paths, c)
	case keeps && folder.Is(r.Keep):
		return folder.Enter(r.Keep, c)
	case keeps:
		return nil, exit.Usagef("%s needs %s", r.Name(), AnyPath).Hint("%s", r.Usage)
	case r.Close || r.Stated.Last(statement.KeepLimit) != "":
		return nil, exit.Usagef("--close and --keep-limit need the folder of an incident as the PATH").Hint("without a folder, the closing check is kafsck --before FIRST NEW")
	}
	return nil, nil
}
