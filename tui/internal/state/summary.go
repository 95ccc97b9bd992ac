package state

import (
	"fmt"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// Summary is what is kept of every analysed partition: small, since there may be
// 100,000 of them. It is not changed after it was made.
type Summary struct {
	Worst  narrate.Level
	Cells  []BrokerCell // of brokers with a copy, in the order of copies
	Leader string       // raw; "" without a leader
	Guess  bool
	Judged bool
	// Crashed means that a crash of all in-sync replicas leaves its loss undetermined.
	Crashed bool
	To      int64 // log end of the leader, else the largest; -1 if unknown
	Bytes   int64 // of all copies
	Class   verdict.Class
	// Lost and Maybe are the records that the leader lacks: committed, and possibly committed.
	Lost, Maybe verdict.Count
	Findings    int
}

// BrokerCell is a partition on a broker.
type BrokerCell struct {
	Broker string // name
	Level  narrate.Level
	State  replica.State // of the live copy, else of what there is
}

// AnalysedPartition is delivered for each partition.
type AnalysedPartition struct {
	Index     int
	Summary   *Summary
	Findings  []finding.Finding
	errors    []logdir.PathError
	partition *incident.Partition
	// Verdict covers all partitions up to this one; it is set on the last of a chunk.
	Verdict *verdict.Case
}

// summarize makes the summary of a result.
func summarize(p *incident.Partition, class verdict.Class) *Summary {
	s := &Summary{Class: class, Worst: narrate.ClassLevel(class), Judged: p.Ruling.Judged, Crashed: p.OpenCrash() != nil, Guess: p.Ruling.Guess, To: -1}
	if p.Ruling.Leader != nil {
		s.Leader = p.Ruling.Leader.Name
	}
	for _, c := range p.Copies {
		b := s.Cell(c.Broker.Name)
		if b == nil {
			s.Cells = append(s.Cells, BrokerCell{Broker: c.Broker.Name, Level: narrate.LevelOK, State: c.State})
			b = &s.Cells[len(s.Cells)-1]
		}
		if c.Err != nil {
			b.Level = narrate.LevelUnread
		}
		if c.Log == nil || c.Err != nil {
			continue
		}
		for _, seg := range c.Log.Segments {
			s.Bytes += seg.Log.Size
		}
		ruling := p.Ruling.Leader != nil && c.Broker == *p.Ruling.Leader
		if c.State == replica.Live && (s.To < 0 || ruling || s.Leader == "" && c.Log.LogEndOffset > s.To) {
			s.To = c.Log.LogEndOffset
		}
	}
	for i := range p.Findings {
		f := &p.Findings[i]
		s.Findings++
		s.Worst = max(s.Worst, narrate.LevelNote)
		l := min(narrate.LevelOf(f.Severity), s.Worst)
		if b := s.Cell(f.At.Broker); b != nil {
			b.Level = max(b.Level, l)
		}
	}
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if b := s.Cell(d.B.Broker.Name); b != nil && verdict.Matters(d) {
			b.Level = max(b.Level, narrate.LevelWarning)
		}
	}
	if parts := verdict.Parts(p); len(parts) > 0 {
		s.Lost, s.Maybe = parts[0].Totals.Committed, parts[0].Totals.Unproven
		if b := s.Cell(s.Leader); b != nil { // it is the leader's log that lacks them
			b.Level = max(b.Level, s.Worst)
		}
	}
	return s
}

// Missing is lost plus maybe.
func (s *Summary) Missing() verdict.Count {
	return verdict.Totals{Committed: s.Lost, Unproven: s.Maybe}.Lost()
}

// totals are sums over the analysed partitions.
type totals struct {
	ByWorst      [narrate.Levels]int
	Undetermined int // partitions whose loss cannot be determined
	Bytes        int64
}

func (t *totals) add(s *Summary) {
	t.ByWorst[s.Worst]++
	if !s.Judged || s.Crashed {
		t.Undetermined++
	}
	t.Bytes += s.Bytes
}

// Headline is the headline of the case, as far as it is known; raw text.
func (w *Session) Headline() (narrate.Level, string) {
	switch {
	case w.Err != nil:
		return narrate.LevelUnread, "NOT READ: " + w.Err.Error()
	case w.Source == nil:
		return narrate.LevelNone, "Looking for Kafka's directories …"
	}
	v := w.overall
	v.Unread = len(w.unread)
	class, sofar := v.Class(), ""
	switch {
	case w.stopped && !w.Complete:
		sofar = fmt.Sprintf(" (stopped: %s of %s partitions analysed)", words.Comma(w.analysed), words.Comma(len(w.Refs)))
	case !w.Complete:
		sofar = fmt.Sprintf(" so far (%s of %s partitions analysed)", words.Comma(w.analysed), words.Comma(len(w.Refs)))
	}
	switch {
	case class == verdict.OK && !w.Complete:
		return narrate.LevelNone, "Nothing found" + sofar + "."
	case class == verdict.OK && len(w.Refs) == 0:
		return narrate.LevelOK, "OK: nothing is damaged. No partition of a topic is among these inputs" + w.metadataHint() + "."
	}
	text := narrate.ClassSentence(&v, class) + sofar + "." + narrate.KnownSentences(&v.Known)
	if v.Unread > 0 {
		text += " NOT READ: " + words.Some(w.unread, 1) + "."
	}
	for _, k := range v.Classes() {
		if k != class && k > verdict.Warning && k != verdict.NotRead {
			text += " " + narrate.ClassSentence(&v, k) + "."
		}
	}
	if hot := verdict.HotCopy(w.Source.Incident.HotCopies); hot != "" {
		text += " " + hot
	}
	advice, commands := v.CollectAdvice()
	for _, more := range append([]string{verdict.BundleScope(w.Source.Incident.Case), v.CopyAdvice(), advice}, commands...) {
		text += words.Prefixed(" ", more)
	}
	return narrate.ClassLevel(class), text
}

// metadataHint says where to look when nothing but cluster metadata was given.
func (w *Session) metadataHint() string {
	for _, cl := range w.Source.Incident.Clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				if d.Metadata != nil {
					return "; M shows those in the cluster metadata"
				}
			}
		}
	}
	return ""
}

// Cell returns the partition's cell for a broker, or nil. s may be nil.
func (s *Summary) Cell(broker string) *BrokerCell {
	for i := 0; s != nil && i < len(s.Cells); i++ {
		if s.Cells[i].Broker == broker {
			return &s.Cells[i]
		}
	}
	return nil
}
