package check

import (
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Broker judges the log directories of one broker against each other. Two
// directories of one partition are judged with the partition, whose logs must be
// compared.
func Broker(b *logdir.Broker, name string, match Match) []finding.Finding {
	s := Subject{Broker: name}
	out := slices.Concat(foreignCleanerLines(b, s, match), metadataTwice(b, s))
	clusters := map[string][]string{}
	for _, d := range b.Dirs {
		if d.HasMeta() && d.Meta.ClusterID != "" {
			lists.AppendAt(clusters, d.Meta.ClusterID, d.Path)
		}
	}
	if len(clusters) > 1 {
		f := raise(finding.ClusterIDMismatch, damage, s.At(""), "log directories of one broker belong to different clusters")
		for _, id := range lists.SortedKeys(clusters) {
			f.AddClaim("%s: cluster.id=%s", strings.Join(clusters[id], ", "), id)
		}
		out = append(out, f)
	}
	return out
}

// metadataTwice reports a second directory with a metadata log. KafkaRaftServer accepts it only in metadata.log.dir
// (MetaPropertiesEnsemble.verifyNonConflictingMetadataLogDirs).
func metadataTwice(b *logdir.Broker, s Subject) []finding.Finding {
	var list []*logdir.Partition
	for _, d := range b.Dirs {
		if d.Metadata != nil {
			list = append(list, d.Metadata)
		}
	}
	if len(list) < 2 {
		return nil
	}
	f := raisef(finding.DuplicatePartitionDirs, damage, s.At(list[1].Dir), "broker %s has %d directories of the metadata log", s.Broker, len(list))
	for _, p := range firstExamples(list) {
		f.AddAbout(p.Dir, ": %s, %s", words.Quantity(len(p.Segments), "segment"), words.Quantity(len(p.Snapshots), "snapshot"))
	}
	f.Kafka = "Refuses to start with a second metadata log (Found unexpected metadata location)."
	f.Next = "kafsck history shows what each directory contains. If the one in metadata.log.dir (default: the first of log.dirs) is newer, keep it and " +
		"move the other out of the log directory."
	return only(f)
}

// foreignCleanerLines finds cleaner positions of partitions that lie on another
// disk of the broker.
func foreignCleanerLines(b *logdir.Broker, s Subject, match Match) (out []finding.Finding) {
	for _, d := range b.Dirs {
		f := d.CleanerOffsets
		if f == nil || f.Malformed != nil || d.Partial || d.Incomplete {
			continue
		}
		have := directories(d)
		var evidence []finding.Evidence
		n := 0
		for _, e := range f.Entries {
			if have[topicPartition{e.Topic, e.Partition}] || !match.takes(e.Topic, e.Partition) {
				continue
			}
			if other := liveElsewhere(b, d, e.Topic, e.Partition); other != nil {
				if n++; n <= maxExamples {
					evidence = append(evidence, finding.About(f.File.Path, ": %s-%d %d, but the directory is %s", e.Topic, e.Partition, e.Offset, other.Dir))
				}
			}
		}
		if n > 0 {
			x := raise(finding.CleanerCheckpointForForeignPartition, warning, s.At(f.File.Path), "cleaner-offset-checkpoint has "+words.Count(n, "line for a partition that is", "lines for partitions that are")+" on another disk of the broker", evidence...)
			x.Count = n
			out = append(out, x)
		}
	}
	return out
}

func liveElsewhere(b *logdir.Broker, d *logdir.LogDir, topic string, partition int32) *logdir.Partition {
	for _, other := range b.Dirs {
		if other == d {
			continue
		}
		for _, p := range other.Partitions {
			if p.State == logdir.Live && p.Topic == topic && p.Partition == partition {
				return p
			}
		}
	}
	return nil
}

// Case checks whether the brokers among the inputs belong together. known reports whether the cluster metadata has a
// topic of that name. If it does, the metadata decides which directory is wrong, and no comparison is needed.
func Case(c *logdir.Case, match Match, known func(topic string) bool) []finding.Finding {
	return slices.Concat(clusterIDs(c, match), nodeIDs(c), directoryIDs(c), topicIDs(c, match, known))
}

// clusterIDs reports brokers that have the same topic id but different cluster ids. Brokers without a common topic are
// taken as separate clusters.
func clusterIDs(c *logdir.Case, match Match) []finding.Finding {
	type holder struct {
		cluster string
		meta    *logdir.File
		broker  string
	}
	byTopic := map[string][]holder{}
	for p := range c.AllPartitions() {
		m := p.LogDir.Meta
		if p.State != logdir.Live || !p.HasTopicID || m == nil || m.Malformed != nil || m.ClusterID == "" || !match.takes(p.Topic, p.Partition) {
			continue
		}
		id := p.TopicID.String()
		h := holder{m.ClusterID, p.LogDir.MetaFile, p.LogDir.Broker.String()}
		byTopic[id] = lists.AppendNew(byTopic[id], h)
	}
	n := 0
	var all []holder
	for _, id := range lists.SortedKeys(byTopic) {
		list := byTopic[id]
		brokers := map[string]bool{}
		for _, h := range list {
			brokers[h.broker] = true
		}
		if len(brokers) < 2 || !slices.ContainsFunc(list, func(h holder) bool { return h.cluster != list[0].cluster }) {
			continue
		}
		n++
		all = lists.AppendNew(all, list...)
	}
	if n == 0 {
		return nil
	}
	counts := map[string]int{}
	for _, h := range all {
		counts[h.cluster]++
	}
	// The cluster id with the fewest brokers is taken to be the wrong one.
	lists.SortStableBy(all, func(a holder) int { return counts[a.cluster] })
	at := onBroker(all[0].broker, all[0].meta.Path)
	f := raisef(finding.ClusterIDMismatch, damage, at, "brokers that share %s have %d different cluster ids", words.Quantity(n, "common topic"), len(counts))
	for _, h := range firstExamples(all) {
		f.AddAbout(h.meta.Path, ": cluster.id=%s", h.cluster)
	}
	return only(f)
}

// topicIDs finds live directories of one partition name, on brokers of one
// cluster, that carry different topic ids.
func topicIDs(c *logdir.Case, match Match, known func(string) bool) (out []finding.Finding) {
	type name struct{ topic, cluster string }
	var byName lists.Groups[name, *logdir.Partition]
	for p := range c.AllPartitions() {
		if p.State != logdir.Live || !p.HasTopicID || !match.takes(p.Topic, p.Partition) || known(p.Topic) {
			continue
		}
		byName.Add(name{p.Topic, p.LogDir.Broker.ClusterID}, p)
	}
	for k, list := range byName.All {
		byID := map[string]int{}
		for _, p := range list {
			byID[p.TopicID.String()]++
		}
		if len(byID) < 2 {
			continue
		}
		lists.SortStableBy(list, func(a *logdir.Partition) int { return byID[a.TopicID.String()] })
		odd := list[0]
		at := Subject{Partition: odd.Name(), TopicID: odd.TopicID.String(), Broker: odd.LogDir.Broker.String()}.At(odd.MetaFile.Path)
		f := raisef(finding.TopicIDMismatch, damage, at, "directories of topic %s have %d different topic ids", k.topic, len(byID))
		if d := odd.LogDir; d.HasMeta() && d.Meta.Version == 0 { // with ZooKeeper, nothing is renamed to -stray
			f.Kafka = byCode[finding.ZooKeeperTopicID].Kafka
		}
		seen := map[string]bool{}
		for _, p := range list {
			if id := p.TopicID.String(); !seen[id] && len(f.Evidence) < maxExamples {
				seen[id] = true
				f.AddAbout(p.MetaFile.Path, ": topic_id %s (%s in all)", id, words.Count(byID[id], "directory", "directories"))
			}
		}
		out = append(out, f)
	}
	return out
}
