package incident

import (
	"context"

	"kafsck/broker"
	"kafsck/finding"
	"kafsck/internal/words"
	"kafsck/replica"
)

// gradeTails raises a torn tail beside a clean-shutdown marker to damage if the model of the
// broker says that whole records then vanish behind the new log end.
func gradeTails(ctx context.Context, c *Copy, list []finding.Finding) []finding.Finding {
	for i := range list {
		f := &list[i]
		if f.Code != "torn-tail" || c.State != replica.Live || !c.Log.Partition.LogDir.CleanShutdown {
			continue
		}
		// After a failed read the finding stays a warning.
		if loaded, err := loadCopy(ctx, c.Log.Partition, broker.Latest); err == nil && loaded.Outcome == broker.OK && loaded.LogEndOffset < c.Log.LogEndOffset {
			f.Severity = finding.Damage
			f.Summary += "; the next start hides " + words.Offsets(loaded.LogEndOffset, c.Log.LogEndOffset)
		}
	}
	return list
}
