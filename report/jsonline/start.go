package jsonline

import (
	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/verdict"
)

// BrokerStart is a "predicted-broker-start" line.
type BrokerStart struct {
	Type           string         `json:"type"`
	Broker         BrokerID       `json:"broker"`
	Kafka          string         `json:"kafka"`
	KafkaDoubts    []string       `json:"kafkaDoubts"`
	Outcome        string         `json:"outcome"`
	Why            *string        `json:"why"`
	File           *string        `json:"file"`
	Order          *string        `json:"order"`
	BeforeLogs     bool           `json:"beforeLogs"`
	Stops          bool           `json:"stops"`
	AskedStrays    bool           `json:"strayChecked"`
	MetadataAbsent bool           `json:"metadataAbsent,omitempty"`
	MetadataLoss   string         `json:"metadataLoss,omitempty"`
	Advice         string         `json:"advice,omitempty"`
	OldestKafka    string         `json:"oldestKafka,omitempty"`
	NotChecked     []string       `json:"notChecked"`
	Settings       *settingsPart  `json:"settings,omitempty"`
	Dirs           []startDirPart `json:"dirs"`
}

type settingsPart struct {
	File        *string  `json:"file"`
	Compared    []string `json:"compared"`
	NotCompared []string `json:"notCompared"`
}

type startDirPart struct {
	Dir           string   `json:"dir"`
	Outcome       string   `json:"outcome"`
	Why           *string  `json:"why"`
	File          *string  `json:"file"`
	Clean         bool     `json:"clean"`
	MarkerRemoved bool     `json:"markerRemoved"`
	Reached       bool     `json:"reached"`
	Ignored       []string `json:"ignored"`
	ScanBytes     int64    `json:"scanBytes"`
}

// Start is a "predicted-start" line: one partition directory after the next start.
type Start struct {
	Type               string       `json:"type"`
	Partition          string       `json:"partition"`
	TopicID            *string      `json:"topicId"`
	Broker             BrokerID     `json:"broker"`
	Dir                string       `json:"dir"`
	Outcome            string       `json:"outcome"`
	Why                *string      `json:"why"`
	Reached            bool         `json:"reached"`
	LoadOutcome        *string      `json:"loadOutcome"`
	Stray              *string      `json:"stray"`
	StrayRecords       int64        `json:"strayRecords,omitempty"`
	Unsure             *string      `json:"unsure"`
	LogStartOffset     *int64       `json:"logStartOffset"`
	LogEndOffset       *int64       `json:"logEndOffset"`
	RecoveryPoint      *int64       `json:"recoveryPoint"`
	HighWatermark      *int64       `json:"highWatermark"`
	LastStableOffset   *int64       `json:"lastStableOffset"`
	Epochs             [][2]int64   `json:"epochs"`
	EpochFileRewritten bool         `json:"epochFileRewritten"`
	Segments           [][2]int64   `json:"segments"`
	ScanBytes          int64        `json:"scanBytes"`
	Actions            []actionPart `json:"actions"`
	Lost               []lostPart   `json:"lost"`
	Cut                *cutPart     `json:"cut"`
	BelowHighWatermark *[2]int64    `json:"belowHighWatermark"`
	TopicDeleted       bool         `json:"topicDeleted"`
	Follows            *followsPart `json:"follows"`
	LeaderAway         *BrokerID    `json:"leaderAway"`
	Leaderless         bool         `json:"leaderless"`
	ExpiringRecords    int64        `json:"expiringRecords,omitempty"`
	Verdicts           []string     `json:"verdicts,omitempty"`
}

type cutPart struct {
	Bytes    int64 `json:"bytes"`
	Records  int64 `json:"records"`
	Zeros    int64 `json:"zeros"`
	Torn     int64 `json:"torn"`
	Replaced int64 `json:"replaced"`
}

type followsPart struct {
	Leader     BrokerID       `json:"leader"`
	Guess      bool           `json:"guess"`
	TruncateTo int64          `json:"truncateTo"`
	Rebuild    bool           `json:"rebuild"`
	Lost       []FollowerLost `json:"lost"`
}

type actionPart struct {
	Action   string  `json:"action"`
	File     string  `json:"file"`
	To       *string `json:"renamedTo"`
	Position *int64  `json:"position"`
	From     *int64  `json:"from"`
	ToOffset *int64  `json:"to"`
	Bytes    int64   `json:"bytes"`
	Why      string  `json:"why"`
}

type lostPart struct {
	File      string     `json:"file"`
	State     string     `json:"state"`
	Action    string     `json:"action"`
	From      int64      `json:"from"`
	To        int64      `json:"to"`
	Records   int64      `json:"records"`
	Committed string     `json:"committed"`
	HeldBy    []BrokerID `json:"heldBy"`
}

// FollowerLost is a range of records that a follower throws away and its leader lacks.
type FollowerLost struct {
	From      int64      `json:"from"`
	To        int64      `json:"to"`
	Records   int64      `json:"records"`
	Committed string     `json:"committed"`
	HeldBy    []BrokerID `json:"heldBy"`
}

// FollowerLostOf converts the ranges that a follower loses.
func FollowerLostOf(list []model.GoneRecords) []FollowerLost {
	out := []FollowerLost{}
	for _, g := range list {
		out = append(out, FollowerLost{g.From, g.To, g.Records, string(g.Committed), BrokersOf(g.HeldBy)})
	}
	return out
}

// BrokerStartOf returns the outcome of the next start of a broker.
func BrokerStartOf(s *model.BrokerStart) BrokerStart {
	l := BrokerStart{Type: "predicted-broker-start", Broker: BrokerOf(s.Broker), Kafka: s.Version.String(), KafkaDoubts: OrEmpty(s.Cluster.Contradicts(s.Version)), Outcome: string(s.Outcome), Why: Text(s.Why), File: Text(s.Where), Order: Text(s.Order),
		BeforeLogs: s.BeforeLogs, Stops: s.Stops(), MetadataAbsent: s.MetadataAbsent, AskedStrays: s.Asked, MetadataLoss: s.MetadataLoss, Advice: s.Advice, NotChecked: verdict.NotChecked, Dirs: []startDirPart{}}
	if s.OldestRelease != (broker.Version{}) {
		l.OldestKafka = s.OldestRelease.String()
	}
	if c := s.Settings; c != nil {
		l.Settings = &settingsPart{Text(c.File), OrEmpty(c.Compared), OrEmpty(c.NotCompared)}
	}
	switch {
	case s.Outcome != broker.OK:
	case s.Doubt != "":
		l.Outcome, l.Why, l.File = "unknown", Text(s.Doubt), Text(s.DoubtFile)
	case s.Blocked:
		l.Outcome, l.Why = "unknown", Text(verdict.BlockedReason(s))
	case len(s.Errors) > 0:
		l.Outcome = "unknown" // an input that affects the outcome could not be read
	}
	for _, d := range s.Dirs {
		p := startDirPart{Dir: d.LogDir.Path, Outcome: string(d.Outcome), Why: Text(d.Why), File: Text(d.Where), Clean: d.Clean, MarkerRemoved: d.Marker && !s.BeforeLogs, Reached: d.Reached, Ignored: OrEmpty(d.Ignored)}
		for _, sp := range d.Partitions {
			if sp.Loaded != nil {
				p.ScanBytes += sp.ScanBytes
			}
		}
		l.Dirs = append(l.Dirs, p)
	}
	return l
}

// MetadataStartOf returns what a start does to the metadata log in d, which must have been loaded.
func MetadataStartOf(s *model.BrokerStart, d *broker.StartedDir) Start {
	m := startLineOf(d.Metadata, true)
	m.Partition, m.Broker = d.Metadata.Partition.Name(), BrokerOf(s.Broker)
	m.Outcome = string(d.Metadata.Loaded.Outcome)
	if s.Outcome == broker.BrokerAborts {
		m.Outcome, m.Why = string(broker.BrokerAborts), Text(s.Why)
	}
	return m
}

// StartOf returns what a start does to a partition directory. ps.Loaded must not be nil.
func StartOf(p *model.Partition, ps *model.PartitionStart) Start {
	l := startLineOf(ps.StartedPartition, ps.Dir.Reached)
	l.Partition, l.TopicID, l.Broker = p.Name, Text(p.TopicID), BrokerOf(ps.Start.Broker)
	for _, g := range ps.Gone {
		x := lostPart{File: g.File, State: string(g.State), Action: g.Action.Action, From: g.From, To: g.To, Records: g.Records, Committed: string(g.Committed), HeldBy: BrokersOf(g.HeldBy)}
		l.Lost = append(l.Lost, x)
	}
	l.after(ps)
	return l
}

// after fills in the effects of the start on the partition's records, and what happens after the
// start.
func (l *Start) after(ps *model.PartitionStart) {
	if c := ps.Cut; c.Bytes > 0 || c.Replaced > 0 {
		l.Cut = &cutPart{c.Bytes, c.Records, c.Zeros, c.Torn, c.Replaced}
	}
	if s := ps.BelowWatermark; s.From < s.To {
		l.BelowHighWatermark = &[2]int64{s.From, s.To}
	}
	for _, e := range verdict.DirectoryEffects(ps).Each() {
		l.Verdicts = append(l.Verdicts, e.Word())
	}
	if ps.Expiry.Configured() {
		l.ExpiringRecords = ps.Expiry.Records
	}
	l.TopicDeleted, l.Leaderless, l.StrayRecords = ps.RemovedAt >= 0, ps.Unled, ps.StrayRecords
	if f := ps.Follows; f != nil {
		l.Follows = &followsPart{BrokerOf(f.Leader), f.Guess, f.To, f.Rebuild, FollowerLostOf(f.Lost)}
	}
	if ps.LeaderAway != nil {
		l.LeaderAway = new(BrokerOf(*ps.LeaderAway))
	}
}

func startLineOf(sp *broker.StartedPartition, reached bool) Start {
	load := string(sp.Loaded.Outcome)
	l := Start{Type: "predicted-start", Dir: sp.Partition.Dir, Outcome: string(sp.Outcome), Why: Text(sp.Why), Reached: reached, LoadOutcome: &load, Stray: Text(sp.Stray), Unsure: Text(sp.Unsure),
		EpochFileRewritten: sp.EpochFileRewritten, ScanBytes: sp.ScanBytes, Actions: []actionPart{}, Lost: []lostPart{}}
	if sp.Partition.HasTopicID {
		l.TopicID = new(sp.Partition.TopicID.String())
	}
	for _, x := range sp.Actions {
		l.Actions = append(l.Actions, actionOf(sp.Partition, x))
	}
	if o := sp.Loaded.Outcome; o == broker.DirOffline || o == broker.BrokerAborts {
		return l // the log is not loaded, so its offsets are meaningless
	}
	l.LogStartOffset, l.LogEndOffset, l.RecoveryPoint = &sp.LogStartOffset, &sp.LogEndOffset, &sp.RecoveryPoint
	l.HighWatermark, l.LastStableOffset = &sp.HighWatermark, &sp.LastStableOffset
	l.Epochs, l.Segments = Epochs(sp.Epochs), [][2]int64{}
	for _, s := range sp.Segments {
		l.Segments = append(l.Segments, [2]int64{s.Base, s.Size})
	}
	return l
}

func actionOf(p *logdir.Partition, x broker.Action) actionPart {
	a := actionPart{Action: x.Action, File: below(p, x.File), Bytes: x.Bytes, Why: x.Why}
	if x.To != "" {
		a.To = new(below(p, x.To))
	}
	if x.Action == broker.ActTruncate {
		a.Position = &x.Position
	}
	if x.From < x.ToOffset {
		a.From, a.ToOffset = &x.From, &x.ToOffset
	}
	return a
}

// below returns the path under which a file in a partition directory is shown.
func below(p *logdir.Partition, name string) string {
	switch {
	case name == ".":
		return p.Dir
	case p.Dir == "." || p.Dir == "":
		return name
	}
	return p.Dir + "/" + name
}
