package folder

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/statement"
	"kafsck/format/bundle"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/logdir"
)

const keptZooKeeper = "zookeeper"

// keptBundles returns the newest kept bundles of each node, by its id.
func (r *Round) keptBundles() map[string][]string {
	newest := map[string][]string{}
	for _, dir := range r.kept {
		own := map[string][]string{}
		for _, path := range incidentdir.Files(dir, "*"+bundle.Extension) {
			name := strings.TrimSuffix(strings.TrimSuffix(filepath.Base(path), bundle.Extension), ".tails")
			node := strings.TrimPrefix(name, "broker-")
			own[node] = append(own[node], path)
		}
		maps.Copy(newest, own)
	}
	return newest
}

// openNewest chooses the inputs of the command, and opens them. The kept bundles stand in for each node whose directories
// outside the folder are gone, unless a broker has started since or the operator says that the disk is dead.
func (r *Run) openNewest() (*incident.Incident, error) {
	round := r.Latest()
	r.Inputs = round.Paths()
	inc, err := r.command.peek(r.Inputs)
	if err != nil || !round.IsOutside() || !round.HasKept() {
		return inc, err
	}
	if err := r.verifyCluster(inc, r.Inputs); err != nil {
		r.command.release(inc)
		return nil, err
	}
	kept := round.keptBundles()
	gone := r.goneNodes(inc, kept)
	switch {
	case len(gone) > 0 && len(gone) == len(kept):
		r.note("%s no longer has Kafka's files, so the kept bundles are used", strings.Join(round.Outside, ", "))
		round.usesKept = true
		r.Inputs = round.Paths()
	case len(gone) > 0:
		r.note("the directories of node %s are gone, so the kept bundles are used for them. If such a disk is dead, add --dead with its id", words.List(gone))
		r.Inputs = slices.DeleteFunc(r.Inputs, isEmptyDir)
		for _, node := range gone {
			r.Inputs = append(r.Inputs, kept[node]...)
		}
	case r.isOutdated(inc):
		r.note("%s now has older files than were kept from it, so the kept bundles are used", strings.Join(round.Outside, ", "))
		round.usesKept = true
		r.Inputs = round.Paths()
	case r.lacksKeptRecords(inc):
		r.note("%s no longer has records that were kept from it, so the kept bundles are used. If you changed it on purpose, "+
			"save them first with kafsck export --lost, and then put new bundles or copies of all nodes into %s", strings.Join(round.Outside, ", "), r.NextRound())
		round.usesKept = true
		r.Inputs = round.Paths()
	default:
		return inc, nil
	}
	r.command.release(inc)
	return r.command.peek(r.Inputs)
}

// isOutdated reports whether older copies have replaced the directories outside the folder. A repair or a dead controller
// can explain older metadata too.
func (r *Run) isOutdated(inc *incident.Incident) bool {
	round := r.Latest()
	return MomentOf(inc).isBefore(round.Moment) && round.hasAllNodes(inc) && len(incidentdir.Plans(r.Path)) == 0
}

func (r *Round) hasAllNodes(inc *incident.Incident) bool {
	return len(inc.Case.Brokers)+len(inc.Case.ZooKeeper) >= len(r.keptBundles())
}

// goneNodes returns the nodes that have kept bundles, and that the inputs lack.
func (r *Run) goneNodes(inc *incident.Incident, kept map[string][]string) []string {
	if StartedSince(inc, r.Latest().Moment, -1) {
		return nil
	}
	stated := slices.Clone(r.Statements)
	for _, s := range r.command.Stated {
		stated = append(stated, Stored{Statement: s, Moment: MomentOf(inc)})
	}
	dead := withCopies(inForce(stated, inc)).Values(statement.Dead)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(kept)), func(node string) bool {
		if node == keptZooKeeper {
			return len(inc.Case.ZooKeeper) > 0
		}
		return slices.Contains(dead, node) || slices.ContainsFunc(inc.Case.Brokers, func(b *logdir.Broker) bool { return b.String() == node })
	})
}

func isEmptyDir(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && len(entries) == 0
}
