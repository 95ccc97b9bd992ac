package topics

import (
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// badEntry has the offsets that Kafka looks up through a damaged .index entry. If it finds no batch from there on, it goes on in
// the next segment (LogSegment.read and LocalLog.read).
type badEntry struct {
	replica.Span
	segmentEnd int64
}

// badEntriesIn returns those of the leader's log. Without a leader, it returns those of all that may be elected.
func badEntriesIn(p *model.Partition) (entries []badEntry) {
	leaders := []*model.Copy{p.Ruling.LeaderCopy}
	if p.Ruling.Leader == nil {
		leaders = mayLead(p)
	}
	for _, c := range lists.Filter(leaders, (*model.Copy).Readable) {
		for a := range lists.Pointers(c.Log.Anomalies.Kept) {
			if a.Kind.MisleadsFetch() {
				entries = append(entries, badEntryOf(c.Log, a))
			}
		}
	}
	return entries
}

func badEntryOf(l *replica.Log, a *anomaly.Anomaly) badEntry {
	e := badEntry{replica.Span{From: a.From, To: a.To}, l.LogEndOffset}
	if a.Segment+1 < len(l.Segments) {
		e.segmentEnd = l.Segments[a.Segment+1].BaseOffset
	}
	if a.Position+a.Length >= a.File.Size {
		e.To = e.segmentEnd
	}
	return e
}

func (o *obstacles) entryFor(offset int64) (badEntry, bool) {
	return lists.Find(o.entries, func(e badEntry) bool { return e.From <= offset && offset < min(e.To, e.segmentEnd) })
}

// addIndexSkip notes that a group has gone from a damaged entry to a later segment in one step. commits are those of all groups
// in the partition, oldest first.
func (o *obstacles) addIndexSkip(m *Meeting, now *Commit, commits []Commit) {
	if m.Kind != InLog || m.Skip != NoSkip || now.Pending {
		return
	}
	own := lists.Filter(commits, func(c Commit) bool {
		isInForce := c.Rules && !c.Deleted && !c.Pending
		return isInForce && c.Group == now.Group && c.RecordOffset <= now.RecordOffset
	})
	for i := 1; i < len(own); i++ {
		from, to := own[i-1].Offset, own[i].Offset
		if m.ByIndex && to <= m.SkipFrom { // it has gone back since
			m.Skip, m.SkipFrom, m.SkipTo, m.ByIndex = NoSkip, 0, 0, false
		}
		if e, found := o.entryFor(from); found && to >= e.segmentEnd && !m.ByIndex {
			m.Skip, m.SkipFrom, m.SkipTo, m.ByIndex = MayHaveSkipped, from, e.segmentEnd, true
		}
	}
}
