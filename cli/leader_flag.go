package cli

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/archive"
	"kafsck/logdir"
)

// leadersFlag is --leader for the verbs that also take the path of the leader's copy.
type leadersFlag struct {
	ids   leaderFlag
	paths []string
	// repeated, unless it is nil, says the same without a path.
	repeated leaderFlag
}

func (f *leadersFlag) addTo(flags *pflag.FlagSet) {
	flags.Var(f, "leader", "the leader, regardless of the metadata: the path of its copy, or PARTITION=ID such as orders-0=2 (repeatable)")
}

func (f *leadersFlag) String() string { return "" }
func (f *leadersFlag) Type() string   { return "LEADER" }

func (f *leadersFlag) Set(s string) error {
	err := f.ids.Set(s)
	if err == nil {
		return nil
	}
	if _, absent := os.Lstat(s); absent != nil && (s == "" || strings.Contains(s, "=")) {
		return fmt.Errorf("%w, or the path of the leader's copy", err)
	}
	f.paths = lists.AppendNew(f.paths, s)
	return nil
}

// values returns what a later command can repeat.
func (f *leadersFlag) values() []string {
	if f.repeated != nil {
		return f.repeated.values()
	}
	return append(f.ids.values(), lists.Without(f.paths, archive.IsPipe)...)
}

// leadersOf returns the value of --leader, which is empty if the verb takes no path there.
func leadersOf(cmd *cobra.Command) *leadersFlag {
	if f := cmd.Flags().Lookup("leader"); f != nil {
		if leaders, ok := f.Value.(*leadersFlag); ok {
			return leaders
		}
	}
	return new(leadersFlag)
}

// resolve adds the copies that the paths name to the options.
func (f *leadersFlag) resolve(c *logdir.Case, in *input.Options, opt *incident.Options) error {
	if len(f.paths) == 0 {
		return nil
	}
	copies, err := input.LeaderCopies(c, f.paths)
	if err != nil {
		return err
	}
	ids := leaderFlag{}
	maps.Copy(ids, opt.Leaders)
	opt.Leaders = ids
	opt.LeaderDirs = map[string]bool{}
	for _, p := range lists.Filter(copies, func(p *logdir.Partition) bool { return in.Selects(p.Topic, p.Partition) }) {
		b := p.LogDir.Broker
		if id, isNamed := ids[p.Name()]; isNamed && (!b.IDKnown || b.ID != id) {
			return exit.Usagef("--leader: both broker %d and %q are named as the leader of %s", id, p.Dir, p.Name())
		}
		opt.LeaderDirs[p.Dir] = true
		if b.IDKnown {
			ids[p.Name()] = b.ID
		}
	}
	// The next commands may run on a broker or on unpacked files, where the path of an archive means nothing.
	needsPath := func(p *logdir.Partition) bool {
		return !p.LogDir.Archived() || !p.LogDir.Broker.IDKnown || p.Partition < 0
	}
	if f.repeated == nil && !slices.ContainsFunc(copies, needsPath) {
		f.repeated = ids
	}
	return nil
}
