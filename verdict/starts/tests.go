package starts

import (
	"slices"

	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict"
)

// This file tests conditions against the answer of the running cluster. It adds none of its own.

// Result says whether a condition holds. A higher value is worse.
type Result uint8

// The results. A condition stays untested without an answer, and if the answer lacks a part of what it needs.
const (
	Holds Result = iota
	Untested
	Fails
)

// Test is a condition and its result.
type Test struct {
	decision.Condition
	Result Result
	// Against are the partitions, and Missing the nodes, because of which it fails.
	Against []string
	Missing []int32
	// Needed and Free are the bytes of SpaceFree. Needed includes a margin.
	Needed, Free int64
}

func (t *Test) failFor(partition string) {
	t.Result = Fails
	t.Against = append(t.Against, partition)
}

func (t *Test) failWithout(nodes []int32) {
	if len(nodes) > 0 {
		t.Result = Fails
		t.Missing = nodes
	}
}

func (t *Test) leaveOpenIf(isUnknown bool) {
	if isUnknown {
		t.Result = max(t.Result, Untested)
	}
}

// tester has what the tests read.
type tester struct {
	*restorecall.Survey
	*Judgement
	// isHidden has the logs on the disk that the cluster does not show, or that it sets aside for their topic id.
	isHidden map[string]bool
}

// Test tests a condition.
func (j *Judgement) Test(c decision.Condition) Test {
	t := Test{Condition: c}
	if j.facts.Metadata == nil || j.facts.Metadata.OneDisk.Survey == nil {
		t.Result = Untested
		return t
	}
	x := &tester{Survey: j.facts.Metadata.OneDisk.Survey, Judgement: j, isHidden: map[string]bool{}}
	for _, r := range j.facts.Case.Asked.With(model.AskedNotShown, model.AskedOtherTopic) {
		if r.State == nil {
			x.isHidden[r.Name] = true
		}
	}
	switch c.Kind {
	case decision.PartitionsLed:
		x.partitionsLed(&t)
	case decision.BrokersRun:
		x.brokersRun(&t)
	case decision.VotersFollow, decision.QuorumStands:
		x.voters(&t)
	case decision.AnotherLeads:
		x.anotherLeads(&t)
	case decision.LastCopySafe:
		x.lastCopySafe(&t)
	case decision.SpaceFree:
		x.spaceFree(&t)
	case decision.OthersInSync:
		x.othersInSync(&t)
	case decision.EndsKept:
		t.leaveOpenIf(!j.facts.Kept.IsComplete && !j.facts.Kept.Suffices(&j.facts.Case.Asked))
	case decision.MarkerSpared:
		t.Against, t.Missing = j.NeedMarker()
		if len(t.Against) > 0 {
			t.Result = Fails
		}
	default:
		t.Result = Untested
	}
	return t
}

// state returns nil for a partition that the cluster does not show.
func (x *tester) state(name string) *restorecall.Partition {
	if x.isHidden[name] {
		return nil
	}
	return x.Partitions[name]
}

func (x *tester) isSelf(id int32) bool { return id == x.Broker }

func (x *tester) isAssigned(p *restorecall.Partition) bool {
	return x.Broker == restorecall.AnyStopped || slices.Contains(p.Replicas, x.Broker)
}

func (x *tester) lacksTopics() bool {
	if x.isOfEmptyDisk {
		return x.MayHideTopics
	}
	isHidden := func(log verdict.OwnLog) bool { return x.state(log.Name) == nil }
	return len(x.facts.Case.Asked.With(model.AskedNotShown)) > 0 || slices.ContainsFunc(x.facts.Metadata.OneDisk.Missing, isHidden)
}

func (x *tester) partitionsLed(t *Test) {
	// Without a quorum, the brokers answer from metadata that have not changed since this node went down.
	if len(t.Nodes) > 0 && slices.Contains(x.Brokers, x.Broker) {
		t.Result = Untested
		return
	}
	t.leaveOpenIf(x.lacksTopics())
	isExcepted := map[string]bool{}
	for _, name := range t.Partitions {
		isExcepted[name] = true
	}
	for _, name := range lists.SortedKeys(x.Partitions) {
		p := x.Partitions[name]
		hasOtherReplica := x.isAssigned(p) && len(p.Replicas) > 1
		isServed := x.IsUp(p.Leader) || x.awaitsOnlyQuorum(p)
		passesForInSync := x.isOfEmptyDisk && len(lists.Without(p.ISR, x.IsUp)) > 0
		if hasOtherReplica && !isExcepted[name] && (!isServed || passesForInSync) {
			t.failFor(name)
		}
	}
}

// awaitsOnlyQuorum reports whether a partition gets a running in-sync leader once this node is back. Its leader is then another
// voter that has crashed, and only this one's vote lets the quorum notice that.
func (x *tester) awaitsOnlyQuorum(p *restorecall.Partition) bool {
	voting := &x.facts.Metadata.OneDisk.Voting
	running := lists.Without(voting.Others, func(id int32) bool { return slices.Contains(x.Silent, id) })
	isNeeded := voting.IsVoter && x.Quorum == nil && 2*len(running) <= len(voting.Others)+1
	hasSuccessor := slices.ContainsFunc(p.ISR, x.IsUp) && !slices.Contains(p.ISR, x.Broker)
	return isNeeded && hasSuccessor && slices.Contains(voting.Others, p.Leader)
}

func (x *tester) brokersRun(t *Test) {
	others := lists.Without(lists.Distinct(slices.Concat(x.Brokers, x.facts.Case.Seen.Absent)), x.isSelf)
	t.failWithout(lists.Without(others, x.IsUp))
}

func (x *tester) voters(t *Test) {
	if x.Quorum == nil {
		t.Result = Untested
		return
	}
	others := lists.Without(lists.Distinct(slices.Concat(t.Nodes, x.Quorum.Voters)), x.isSelf)
	lagging := lists.Filter(others, func(id int32) bool {
		// A node that has only just stopped has fetched lately, but its broker is gone.
		isDown := slices.Contains(x.facts.Case.Seen.Absent, id) && !x.IsUp(id)
		return isDown || !slices.Contains(x.Quorum.Following, id)
	})
	isMajority := 2*(len(others)-len(lagging)) > len(others)+1
	if t.Kind == decision.VotersFollow || !isMajority {
		t.failWithout(lagging)
	}
}

func (x *tester) anotherLeads(t *Test) {
	for _, name := range t.Partitions {
		switch p := x.state(name); {
		case p == nil:
			t.leaveOpenIf(true)
		case !x.IsUp(p.Leader), p.Leader == x.Broker, slices.Contains(p.ISR, x.Broker):
			t.failFor(name)
		case t.OutsideELR && (p.IsELRUnknown || slices.Contains(p.ELR, x.Broker)):
			t.failFor(name)
		default:
			t.leaveOpenIf(p.Log == nil)
		}
	}
}

// lastCopySafe never fails. A log that was compared with another leader is no last copy any more, and an export answers for
// one that was not.
func (x *tester) lastCopySafe(t *Test) {
	for _, name := range t.Partitions {
		p := x.state(name)
		t.leaveOpenIf(p == nil || p.Leader >= 0)
	}
}

func (x *tester) othersInSync(t *Test) {
	t.leaveOpenIf(x.lacksTopics())
	isOtherUp := func(id int32) bool { return id != x.Broker && x.IsUp(id) }
	for _, name := range lists.SortedKeys(x.Partitions) {
		if p := x.Partitions[name]; len(p.Replicas) > 1 && !slices.ContainsFunc(p.ISR, isOtherUp) {
			t.failFor(name)
		}
	}
}

// AreLedElsewhere tests AnotherLeads for logs that cannot be judged, and VotersFollow if the metadata log is among them.
func AreLedElsewhere(s *restorecall.Survey, logs []string) bool {
	x := &tester{Survey: s, Judgement: &Judgement{facts: Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata)}}}
	t := Test{Condition: decision.Condition{Kind: decision.VotersFollow}}
	if slices.Contains(logs, logdir.MetadataDir) {
		x.voters(&t)
	}
	t.Partitions = lists.Without(logs, func(name string) bool { return name == logdir.MetadataDir })
	x.anotherLeads(&t)
	return t.Result == Holds
}
