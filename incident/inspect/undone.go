package inspect

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// undoneDeletion reports the first records of a tiered log that have no epochs, unless a repair of the epoch file is due anyway.
func undoneDeletion(p *model.Partition, c *model.Copy, s check.Subject, others []finding.Finding) []finding.Finding {
	offsets, found := model.WithoutEpochs(p, c)
	isRepaired := slices.ContainsFunc(others, func(f finding.Finding) bool { return f.Severity > finding.Note && check.Has(f.Code, check.EpochFile) })
	if !found || isRepaired {
		return nil
	}
	f := finding.Finding{Code: finding.DeletionUndone, Severity: finding.Warning, Count: 1, At: s.At(c.Dir),
		Summary: fmt.Sprintf("it has no leader epochs for %s, so consumers stop there once that segment is only remote", words.Offsets(offsets.From, offsets.To)),
		Next:    fmt.Sprintf("If a client had deleted the records below offset %d, repeat that with kafka-delete-records.sh. The files show it a minute later.", offsets.To)}
	f.At.From = offsets.From
	f.At.To = offsets.To
	f.AddClaim("leader-epoch-checkpoint begins above the log start, as when a crash has undone a deletion of records")
	return []finding.Finding{f}
}
