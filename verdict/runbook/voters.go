package runbook

import (
	"kafsck/broker/kafkacmd"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/verdict"
)

// This file has the changes of a dynamic quorum's voters. Only its leader can make one.

// readmitVoter adds the steps for a voter that runs on a new disk, and reports whether the finding is about one.
func (r *runbook) readmitVoter(f *finding.Finding) bool {
	node := verdict.BrokerNamed(f.At.Broker)
	if f.Code != finding.VoterDirectoryMismatch || f.Severity > finding.Warning || len(node) == 0 {
		return false
	}
	oldDirectory := r.Metadata.Quorum.Replaced[node[0].ID]
	if oldDirectory == "" {
		return false
	}
	// No file shows that a leader is still there.
	if survey := r.Case.Asked.Survey; survey == nil || survey.Quorum == nil {
		r.addCheck("check the quorum", kafkacmd.DescribeQuorum(), "Check that the quorum has a leader, because %s does not vote.", r.nodes(node)).
			GoOn("Go on only if it shows a Leader. Otherwise start the voters that are down. If one is gone for good, run this again with --dead and its id.")
	}
	first := len(r.list)
	r.replaceVoter(node[0], oldDirectory)
	r.list[first].Finding = identify(f)
	return true
}

// replaceVoters adds the steps after the start of the dynamic voters that have lost their metadata log. That start needs a leader.
func (r *runbook) replaceVoters(disks []model.EmptyDisk) {
	for _, d := range disks {
		if d.VoterDirectory != "" {
			r.replaceVoter(verdict.BrokerRefs(d.Broker)[0], d.VoterDirectory)
		}
	}
}

func (r *runbook) replaceVoter(b model.BrokerRef, oldDirectory string) {
	node := []model.BrokerRef{b}
	r.add(steps.Manual, "replace the voter", nil, "Remove the voter that %s was on its old disk.", r.nodes(node)).
		Command = visible.Command(kafkacmd.RemoveController(b.ID, oldDirectory)...)
	r.addVoter(node)
}

func (r *runbook) addVoter(node []model.BrokerRef) {
	s := r.add(steps.Manual, "add the voters", node, "On %s, make it a voter again. Its server.properties must also have any client settings that the brokers require.", r.nodes(node))
	s.Command = visible.Command(kafkacmd.AddController()...)
	s.OnBroker = true
}
