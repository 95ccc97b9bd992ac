package jsonline

import (
	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/replica/transactions"
	"kafsck/verdict"
)

// PredictedLeader is a "predicted-leader" line: the outcome if one replica is elected.
type PredictedLeader struct {
	Subject
	Leader           BrokerID        `json:"leader"`
	LeaderEpoch      int32           `json:"leaderEpoch"`
	KafkaVersion     string          `json:"kafkaVersion"`
	EpochsFrom       string          `json:"epochsFrom"`
	Recommended      bool            `json:"recommended"`
	Tied             bool            `json:"tied"`
	Eligible         bool            `json:"eligible"`
	Leads            bool            `json:"leads"`
	CanLead          bool            `json:"canLead"`
	RepairFirst      bool            `json:"repairFirst"`
	Reason           *string         `json:"reason"`
	LogStartOffset   int64           `json:"logStartOffset"`
	LogEndOffset     int64           `json:"logEndOffset"`
	HighWatermark    int64           `json:"highWatermark"`
	CutByStart       *OffsetRange    `json:"cutByStart"`
	CopiedLater      int64           `json:"copiedLater"`
	Lost             int64           `json:"lost"`
	LostCommitted    int64           `json:"lostCommitted"`
	LostUserRecords  int64           `json:"lostUserRecords"`
	LostUnknown      int64           `json:"lostUnknown"`
	NotCommitted     int64           `json:"notCommitted"`
	FetchBytes       int64           `json:"fetchBytes"`
	Followers        []followerLine  `json:"followers"`
	TransactionsOpen int             `json:"transactionsOpen"`
	Transactions     []brokenTxnLine `json:"transactions"`
	Groups           []strandedLine  `json:"groups"`
	Losses           []Loss          `json:"losses"`
	CutShort         []cutShortLine  `json:"cutShort"`
}

// cutShortLine is a replica that ends below its own high watermark.
type cutShortLine struct {
	Broker        BrokerID `json:"broker"`
	LogEndOffset  int64    `json:"logEndOffset"`
	HighWatermark int64    `json:"highWatermark"`
}

// OffsetRange is the offsets [From, To).
type OffsetRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

type followerLine struct {
	Broker             BrokerID       `json:"broker"`
	Then               string         `json:"then"`
	Reason             *string        `json:"reason"`
	LogEndOffset       int64          `json:"logEndOffset"`
	HighWatermark      int64          `json:"highWatermark"`
	TruncateTo         *int64         `json:"truncateTo"`
	DecidedBy          *string        `json:"decidedBy"`
	BelowHighWatermark bool           `json:"belowHighWatermark"`
	BatchBase          *int64         `json:"batchBase"`
	ThrownAwayRecords  int64          `json:"thrownAwayRecords"`
	ThrownAwayBytes    int64          `json:"thrownAwayBytes"`
	FetchedAgain       int64          `json:"fetchedAgainRecords"`
	FetchBytes         int64          `json:"fetchBytes"`
	Keeps              []keptLine     `json:"keeps"`
	Otherwise          *otherwiseLine `json:"otherwise"`
}

type keptLine struct {
	From int64     `json:"from"`
	To   int64     `json:"to"`
	Kind diff.Kind `json:"kind"`
}

type otherwiseLine struct {
	EpochsFrom string     `json:"epochsFrom"`
	Then       string     `json:"then"`
	Reason     *string    `json:"reason"`
	TruncateTo *int64     `json:"truncateTo"`
	Keeps      []keptLine `json:"keeps"`
}

type brokenTxnLine struct {
	ProducerID    int64              `json:"producerId"`
	ProducerEpoch int16              `json:"producerEpoch"`
	From          int64              `json:"from"`
	Marker        int64              `json:"marker"`
	State         transactions.State `json:"state"`
	HeldBy        BrokerID           `json:"heldBy"`
}

type strandedLine struct {
	Group  string  `json:"group"`
	Offset int64   `json:"offset"`
	Meets  string  `json:"meets"`
	Time   *string `json:"time"`
	TimeMs *int64  `json:"timeMs"`
}

// epochSource returns the JSON value that says where leader epochs came from: the files on disk, or
// a repair that regenerated them.
func epochSource(repaired bool) string { return words.If(repaired, "regenerated", "files") }

// PredictedLeaderOf returns the line of candidate i.
func PredictedLeaderOf(p *model.Partition, l *model.Leadership, i int) PredictedLeader {
	c := &l.Candidates[i]
	out := PredictedLeader{Subject: AboutPartition("predicted-leader", p), Leader: BrokerOf(c.Copy.Broker), LeaderEpoch: c.Epoch,
		KafkaVersion: l.Version.String(), EpochsFrom: epochSource(l.Repaired), Recommended: i == 0 && l.Best > 0, Tied: l.Best > 1 && i < l.Best,
		Eligible: c.Eligible, Leads: c.Leads, CanLead: c.CannotLead == "", RepairFirst: c.RepairFirst, CutShort: []cutShortLine{}, Reason: Text(c.CannotLead),
		LogStartOffset: c.State.LogStart, LogEndOffset: c.State.LogEnd, HighWatermark: c.State.HighWatermark, CopiedLater: c.CopiedLater,
		LostUserRecords: verdict.LostUnder(p, c).Lost().Records, Lost: c.LostAll(), LostCommitted: c.Lost[commitment.Yes], LostUnknown: c.Lost[commitment.Unknown], NotCommitted: c.Lost[commitment.No], FetchBytes: c.FetchBytes(),
		Followers: []followerLine{}, TransactionsOpen: c.BrokenCount, Transactions: []brokenTxnLine{}, Groups: []strandedLine{}, Losses: []Loss{}}
	if c.CutByStart.From < c.CutByStart.To {
		out.CutByStart = &OffsetRange{c.CutByStart.From, c.CutByStart.To}
	}
	for k := range c.Followers {
		out.Followers = append(out.Followers, followerOf(l, &c.Followers[k]))
	}
	for _, s := range c.CutShort {
		out.CutShort = append(out.CutShort, cutShortLine{BrokerOf(s.Broker), s.LogEnd, s.HighWatermark})
	}
	for _, t := range c.Broken {
		out.Transactions = append(out.Transactions, brokenTxnLine{t.ProducerID, t.ProducerEpoch, t.First, t.Marker, t.State, BrokerOf(t.HeldBy)})
	}
	for _, g := range c.Groups {
		line := strandedLine{Group: g.Group, Offset: g.Position, Meets: "gone-records"}
		switch {
		case g.Beyond:
			line.Meets = "out-of-range"
		case g.Guess:
			line.Meets = "unknown"
		}
		line.Time, line.TimeMs = Timestamp(g.TimeMs)
		out.Groups = append(out.Groups, line)
	}
	for k := range c.Losses {
		out.Losses = append(out.Losses, LossOf(p, &c.Losses[k], out.Leader))
	}
	return out
}

func followerOf(l *model.Leadership, f *model.FollowerFate) followerLine {
	out := followerLine{Broker: BrokerOf(f.Copy.Broker), Then: thenOf(f.Offline, f.Rebuild, f.Stuck), Reason: Text(f.Offline), LogEndOffset: f.State.LogEnd, HighWatermark: f.State.HighWatermark,
		BelowHighWatermark: f.BelowHighWatermark, BatchBase: AtLeast0(f.Base), ThrownAwayRecords: f.ThrownAway, ThrownAwayBytes: f.ThrownAwayBytes, FetchedAgain: f.Again,
		FetchBytes: f.FetchBytes, Keeps: keptOf(f.Kept)}
	if f.Offline == "" {
		out.TruncateTo, out.DecidedBy = &f.To, Text(string(f.How))
	}
	if o := f.Otherwise; o != nil {
		other := &otherwiseLine{EpochsFrom: epochSource(!l.Repaired), Then: thenOf(o.Offline, o.Rebuild, o.Stuck), Reason: Text(o.Offline), Keeps: keptOf(o.Kept)}
		if o.Offline == "" {
			other.TruncateTo = &o.To
		}
		out.Otherwise = other
	}
	return out
}

// thenOf returns the JSON value that says what a follower does next.
func thenOf(offline string, rebuild, stuck bool) string {
	switch {
	case offline != "":
		return "offline"
	case rebuild:
		return "rebuild"
	case stuck:
		return "stuck"
	}
	return "catch-up"
}

func keptOf(list []model.KeptRange) []keptLine {
	out := []keptLine{}
	for _, k := range list {
		out = append(out, keptLine{k.From, k.To, k.Kind})
	}
	return out
}
