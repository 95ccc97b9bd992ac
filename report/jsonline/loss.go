package jsonline

import (
	"cmp"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

type proofLine struct {
	Kind   commitment.Kind  `json:"kind"`
	Says   commitment.Grade `json:"says"`
	Claim  string           `json:"claim"`
	Source string           `json:"source"`
	From   *int64           `json:"from"`
	To     *int64           `json:"to"`
}

type copyLine struct {
	Broker BrokerID `json:"broker"`
	State  string   `json:"state"`
	File   string   `json:"file"`
}

// Loss is a "loss" line: one range of records that a leader lacks.
type Loss struct {
	Subject
	From             *int64           `json:"from"`
	To               *int64           `json:"to"`
	Records          *int64           `json:"records"`
	Epochs           []int32          `json:"epochs"`
	EpochsCertain    bool             `json:"epochsCertain"`
	Basis            string           `json:"basis"`
	ToExact          bool             `json:"toExact"`
	Committed        commitment.Grade `json:"committed"`
	Acknowledged     commitment.Acked `json:"acknowledged"`
	Evidence         []proofLine      `json:"evidence"`
	HeldBy           []BrokerID       `json:"heldBy"`
	Copies           []copyLine       `json:"copies"`
	Leader           BrokerID         `json:"leader"`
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
	MayHaveMore      []int32          `json:"mayHaveMore,omitempty"`
	Uncounted        string           `json:"uncounted,omitempty"`
	UncountedFrom    *int64           `json:"uncountedFrom,omitempty"`
	More             []moreLine       `json:"more,omitempty"`
	AtRisk           bool             `json:"atRisk,omitempty"`
	About            bool             `json:"about,omitempty"`
	Keys             *model.KeyCounts `json:"keys,omitempty"`
}

// moreLine is one reason why a loss may be larger.
type moreLine struct {
	Side string  `json:"side"`
	Why  string  `json:"why"`
	Ask  []int32 `json:"ask,omitempty"`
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

// groupLossLine is a consumer group that had read some of the lost records.
type groupLossLine struct {
	Group        string      `json:"group"`
	ReadTo       int64       `json:"readTo"`
	Position     *int64      `json:"position"`
	LeaderEpoch  *int32      `json:"leaderEpoch"`
	CommitTime   *string     `json:"commitTime"`
	CommitTimeMs *int64      `json:"commitTimeMs"`
	Meets        model.Meets `json:"meets"`
	PartsAt      *int64      `json:"partsAt"`
	Why          string      `json:"why,omitempty"`
}

// LossOf returns the line of a loss. leader is the broker that lacks the records, or nil.
func LossOf(p *model.Partition, x *model.Loss, leader BrokerID) Loss {
	epochs, areCertain := x.WrittenIn()
	l := Loss{Subject: AboutPartition("loss", p), From: x.From, To: x.To, Records: x.Records, Epochs: OrEmpty(epochs), EpochsCertain: areCertain, Basis: x.Basis,
		ToExact: x.ToExact && !x.MayEndLater(), About: x.Estimated, Committed: x.Committed, Acknowledged: x.Acknowledged, Evidence: []proofLine{}, HeldBy: BrokersOf(x.HeldBy), Copies: []copyLine{}, Leader: leader, Cause: x.Cause,
		Keys: x.Keys.IfKnown()}
	for _, e := range x.Evidence {
		proof := proofLine{e.Kind, e.Says, e.Claim, e.Source, x.From, x.To}
		if e.From < e.To {
			proof.From, proof.To = &e.From, &e.To
		}
		l.Evidence = append(l.Evidence, proof)
	}
	for _, c := range x.Copies {
		l.Copies = append(l.Copies, copyLine{BrokerOf(c.Broker), string(c.State), c.File})
	}
	if e := x.Election; e != nil {
		c := causeLine{Leader: e.Leader, LeaderEpoch: e.Epoch, Unclean: e.Unclean, MetadataOffset: e.Offset, FromSnapshot: e.FromSnapshot}
		c.Time, c.TimeMs = Timestamp(e.TimeMs)
		l.Election = &c
	}
	l.DataRecords, l.AbortedRecords = cmp.Or(x.DataRecords, x.Records), x.AbortedRecords
	l.AskFor, l.MayHaveMore, l.AtRisk = OrEmpty(x.AskFor), x.MayHaveMore, p.AwaitsStart(x)
	l.Uncounted = x.Uncounted
	l.UncountedFrom = x.UncountedFrom
	for _, m := range x.More() {
		l.More = append(l.More, moreLine{string(m.Side), m.Why, m.Ask})
	}
	l.Groups, l.GroupsUnknown = []groupLossLine{}, Text(x.GroupsUnknown)
	for _, g := range x.Groups {
		y := groupLossLine{Group: g.Group, ReadTo: g.Read, Position: AtLeast0(g.Position), LeaderEpoch: AtLeast0(g.LeaderEpoch), Meets: g.Meets, PartsAt: AtLeast0(g.GapFrom), Why: g.Why}
		y.CommitTime, y.CommitTimeMs = Timestamp(g.CommitMs)
		l.Groups = append(l.Groups, y)
	}
	l.FirstTimestamp, l.FirstTimestampMs = Timestamp(x.FirstMs)
	l.LastTimestamp, l.LastTimestampMs = Timestamp(x.LastMs)
	return l
}
