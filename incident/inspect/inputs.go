package inspect

import (
	"fmt"
	"slices"

	"kafsck/incident/agreement"
	"kafsck/incident/check"
	"kafsck/incident/ensemble"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// CheckInputs judges what belongs to no single partition: the files of each log
// directory, the directories of each broker, and the inputs as a whole. No log is
// read for it.
func CheckInputs(inc *model.Inputs) (out []finding.Finding) {
	options := inc.Options
	for _, cl := range inc.Clusters {
		out = append(out, agreement.Clones(cl, quorum.RegisteredOwner)...)
		first := len(out)
		for _, b := range cl.Brokers {
			name := cl.BrokerRefs[b].Name
			for _, d := range b.Dirs {
				own := check.LogDir(d, name, options.Match)
				quorum.SuggestMetaProperties(inc, cl, b, d, own)
				out = append(out, own...)
				out = append(out, prestartFiles(inc, cl, d)...)
				if d.Metadata != nil {
					out = append(out, check.MetadataFiles(d.Metadata, name)...)
				}
				if m := cl.Disks[b].Metadata; m != nil && d.Metadata != nil {
					out = append(out, check.StaleQuorumState(d.Metadata, name, m.RaftEpoch)...)
					out = append(out, check.MetadataLog(d.Metadata, name, m)...)
				}
				if !options.FilesOnly {
					out = append(out, remoteIndexCache(inc, d, name)...)
				}
			}
			out = append(out, check.Broker(b, name, options.Match)...)
		}
		out = append(out, quorum.MetadataFindings(inc, cl)...)
		out = append(out, copiedIDs(inc, cl)...)
		out = append(out, missingReplicas(inc, cl)...)
		out = append(out[:first], quorum.AddConsequences(inc, cl, out[first:])...)
		out = append(out[:first], withNewDisks(cl, out[first:])...)
		out = append(out, agreement.Findings(cl)...)
	}
	out = append(out, ensemble.Findings(inc)...)
	known := func(topic string) bool {
		return slices.ContainsFunc(inc.Clusters, func(c *model.Cluster) bool { return c.State != nil && len(c.State.TopicByName(topic)) > 0 })
	}
	whole := check.Case(inc.Case, options.Match, known)
	addSameTopicEvidence(inc, whole)
	if !model.HasCode(whole, finding.ClusterIDMismatch) {
		whole = append(whole, quorum.SplitClusterFindings(inc)...)
	}
	out = append(out, whole...)
	for _, cl := range inc.Clusters {
		out = gradeByStart(inc, cl, out)
	}
	return out
}

// MissingPartitions names the selected partitions that had records and are still assigned to brokers among the inputs,
// but have no directory on any of them. They were removed or left out of the copy, and in both cases no verdict covers
// them. It also names the partitions whose only disks are missing. With metadata it does not ask missingdirs, because it goes
// by the assignment, and a directory on any broker will do.
func MissingPartitions(inc *model.Inputs) (out []logdir.PathError) {
	for _, cl := range inc.Clusters {
		if cl.State == nil || len(cl.State.Topics) == 0 {
			out = append(out, onlyInCheckpoints(inc, cl)...)
		}
		if cl.State == nil {
			continue
		}
		present, dirs := map[string]bool{}, map[int32][]*logdir.LogDir{}
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				for _, p := range d.Partitions {
					present[p.Name()] = true
				}
				if b.IDKnown && !d.Partial && !d.Incomplete {
					lists.AppendAt(dirs, b.ID, d)
				}
			}
		}
		watermarks := map[string]int64{}
		for id, p := range cl.State.Partitions {
			t := cl.State.Topics[id.Topic]
			if t == nil || t.RemovedAt >= 0 || !inc.Selects(t.Name, id.Partition) {
				continue
			}
			if loss := cl.DiskLosses[id]; loss != nil && loss.AllDead { // it is reported as lost
				continue
			}
			name := fmt.Sprintf("%s-%d", t.Name, id.Partition)
			for _, node := range lists.Last(p.Changes).Replicas {
				for _, d := range dirs[node] {
					if hw := d.Named(t.Name, id.Partition).HighWatermark().Proved; !present[name] && hw > watermarks[name] {
						watermarks[name] = hw
					}
				}
			}
		}
		if names := slices.DeleteFunc(uncoveredPartitions(inc, cl), func(name string) bool { return watermarks[name] > 0 }); len(names) > 0 {
			out = append(out, model.NoDirectory(names, fmt.Errorf("no replica of this partition is among the inputs%s. Add the missing disk. "+
				"If the disk is gone, the records are lost, and the broker creates an empty partition when it starts%s",
				words.Prefixed("; likewise ", words.Some(names[1:], 3)), formerReplicas(cl, names))))
		}
		if len(watermarks) == 0 {
			continue
		}
		names := lists.SortedKeys(watermarks)
		more := words.Prefixed("; likewise ", words.Some(names[1:], 3))
		out = append(out, model.NoDirectory(names, fmt.Errorf("no broker among the inputs has its directory, but it is still assigned and has high watermark %d%s. "+
			"If the directory was removed, the broker creates an empty one when it starts. If you left it out of the copy, select the copied topics with --topic", watermarks[names[0]], more)))
	}
	return out
}

// onlyInCheckpoints names the partitions that both checkpoints of a log directory list with records, although no input has
// their directory, and no metadata can show that they were removed on purpose. A copy of some partitions without the metadata
// looks the same, so the log directory must have no partition at all, or an empty metadata log.
func onlyInCheckpoints(inc *model.Inputs, cl *model.Cluster) (out []logdir.PathError) {
	isAccounted := map[string]bool{}
	for p := range cl.AllPartitions() {
		isAccounted[p.Name()] = true
	}
	for _, b := range cl.Brokers {
		for _, d := range b.Dirs {
			isEmptied := len(d.Partitions) == 0 || (d.Metadata != nil && cl.Disks[b].Metadata == nil)
			isEntire := !d.Partial && !d.Incomplete
			if !isEmptied || !isEntire {
				continue
			}
			var names []string
			for _, p := range logdir.MissingDirs(d) {
				hasRecoveryPoint := d.Named(p.Topic, p.Number).RecoveryPoint().IsListed()
				if !hasRecoveryPoint || isAccounted[p.Name] || !inc.Selects(p.Topic, p.Number) {
					continue
				}
				if _, file := past.CheckpointedRange([]*logdir.LogDir{d}, p.Topic, p.Number); file != nil {
					isAccounted[p.Name] = true
					names = append(names, p.Name)
				}
			}
			if len(names) > 0 {
				out = append(out, model.NoDirectory(names, fmt.Errorf("no broker among the inputs has its directory, but %s lists its records, and no metadata show that it was deleted%s. "+
					"If you left it out of the copy, select the copied topics with --topic", d.HighWatermarks.File.Path, words.Prefixed("; likewise ", words.Some(names[1:], 3)))))
			}
		}
	}
	return out
}

// formerReplicas names the directories that a reassignment has left of some partitions, as a further sentence.
func formerReplicas(cl *model.Cluster, partitions []string) string {
	var dirs []string
	for p := range cl.AllPartitions() {
		if slices.Contains(partitions, p.Name()) && isLeftBehind(cl, p) {
			dirs = append(dirs, p.Dir)
		}
	}
	return words.Prefixed(". Former replicas may have the last copies. Copy those at once, because a running broker soon removes them: ", words.Some(dirs, 3))
}
