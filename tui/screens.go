package tui

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/logseek"
)

// namedScreen is a screen with the command that opens it.
type namedScreen struct {
	name       screenName
	args, help string
	// all: without an argument it shows all partitions, not the current one.
	all  bool
	open func(w *session, r screenRoute) screen
}

var namedScreens = []namedScreen{
	{toFindings, "[PARTITION]", "all findings, worst first, grouped by code", true, newFindings},
	{toSegments, "[PARTITION [BROKER]]", "segments and files of a partition, also before it is judged", false, nil},
	{toPartition, "[PARTITION]", "the replicas of a partition side by side", false, newPartition},
	{toDiff, "[BROKER BROKER | PARTITION]", "two replicas of a partition in step", false, newDiff},
	{toLoss, "[PARTITION]", "what is lost, with its evidence", false, newLoss},
	{toLeader, "[PARTITION]", "each replica as leader: what is lost, what followers truncate", false, newLeaders},
	{toStart, "[PARTITION]", "what each broker does to its files at its next start", true, newStarts},
	{toHistory, "[PARTITION]", "who led a partition when, with which ISR", false, newHistory},
	{toMetadata, "", "partitions as the cluster metadata know them: leaders, ISR, elections", true, newMetadata},
	{toTxns, "[PARTITION]", "transactions of a partition: open, hanging, aborted, committed", false, newTxns},
}

// resolve constructs the screen that a route names.
func resolve(w *session, r route) screen {
	switch r := r.(type) {
	case screenRoute:
		return namedScreens[slices.IndexFunc(namedScreens, func(s namedScreen) bool { return s.name == r.screen })].open(w, r)
	case segmentsRoute:
		return openSegments(w, r.partition, r.copy)
	case findingRoute:
		return openFinding(w, r.partition, r.finding)
	case offsetRoute:
		if r.records {
			return newRecords(w, logOf(r.partition, r.copy), logseek.Offset.At(r.offset))
		}
		return openOffset(w, r.partition, r.copy, r.offset)
	}
	panic(fmt.Sprintf("no screen for the route %T", r))
}

// openNamed runs the command of a named screen.
func (a *app) openNamed(s namedScreen, arg string) (screen, error) {
	if a.session.source == nil && s.name != toFindings {
		return nil, errors.New("the inputs are not open yet")
	}
	r, broker, err := screenRoute{screen: s.name, partition: -1}, "", error(nil)
	if s.name == toSegments {
		arg, broker, _ = strings.Cut(arg, " ")
	} else if pair := strings.Fields(arg); s.name == toDiff && len(pair) == 2 {
		arg, r.brokers = "", [2]string(pair)
	}
	if arg != "" || !s.all {
		if r.partition, err = a.partitionFor(arg); err != nil {
			return nil, err
		}
	}
	if s.name == toSegments {
		return openDirectory(a.session, r.partition, broker)
	}
	return s.open(a.session, r), nil
}

// partitionFor returns the index of a partition; for "", that of the nearest screen that has one.
func (a *app) partitionFor(name string) (int, error) {
	if name != "" {
		if i := a.session.indexOf(name); i >= 0 {
			return i, nil
		}
		return -1, fmt.Errorf("there is no partition %s", name)
	}
	for _, e := range slices.Backward(a.stack[:a.at+1]) {
		if s, ok := e.screen.(partitioned); ok && s.partition() >= 0 {
			return s.partition(), nil
		}
	}
	if len(a.session.refs) == 1 {
		return 0, nil
	}
	return -1, errors.New("which partition? give its name")
}

// completeArgument completes the partition, or the broker, after the name of a screen.
func (a *app) completeArgument(s namedScreen, arg string) (out []string) {
	const most = 50
	for _, ref := range a.session.refs {
		if s.args != "" && len(out) < most && strings.HasPrefix(ref.Name, arg) {
			out = append(out, ref.Name)
		} else if s.name == toSegments && strings.HasPrefix(arg, ref.Name+" ") {
			for _, b := range ref.Brokers {
				out = append(out, ref.Name+" "+b.Name)
			}
		}
	}
	return withPrefix(out, arg)
}

// toCase returns to the first screen. Opening another one would analyse everything again.
func (a *app) toCase() {
	a.at = 0
	a.refresh(a.top())
}
