package inspect

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/extent"
)

// emptiedSegments reports the closed segments that have lost their end or all their bytes, where no gap between two batches shows that.
func emptiedSegments(p *model.Partition, c *model.Copy, s check.Subject) (out []finding.Finding) {
	for _, m := range past.Of(p, c).Emptied {
		isCompared := m.MayBeSparse && len(p.ReadableLive()) > 1 // the comparison of the replicas says which records count
		if isCompared || !m.HasLog() {
			continue
		}
		logs := lists.Filter(m.Proofs, func(f *logdir.File) bool { return f.Kind == logdir.KindLog })
		code, _ := check.Lookup(finding.SegmentGap)
		f := finding.Finding{Code: code.Code, Severity: finding.Loss, Count: 1, At: s.At(logs[0].Path), Kafka: code.Kafka, Next: check.Next(code.Code)}
		f.At.From = m.From
		f.At.To = m.To
		f.Summary = fmt.Sprintf("%s empty, so it lacks %s", words.Count(len(logs), "closed segment is", "closed segments are"), words.Offsets(m.From, m.To))
		f.Evidence = []finding.Evidence{finding.About(logs[0].Path, " has no byte, but a later segment begins at offset %d", m.To)}
		if logs[0].Size > 0 {
			f.Summary = "a closed segment has lost its end, so it lacks " + words.Offsets(m.From, m.To)
			f.Evidence = []finding.Evidence{finding.About(m.Proofs[1].Path, " has entries for batches that its .log lacks")}
		}
		out = append(out, f)
	}
	return out
}

// reportRemovedFromCompacted corrects the finding on indexes without a .log, if the gap around them is not the cleaner's work.
func reportRemovedFromCompacted(p *model.Partition, c *model.Copy, list []finding.Finding) {
	i := slices.IndexFunc(list, func(f finding.Finding) bool { return f.Code == finding.IndexOrphan && f.Severity < finding.Loss })
	if i < 0 {
		return
	}
	removed := lists.Without(past.Of(p, c).Emptied, extent.Missing.HasLog)
	if len(removed) == 0 {
		return
	}
	f := &list[i]
	f.Severity = finding.Loss
	f.At.File = removed[0].Proofs[0].Path
	f.At.From = removed[0].From
	f.At.To = removed[0].To
	f.Summary = "a segment has index files but no .log, which the cleaner does not leave, so it lacks " + words.Offsets(f.At.From, f.At.To)
	for _, m := range removed[1:] {
		f.AddClaim("it lacks %s too", words.Offsets(m.From, m.To))
	}
}

// deletedOldest reports the oldest segments of a local log if their indexes remain. A follower fetches its log again, so only
// the leader gets a repair.
func deletedOldest(p *model.Partition, c *model.Copy, s check.Subject, removed *extent.Missing) finding.Finding {
	first := removed.Proofs[0].BaseOffset
	areSeveral := slices.ContainsFunc(removed.Proofs, func(f *logdir.File) bool { return f.BaseOffset != first })
	f := finding.Finding{Code: finding.OldestSegmentRemoved, Severity: finding.Damage, Count: 1, At: s.At(c.Dir), Next: check.Next(finding.OldestSegmentRemoved)}
	f.At.From = removed.From
	f.At.To = removed.To
	f.Summary = fmt.Sprintf("the oldest .log %s removed, but not by Kafka, so it lacks %s", words.If(areSeveral, "files were", "file was"), words.Offsets(removed.From, removed.To))
	f.AddClaim("the indexes of segment %d remain, and no checkpoint shows a deletion", first)
	holders, err := holdersOf(p, c, []finding.Range{{From: removed.From, To: removed.To}})
	hasDonor := err == nil && len(holders[0].intact) > 0 // the comparison of the replicas reports a failed read
	f.Unrepairable = c != p.Ruling.LeaderCopy || removed.MayBeSparse || !hasDonor
	return f
}
