package cli

import (
	"slices"
	"time"

	"kafsck/internal/files/demodata"
	"kafsck/logdir"
)

// retentionDate is empty except in tests, which fix the date so that their recordings do not grow older. It is a
// string so that they can set it through the linker too.
var retentionDate string

// retentionClock returns the present time.
func retentionClock() time.Time {
	if date, err := time.Parse(time.DateOnly, retentionDate); err == nil {
		return date
	}
	return time.Now()
}

// presentMs returns the time against which the age of the inputs' records and producers is measured. The demo's
// clusters keep their age, so that the manual's examples stay true.
func presentMs(c *logdir.Case) int64 {
	if slices.ContainsFunc(c.Brokers, func(b *logdir.Broker) bool { return demodata.HasCluster(b.ClusterID) }) {
		return demodata.Date.UnixMilli()
	}
	return retentionClock().UnixMilli()
}
