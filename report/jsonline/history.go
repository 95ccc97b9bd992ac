package jsonline

import "kafsck/incident/history"

// Leadership is a "leadership" line: the state of a partition after one metadata record.
type Leadership struct {
	Subject
	Leader         int32   `json:"leader"`
	LeaderEpoch    int32   `json:"leaderEpoch"`
	PartitionEpoch int32   `json:"partitionEpoch"`
	ISR            []int32 `json:"isr"`
	ELR            []int32 `json:"elr"`
	LastKnownELR   []int32 `json:"lastKnownElr"`
	Replicas       []int32 `json:"replicas"`
	Adding         []int32 `json:"adding"`
	Removing       []int32 `json:"removing"`
	Recovering     bool    `json:"recovering"`
	Unclean        bool    `json:"unclean"`
	PreviousLeader *int32  `json:"previousLeader"`
	LeaderWritten  bool    `json:"leaderWritten"`
	FromSnapshot   bool    `json:"fromSnapshot"`
	Uncertain      bool    `json:"uncertain"`
	TopicDeleted   bool    `json:"topicDeleted"`
	MetadataOffset int64   `json:"metadataOffset"`
	RaftEpoch      int32   `json:"raftEpoch"`
	Time           *string `json:"time"`
	TimeMs         *int64  `json:"timeMs"`
}

// Churn is a "churn" line.
type Churn struct {
	Subject
	Elections         int     `json:"elections"`
	LeaderChanges     int     `json:"leaderChanges"`
	UncleanElections  int     `json:"uncleanElections"`
	ISRShrinks        int     `json:"isrShrinks"`
	ISRExpands        int     `json:"isrExpands"`
	Reassigned        int     `json:"reassigned"`
	LeaderlessMs      int64   `json:"leaderlessMs"`
	UnderMinISRMs     *int64  `json:"underMinIsrMs"`
	UnderMinISR       int     `json:"underMinIsr"`
	MinISR            *int    `json:"minIsr"`
	MinISRSource      *string `json:"minIsrSource"`
	RecoveringAtStart bool    `json:"recoveringAtStart"`
	NewerEpochInLogs  *int32  `json:"newerEpochInLogs"`
	Least             bool    `json:"least"`
}

// LeadershipOf returns the state of a partition after its change i.
func LeadershipOf(p *history.PartitionHistory, i int) Leadership {
	c := &p.Changes[i]
	l := Leadership{Subject: About("leadership", p.Name, p.TopicID()), Leader: c.Leader, LeaderEpoch: c.LeaderEpoch, PartitionEpoch: c.PartitionEpoch,
		ISR: OrEmpty(c.ISR), ELR: OrEmpty(c.ELR), LastKnownELR: OrEmpty(c.LastKnownELR), Replicas: OrEmpty(c.Replicas), Adding: OrEmpty(c.Adding), Removing: OrEmpty(c.Removing),
		Recovering: c.Recovering, Unclean: c.Unclean, PreviousLeader: AtLeast0(c.PrevLeader), LeaderWritten: c.LeaderWritten, FromSnapshot: c.FromSnapshot, Uncertain: c.Uncertain,
		TopicDeleted: p.Topic.RemovedAt >= 0, MetadataOffset: c.Offset, RaftEpoch: c.RaftEpoch}
	l.Time, l.TimeMs = Timestamp(c.TimeMs)
	return l
}

// ChurnOf returns the totals of a partition's elections and ISR changes.
func ChurnOf(p *history.PartitionHistory) Churn {
	n := &p.Churn
	l := Churn{Subject: About("churn", p.Name, p.TopicID()), Elections: n.Elections, LeaderChanges: n.LeaderChanges, UncleanElections: n.Unclean,
		ISRShrinks: n.Shrinks, ISRExpands: n.Expands, Reassigned: n.Reassigned, LeaderlessMs: n.LeaderlessMs, UnderMinISRMs: n.UnderMinISRMs, UnderMinISR: n.Under,
		MinISRSource: Text(n.MinISRSource), RecoveringAtStart: p.RecoveringBefore, NewerEpochInLogs: AtLeast0(p.Ahead), Least: n.Gaps}
	if n.MinISR > 0 {
		l.MinISR = &n.MinISR
	}
	return l
}
