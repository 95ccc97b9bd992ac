package report

import (
	"cmp"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/history"
	"kafsck/report/jsonline"
	"kafsck/report/timeline"
)

type metadataCopyLine struct {
	Type       string     `json:"type"`
	Cluster    *string    `json:"cluster"`
	Broker     brokerID   `json:"broker"`
	Dir        string     `json:"dir"`
	From       *int64     `json:"from"`
	To         *int64     `json:"to"`
	RaftEpoch  *int32     `json:"raftEpoch"`
	EndTime    *string    `json:"endTime"`
	EndTimeMs  *int64     `json:"endTimeMs"`
	Newest     bool       `json:"newest"`
	LagRecords int64      `json:"lagRecords"`
	LagMs      *int64     `json:"lagMs"`
	Adds       int        `json:"adds"`
	ForkAt     *int64     `json:"forkAt"`
	ForkSure   *bool      `json:"forkSure"`
	Damaged    int        `json:"damaged"`
	Gaps       [][2]int64 `json:"gaps"`
}

type metadataHistoryLine struct {
	Type        string     `json:"type"`
	Cluster     *string    `json:"cluster"`
	Copies      int        `json:"copies"`
	From        int64      `json:"from"`
	FromTime    *string    `json:"fromTime"`
	FromTimeMs  *int64     `json:"fromTimeMs"`
	Snapshot    *string    `json:"snapshot"`
	Oldest      int64      `json:"oldest"`
	To          int64      `json:"to"`
	EndTime     *string    `json:"endTime"`
	EndTimeMs   *int64     `json:"endTimeMs"`
	Gaps        [][2]int64 `json:"gaps"`
	Backwards   int        `json:"backwards"`
	BackwardsMs int64      `json:"backwardsMs"`
}

type uncleanElectionLine struct {
	subject
	Leader         int32        `json:"leader"`
	LeaderEpoch    int32        `json:"leaderEpoch"`
	PreviousLeader *int32       `json:"previousLeader"`
	SameLeader     bool         `json:"sameLeader"`
	ISRBefore      []int32      `json:"isrBefore"`
	ELRBefore      []int32      `json:"elrBefore"`
	Recovering     bool         `json:"recovering"`
	Enabled        *string      `json:"uncleanLeaderElectionEnable"`
	EnabledSource  *string      `json:"enabledSource"`
	MetadataOffset int64        `json:"metadataOffset"`
	Time           *string      `json:"time"`
	TimeMs         *int64       `json:"timeMs"`
	Lost           string       `json:"lost"`
	Why            string       `json:"why"`
	Losses         []lostByLine `json:"losses"`
	AskFor         []int32      `json:"askFor"`
}

type lostByLine struct {
	From          *int64           `json:"from"`
	To            *int64           `json:"to"`
	Records       *int64           `json:"records"`
	Epochs        []int32          `json:"epochs"`
	EpochsCertain bool             `json:"epochsCertain"`
	Basis         string           `json:"basis"`
	ToExact       bool             `json:"toExact"`
	Committed     commitment.Grade `json:"committed"`
	HeldBy        []brokerID       `json:"heldBy"`
}

type metadataEventLine struct {
	Type           string  `json:"type"`
	Event          string  `json:"event"`
	Topic          *string `json:"topic"`
	TopicID        *string `json:"topicId"`
	Broker         *int32  `json:"broker"`
	Resource       *string `json:"resource"`
	Name           *string `json:"name"`
	Value          *string `json:"value"`
	FromSnapshot   bool    `json:"fromSnapshot"`
	MetadataOffset int64   `json:"metadataOffset"`
	To             *int64  `json:"to"`
	Time           *string `json:"time"`
	TimeMs         *int64  `json:"timeMs"`
}

type brokerHistoryLine struct {
	Type                string  `json:"type"`
	Cluster             *string `json:"cluster"`
	Broker              int32   `json:"broker"`
	Registered          int     `json:"registered"`
	Unregistered        int     `json:"unregistered"`
	Fenced              int     `json:"fenced"`
	Unfenced            int     `json:"unfenced"`
	ControlledShutdowns int     `json:"controlledShutdowns"`
	FencedMs            int64   `json:"fencedMs"`
	LeadershipsGained   int     `json:"leadershipsGained"`
	LeadershipsLost     int     `json:"leadershipsLost"`
	UncleanlyElected    int     `json:"uncleanlyElected"`
	LeftISR             int     `json:"leftIsr"`
	JoinedISR           int     `json:"joinedIsr"`
	State               string  `json:"state"`
	BrokerEpoch         *int64  `json:"brokerEpoch"`
}

type timelineLine struct {
	Type           string     `json:"type"`
	Time           *string    `json:"time"`
	TimeMs         *int64     `json:"timeMs"`
	RawTimeMs      *int64     `json:"rawTimeMs"`
	Clock          *string    `json:"clock"`
	ClockOf        *int32     `json:"clockOf"`
	OutOfOrder     bool       `json:"outOfOrder"`
	Kind           string     `json:"kind"`
	Partition      *string    `json:"partition"`
	TopicID        *string    `json:"topicId"`
	Brokers        []brokerID `json:"brokers"`
	MetadataOffset *int64     `json:"metadataOffset"`
	From           *int64     `json:"from"`
	To             *int64     `json:"to"`
	LeaderEpoch    *int32     `json:"leaderEpoch"`
	What           string     `json:"what"`
	Source         string     `json:"source"`
}

// MetadataCopies writes the sources of a history: a line for each copy of the metadata, and one for all copies
// combined.
func (j *JSON) MetadataCopies(h *history.History) {
	for i := range h.Copies {
		c := &h.Copies[i]
		l := metadataCopyLine{Type: "metadata-copy", Cluster: text(h.Cluster.ID), Broker: brokerOf(c.Broker), Dir: c.Dir, From: atLeast0(c.Line.From), To: atLeast0(c.Line.To),
			RaftEpoch: atLeast0(c.Log.RaftEpoch), Newest: i == 0, LagRecords: c.LagRecords, LagMs: atLeast0(c.LagMs), Adds: c.Line.Adds, ForkAt: atLeast0(c.Line.ForkAt),
			Damaged: len(c.Log.Damaged) + c.Log.DamagedDropped, Gaps: [][2]int64{}}
		if c.Line.ForkAt >= 0 {
			l.ForkSure = &c.Line.Agreed
		}
		l.EndTime, l.EndTimeMs = timestamp(c.Log.EndTimeMs)
		for _, g := range c.Log.Gaps {
			l.Gaps = append(l.Gaps, [2]int64{g.From, g.To})
		}
		j.Line(l)
	}
	if h.State == nil {
		return
	}
	r := &h.Reach
	l := metadataHistoryLine{Type: "metadata-history", Cluster: text(h.Cluster.ID), Copies: len(h.Copies), From: r.From, Snapshot: text(r.Snapshot), Oldest: r.Oldest, To: r.To,
		Gaps: [][2]int64{}, Backwards: h.Backwards.Count, BackwardsMs: h.Backwards.ByMs}
	l.FromTime, l.FromTimeMs = timestamp(r.FromMs)
	l.EndTime, l.EndTimeMs = timestamp(r.ToMs)
	for _, g := range h.State.Gaps {
		l.Gaps = append(l.Gaps, [2]int64{g.From, g.To})
	}
	j.Line(l)
}

// LeadershipChanges writes a line for each change of any partition, in metadata order. A partition's last line gives
// its current state.
func (j *JSON) LeadershipChanges(h *history.History) {
	type place struct {
		offset           int64
		partition, index int
	}
	var order []place
	for k, p := range h.Partitions {
		for i := range p.Changes {
			if ms := p.Changes[i].TimeMs; ms < 0 || h.FromMs <= ms && ms < h.ToMs {
				order = append(order, place{p.Changes[i].Offset, k, i})
			}
		}
	}
	slices.SortFunc(order, func(a, b place) int {
		return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.partition, b.partition), cmp.Compare(a.index, b.index))
	})
	for _, at := range order {
		p := h.Partitions[at.partition]
		j.Line(jsonline.LeadershipOf(p, at.index))
	}
}

// MetadataEvents writes the events other than partition changes, in metadata order.
func (j *JSON) MetadataEvents(h *history.History) {
	for i := range h.Events {
		e := &h.Events[i]
		l := metadataEventLine{Type: "metadata-event", Event: e.Kind, Topic: text(e.Topic), Broker: atLeast0(e.Broker), Resource: text(e.Resource), Name: text(e.Name), Value: e.Value,
			FromSnapshot: e.FromSnapshot, MetadataOffset: e.Offset}
		l.TopicID = uuidText(e.TopicID)
		if e.To > 0 {
			l.To = &e.To
		}
		l.Time, l.TimeMs = timestamp(e.TimeMs)
		j.Line(l)
	}
}

// UncleanElections writes the unclean elections of a partition and its totals.
func (j *JSON) UncleanElections(p *history.PartitionHistory) {
	for i := range p.Unclean {
		u := &p.Unclean[i]
		c := &p.Changes[u.Index]
		l := uncleanElectionLine{subject: jsonline.About("unclean-election", p.Name, p.TopicID()), Leader: c.Leader, LeaderEpoch: c.LeaderEpoch,
			PreviousLeader: atLeast0(c.PrevLeader), SameLeader: u.SameLeader, Recovering: c.Recovering, Enabled: text(u.Enabled), EnabledSource: text(u.EnabledSource),
			MetadataOffset: c.Offset, Lost: string(u.Lost), Why: u.Why, Losses: []lostByLine{}, AskFor: orEmpty(u.AskFor)}
		if u.Before != nil {
			l.ISRBefore, l.ELRBefore = orEmpty(u.Before.ISR), orEmpty(u.Before.ELR)
		}
		l.Time, l.TimeMs = timestamp(c.TimeMs)
		for _, x := range u.Losses {
			epochs, areCertain := x.WrittenIn()
			lost := lostByLine{x.From, x.To, x.Records, orEmpty(epochs), areCertain, x.Basis, x.ToExact, x.Committed, brokersOf(x.HeldBy)}
			l.Losses = append(l.Losses, lost)
		}
		j.Line(l)
	}
	j.Line(jsonline.ChurnOf(p))
}

// BrokerHistories writes the totals of each broker.
func (j *JSON) BrokerHistories(h *history.History) {
	for _, b := range h.Brokers {
		l := brokerHistoryLine{Type: "broker-history", Cluster: text(h.Cluster.ID), Broker: b.ID, Registered: b.Registered, Unregistered: b.Unregistered, Fenced: b.Fenced, Unfenced: b.Unfenced,
			ControlledShutdowns: b.ControlledStops, FencedMs: b.FencedMs, LeadershipsGained: b.LeaderGained, LeadershipsLost: b.LeaderLost, UncleanlyElected: b.UncleanlyElected,
			LeftISR: b.LeftISR, JoinedISR: b.JoinedISR, State: timeline.BrokerState(b)}
		if b.Known {
			l.BrokerEpoch = &b.Last.BrokerEpoch
		}
		j.Line(l)
	}
}

// Timeline writes the rows of a timeline in their order.
func (j *JSON) Timeline(events []history.TimelineEvent) {
	for _, e := range events {
		l := timelineLine{Type: "timeline", RawTimeMs: atLeast0(e.RawMs), Clock: text(string(e.Clock)), ClockOf: atLeast0(e.ClockOf), OutOfOrder: e.Backwards, Kind: e.Kind,
			Partition: text(e.Partition), TopicID: text(e.TopicID), Brokers: brokersOf(e.Brokers), MetadataOffset: atLeast0(e.MetadataOffset), From: atLeast0(e.From), To: atLeast0(e.To),
			LeaderEpoch: atLeast0(e.Epoch), What: e.Says, Source: e.Source}
		l.Time, l.TimeMs = timestamp(e.TimeMs)
		j.Line(l)
	}
}

// TimelineNotes writes the caveats about a timeline's clocks.
func (j *JSON) TimelineNotes(notes []string) {
	for _, n := range notes {
		j.Line(noteLine{"note", "timeline", []string{}, n})
	}
}
