package report

import (
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/report/jsonline"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

type recommendationLine struct {
	subject
	Leader       brokerID     `json:"leader"`
	Verdict      string       `json:"verdict"`
	Why          string       `json:"why"`
	Ties         []brokerID   `json:"ties"`
	Election     *string      `json:"election"`
	Commands     []string     `json:"commands"`
	Absent       []absentLine `json:"absent"`
	CurrentKnown bool         `json:"currentKnown"`
	// UncleanEnabled is the value of unclean.leader.election.enable. UncleanSource says where it is set.
	UncleanEnabled bool    `json:"uncleanLeaderElection"`
	UncleanSource  *string `json:"uncleanLeaderElectionSource"`
	UncleanKnown   bool    `json:"uncleanLeaderElectionKnown"`
	EraMatters     bool    `json:"releaseMatters"`
}

type absentLine struct {
	Broker   int32 `json:"broker"`
	Leads    bool  `json:"leads"`
	Eligible bool  `json:"eligible"`
	Unread   bool  `json:"unread"`
	Holds    bool  `json:"mayHold"`
}

// Leadership writes what would happen with each replica as leader, the best first, then
// the recommendation.
func (j *JSON) Leadership(p *model.Partition) {
	l := p.Leadership
	if l == nil {
		return
	}
	for i := range l.Candidates {
		j.Line(jsonline.PredictedLeaderOf(p, l, i))
	}
	r := recommendationLine{subject: jsonline.AboutPartition("leader-recommendation", p), Verdict: string(verdict.LeaderClassOf(l)), Why: narrate.RecommendationReason(l), Ties: []brokerID{},
		Election: text(string(l.Election())), Commands: runbook.ElectionCommands(p), UncleanEnabled: l.Unclean.Enabled, UncleanSource: text(l.Unclean.Source), UncleanKnown: l.Known && !l.Unclean.Unknown, EraMatters: l.EraMatters, Absent: []absentLine{}, CurrentKnown: l.Known}
	if best := l.Recommended(); best != nil {
		r.Leader = brokerOf(best.Copy.Broker)
		for _, c := range l.Candidates[1:l.Best] {
			r.Ties = append(r.Ties, brokerOf(c.Copy.Broker))
		}
	}
	for _, a := range l.Absent {
		r.Absent = append(r.Absent, absentLine{a.Broker, a.Leads, a.Eligible, a.Unread, a.Holds || a.LastKnown})
	}
	j.Line(r)
}

type leaderPlanLine struct {
	Type       string             `json:"type"`
	Cluster    *string            `json:"clusterId"`
	SetFalse   []string           `json:"setUncleanLeaderElectionFalse"`
	Stop       []int32            `json:"stop"`
	Hold       []int32            `json:"keepStopped"`
	Starts     []planStartLine    `json:"starts"`
	Preferred  []string           `json:"preferred"`
	Conflicts  []planConflictLine `json:"conflicts"`
	Voters     []int32            `json:"voters"`
	HeldVoters []int32            `json:"votersStopped"`
}

type planStartLine struct {
	Broker    int32    `json:"broker"`
	Automatic []string `json:"electedByItself"`
	Unclean   []string `json:"electUncleanly"`
	Resumed   []string `json:"electedAfterCrash"`
}

type planConflictLine struct {
	Partition     string `json:"partition"`
	Wanted        int32  `json:"wanted"`
	First         int32  `json:"electedFirst"`
	MoreCommitted int64  `json:"moreCommitted"`
	MoreUnknown   int64  `json:"moreUnknown"`
}

// LeaderPlans writes, for each cluster, a single sequence of steps that covers all of its partitions.
func (j *JSON) LeaderPlans(plans predict.Plans) {
	for _, p := range plans {
		c := p.Course()
		if !c.Needed() {
			continue
		}
		out := leaderPlanLine{Type: "leader-plan", Cluster: text(p.Cluster.ID), SetFalse: []string{}, Stop: orEmpty(c.Stop), Hold: orEmpty(c.Hold), Starts: []planStartLine{},
			Preferred: partitionNames(c.Preferred), Conflicts: []planConflictLine{}, Voters: orEmpty(c.Voters), HeldVoters: orEmpty(c.HeldVoters)}
		for _, u := range c.Unset {
			out.SetFalse = append(out.SetFalse, u.Topic)
		}
		for _, s := range c.Starts {
			out.Starts = append(out.Starts, planStartLine{s.Broker, partitionNames(s.Automatic), partitionNames(s.Unclean), partitionNames(s.Resumed)})
		}
		for _, x := range c.Conflicts {
			out.Conflicts = append(out.Conflicts, planConflictLine{x.Name, x.Wanted, x.First, x.More.Committed, x.More.Maybe})
		}
		j.Line(out)
	}
}

func partitionNames(list []predict.ElectedPartition) []string {
	names := []string{}
	for _, p := range list {
		names = append(names, p.Name)
	}
	return names
}
