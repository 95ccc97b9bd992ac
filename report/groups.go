package report

import (
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/topics"
	"kafsck/report/clients"
	"kafsck/report/jsonline"
)

type offsetsSourceLine struct {
	subject
	Broker         brokerID `json:"broker"`
	Dir            *string  `json:"dir"`
	State          *string  `json:"state"`
	Why            string   `json:"why"`
	LogStartOffset *int64   `json:"logStartOffset"`
	LogEndOffset   *int64   `json:"logEndOffset"`
	Copies         int      `json:"copies"`
	Skipped        int64    `json:"skipped"`
	SkippedAt      *string  `json:"skippedAt"`
}

type undecodedRecordsLine struct {
	Type      string   `json:"type"`
	Reason    string   `json:"reason"`
	Records   int64    `json:"records"`
	Partition string   `json:"partition"`
	Offset    int64    `json:"offset"`
	Broker    brokerID `json:"broker"`
	File      string   `json:"file"`
}

type commitGapLine struct {
	Type      string  `json:"type"`
	Cluster   *string `json:"cluster"`
	Partition string  `json:"partition"`
	Cause     string  `json:"cause"`
	Held      bool    `json:"held"`
}

type skipLine struct {
	Outcome string `json:"outcome"`
	From    int64  `json:"from"`
	To      int64  `json:"to"`
}

type stopLine struct {
	Cause    string   `json:"cause"`
	From     int64    `json:"from"`
	To       int64    `json:"to"`
	IntactOn brokerID `json:"intactOn"`
}

type memberLine struct {
	MemberID   string         `json:"memberId"`
	InstanceID *string        `json:"instanceId"`
	ClientID   string         `json:"clientId"`
	ClientHost string         `json:"clientHost"`
	Leader     bool           `json:"leader"`
	Epoch      *int32         `json:"epoch"`
	Topics     []string       `json:"topics"`
	Regex      *string        `json:"regex"`
	Assigned   []assignedLine `json:"assigned"`
}

type assignedLine struct {
	Topic      *string `json:"topic"`
	TopicID    *string `json:"topicId"`
	Partitions []int32 `json:"partitions"`
}

type groupLine struct {
	Type             string       `json:"type"`
	Group            string       `json:"group"`
	GroupBytes       []byte       `json:"groupBytes,omitempty"`
	Cluster          *string      `json:"cluster"`
	Kind             *string      `json:"kind"`
	State            *string      `json:"state"`
	Epoch            *int32       `json:"epoch"`
	TargetEpoch      *int32       `json:"targetEpoch"`
	ProtocolType     *string      `json:"protocolType"`
	Protocol         *string      `json:"protocol"`
	StateTime        *string      `json:"stateTime"`
	StateTimeMs      *int64       `json:"stateTimeMs"`
	OffsetsPartition string       `json:"offsetsPartition"`
	RecordOffset     *int64       `json:"recordOffset"`
	Positions        int          `json:"positions"`
	Members          []memberLine `json:"members"`
	Commits          int64        `json:"commits"`
}

type groupOffsetLine struct {
	Type             string   `json:"type"`
	Group            string   `json:"group"`
	GroupBytes       []byte   `json:"groupBytes,omitempty"`
	Cluster          *string  `json:"cluster"`
	Partition        string   `json:"partition"`
	TopicID          *string  `json:"topicId"`
	Offset           *int64   `json:"offset"`
	LeaderEpoch      int32    `json:"leaderEpoch"`
	Metadata         *string  `json:"metadata"`
	Time             *string  `json:"time"`
	TimeMs           *int64   `json:"timeMs"`
	ExpireTime       *string  `json:"expireTime"`
	ExpireTimeMs     *int64   `json:"expireTimeMs"`
	Expired          bool     `json:"expired"`
	Deleted          bool     `json:"deleted"`
	Transactional    bool     `json:"transactional"`
	Pending          bool     `json:"pending"`
	ProducerID       *int64   `json:"producerId"`
	LogStartOffset   *int64   `json:"logStartOffset"`
	LogEndOffset     *int64   `json:"logEndOffset"`
	Lag              *int64   `json:"lag"`
	Finds            string   `json:"finds"`
	From             *int64   `json:"from"`
	To               *int64   `json:"to"`
	LostFrom         *int64   `json:"lostFrom,omitempty"`
	LostTo           *int64   `json:"lostTo,omitempty"`
	EpochRead        *int32   `json:"epochRead"`
	EpochByTime      bool     `json:"epochByTime"`
	Leader           brokerID `json:"leader"`
	Basis            *string  `json:"basis"`
	Why              *string  `json:"why"`
	OffsetsPartition string   `json:"offsetsPartition"`
	RecordOffset     int64    `json:"recordOffset"`
	Broker           brokerID `json:"broker"`
	File             string   `json:"file"`

	Share             bool      `json:"share,omitempty"`
	Skip              *skipLine `json:"skip,omitempty"`
	ReadAgainTo       int64     `json:"readAgainTo,omitempty"`
	Stop              *stopLine `json:"stop,omitempty"`
	ResetTo           *int64    `json:"resetTo,omitempty"`
	OnlyMarkers       bool      `json:"onlyMarkers,omitempty"`
	AtOpenTransaction bool      `json:"atOpenTransaction,omitempty"`
	HistoryGone       bool      `json:"historyGone,omitempty"`
	ShortestLogEnd    *int64    `json:"shortestLogEnd,omitempty"`

	Moves        []moveLine `json:"moves,omitempty"`
	EarlierMoves int64      `json:"earlierMoves,omitempty"`
}

type moveLine struct {
	Kind      string  `json:"kind"`
	From      int64   `json:"from"`
	To        int64   `json:"to"`
	Time      *string `json:"time"`
	TimeMs    *int64  `json:"timeMs"`
	DeletedTo int64   `json:"deletedTo,omitempty"`
	Lost      int64   `json:"lostOffsets,omitempty"`
	Readable  int64   `json:"readableOffsets,omitempty"`
	ExpiredMs int64   `json:"expiredTimeMs,omitempty"`
}

// Groups writes which replicas the commits were read from, what could not be decoded, and each group with its
// positions.
func (j *JSON) Groups(t *clients.Groups) {
	for _, p := range slices.Concat(t.Groups.Partitions, t.Groups.Shares.Partitions) {
		l := offsetsSourceLine{subject: jsonline.About("offsets-source", p.Name(), p.TopicID), Why: p.Why, Copies: len(p.Copies)}
		if c := p.From; c != nil {
			state := string(c.State)
			l.Broker, l.Dir, l.State, l.LogStartOffset, l.LogEndOffset = brokerOf(c.Broker), &c.Dir, &state, &c.LogStartOffset, &c.LogEndOffset
			l.Skipped, l.SkippedAt = c.Skipped, text(c.SkippedAt)
		}
		j.Line(l)
	}
	for _, topic := range t.Topics() {
		for _, u := range topic.Undecoded {
			j.Line(undecodedRecordsLine{"undecoded-records", u.Reason, u.Count, clients.PartitionName(topic.Topic.String(), u.First.Partition), u.First.Offset, brokerOf(u.First.Broker), u.First.File})
		}
	}
	for _, g := range t.Gaps {
		j.Line(commitGapLine{"commit-gap", text(g.Cluster.ID), clients.PartitionName(g.Topic.String(), g.Partition), string(g.Cause), g.Held})
	}
	for _, v := range t.Views {
		if j.group(v); v.Pipeline != nil {
			p := *v.Pipeline
			p.Transactions = nil
			j.Pipeline(p)
		}
		for p := range v.Positions() {
			j.Line(positionOf(v, &p))
		}
		for p := range v.Pending() {
			j.Line(positionOf(v, &p))
		}
	}
}

func (j *JSON) group(v *topics.GroupView) {
	l := groupLine{Type: "group", Group: v.Group, GroupBytes: jsonline.RawBytes(v.Group), Cluster: text(v.Cluster.ID), OffsetsPartition: clients.OffsetsPartition(v.Partition), Positions: v.Live(), Members: []memberLine{}, Commits: v.Commits()}
	if s := v.State; s != nil {
		l.Kind, l.State, l.Epoch, l.TargetEpoch = text(string(s.Kind)), text(s.State), atLeast0(s.Epoch), atLeast0(s.TargetEpoch)
		l.ProtocolType, l.Protocol, l.RecordOffset = text(s.ProtocolType), text(s.Protocol), &s.At.Offset
		l.StateTime, l.StateTimeMs = timestamp(s.StateMs)
		for i := range s.Members {
			l.Members = append(l.Members, memberOf(&s.Members[i]))
		}
	}
	j.Line(l)
}

func memberOf(m *topics.GroupMember) memberLine {
	l := memberLine{MemberID: m.ID, InstanceID: text(m.InstanceID), ClientID: m.ClientID, ClientHost: m.ClientHost, Leader: m.Leader, Epoch: atLeast0(m.Epoch),
		Topics: orEmpty(m.Topics), Regex: text(m.Regex), Assigned: []assignedLine{}}

	for _, a := range m.Assigned {
		l.Assigned = append(l.Assigned, assignedLine{Topic: text(a.Topic), TopicID: uuidText(a.TopicID), Partitions: orEmpty(a.Partitions)})
	}
	return l
}

func positionOf(v *topics.GroupView, p *topics.GroupPosition) groupOffsetLine {
	m := &p.Meeting
	l := groupOffsetLine{Type: "group-offset", Group: p.Group, GroupBytes: jsonline.RawBytes(p.Group), Cluster: text(v.Cluster.ID), Partition: clients.PartitionName(p.Topic, p.Partition),
		LeaderEpoch: p.LeaderEpoch, Expired: p.Expired, Deleted: p.Deleted, Transactional: p.Transactional, Pending: p.Pending, ProducerID: atLeast0(p.ProducerID),
		Finds: string(m.Kind), OffsetsPartition: clients.OffsetsPartition(p.OffsetsPartition), RecordOffset: p.RecordOffset, Broker: brokerOf(p.Broker), File: p.File}
	l.TopicID = uuidText(p.TopicID)
	if p.Deleted {
		l.Finds = "deleted"
		l.Time, l.TimeMs = timestamp(p.AtMs)
		return l
	}
	if m.ReadLost() {
		l.LostFrom, l.LostTo = &m.LostFrom, &m.LostTo
	}
	l.Offset, l.Metadata = &p.Offset, &p.Metadata
	l.Time, l.TimeMs = timestamp(p.CommitMs)
	l.ExpireTime, l.ExpireTimeMs = timestamp(p.ExpireMs)
	l.LogStartOffset, l.LogEndOffset, l.Lag, l.Basis, l.Why = atLeast0(m.LogStart), atLeast0(m.LogEnd), atLeast0(m.Lag), text(m.Basis), text(m.Why)
	if m.Basis != "" {
		l.Leader = brokerOf(m.Broker)
		l.EpochRead, l.EpochByTime = atLeast0(m.Epoch), m.ByTime
	}
	if m.From >= 0 {
		l.From, l.To = &m.From, new(p.Reach())
	}
	l.ReadAgainTo, l.OnlyMarkers, l.HistoryGone = m.AgainTo, m.OnlyMarkers, m.HistoryGone
	l.AtOpenTransaction = m.AtOpenTransaction
	if m.BeyondShortest {
		l.ShortestLogEnd = &m.ShortestEnd
	}
	if p.Share {
		l.Share, l.OffsetsPartition = true, clients.PartitionName(internaltopic.ShareGroupState.String(), p.OffsetsPartition)
	}
	if m.Skip != topics.NoSkip {
		l.Skip = &skipLine{string(m.Skip), m.SkipFrom, m.SkipTo}
	}
	if s := m.Stop; s.Cause != "" {
		l.Stop = &stopLine{Cause: string(s.Cause), From: s.From, To: s.To}
		if s.IntactOn.Name != "" {
			l.Stop.IntactOn = brokerOf(s.IntactOn)
		}
	}
	l.EarlierMoves = p.Movements.Earlier
	for _, moved := range p.Movements.List {
		move := moveLine{Kind: string(moved.Kind), From: moved.From, To: moved.To, DeletedTo: moved.DeletedTo, Lost: moved.Lost, Readable: moved.Readable, ExpiredMs: moved.ExpiredMs}
		move.Time, move.TimeMs = timestamp(moved.ToMs)
		l.Moves = append(l.Moves, move)
	}
	if offset, ok := p.Reset(); ok {
		l.ResetTo = &offset
	}
	return l
}
