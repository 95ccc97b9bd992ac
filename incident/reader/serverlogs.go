package reader

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// indexServerLogs sorts the lines of --server-log by partition. A file that is not of
// these brokers is an error.
func indexServerLogs(inc *model.Inputs) {
	inc.Lines = model.ServerLines{ByPartition: map[model.ClusterPartition][]model.LogLine{}, Others: map[*model.Cluster][]model.LogLine{}}
	inc.Lines.FailedPartitions = map[model.ClusterPartition][]check.FailedPartition{}
	used := map[*model.Cluster][]*serverlog.File{}
	lines := &inc.Lines
	for _, f := range inc.Options.ServerLogs {
		if f.Err != nil {
			inc.AddError(f.Name, fmt.Errorf("server log: %w%s", f.Err, words.When(f.Lines > 0, fmt.Sprintf("; the %d lines before the error were used", f.Lines))))
		}
		if f.Err != nil && f.Lines == 0 {
			continue
		}
		garbled := f.Garbled > f.Understood
		if garbled {
			inc.AddError(f.Name, fmt.Errorf("server log: the layout of %d lines is not understood; kafsck reads JSON and the default layouts of Apache Kafka, Bitnami, Strimzi and Confluent", f.Garbled))
		}
		cl, why := clusterOf(inc, f)
		if cl == nil {
			noteLog(inc, f, "ignored: %s", why)
			if !garbled {
				inc.AddError(f.Name, errors.New("server log not used: "+why))
			}
			continue
		}
		lists.AppendAt(used, cl, f)
		names, known, about := topicNames(cl), partitionNames(cl), 0
		for _, e := range f.Events {
			l := model.LogLine{Event: e, File: f.Name}
			if l.Topic == "" && l.TopicID != "" {
				l.Topic = names[l.TopicID]
			}
			if l.Topic == "" {
				lists.AppendAt(lines.Others, cl, l)
				about += model.BoolToInt(l.Kind == serverlog.DiskFull)
				continue
			}
			k := model.ClusterPartition{Cluster: cl, Name: fmt.Sprintf("%s-%d", l.Topic, l.Partition)}
			lists.AppendAt(lines.ByPartition, k, l)
			if known[k.Name] {
				about++
			}
		}
		describeLog(inc, f)
		if about == 0 && check.LastStart(f).Quote == "" {
			noteLog(inc, f, "was not useful: none of its %d lines is about a selected partition. Is it from another cluster or another time?", f.Lines)
		}
	}
	for _, cl := range inc.Clusters {
		lines.FailedStarts = append(lines.FailedStarts, failedStarts(inc, cl, used[cl])...)
	}
	for _, list := range lines.ByPartition {
		sortLines(list)
	}
	for _, list := range lines.Others {
		sortLines(list)
	}
}

// partitionNames are the partitions that a cluster's directories or metadata know.
func partitionNames(cl *model.Cluster) map[string]bool {
	out := map[string]bool{}
	for p := range cl.AllPartitions() {
		out[p.Name()] = true
	}
	if cl.State != nil {
		for id := range cl.State.Partitions {
			if t := cl.State.Topics[id.Topic]; t != nil {
				out[fmt.Sprintf("%s-%d", t.Name, id.Partition)] = true
			}
		}
	}
	return out
}

// sortLines orders lines by time where they have one, but never the lines of one
// file among themselves: clocks run backwards, files do not.
func sortLines(list []model.LogLine) {
	latest := map[string]int64{}
	at := make([]int64, len(list))
	for i := range list {
		l := &list[i]
		latest[l.File] = max(latest[l.File], l.TimeMs)
		at[i] = latest[l.File]
	}
	order := make([]int, len(list))
	for i := range order {
		order[i] = i
	}
	lists.SortStableBy(order, func(i int) int64 { return at[i] })
	unsorted := slices.Clone(list)
	for i, k := range order {
		list[i] = unsorted[k]
	}
}

// clusterOf finds the cluster that a server log belongs to. If there is none, it returns nil and the reason.
func clusterOf(inc *model.Inputs, f *serverlog.File) (*model.Cluster, string) {
	if f.Lines == 0 {
		return nil, "it is empty"
	}
	run := serverlog.LastRun(f)
	if len(f.Events)+len(f.Brokers)+int(f.Understood) == 0 && !run.Begun && check.LastStart(f).Quote == "" {
		return nil, "it has no Kafka broker messages about partitions"
	}
	if f.Told >= 0 {
		if id, ok := f.Broker(); len(f.Brokers) > 0 && (!ok || id != f.Told) {
			return nil, fmt.Sprintf("it was written by broker %s, not by broker %d", words.Join(f.Names(), ", "), f.Told)
		}
	}
	var candidates []*model.Cluster
	for _, cl := range inc.Clusters {
		// A broker that meets another cluster logs that cluster's id, and has its own only in the error.
		named := slices.Contains(f.Clusters, cl.ID) || mentions(run, cl.ID)
		if len(f.Clusters) == 0 || cl.ID == "" || named {
			candidates = append(candidates, cl)
		}
	}
	if len(candidates) == 0 {
		return nil, fmt.Sprintf("it is from cluster %q, and none of these directories belongs to that cluster", strings.Join(f.Clusters, ", "))
	}
	// Without a cluster id, topic ids identify the cluster.
	var matching, proved []*model.Cluster
	for _, cl := range candidates {
		same, other := topicIDsIn(cl, f)
		if same {
			proved = append(proved, cl)
		}
		if same || !other {
			matching = append(matching, cl)
		}
	}
	switch {
	case len(proved) == 1:
		return proved[0], ""
	case len(matching) == 0:
		return nil, "its topics have the same names but different ids, so it is from another cluster or from topics that were deleted"
	case len(matching) > 1:
		return nil, "the inputs come from several clusters, and it is unclear which one this log belongs to"
	}
	cl := matching[0]
	known := nodeIDs(cl)
	if known != nil && len(f.Brokers) > 0 && !lists.ContainsAny(f.Names(), known) {
		return nil, "it is from broker " + words.Join(f.Names(), ", ") + ", which is not among the inputs or in their cluster metadata"
	}
	return cl, ""
}

// topicNames maps topic ids to names by the metadata and the directories.
func topicNames(cl *model.Cluster) map[string]string {
	out := map[string]string{}
	if cl.State != nil {
		for id, t := range cl.State.Topics {
			out[id.String()] = t.Name
		}
	}
	for p := range cl.ListedPartitions() {
		if p.HasTopicID {
			out[p.TopicID.String()] = p.Topic
		}
	}
	return out
}

// topicIDsIn reports whether a topic of a server log has the same id as in a cluster, and whether one has the same name
// but another id.
func topicIDsIn(cl *model.Cluster, f *serverlog.File) (same, other bool) {
	names := topicNames(cl)
	known := slices.Sorted(maps.Values(names))
	for _, e := range f.Events {
		_, hasName := slices.BinarySearch(known, e.Topic)
		if e.TopicID != "" {
			same = same || names[e.TopicID] != ""
			other = other || hasName && names[e.TopicID] == ""
		}
	}
	return same, other
}

// nodeIDs are the known brokers and controllers of a cluster; nil without metadata.
func nodeIDs(cl *model.Cluster) []int32 {
	if cl.State == nil {
		return nil
	}
	out := slices.Collect(maps.Keys(cl.State.Brokers))
	for _, b := range cl.Brokers {
		if b.IDKnown {
			out = append(out, b.ID)
		}
	}
	return out
}

func noteLog(inc *model.Inputs, f *serverlog.File, format string, args ...any) {
	inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{f.Name}, Text: fmt.Sprintf("server log %q ", f.Name) + fmt.Sprintf(format, args...)})
}

// describeLog says what a reader should know before believing the lines of a file.
func describeLog(inc *model.Inputs, f *serverlog.File) {
	if f.Name == "-" {
		noteLog(inc, f, "came from a pipe, so the commands of the steps do not see it; if it shows a loss, save it to a file and run this again")
	}
	if f.Dropped > 0 {
		noteLog(inc, f, "is too large: %d of its lines about partitions were skipped; narrow the run with --topic or --partition", f.Dropped)
	}
	if f.Long > 0 {
		noteLog(inc, f, "has %d overlong lines; only the first 16 KiB of each were read", f.Long)
	}
	if f.NewestFirst {
		noteLog(inc, f, "has its newest lines first, so it was read in reverse order")
	}
	if f.BackwardsMs >= time.Second.Milliseconds() {
		times := "once"
		if f.Backwards > 1 {
			times = fmt.Sprintf("%d times", f.Backwards)
		}
		noteLog(inc, f, "has a clock that goes backwards (%s, by up to %s); lines are taken in file order", times, time.Duration(f.BackwardsMs)*time.Millisecond)
	}
	if len(f.Brokers) != 1 && slices.ContainsFunc(f.Events, func(e serverlog.Event) bool { return e.Broker < 0 && e.Topic != "" }) {
		noteLog(inc, f, "has lines that do not show which broker wrote them; if they are all from one broker, use --server-log ID=FILE")
	}
}
