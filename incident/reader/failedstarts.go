package reader

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// failedStarts returns the failures with which the server logs of a cluster end. It notes what else they show of a node
// that has not come up, and indexes the partitions that the brokers have given up.
func failedStarts(inc *model.Inputs, cl *model.Cluster, files []*serverlog.File) (failed []check.FailedStart) {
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
	for _, x := range check.LastStarts(files, guess) {
		for _, failed := range x.FailedPartitions {
			lists.AppendAt(inc.Lines.FailedPartitions, model.ClusterPartition{Cluster: cl, Name: failed.Name()}, failed)
		}
		hasDisks := slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return x.Broker == "" || cl.BrokerRefs[b].Name == x.Broker })
		// The metadata answer for a controller whose own disk is missing.
		isController := slices.Contains(words.Each(model.VoterIDs(cl)), x.Broker)
		isAnswered := x.Message.DisksAnswer() && (hasDisks || isController)
		isOpen := x.Interrupted > 0 || (!x.Up && !isAnswered)
		if x.Failure != nil {
			failed = append(failed, x)
		} else if x.Quote != "" && isOpen && !x.IsOnlyAboutPartitions() {
			text := fmt.Sprintf("%s: %s. %s %s", x.Source(), strings.TrimSuffix(x.Summary(), "."), x.Message.Cause, strings.TrimSuffix(x.Message.Do, "."))
			inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: text})
		}
	}
	return failed
}

// mentions reports whether the errors of a failed start contain a text.
func mentions(run serverlog.Run, text string) bool {
	return run.Failure != nil && slices.ContainsFunc(run.Errors, func(e serverlog.Entry) bool { return strings.Contains(strings.Join(e.Lines, "\n"), text) })
}
