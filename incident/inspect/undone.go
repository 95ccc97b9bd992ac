package inspect

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// undoneDeletion reports the first records of a log that a crash has made readable again, unless a repair of the epoch file is
// due anyway.
func undoneDeletion(p *model.Partition, c *model.Copy, s check.Subject, others []finding.Finding) []finding.Finding {
	offsets, found := logstart.UndoneDeletion(p, c)
	isRepaired := slices.ContainsFunc(others, func(f finding.Finding) bool { return f.Severity > finding.Note && check.Has(f.Code, check.EpochFile) })
	if !found || isRepaired {
		return nil
	}
	named := words.Offsets(offsets.From, offsets.To)
	f := finding.Finding{Code: finding.DeletionUndone, Severity: finding.Warning, Count: 1, At: s.At(c.Dir),
		Summary: "it has no leader epochs for " + named + ", so consumers stop there once that segment is only remote",
		Next:    fmt.Sprintf("If a client had deleted the records below offset %d, repeat that with kafka-delete-records.sh. The files show it a minute later.", offsets.To)}
	if !s.Extent.Remote.IsProved() {
		f.Summary = "consumers get " + named + ", which a client may have deleted"
		f.Next += " Otherwise stop the broker, and give it the leader-epoch-checkpoint that kafsck repair epochs writes."
	}
	f.At.From = offsets.From
	f.At.To = offsets.To
	f.AddClaim("leader-epoch-checkpoint begins above the log start, as when a crash has undone a deletion of records")
	return []finding.Finding{f}
}
