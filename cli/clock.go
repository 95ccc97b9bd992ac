package cli

import (
	"context"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/cli/console"
	"kafsck/cli/demodata"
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

// sleep returns at once if the date is fixed, because no time would pass.
func sleep(ctx context.Context, d time.Duration) {
	if retentionDate != "" {
		return
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// presentMs returns the time against which the age of the inputs' records and producers is measured. The demo's
// clusters keep their age, so that the manual's examples stay true.
func presentMs(c *logdir.Case) int64 {
	if isDemo(c) {
		return demodata.Date.UnixMilli()
	}
	return retentionClock().UnixMilli()
}

// isDemo reports whether every broker is from the demo.
func isDemo(c *logdir.Case) bool {
	isOther := func(b *logdir.Broker) bool { return !demodata.HasCluster(b.ClusterID) }
	return len(c.Brokers) > 0 && !slices.ContainsFunc(c.Brokers, isOther)
}

// noteDemoRetention is noteDemoDate for a verdict. That does not warn of Kafka's default retention, so the date matters only
// where a time limit has been set.
func (s *session) noteDemoRetention() {
	if !isDemo(s.c) {
		return
	}
	for _, cl := range s.inc.Clusters {
		for _, p := range s.inc.Refs() {
			hasLimit := func(b *logdir.Broker) bool {
				limit := cl.TopicConfig(p.Topic).OnBroker(b.ID).LogSettings(false).TimeLimit
				return limit.Origin != clusterstate.KafkaDefault && limit.Value != "-1"
			}
			if slices.ContainsFunc(s.c.Brokers, hasLimit) {
				noteDemoDate(s.app, s.c)
				return
			}
		}
	}
}

// noteDemoDate follows a prediction about retention, which a broker on the demo's disks would not bear out today.
func noteDemoDate(a *console.App, c *logdir.Case) {
	if !isDemo(c) || a.Quiet || a.JSON {
		return
	}
	if buffered, ok := a.Stdout.(interface{ Flush() error }); ok {
		_ = buffered.Flush() // The last flush reports the same error.
	}
	a.Complain("note: these are the demo's disks, so their retention is judged as on %s, and not today", demodata.Date.Format(time.DateOnly))
}
