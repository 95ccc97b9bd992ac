package request

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/logdir"
)

// LeaderIDs is --leader TOPIC-PARTITION=ID, repeatable.
type LeaderIDs map[string]int32

func (f *LeaderIDs) String() string { return "" }
func (f *LeaderIDs) Type() string   { return "PARTITION=ID" }

// Set adds the leaders in a list.
func (f *LeaderIDs) Set(list string) error {
	for _, s := range parse.List(list) {
		i := strings.LastIndexByte(s, '=')
		name := s[:max(i, 0)]
		id, err := strconv.ParseInt(s[i+1:], 10, 32)
		if err != nil || id < 0 || !input.IsPartitionName(name) {
			return fmt.Errorf("want PARTITION=ID, such as orders-0=2")
		}
		if *f == nil {
			*f = LeaderIDs{}
		}
		(*f)[name] = int32(id)
	}
	return nil
}

// Values returns each leader in the form that Set accepts.
func (f LeaderIDs) Values() (values []string) {
	for _, name := range lists.SortedKeys(f) {
		values = append(values, fmt.Sprintf("%s=%d", name, f[name]))
	}
	return values
}

// Leaders is --leader for the verbs that also take the path of the leader's copy.
type Leaders struct {
	IDs   LeaderIDs
	Paths []string
}

func (f *Leaders) String() string { return "" }
func (f *Leaders) Type() string   { return "LEADER" }

// Set adds the leaders in a list, or one path.
func (f *Leaders) Set(s string) error {
	err := f.IDs.Set(s)
	if err == nil {
		return nil
	}
	if _, absent := os.Lstat(s); absent != nil && (s == "" || strings.Contains(s, "=")) {
		return fmt.Errorf("%w, or the path of the leader's copy", err)
	}
	f.Paths = lists.AppendNew(f.Paths, s)
	return nil
}

// Values returns each leader in the form that Set accepts.
func (f *Leaders) Values() []string { return append(f.IDs.Values(), f.Paths...) }

// ResolveLeaders adds the copies that --leader names by their paths to the options.
func (r *Request) ResolveLeaders(c *logdir.Case, in *input.Options, opt *incident.Options) error {
	if len(r.Leaders.Paths) == 0 {
		return nil
	}
	copies, err := input.LeaderCopies(c, r.Leaders.Paths)
	if err != nil {
		return err
	}
	ids := LeaderIDs{}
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
	if !r.hasResolvedLeaders && !slices.ContainsFunc(copies, needsPath) {
		r.restateLeaders(ids)
	}
	return nil
}

// restateLeaders says the same as --leader did, without a path. No folder takes such a path, so all is repeated.
func (r *Request) restateLeaders(ids LeaderIDs) {
	r.Stated = r.Stated.Where(func(s statement.Statement) bool { return s.Flag != statement.Leader })
	for _, value := range ids.Values() {
		r.Stated = append(r.Stated, statement.Statement{Flag: statement.Leader, Value: value})
	}
	r.repeated = slices.Clone(r.Stated)
	r.hasResolvedLeaders = true
}
