package reader

import (
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/logdir"
	"kafsck/serverlog"
)

// failedStarts returns the failures with which the server logs of a cluster end.
func failedStarts(cl *model.Cluster, files []*serverlog.File) []check.FailedStart {
	// A start can fail before the broker has logged its id.
	guess := func(f *serverlog.File) string {
		run := serverlog.LastRun(f)
		owners := lists.Without(cl.Brokers, func(b *logdir.Broker) bool {
			return len(cl.Brokers) > 1 && !slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return mentions(run, d.Origin()+"/") })
		})
		if len(owners) != 1 {
			return ""
		}
		return cl.BrokerRefs[owners[0]].Name
	}
	return slices.DeleteFunc(check.LastStarts(files, guess), func(x check.FailedStart) bool { return x.Failure == nil })
}

// mentions reports whether the errors of a failed start contain a text.
func mentions(run serverlog.Run, text string) bool {
	return run.Failure != nil && slices.ContainsFunc(run.Errors, func(e serverlog.Entry) bool { return strings.Contains(strings.Join(e.Lines, "\n"), text) })
}
