package guarantee

import (
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// StayedMounted reports whether a crash only ended processes. The kernel has their writes in its cache, and keeps those as long as
// it runs and the file system stays mounted.
func StayedMounted(in *model.Inputs, p *model.Partition, c *model.Crash) bool {
	leadsAgain := c.Pending || c.Resumed // any other leader had not been in sync
	if !hasHistory(p) || len(c.Processes) == 0 || !leadsAgain {
		return false
	}
	for _, process := range c.Processes {
		run, found := lists.Find(p.Cluster.Runs[process.Broker], func(r model.Run) bool { return r.Process == process })
		b := p.Cluster.Broker(process.Broker)
		if !found || b == nil || !hasSameDisks(p, c, &run) {
			return false
		}
		// The broker epoch is the offset of the registration, even if only a snapshot still has that.
		mayHaveLost := func(d *logdir.LogDir) bool {
			return !d.Mounts.Covers(process.BrokerEpoch, run.Registered.TimeMs+model.ClockMargin.Milliseconds())
		}
		if slices.ContainsFunc(b.Dirs, mayHaveLost) {
			return false
		}
	}
	return !showsPowerCut(in, p) && !showsOtherFault(p, c)
}

// showsOtherFault reports whether there is a sign of a disk error, or of a truncation since a crash.
func showsOtherFault(p *model.Partition, c *model.Crash) bool {
	isFault := func(f finding.Finding) bool { return f.Severity >= finding.Damage }
	isSign := func(l model.LogLine) bool {
		truncates := slices.Contains([]serverlog.Kind{serverlog.Truncated, serverlog.TruncatedBelow, serverlog.TruncatedFully}, l.Kind)
		return l.Kind == serverlog.DiskFull || (truncates && l.TimeMs >= c.FirstMs())
	}
	return len(p.Errors) > 0 || slices.ContainsFunc(p.Findings, isFault) || slices.ContainsFunc(p.ServerLines, isSign)
}
