package inspect

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// ReportTruncated adds a finding for the records that a replica has truncated since kafsck prestart kept them.
func ReportTruncated(p *model.Partition, c *model.Copy, losses []model.Loss) {
	if len(losses) == 0 {
		return
	}
	severity := finding.Warning
	if p.Cluster.State == nil && hasWatermarks(c) { // every failover truncates above the high watermark, and no metadata can tell
		severity = finding.Note
	}
	var kept int64
	var evidence []finding.Evidence
	for l := range lists.Pointers(losses) {
		if l.Committed == commitment.Yes || model.IsOnlyAcknowledged(l) {
			severity = finding.Loss
		}
		offsets := words.Offsets(*l.From, *l.To) + words.If(l.Committed == commitment.Yes, " (committed)", words.If(model.IsOnlyAcknowledged(l), " (acknowledged, but not committed)", " (not proved committed)"))
		if len(l.Copies) == 0 {
			evidence = append(evidence, model.Evidencef("%s: not kept", offsets))
			continue
		}
		kept += *l.DataRecords
		evidence = append(evidence, model.Evidencef("%s: in %s", offsets, l.Copies[0].File))
	}
	summary := " has truncated " + words.Quantity(kept, "record") + " that kafsck prestart kept before its start"
	if len(losses[0].Copies) == 0 {
		summary = " lacks records below a high watermark that it had before a start or a repair"
	}
	addFinding(p, finding.TruncatedAtStart, severity, c.Broker.Name, c.Dir, "broker "+c.Broker.Name+summary, "")
	addEvidence(p, evidence...)
	lists.LastOrNil(p.Findings).Records = kept
}

// hasWatermarks reports whether every kept end of a replica has a high watermark.
func hasWatermarks(c *model.Copy) bool {
	return !slices.ContainsFunc(c.Log.Partition.Prestart, func(end *logdir.Partition) bool { return end.Origin.HighWatermark == nil })
}
