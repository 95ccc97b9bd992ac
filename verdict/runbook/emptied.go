package runbook

import (
	"cmp"
	"slices"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// ForEmptyDisk returns the way back for a broker whose log directories have neither a partition nor the metadata. What the
// cluster has not shown is the operator's to check.
func ForEmptyDisk(c Commands, disk starts.EmptyDisk, isFormatted bool) steps.List {
	s := State{Case: new(verdict.Case), Commands: c}
	s.Folder = folderInMemory(&c)
	s.Metadata.OneDisk.IsEmpty = true
	r := &runbook{facts: &facts{State: s, restart: &verdict.Restart{ClusterFacts: verdict.ClusterFacts{Release: broker.Latest}}, judged: starts.JudgeEmptyDisk(disk)}}
	var node model.BrokerRef
	if s := r.judged.Survey(); s != nil && s.Broker != restorecall.AnyStopped {
		node = verdict.BrokerRefs(s.Broker)[0]
		r.toStart = []model.BrokerRef{node}
	}
	if r.take(starts.OneDisk, r.toStart...) {
		r.startEmpty(node, isFormatted)
	} else {
		r.holdEmpty(node)
	}
	return r.withDecisions(r.secured(r.list))
}

// fromOtherNodes is the way on if the empty broker has lost something that the other nodes have to make up for.
func fromOtherNodes(node model.BrokerRef, why string) steps.Alternative {
	return steps.Alternative{Text: why + words.If(node.Known, " Run", " Put its id in place of ID, and run") + " this on bundles of the other nodes:",
		Command: OnPaths(newCopies)("", "--dead", cmp.Or(node.Name, "ID"))}
}

const emptyLeads = "the empty broker can lead, and empty the other replicas."

func (r *runbook) holdEmpty(node model.BrokerRef) {
	if !r.holdForCluster() {
		way := fromOtherNodes(node, "The quorum knows this voter by its old disk, so it has to be replaced.")
		r.add(steps.Inspect, "replace the voter", nil, "%s", way.Text).Command = way.Command
	}
	why := "the cluster does not allow its start yet"
	if s := &r.list[0]; s.Condition != nil && s.Condition.Kind == decision.PartitionsLed {
		why = "its disk is empty, so it can lead and empty the other replicas"
		s.Instead = []steps.Alternative{fromOtherNodes(node, "If its old disk is gone for good, and no leader comes, it had the newest records.")}
	}
	if !r.obstacles().Has(decision.RunsElsewhere) {
		var first steps.List
		addTo(&first, steps.KeepStopped, "keep stopped", r.toStart, "Keep %s stopped for now.", words.If(node.Known, node.Label(), "the broker")).Why = why
		r.list = append(first, r.list...)
	}
}

func (r *runbook) startEmpty(node model.BrokerRef, isFormatted bool) {
	survey := r.judgement().Survey()
	r.checkConditions(node, r.judgement().StartConditions()...)
	for s := range lists.Pointers(r.list) {
		if s.Condition.Kind == decision.PartitionsLed {
			s.Instead = []steps.Alternative{fromOtherNodes(node, "In that case "+emptyLeads)}
		} else {
			s.GoOn("A dynamic quorum needs the verdict on the other nodes with --dead instead.")
		}
	}
	var empty, lost []string
	clusterID := "CLUSTER-ID"
	if survey != nil {
		empty = lists.SortedKeys(survey.Partitions)
		lost = starts.OnlyReplicas(survey)
		clusterID = survey.ClusterID
	}
	if !isFormatted && (survey == nil || !survey.UsesZooKeeper) {
		s := r.add(steps.Format, "format the disk", nil, "%s the disk.%s Never add --standalone or --initial-controllers.", words.If(survey == nil, "With KRaft, format", "Format"),
			words.When(survey == nil, " CLUSTER-ID is the cluster.id in another node's meta.properties."))
		s.Command = visible.Command(kafkacmd.Format(clusterID, false)...)
		s.OnBroker = true
	}
	r.withoutUncleanElections(empty, func() {
		r.addStart(r.toStart, "%sStart %s, and %s.", lostWithDisk(lost, node), words.If(node.Known, node.Label(), "the broker"), inSync)
	})
	if survey != nil {
		r.add(steps.Inspect, "check the start", nil, "See whether anything is left to do.").Command = r.quickVerdictOn(r.Paths)
	}
	const caution = "Take these steps only for a broker's new or emptied disk, and not for a wrong path or a missing mount. "
	first := &r.list[slices.IndexFunc(r.list, func(s steps.Step) bool { return !s.Optional })]
	first.Text = caution + first.Text
	first.Lead = words.Prefixed(caution, first.Lead)
}

func lostWithDisk(partitions []string, node model.BrokerRef) string {
	if len(partitions) == 0 {
		return ""
	}
	return words.If(node.Known, "The old disk had", "A broker that is down had") + " the only replica of " + words.Few(partitions, examples) +
		", so those records are lost unless a backup has them. "
}

// forOwnEmptyDisk is ForEmptyDisk for formatted directories. It returns nil for any others.
func (r *facts) forOwnEmptyDisk() steps.List {
	x := &r.Metadata.OneDisk
	isRunning := r.Case.Asked.IsLocked
	if !x.IsEmpty || isRunning || r.Case.Unread+len(r.restart.Blocking) > 0 {
		return nil
	}
	return ForEmptyDisk(r.Commands, starts.EmptyDisk{Survey: x.Survey, Free: x.Free, Device: x.Device}, true)
}
