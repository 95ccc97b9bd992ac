package state

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Summary is what is kept of every analysed partition. It is small, since there may be 100,000 of
// them, and it never changes.
type Summary struct {
	Worst   narrate.Level
	Class   verdict.Class
	Cells   []BrokerCell // one for each broker with a copy
	Leader  string       // not escaped; "" without a leader
	Shown   ShownLog
	Guess   bool
	Judged  bool
	Deleted bool  // its topic was deleted
	To      int64 // the leader's log end offset, or else the largest; -1 if unknown
	Bytes   int64 // of all copies
	// Unread is how many of Bytes a quick reading left out.
	Unread int64
	// Parts count the records that the leader lacks, worst first; see verdict.Parts.
	Parts      []Part
	LostRanges []LostRange
	// Offsets are those of the first part, and Proof has its time, its holders and its cause.
	Offsets  string
	Proof    narrate.Lines
	Findings int
}

// Part is a verdict.Part without its losses.
type Part struct {
	Class  verdict.Class
	Totals verdict.Totals
}

// BrokerCell is the state of a partition on one broker.
type BrokerCell struct {
	Broker  model.BrokerRef
	Level   narrate.Level
	Holding Holding
	// Held is how many of the records of Summary.Missing the broker has.
	Held  int64
	State replica.State // of its first copy
	// Start, End and Epoch describe its current log, if HasLog is set.
	Start, End int64
	Epoch      int32
	HasLog     bool
}

// AnalysedPartition is delivered for each partition.
type AnalysedPartition struct {
	Index     int
	Summary   *Summary
	Findings  []finding.Finding
	errors    []logdir.PathError
	partition *model.Partition
	// Verdict covers all partitions up to this one; it is set on the last of a chunk.
	Verdict *verdict.Case
}

func summarize(p *model.Partition, class verdict.Class) *Summary {
	s := &Summary{
		Class: class, Worst: narrate.ClassLevel(class), Judged: p.Ruling.Judged, Guess: p.Ruling.Guess, Deleted: p.Ruling.Removed, To: -1,
		Findings: len(p.Findings), LostRanges: lostRanges(p), Unread: UnreadBytes(p), Shown: ShownLogOf(p),
	}
	if s.Findings > 0 {
		s.Worst = max(s.Worst, narrate.LevelNote)
	}
	if p.Ruling.Leader != nil {
		s.Leader = p.Ruling.Leader.Name
	}
	parts := verdict.Parts(p)
	for _, part := range parts {
		s.Parts = append(s.Parts, Part{part.Class, part.Totals})
	}
	if len(parts) > 0 {
		row := narrate.LossRowOf(parts[0])
		s.Offsets = row.Offsets()
		s.Proof = narrate.ShortProof(p.Topic, parts[0].Losses)
	}
	for _, c := range p.Copies {
		s.addCopy(p, c)
	}
	for i := range s.Cells {
		if len(parts) > 0 {
			s.Cells[i].Held = heldBy(s.Cells[i].Broker, p.Topic, parts[0])
		}
		// A replica and its .deleted files may each hold some of the lost records, and together hold all of them.
		if cell := &s.Cells[i]; cell.Holding == HoldsSome {
			_, cell.Holding = holding(p, func(ref *model.CopyRef) bool { return ref.Broker == cell.Broker })
		}
	}
	return s
}

// heldBy counts the missing records that a broker has, in the unit of the total: user records, if there are any.
func heldBy(broker model.BrokerRef, topic string, part verdict.Part) int64 {
	var held verdict.Count
	for l := range model.Pieces(part.Losses) {
		if slices.Contains(l.HeldBy, broker) {
			held.Add(verdict.CountOf(topic, l))
		}
	}
	if part.Totals.Lost().Records > 0 {
		return held.Records
	}
	return verdict.Sum(held.Internal, held.Unclassified)
}

func (s *Summary) addCopy(p *model.Partition, c *model.Copy) {
	cell := s.Cell(c.Broker.Name)
	if cell == nil {
		s.Cells = append(s.Cells, BrokerCell{Broker: c.Broker, State: c.State})
		cell = &s.Cells[len(s.Cells)-1]
	}
	status := StatusOf(p, narrate.ClassLevel(s.Class), c)
	cell.Level, cell.Holding = max(cell.Level, status.Level), max(cell.Holding, status.Holding)
	if !c.Readable() {
		return
	}
	for _, seg := range c.Log.Segments {
		s.Bytes += seg.Log.Size
	}
	if c.State == replica.Live && !cell.HasLog {
		cell.HasLog = true
		cell.Start = c.Log.LogStartOffset
		cell.End = c.Log.LogEndOffset
		cell.Epoch = c.Log.LatestEpoch()
	}
	leads := p.Ruling.Leader != nil && c.Broker == *p.Ruling.Leader
	if c.State == replica.Live && (s.To < 0 || leads || s.Leader == "" && c.Log.LogEndOffset > s.To) {
		s.To = c.Log.LogEndOffset
	}
}

// UnreadBytes returns how much of a partition's logs a quick reading left out.
func UnreadBytes(p *model.Partition) (n int64) {
	for _, c := range p.Copies {
		if c.Log != nil {
			n += c.Log.UnreadBytes()
		}
	}
	return n
}

// Missing returns the worst part of what the leader lacks, or the zero Part. s may be nil.
func (s *Summary) Missing() Part {
	if s == nil || len(s.Parts) == 0 {
		return Part{}
	}
	return s.Parts[0]
}

// Cell returns the partition's cell for a broker, or nil. s may be nil.
func (s *Summary) Cell(broker string) *BrokerCell {
	for i := 0; s != nil && i < len(s.Cells); i++ {
		if s.Cells[i].Broker.Name == broker {
			return &s.Cells[i]
		}
	}
	return nil
}

// Lag returns how many offsets a broker's log ends before the leader's. It is not known if the leader is a guess, if
// either log was not read, or if the broker's log is the longer one.
func (s *Summary) Lag(c *BrokerCell) (lag int64, isKnown bool) {
	leader := s.Cell(s.Leader)
	hasLeaderLog := leader != nil && leader.HasLog && !s.Guess
	if !hasLeaderLog || !c.HasLog || c.End > leader.End {
		return 0, false
	}
	return leader.End - c.End, true
}

// Topic adds up the partitions of a topic, as far as they are analysed.
type Topic struct {
	Name       string
	Partitions []int // indexes into Session.Refs
	Worst      int   // one of Partitions
	Analysed   int
	Class      verdict.Class
	Level      narrate.Level
	Bytes      int64
	Unread     int64 // how many of Bytes a quick reading left out
	// Missing is the worst kind of missing records: gone, at risk or repairable.
	Missing Part
	// AtRisk counts the records that starting a broker can still lose.
	AtRisk verdict.Count
	// Holders have missing records of any kind. Lacking have a replica with none of its partition's missing records.
	Holders, Lacking []model.BrokerRef
	Recoverable      bool
	// Deleted is set if every partition belongs to a deleted topic of this name.
	Deleted bool
}

// Topics returns all topics, in the order of their first partitions.
func (w *Session) Topics() (topics []*Topic) {
	byName := map[string]*Topic{}
	for i := range w.Refs {
		t := byName[w.Refs[i].Topic]
		if t == nil {
			t = &Topic{Name: w.Refs[i].Topic, Worst: i}
			topics, byName[t.Name] = append(topics, t), t
		}
		t.Partitions = append(t.Partitions, i)
		if s := w.Summaries[i]; s != nil {
			if worst := w.Summaries[t.Worst]; worst == nil || s.Class > worst.Class || s.Class == worst.Class && len(s.Parts) > 0 && verdict.Compare(s.Missing().Totals, worst.Missing().Totals) > 0 {
				t.Worst = i
			}
			t.add(s)
		}
	}
	return topics
}

func (t *Topic) add(s *Summary) {
	t.Deleted = s.Deleted && (t.Deleted || t.Analysed == 0)
	t.Analysed++
	t.Bytes, t.Unread = t.Bytes+s.Bytes, t.Unread+s.Unread
	if t.Recoverable = t.Recoverable || len(s.LostRanges) > 0; s.Class >= t.Class {
		t.Class, t.Level = s.Class, max(s.Worst, t.Level.When(s.Class == t.Class))
	}
	if len(s.Parts) == 0 {
		return
	}
	for _, cell := range s.Cells {
		if cell.Holding == Lacks {
			t.Lacking = verdict.Union(t.Lacking, cell.Broker)
		}
	}
	for _, part := range s.Parts {
		t.Holders = verdict.Union(t.Holders, part.Totals.Holders...)
		if part.Class == verdict.AtRisk {
			t.AtRisk.Add(part.Totals.Lost())
		}
	}
	// LOST and LOST? are counted together, as in the text verdict.
	kind := func(p Part) verdict.Class { return min(p.Class, verdict.MaybeLost) }
	part := s.Missing()
	if kind(part) > kind(t.Missing) {
		t.Missing = Part{}
	} else if kind(part) < kind(t.Missing) {
		return
	}
	t.Missing.Class = max(t.Missing.Class, part.Class)
	t.Missing.Totals.Add(part.Totals)
}
