package report

import (
	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/report/diagnosis"
	"kafsck/report/jsonline"
)

// The types below are the lines of the JSON output, with their fields in output order. A pointer is null if the value
// is unknown.

type rulingLine struct {
	subject
	Leader       brokerID `json:"leader"`
	Why          string   `json:"why"`
	Guess        bool     `json:"guess"`
	Judged       bool     `json:"judged"`
	Reason       *string  `json:"reason"`
	Eligible     []int32  `json:"eligible"`
	Policy       string   `json:"policy"`
	PolicySource string   `json:"policySource"`
	TopicDeleted bool     `json:"topicDeleted"`
	ClusterID    *string  `json:"clusterId"`
	LeaderEpoch  *int32   `json:"leaderEpoch"`
}

type sideLine struct {
	Broker brokerID `json:"broker"`
	From   int64    `json:"from"`
	To     int64    `json:"to"`
	Epochs []int32  `json:"epochs"`
}

type divergenceLine struct {
	subject
	Kind        diff.Kind   `json:"kind"`
	From        int64       `json:"from"`
	To          int64       `json:"to"`
	CommonEnd   int64       `json:"commonEnd"`
	EqualFrom   *int64      `json:"equalFrom,omitempty"`
	Side        brokerID    `json:"side,omitempty"`
	CopiedLater bool        `json:"copiedLater,omitempty"`
	Sides       [2]sideLine `json:"sides"`
	Missed      *missedLine `json:"missed,omitempty"`
}

type candidateLine struct {
	subject
	Leader   brokerID        `json:"leader"`
	Eligible bool            `json:"eligible"`
	Losses   []jsonline.Loss `json:"losses"`
}

// Replicas writes a line for each directory of a partition and one for each set
// of files put aside in it.
func (j *JSON) Replicas(p *model.Partition) {
	for _, c := range p.Copies {
		if c.State.IsSetAside() {
			j.Line(jsonline.SetAsideOf(p, c))
		} else {
			j.Line(jsonline.ReplicaOf(p, c))
		}
	}
}

// Ruling writes which broker leads a partition, and how that is known.
func (j *JSON) Ruling(p *model.Partition) {
	r := &p.Ruling
	l := rulingLine{subject: jsonline.AboutPartition("ruling", p), Why: r.Why, Guess: r.Guess, Judged: r.Judged, Reason: text(r.Reason),
		Eligible: orEmpty(r.Eligible), Policy: r.Policy, PolicySource: r.PolicySource, TopicDeleted: r.Removed,
		ClusterID: text(p.Cluster.ID), Leader: jsonline.BrokerOrNull(r.Leader), LeaderEpoch: p.LeaderEpoch()}
	j.Line(l)
}

// Divergences writes how the live replicas of a partition differ.
func (j *JSON) Divergences(p *model.Partition) {
	for i := range p.Divergences {
		j.Line(divergenceLineOf(p, &p.Divergences[i]))
	}
}

func divergenceLineOf(p *model.Partition, d *model.Divergence) divergenceLine {
	l := divergenceLine{subject: jsonline.AboutPartition("divergence", p), Kind: d.Kind, From: d.Start(), To: d.To, CommonEnd: min(d.CommonEnd, d.Start()),
		EqualFrom: d.EqualFrom, CopiedLater: d.CopiedLater, Missed: missedLineOf(d.Missed)}
	copies, sides := diagnosis.OrderSides(d)
	for i, c := range copies {
		l.Sides[i] = sideLine{Broker: brokerOf(c.Broker), From: sides[i].From, To: sides[i].To, Epochs: orEmpty(sides[i].Epochs)}
	}
	if d.Bad >= 0 {
		l.Side = brokerOf([2]*model.Copy{d.A, d.B}[d.Bad].Broker)
	}
	return l
}

// Losses writes the losses of a partition. If it has no leader, it writes the losses for each candidate.
func (j *JSON) Losses(p *model.Partition) {
	leader := jsonline.BrokerOrNull(p.Ruling.Leader)
	for i := range p.Losses {
		j.Line(jsonline.LossOf(p, &p.Losses[i], leader))
	}
	for _, c := range p.Candidates {
		l := candidateLine{subject: jsonline.AboutPartition("candidate", p), Leader: brokerOf(c.Leader), Eligible: c.Eligible, Losses: []jsonline.Loss{}}
		for i := range c.Losses {
			l.Losses = append(l.Losses, jsonline.LossOf(p, &c.Losses[i], l.Leader))
		}
		j.Line(l)
	}
}
