package tui

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/tui/analysis"
	"kafsck/tui/batches"
	"kafsck/tui/compare"
	"kafsck/tui/files"
	"kafsck/tui/overview"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// namedScreen is a screen with the command that opens it.
type namedScreen struct {
	name       state.ScreenName
	args, help string
	// all means that, without an argument, the screen shows all partitions instead of the current one.
	all  bool
	open func(w *state.Session, r state.ScreenRoute) ui.Screen
}

var namedScreens = []namedScreen{
	{state.ToFindings, "[PARTITION]", "all findings, worst first, grouped by code", true, overview.NewFindings},
	{state.ToSegments, "[PARTITION [BROKER]]", "segments and files of a partition, even before it is analysed", false, nil},
	{state.ToPartition, "[PARTITION]", "the replicas of a partition side by side", false, overview.NewPartition},
	{state.ToDiff, "[BROKER BROKER | PARTITION]", "two replicas of a partition, record by record", false, compare.NewDiff},
	{state.ToLoss, "[PARTITION]", "what is lost, with its evidence", false, analysis.NewLoss},
	{state.ToLeader, "[PARTITION]", "what is lost and truncated with each replica as leader", false, analysis.NewLeaders},
	{state.ToStart, "[PARTITION]", "what each broker does to its files at its next start", true, analysis.NewStarts},
	{state.ToHistory, "[PARTITION]", "who led a partition when, with which ISR", false, analysis.NewHistory},
	{state.ToMetadata, "", "partitions in the cluster metadata: leaders, ISR, elections", true, analysis.NewMetadata},
	{state.ToGroups, "[PARTITION]", "consumer groups, and whether their positions still fit the logs", true, analysis.NewGroups},
	{state.ToTxns, "[PARTITION]", "transactions of a partition: open, hanging, aborted, committed", false, analysis.NewTxns},
}

// resolve constructs the screen that a route names.
func resolve(w *state.Session, r ui.Route) ui.Screen {
	switch r := r.(type) {
	case state.ScreenRoute:
		return namedScreens[slices.IndexFunc(namedScreens, func(s namedScreen) bool { return s.name == r.Screen })].open(w, r)
	case batches.RecordsRoute:
		return recordlist.NewReplica(w, r)
	case state.OffsetRoute:
		l := batches.LogOf(r.Partition, r.Copy)
		if r.Records {
			return recordlist.NewReplica(w, batches.RecordsAt(l, r.Offset))
		}
		return batches.NewBatchAtOffset(w, l, r.Offset)
	}
	panic(fmt.Sprintf("no screen for the route %T", r))
}

// openNamed runs the command of a named screen.
func (a *app) openNamed(s namedScreen, arg string) (ui.Screen, error) {
	if a.session.Source == nil && s.name != state.ToFindings {
		return nil, state.ErrNotOpen
	}
	if list, ok := a.top().screen.(interface{ Segments() ui.Screen }); ok && s.name == state.ToSegments && arg == "" {
		if segments := list.Segments(); segments != nil {
			return segments, nil
		}
	}
	r, broker, err := state.ScreenRoute{Screen: s.name, Partition: -1}, "", error(nil)
	if s.name == state.ToSegments {
		arg, broker, _ = strings.Cut(arg, " ")
	} else if pair := strings.Fields(arg); s.name == state.ToDiff && len(pair) == 2 {
		arg, r.Brokers = "", [2]string(pair)
	}
	if arg != "" || !s.all {
		if r.Partition, err = a.partitionFor(arg); err != nil {
			return nil, err
		}
	}
	if s.name == state.ToSegments {
		return files.OpenDirectory(a.session, r.Partition, broker)
	}
	return s.open(a.session, r), nil
}

// partitionFor returns the index of the named partition. If name is "", it uses the nearest screen that has a
// partition.
func (a *app) partitionFor(name string) (int, error) {
	if name != "" {
		if i := a.session.IndexOf(name); i >= 0 {
			return i, nil
		}
		return -1, fmt.Errorf("there is no partition %s", name)
	}
	for _, e := range slices.Backward(a.stack[:a.at+1]) {
		if s, ok := e.screen.(ui.Partitioned); ok && s.Partition() >= 0 && s.Partition() < len(a.session.Refs) {
			return s.Partition(), nil
		}
	}
	if len(a.session.Refs) == 1 {
		return 0, nil
	}
	return -1, errors.New("which partition? add its name to the command")
}

// completeArgument completes the partition, or the broker, after the name of a screen.
func (a *app) completeArgument(s namedScreen, arg string) (out []string) {
	for _, ref := range a.session.Refs {
		if s.name == state.ToSegments && strings.HasPrefix(arg, ref.Name+" ") {
			for _, b := range ref.Brokers {
				out = append(out, ref.Name+" "+b.Name)
			}
		} else if s.args != "" {
			out = append(out, ref.Name)
		}
	}
	return out
}

// topicCommand implements ":topic NAME".
func (a *app) topicCommand() ui.Command {
	names := func(string) (names []string) {
		for _, t := range a.session.Topics() {
			names = append(names, t.Name)
		}
		return names
	}
	return ui.Command{Name: "topic", Args: "[TOPIC]", Help: "the partitions of a topic, or of all topics", Secondary: true,
		Complete: names,
		Run: func(name string, _ ui.Control) error {
			switch {
			case a.session.Source == nil:
				return state.ErrNotOpen
			case name != "" && !slices.Contains(names(""), name):
				return fmt.Errorf("there is no topic %s", name)
			}
			a.Push(overview.NewPartitions(a.session, state.Scope{Topic: name, Partition: -1}))
			return nil
		}}
}

// toCase returns to the first screen. Opening another one would analyse everything again.
func (a *app) toCase() {
	a.at = 0
	a.refresh(a.top())
}
