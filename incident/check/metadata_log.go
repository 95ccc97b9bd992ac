package check

import (
	"fmt"

	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// MetadataLog reports the faults that a replay found in the segments of a metadata log. [MetadataSnapshots] reports
// those of the snapshots.
func MetadataLog(p *logdir.Partition, name string, l *kraft.Log) []finding.Finding {
	list := lists.Without(l.Damaged, func(d kraft.Damage) bool { return isSnapshot(d.File) })
	n := len(list) + l.DamagedDropped
	gaps := missingMetadata(l)
	if len(list) == 0 && len(gaps) == 0 {
		return nil
	}
	severity, at := damage, onBroker(name, p.Dir)
	summary := words.Count(n, "part of the cluster metadata log cannot be read", "parts of the cluster metadata log cannot be read")
	newest := wholeSnapshot(l)
	if len(list) > 0 {
		at.File, at.Position = p.Dir+"/"+list[0].File, list[0].Pos
	} else {
		n = len(gaps)
		summary = "records are missing from the cluster metadata log: " + span(gaps[0].From, gaps[0].To)
		if n > 1 {
			summary += fmt.Sprintf(" and %d more ranges", n-1)
		}
		if newest != nil && newest.EndOffset >= gaps[n-1].To {
			severity = warning
		}
	}
	if len(gaps) > 0 {
		at.From, at.To = gaps[0].From, gaps[0].To
	}
	f := raise(finding.MetadataLogDamaged, severity, at, summary)
	f.Count = n
	for _, d := range firstExamples(list) {
		f.AddAbout(p.Dir+"/"+d.File, " position %d: %s", d.Pos, d.Why)
	}
	for _, g := range firstExamples(gaps) {
		f.AddClaim("%s cannot be read, but the log has later offsets", span(g.From, g.To))
	}
	switch {
	case len(gaps) == 0:
	case newest != nil && newest.EndOffset >= lists.Last(gaps).To:
		f.AddClaim("%s is intact and ends at offset %d, so the state after the gap is known", newest.Name, newest.EndOffset)
	default:
		f.AddClaim("no intact snapshot covers %s, so this node lacks the changes in them", span(lists.Last(gaps).From, lists.Last(gaps).To))
	}
	if len(list) == 0 {
		f.Kafka = "Does not notice the gap. The node replays the remaining records, and misses the changes in the gap (leaders, ISR, topics, configurations) " +
			"unless a later snapshot has them."
	}
	return only(f)
}

// missingMetadata returns the offsets that are missing between batches of the log, since a raft log has no gaps.
// Offsets before its first segment do not count, because retention removes them. Nor do those after its last batch,
// because a fetched snapshot may be ahead of the log.
func missingMetadata(l *kraft.Log) []kraft.Gap {
	return lists.Without(l.Gaps, func(g kraft.Gap) bool {
		return l.StartOffset < 0 || g.From < l.StartOffset || g.To >= l.EndOffset
	})
}

// wholeSnapshot is the newest snapshot that a start may use, nil without one.
func wholeSnapshot(l *kraft.Log) (whole *kraft.Snapshot) {
	for x := range lists.Pointers(l.Snapshots) {
		if x.Complete && x.EndOffset >= l.StartOffset && !setAside(x.Name) {
			whole = x
		}
	}
	return whole
}

// MetadataFiles checks the file names and the small files in the directory of a metadata log. Any failure while the log
// is opened aborts the node's start (KafkaRaftLog.createLog, observed with Kafka 4.3.1). Every start recovers this log
// from its first segment, and so rebuilds the indexes, the producer snapshots and leader-epoch-checkpoint.
func MetadataFiles(p *logdir.Partition, name string) []finding.Finding {
	s := Subject{Broker: name}
	out := Names(p, s, false)
	for f := range lists.Pointers(out) {
		switch f.Code {
		case finding.EpochFileMalformed, finding.PartitionMetadataMalformed, finding.BadSegmentName:
			f.Kafka = "Cannot open the metadata log: the node does not start."
		}
	}
	if p.HasTopicID && p.TopicID != metadataTopicID && p.MetaFile != nil {
		f := raise(finding.TopicIDMismatch, damage, s.At(p.MetaFile.Path), "partition.metadata of the metadata log has another topic's id",
			mismatch(p.MetaFile.Path, metadataTopicID.String(), p.TopicID.String()))
		f.Kafka = "Cannot open the metadata log (InconsistentTopicIdException): the node does not start."
		f.Next = "Delete the file in the copy that you will start. Kafka recreates it. Someone copied or edited this file, so check the rest of the directory too."
		out = append(out, f)
	}
	return out
}
