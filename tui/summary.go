package tui

import (
	"fmt"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// summary is what is kept of every judged partition: small, since there may be
// 100,000 of them. It is not changed after it was made.
type summary struct {
	worst  level
	cells  []brokerCell // of brokers with a copy, in the order of copies
	leader string       // raw; "" without a leader
	guess  bool
	judged bool
	to     int64 // log end of the ruling copy, else the widest; -1 unknown
	bytes  int64 // of all copies
	class  verdict.Class
	// lost and maybe are the records that the leader lacks: committed, and possibly committed.
	lost, maybe verdict.Count
	findings    int
}

// brokerCell is a partition on a broker.
type brokerCell struct {
	broker string // name
	level  level
	state  replica.State // of the live copy, else of what there is
}

// analysedPartition is delivered for each partition.
type analysedPartition struct {
	index     int
	summary   *summary
	findings  []finding.Finding
	errors    []logdir.PathError
	partition *incident.Partition
	// verdict covers all partitions up to this one; it is set on the last of a chunk.
	verdict *verdict.Case
}

// summarize makes the summary of a story.
func summarize(p *incident.Partition, class verdict.Class) *summary {
	s := &summary{class: class, worst: classLevel(class), judged: p.Ruling.Judged, guess: p.Ruling.Guess, to: -1}
	if p.Ruling.Leader != nil {
		s.leader = p.Ruling.Leader.Name
	}
	for _, c := range p.Copies {
		b := s.cell(c.Broker.Name)
		if b == nil {
			s.cells = append(s.cells, brokerCell{broker: c.Broker.Name, level: levelOK, state: c.State})
			b = &s.cells[len(s.cells)-1]
		}
		if c.Err != nil {
			b.level = levelUnread
		}
		if c.Log == nil || c.Err != nil {
			continue
		}
		for _, seg := range c.Log.Segments {
			s.bytes += seg.Log.Size
		}
		ruling := p.Ruling.Leader != nil && c.Broker == *p.Ruling.Leader
		if c.State == replica.Live && (s.to < 0 || ruling || s.leader == "" && c.Log.LogEndOffset > s.to) {
			s.to = c.Log.LogEndOffset
		}
	}
	for i := range p.Findings {
		f := &p.Findings[i]
		s.findings++
		s.worst = max(s.worst, levelNote)
		l := min(levelOf(f.Severity), s.worst)
		if b := s.cell(f.At.Broker); b != nil {
			b.level = max(b.level, l)
		}
	}
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if b := s.cell(d.B.Broker.Name); b != nil && verdict.Matters(d) {
			b.level = max(b.level, levelWarning)
		}
	}
	if parts := verdict.Parts(p); len(parts) > 0 {
		s.lost, s.maybe = parts[0].Totals.Committed, parts[0].Totals.Unproven
		if b := s.cell(s.leader); b != nil { // it is the leader's log that lacks them
			b.level = max(b.level, s.worst)
		}
	}
	return s
}

// missing is lost plus maybe.
func (s *summary) missing() verdict.Count {
	return verdict.Totals{Committed: s.lost, Unproven: s.maybe}.Lost()
}

// totals are sums over the judged partitions.
type totals struct {
	byWorst      [levels]int
	undetermined int // cannot be judged
	bytes        int64
}

func (t *totals) add(s *summary) {
	t.byWorst[s.worst]++
	if !s.judged {
		t.undetermined++
	}
	t.bytes += s.bytes
}

// headline is the headline of the case, as far as it is known; raw text.
func (w *session) headline() (level, string) {
	switch {
	case w.err != nil:
		return levelUnread, "NOT READ: " + w.err.Error()
	case w.source == nil:
		return levelNone, "Looking for Kafka's directories …"
	}
	v := w.overall
	v.Unread = len(w.unread)
	class, sofar := v.Class(), ""
	switch {
	case w.stopped && !w.complete:
		sofar = fmt.Sprintf(" (stopped: %s of %s partitions judged)", words.Comma(w.analysed), words.Comma(len(w.refs)))
	case !w.complete:
		sofar = fmt.Sprintf(" so far (%s of %s partitions judged)", words.Comma(w.analysed), words.Comma(len(w.refs)))
	}
	switch {
	case class == verdict.OK && !w.complete:
		return levelNone, "Nothing found" + sofar + "."
	case class == verdict.OK && len(w.refs) == 0:
		return levelOK, "OK: nothing is damaged. No partition of a topic is among these inputs" + w.metadataHint() + "."
	}
	text := classSentence(&v, class) + sofar + "."
	if v.Unread > 0 {
		text += " NOT READ: " + words.Some(w.unread, 1) + "."
	}
	for _, k := range v.Classes() {
		if k != class && k > verdict.Warning && k != verdict.NotRead {
			text += " " + classSentence(&v, k) + "."
		}
	}
	if hot := verdict.HotCopy(w.source.Incident.HotCopies); hot != "" {
		text += " " + hot
	}
	if v.TornCopies > 0 {
		text += " " + verdict.BetterCopy
	}
	return classLevel(class), text
}

// metadataHint says where to look when nothing but cluster metadata was given.
func (w *session) metadataHint() string {
	for _, cl := range w.source.Incident.Clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				if d.Metadata != nil {
					return "; M shows what the cluster metadata tell of them"
				}
			}
		}
	}
	return ""
}

// cell returns the partition's cell for a broker, or nil. s may be nil.
func (s *summary) cell(broker string) *brokerCell {
	for i := 0; s != nil && i < len(s.cells); i++ {
		if s.cells[i].broker == broker {
			return &s.cells[i]
		}
	}
	return nil
}
