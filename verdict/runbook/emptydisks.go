package runbook

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// settleEmptyDisks ends the list with the question whether an empty log directory is on a new disk, and then with the stop
// of a broker that still runs without it.
func (r *runbook) settleEmptyDisks() (ends bool) {
	for _, d := range r.Metadata.EmptyDisks {
		node := verdict.BrokerRefs(d.Broker)
		if survey := r.Metadata.OneDisk.Survey; survey != nil {
			d.OnlyInSync = lists.Without(d.OnlyInSync, survey.IsLedElsewhere)
		}
		isRunning := r.Nodes.SeemsToServe(node[0]) || r.Nodes.IsProvedRunning(node[0])
		if !isRunning {
			r.toStart = verdict.Union(r.toStart, node...)
		}
		switch {
		case !d.IsNew:
			s := r.add(steps.Manual, "say whether the disk is new", node, "%s%s of %s %s empty. If the disk is only not mounted, mount it, and run this again on new copies or bundles.",
				onlyOnDisk(&d), words.Few(d.Origins, examples), r.nodes(node), words.Plural(len(d.Paths), "is", "are"))
			s.Instead = []steps.Alternative{r.alternative("If the disk is new, get the steps to format it and start the broker:", task.Verdict, "--new-disk", fmt.Sprint(d.Broker))}
			return true
		case isRunning && len(d.Paths) > 0:
			r.add(steps.Stop, "stop "+r.nodes(node), node, "Stop %s, which takes a new disk into use only when it starts.", r.nodes(node))
			return r.copyAndRunAgain("--down", fmt.Sprint(d.Broker))
		}
	}
	return false
}

// onlyOnDisk returns the sentence on the records that no other broker has, or "".
func onlyOnDisk(d *model.EmptyDisk) string {
	switch {
	case len(d.OnlyCopies) > 0:
		return "The old disk held the only copy of " + words.Few(d.OnlyCopies, examples) + ". Without it, those records are lost. "
	case len(d.OnlyInSync) > 0:
		return "The inputs have no in-sync replica of " + words.Few(d.OnlyInSync, examples) + ", so the old disk may have held the only one. "
	}
	return ""
}

// startingLast returns the brokers that must not be elected, and those with a new disk unless the others need their votes.
func (r *runbook) startingLast() []model.BrokerRef {
	_, later, _ := r.restart.StartOrder()
	all := verdict.Union(later, r.withNewDisk(r.toStart)...)
	if r.restart.HasQuorumWithout(func(id int32) bool { return slices.Contains(ids(all), id) }) {
		return all
	}
	return later
}

// formatNewDisks adds the steps that prepare the new disks of some brokers, and returns those disks.
func (r *runbook) formatNewDisks(brokers []model.BrokerRef) []model.EmptyDisk {
	q := &r.Metadata.Quorum
	disks := lists.Filter(r.Metadata.EmptyDisks, func(d model.EmptyDisk) bool { return d.IsNew && slices.Contains(ids(brokers), d.Broker) })
	for _, d := range disks {
		node := verdict.BrokerRefs(d.Broker)
		// A stopped leader can differ by records that were never committed.
		mayLack := slices.ContainsFunc(r.Case.Classes(), func(k verdict.Class) bool { return k > verdict.Warning && k != verdict.Differs })
		isComplete := d.IsReplicated() && !mayLack
		if r.route == starts.OneDisk { // the conditions ask the cluster about those
			d.OnlyInSync = nil
			isComplete = false
		}
		outcome := onlyOnDisk(&d) + words.When(isComplete, "Nothing is lost, because the other replicas are complete. ")
		if len(d.Paths) == 0 {
			continue
		}
		if r.restart.ZooKeeper {
			r.add(steps.Format, "prepare the new disk", node, "%sOn %s, give the empty directory to Kafka's user. It needs no format.", outcome, r.nodes(node))
		} else {
			s := r.add(steps.Format, "format the new disk", node, "%sOn %s, give the empty directory to Kafka's user (chown %s), and format it as that user. This leaves the other directories alone.",
				outcome, r.nodes(node), cmp.Or(r.Metadata.OneDisk.User, "USER")+" "+strings.Join(d.Origins, " "))
			s.Command = visible.Command(kafkacmd.Format(cmp.Or(r.restart.ClusterID, q.ClusterID), q.Dynamic && slices.Contains(q.Voters, d.Broker))...)
			s.OnBroker = true
		}
		r.removeLostAndFound(node, d.Origins...)
	}
	return disks
}

// removeLostAndFound adds the step for the folder that a new ext4 file system has. The command succeeds if there is none,
// and rmdir refuses one in which a check of the file system has put files.
func (r *runbook) removeLostAndFound(node []model.BrokerRef, dirs ...string) {
	s := r.add(steps.Format, "remove lost+found", node, "Remove the empty folder lost+found if the new disk has one, because Kafka does not start with it.")
	isRelative := func(dir string) bool { return !path.IsAbs(dir) } // such a name is that of a copy
	if len(dirs) == 0 || slices.ContainsFunc(dirs, isRelative) {
		s.Text += " LOGDIR... are the new log directories."
		dirs = []string{"LOGDIR..."}
	}
	s.Command = visible.Command(append([]string{"find", "-H"}, dirs...)...) + " -maxdepth 1 -name lost+found -exec rmdir {} +"
	s.OnBroker = true
}

// startOnDisks is addStart, with the steps around it that the new disks of those brokers need.
func (r *runbook) startOnDisks(brokers []model.BrokerRef, goal *task.AwaitStart, format string, args ...any) {
	first := len(r.list)
	disks := r.formatNewDisks(brokers)
	r.addStart(brokers, format, args...)
	share(r.list[first:], goal)
	r.replaceVoters(disks)
}
