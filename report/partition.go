package report

import (
	"cmp"

	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/incident"
	"kafsck/report/internal/diagnosis"
	"kafsck/report/internal/inventory"
	"kafsck/report/internal/page"
)

// The types below are the lines of docs/json.md, fields in the order in which
// they are written. A pointer is null where the value is not known.

type replicaLine struct {
	Type              string   `json:"type"`
	Partition         string   `json:"partition"`
	TopicID           *string  `json:"topicId"`
	Broker            brokerID `json:"broker"`
	Dir               string   `json:"dir"`
	State             string   `json:"state"`
	LogStartOffset    *int64   `json:"logStartOffset"`
	LogStartSource    *string  `json:"logStartSource"`
	LogEndOffset      *int64   `json:"logEndOffset"`
	HighWatermark     *int64   `json:"highWatermark"`
	RecoveryPoint     *int64   `json:"recoveryPoint"`
	Bytes             int64    `json:"bytes"`
	Segments          int      `json:"segments"`
	Batches           *int64   `json:"batches"`
	LatestEpoch       *int32   `json:"latestEpoch"`
	NewestTimestamp   *string  `json:"newestTimestamp"`
	NewestTimestampMs *int64   `json:"newestTimestampMs"`
}

type setAsideLine struct {
	Type      string   `json:"type"`
	Partition string   `json:"partition"`
	TopicID   *string  `json:"topicId"`
	Broker    brokerID `json:"broker"`
	Dir       string   `json:"dir"`
	State     string   `json:"state"`
	Files     int      `json:"files"`
	Bytes     int64    `json:"bytes"`
	From      *int64   `json:"from"`
	To        *int64   `json:"to"`
}

type rulingLine struct {
	Type         string   `json:"type"`
	Partition    string   `json:"partition"`
	TopicID      *string  `json:"topicId"`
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
	Type        string      `json:"type"`
	Partition   string      `json:"partition"`
	TopicID     *string     `json:"topicId"`
	Kind        diff.Kind   `json:"kind"`
	From        int64       `json:"from"`
	To          int64       `json:"to"`
	CommonEnd   int64       `json:"commonEnd"`
	EqualFrom   *int64      `json:"equalFrom,omitempty"`
	Side        brokerID    `json:"side,omitempty"`
	CopiedLater bool        `json:"copiedLater,omitempty"`
	Sides       [2]sideLine `json:"sides"`
}

type proofLine struct {
	Kind   commitment.Kind  `json:"kind"`
	Says   commitment.Grade `json:"says"`
	Claim  string           `json:"claim"`
	Source string           `json:"source"`
	From   *int64           `json:"from"`
	To     *int64           `json:"to"`
}

type copyLine struct {
	Broker brokerID `json:"broker"`
	State  string   `json:"state"`
	File   string   `json:"file"`
}

type lossLine struct {
	Type             string           `json:"type"`
	Partition        string           `json:"partition"`
	TopicID          *string          `json:"topicId"`
	From             *int64           `json:"from"`
	To               *int64           `json:"to"`
	Records          *int64           `json:"records"`
	Epochs           []int32          `json:"epochs"`
	Basis            string           `json:"basis"`
	ToExact          bool             `json:"toExact"`
	Committed        commitment.Grade `json:"committed"`
	Acknowledged     commitment.Acked `json:"acknowledged"`
	Evidence         []proofLine      `json:"evidence"`
	HeldBy           []brokerID       `json:"heldBy"`
	Copies           []copyLine       `json:"copies"`
	Leader           brokerID         `json:"leader"`
	Cause            string           `json:"cause"`
	FirstTimestamp   *string          `json:"firstTimestamp"`
	FirstTimestampMs *int64           `json:"firstTimestampMs"`
	LastTimestamp    *string          `json:"lastTimestamp"`
	LastTimestampMs  *int64           `json:"lastTimestampMs"`
	Election         *causeLine       `json:"election"`
	Groups           []groupLossLine  `json:"groups"`
	GroupsUnknown    *string          `json:"groupsUnknown"`
	AskFor           []int32          `json:"askFor"`
	DataRecords      *int64           `json:"dataRecords"`
	AbortedRecords   int64            `json:"abortedRecords"`
	AtRisk           bool             `json:"atRisk,omitempty"`
}

// causeLine is the election that caused a loss.
type causeLine struct {
	Leader         int32   `json:"leader"`
	LeaderEpoch    int32   `json:"leaderEpoch"`
	Unclean        bool    `json:"unclean"`
	MetadataOffset int64   `json:"metadataOffset"`
	FromSnapshot   bool    `json:"fromSnapshot,omitempty"`
	Time           *string `json:"time"`
	TimeMs         *int64  `json:"timeMs"`
}

// groupLossLine is a consumer group that had read into a loss.
type groupLossLine struct {
	Group        string         `json:"group"`
	ReadTo       int64          `json:"readTo"`
	Position     *int64         `json:"position"`
	LeaderEpoch  *int32         `json:"leaderEpoch"`
	CommitTime   *string        `json:"commitTime"`
	CommitTimeMs *int64         `json:"commitTimeMs"`
	Meets        incident.Meets `json:"meets"`
	PartsAt      *int64         `json:"partsAt"`
	Why          string         `json:"why,omitempty"`
}

type candidateLine struct {
	Type      string     `json:"type"`
	Partition string     `json:"partition"`
	TopicID   *string    `json:"topicId"`
	Leader    brokerID   `json:"leader"`
	Eligible  bool       `json:"eligible"`
	Losses    []lossLine `json:"losses"`
}

// Replicas writes a line for each directory of a partition and one for each set
// of files put aside in it.
func (j *JSON) Replicas(p *incident.Partition) {
	for _, c := range p.Copies {
		if page.IsSetAside(c.State) {
			j.Line(setAsideOf(p, c))
		} else {
			j.Line(replicaOf(p, c))
		}
	}
}

func replicaOf(p *incident.Partition, c *incident.Copy) replicaLine {
	l := replicaLine{Type: "replica", Partition: p.Name, TopicID: text(p.TopicID), Broker: brokerOf(c.Broker), Dir: c.Dir, State: string(c.State)}
	if c.Log == nil {
		return l
	}
	l.Segments, l.Bytes = len(c.Log.Segments), inventory.LogBytes(c.Log)
	if c.Err != nil {
		return l
	}
	l.LogStartOffset, l.LogStartSource, l.LogEndOffset = &c.Log.LogStartOffset, text(c.Log.LogStartSource), &c.Log.LogEndOffset
	l.HighWatermark, l.RecoveryPoint = c.Log.HighWatermark, c.Log.RecoveryPoint
	l.Batches = &c.Log.Batches
	l.LatestEpoch = atLeast0(c.Log.LatestEpoch())
	l.NewestTimestamp, l.NewestTimestampMs = timestamp(c.Log.MaxTimestamp)
	return l
}

func setAsideOf(p *incident.Partition, c *incident.Copy) setAsideLine {
	l := setAsideLine{Type: "set-aside", Partition: p.Name, TopicID: text(p.TopicID), Broker: brokerOf(c.Broker), Dir: c.Dir, State: string(c.State),
		Files: len(c.Log.Segments), Bytes: inventory.LogBytes(c.Log)}
	if c.Err == nil {
		l.From, l.To = &c.Log.LogStartOffset, &c.Log.LogEndOffset
	}
	return l
}

// Ruling writes which broker leads a partition, and how that is known.
func (j *JSON) Ruling(p *incident.Partition) {
	r := &p.Ruling
	l := rulingLine{Type: "ruling", Partition: p.Name, TopicID: text(p.TopicID), Why: r.Why, Guess: r.Guess, Judged: r.Judged, Reason: text(r.Reason),
		Eligible: orEmpty(r.Eligible), Policy: r.Policy, PolicySource: r.PolicySource, TopicDeleted: r.Removed,
		ClusterID: text(p.Cluster.ID), LeaderEpoch: p.LeaderEpoch()}
	if r.Leader != nil {
		l.Leader = brokerOf(*r.Leader)
	}
	j.Line(l)
}

// Divergences writes how the live replicas of a partition differ.
func (j *JSON) Divergences(p *incident.Partition) {
	for i := range p.Divergences {
		d := &p.Divergences[i]
		l := divergenceLine{Type: "divergence", Partition: p.Name, TopicID: text(p.TopicID), Kind: d.Kind, From: d.From, To: d.To, CommonEnd: d.CommonEnd,
			EqualFrom: d.EqualFrom, CopiedLater: d.CopiedLater}
		copies, sides := diagnosis.OrderSides(d)
		for i, c := range copies {
			l.Sides[i] = sideLine{Broker: brokerOf(c.Broker), From: sides[i].From, To: sides[i].To, Epochs: orEmpty(sides[i].Epochs)}
		}
		if d.Bad >= 0 {
			l.Side = brokerOf([2]*incident.Copy{d.A, d.B}[d.Bad].Broker)
		}
		j.Line(l)
	}
}

// Losses writes the losses of a partition, or without a leader those of each candidate.
func (j *JSON) Losses(p *incident.Partition) {
	var leader brokerID
	if p.Ruling.Leader != nil {
		leader = brokerOf(*p.Ruling.Leader)
	}
	for i := range p.Losses {
		j.Line(lossOf(p, &p.Losses[i], leader))
	}
	for _, c := range p.Candidates {
		l := candidateLine{Type: "candidate", Partition: p.Name, TopicID: text(p.TopicID), Leader: brokerOf(c.Leader), Eligible: c.Eligible, Losses: []lossLine{}}
		for i := range c.Losses {
			l.Losses = append(l.Losses, lossOf(p, &c.Losses[i], l.Leader))
		}
		j.Line(l)
	}
}

func lossOf(p *incident.Partition, x *incident.Loss, leader brokerID) lossLine {
	l := lossLine{Type: "loss", Partition: p.Name, TopicID: text(p.TopicID), From: x.From, To: x.To, Records: x.Records, Epochs: orEmpty(x.Epochs), Basis: x.Basis,
		ToExact: x.ToExact, Committed: x.Committed, Acknowledged: x.Acknowledged, Evidence: []proofLine{}, HeldBy: brokersOf(x.HeldBy), Copies: []copyLine{}, Leader: leader, Cause: x.Cause}
	for _, e := range x.Evidence {
		proof := proofLine{e.Kind, e.Says, e.Claim, e.Source, x.From, x.To}
		if e.From < e.To {
			proof.From, proof.To = &e.From, &e.To
		}
		l.Evidence = append(l.Evidence, proof)
	}
	for _, c := range x.Copies {
		l.Copies = append(l.Copies, copyLine{brokerOf(c.Broker), string(c.State), c.File})
	}
	if e := x.Election; e != nil {
		c := causeLine{Leader: e.Leader, LeaderEpoch: e.Epoch, Unclean: e.Unclean, MetadataOffset: e.Offset, FromSnapshot: e.FromSnapshot}
		c.Time, c.TimeMs = timestamp(e.TimeMs)
		l.Election = &c
	}
	l.DataRecords, l.AbortedRecords = cmp.Or(x.DataRecords, x.Records), x.AbortedRecords
	l.AskFor, l.AtRisk = orEmpty(x.AskFor), p.AwaitsStart(x)
	l.Groups, l.GroupsUnknown = []groupLossLine{}, text(x.GroupsUnknown)
	for _, g := range x.Groups {
		y := groupLossLine{Group: g.Group, ReadTo: g.Read, Position: atLeast0(g.Position), LeaderEpoch: atLeast0(g.LeaderEpoch), Meets: g.Meets, PartsAt: atLeast0(g.GapFrom), Why: g.Why}
		y.CommitTime, y.CommitTimeMs = timestamp(g.CommitMs)
		l.Groups = append(l.Groups, y)
	}
	l.FirstTimestamp, l.FirstTimestampMs = timestamp(x.FirstMs)
	l.LastTimestamp, l.LastTimestampMs = timestamp(x.LastMs)
	return l
}
