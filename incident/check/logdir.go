package check

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Match selects partitions; nil takes all.
type Match func(topic string, partition int32) bool

func (m Match) takes(topic string, partition int32) bool { return m == nil || m(topic, partition) }

// LogDir judges the files of one log directory that belong to no single
// partition. name is the broker's.
func LogDir(d *logdir.LogDir, name string, match Match) []finding.Finding {
	s := Subject{Broker: name}
	out := metaProperties(d, s)
	for _, f := range checkpointFiles {
		if x := f.of(d); x != nil {
			out = append(out, f.judge(x, s)...)
		}
	}
	out = slices.Concat(out, missingWatermarks(d, s), orphanLines(d, s, match), foreign(d, s),
		leftoverFiles(d, s, match), denied(d, s, match), inPlaceOfCheckpoints(d, s, match), recoveryScan(d, s, match))
	if !d.Partial {
		out = append(out, oddNames(d.Unknown, s)...)
	}
	if d.Metadata != nil {
		out = append(out, quorumState(d.Metadata, s)...)
	}
	return out
}

// metaProperties checks meta.properties as MetaPropertiesEnsemble and KafkaServer do. A directory that has nothing but
// partitions is a partial copy, so it need not have the file.
func metaProperties(d *logdir.LogDir, s Subject) []finding.Finding {
	if d.Bare || d.Partial || d.IsGraylogJournal() {
		return nil
	}
	if d.MetaFile == nil {
		if d.Incomplete {
			return nil
		}
		severity, kafka := damage, "Refuses to start in KRaft mode; with ZooKeeper it takes a new broker id."
		if zooKeeper(d) {
			severity, kafka = warning, "Takes a new broker id, which leaves all partitions of the old id under-replicated."
		}
		f := raise(finding.MetaPropertiesMissing, severity, s.At(d.Path), "meta.properties is missing", finding.About(d.Path, " holds checkpoint files and %s, but no meta.properties", words.Count(len(d.Partitions), "partition directory", "partition directories")))
		f.Kafka = kafka
		return only(f)
	}
	m := d.Meta
	if m == nil {
		return nil // the failed read is reported as an error
	}
	var lacks words.Phrases
	_, node := m.Properties["node.id"]
	_, broker := m.Properties["broker.id"]
	if !node && !broker {
		lacks.Add("the node id")
	}
	if _, named := m.Properties["cluster.id"]; m.Version >= 1 && !named {
		lacks.Add("the cluster id")
	}
	file := d.MetaFile.Path
	switch {
	case d.MetaFile.Size == 0 || len(m.Properties) == 0 && m.Malformed == nil:
		f := raise(finding.MetaPropertiesMissing, damage, s.At(file), "meta.properties is empty", finding.About(file, ", %s", inBytes(d.MetaFile.Size)))
		f.Kafka = "Fails to start, because the file has no node id."
		return only(f)
	case len(lacks) > 0:
		summary := "meta.properties lacks " + words.List(lacks)
		if m.Encoding != "" {
			summary = "meta.properties " + m.Encoding + ", and Kafka does not find " + words.List(lacks) + " in it"
		}
		return only(raise(finding.MetaPropertiesMissing, damage, s.At(file), summary, finding.About(file, ", %s", inBytes(d.MetaFile.Size))))
	case m.Malformed != nil:
		return only(raise(finding.MetaPropertiesMalformed, damage, s.At(file), fmt.Sprintf("meta.properties cannot be parsed (%s)", m.Malformed),
			badLine(file, m.Malformed)))
	case m.Version >= 1 && m.ClusterID == "":
		f := raise(finding.MetaPropertiesMissing, note, s.At(file), "cluster.id is empty in meta.properties")
		f.Kafka, f.Next = "Starts with an empty cluster id.", "No action is needed if it is empty on all nodes of the cluster."
		return only(f)
	}
	return nil
}

// missingWatermarks reports a missing replication-offset-checkpoint. A broker creates that file when it starts, so a
// directory with other checkpoints once had it.
func missingWatermarks(d *logdir.LogDir, s Subject) []finding.Finding {
	if d.HighWatermarks != nil || d.RecoveryPoints == nil || d.Partial || d.Incomplete || len(d.Partitions) == 0 {
		return nil
	}
	if d.IsGraylogJournal() {
		return nil
	}
	f := raise(finding.WatermarkFileMalformed, note, s.At(d.Path), "replication-offset-checkpoint is missing, so kafsck may not notice records lost from the end of these logs")
	f.Kafka = "Starts with every high watermark at the log start. Consumers see the records again once the in-sync replicas have fetched."
	f.Next = "Add the file if it was left out of the copy."
	return only(f)
}

// zooKeeper reports whether the directory was written by a broker of a ZooKeeper
// cluster: its clean shutdown marker carries no broker epoch.
func zooKeeper(d *logdir.LogDir) bool {
	return d.CleanShutdownAs != nil && d.CleanShutdownAs.HasBrokerEpoch && d.CleanShutdownAs.BrokerEpoch == -1
}

// checkpointFile is one of the four offset checkpoints.
type checkpointFile struct {
	name     string
	code     finding.Code
	severity finding.Severity // when it cannot be parsed
	of       func(*logdir.LogDir) *logdir.CheckpointFile
	// kafka is what happens on an IOException and on an unchecked exception.
	kafka, unchecked string
}

const queuedAsFailed = " The log directory goes offline later in the startup, which stops a broker that has only one."

var checkpointFiles = []checkpointFile{
	{"replication-offset-checkpoint", finding.WatermarkFileMalformed, damage, func(d *logdir.LogDir) *logdir.CheckpointFile { return d.HighWatermarks },
		"Takes the log directory offline when the file is first read.", "Keeps running with the log directory online, but none of its replicas can lead or fetch."},
	{"recovery-point-offset-checkpoint", finding.RecoveryPointFileMalformed, warning, func(d *logdir.LogDir) *logdir.CheckpointFile { return d.RecoveryPoints },
		"Warns and treats all recovery points as 0: an unclean start scans every segment." + queuedAsFailed, "Warns and treats all recovery points as 0: an unclean start scans every segment."},
	{"log-start-offset-checkpoint", finding.LogStartFileMalformed, warning, func(d *logdir.LogDir) *logdir.CheckpointFile { return d.LogStarts },
		"Warns and starts every log at its first segment." + queuedAsFailed, "Warns and starts every log at its first segment."},
	{"cleaner-offset-checkpoint", finding.CleanerFileMalformed, warning, func(d *logdir.LogDir) *logdir.CheckpointFile { return d.CleanerOffsets },
		"Treats it as empty, so every log is compacted again from its start." + queuedAsFailed, "The log cleaner stops with an exception."},
}

func (c *checkpointFile) judge(f *logdir.CheckpointFile, s Subject) []finding.Finding {
	path := f.File.Path
	if m := f.Malformed; m != nil {
		x := raise(c.code, c.severity, s.At(path), fmt.Sprintf("%s cannot be parsed (%s)", c.name, m), badLine(path, m))
		x.Kafka = c.kafka
		if m.Unchecked {
			x.Kafka = c.unchecked
		}
		return only(x)
	}
	if twice := repeated(f.Entries); len(twice) > 0 {
		x := raisef(c.code, warning, s.At(path), "%s lists %s more than once", c.name, words.Partitions(len(twice)))
		x.Count = len(twice)
		for _, t := range firstExamples(twice) {
			x.AddClaim("%s-%d: first %d, then %d; the last value applies", t.topic, t.partition, t.first, t.last)
		}
		x.Kafka = "Accepts the file, and uses the last of the duplicate lines."
		x.ByHand = "Kafka never writes such a file. With the broker stopped, leave only the right line of each partition."
		x.Next = "Kafka never writes such a file, so the value that applies may be wrong. kafsck repair plan writes it with one line per partition."
		return only(x)
	}
	return nil
}

type twice struct {
	topic       string
	partition   int32
	first, last int64
}

// repeated finds partitions with several lines.
func repeated(list []checkpoint.OffsetEntry) (out []twice) {
	sorted := slices.Clone(list)
	slices.SortStableFunc(sorted, func(a, b checkpoint.OffsetEntry) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	for i := 0; i < len(sorted); {
		j := i
		for j+1 < len(sorted) && sorted[j+1].Topic == sorted[i].Topic && sorted[j+1].Partition == sorted[i].Partition {
			j++
		}
		if j > i {
			out = append(out, twice{sorted[i].Topic, sorted[i].Partition, sorted[i].Offset, sorted[j].Offset})
		}
		i = j + 1
	}
	return out
}

type topicPartition struct {
	topic     string
	partition int32
}

// directories are the partitions that have a directory in d, in whatever state.
func directories(d *logdir.LogDir) map[topicPartition]bool {
	m := map[topicPartition]bool{}
	for _, p := range d.Partitions {
		m[topicPartition{p.Topic, p.Partition}] = true
	}
	return m
}

// orphanLines finds checkpoint entries for partitions without a directory. If the partition is on another disk,
// [Broker] reports the cleaner's entry.
func orphanLines(d *logdir.LogDir, s Subject, match Match) []finding.Finding {
	if d.Partial || d.Incomplete {
		return nil
	}
	have := directories(d)
	elsewhere := map[topicPartition]bool{}
	if d.Broker != nil {
		for _, other := range d.Broker.Dirs {
			maps.Copy(elsewhere, directories(other))
		}
	}
	var evidence []finding.Evidence
	var files []string
	n := 0
	for _, c := range checkpointFiles {
		f := c.of(d)
		if f == nil || f.Malformed != nil {
			continue
		}
		for _, e := range f.Entries {
			k := topicPartition{e.Topic, e.Partition}
			if have[k] || !match.takes(e.Topic, e.Partition) || f == d.CleanerOffsets && elsewhere[k] {
				continue
			}
			if n++; n <= maxExamples {
				evidence = append(evidence, finding.About(f.File.Path, ": %s-%d %d", e.Topic, e.Partition, e.Offset))
			}
			files = slices.Compact(append(files, f.File.Path))
		}
	}
	if n == 0 {
		return nil
	}
	f := raise(finding.CheckpointEntryOrphan, note, s.At(files[0]), words.Count(n, "line of a checkpoint file names a partition", "lines of checkpoint files name partitions")+" without a directory here", evidence...)
	f.Count, f.Files = n, files
	return only(f)
}

// foreign reports directories whose names are not those of partitions. LogManager.loadLogs parses every name except
// remote-log-index-cache.
func foreign(d *logdir.LogDir, s Subject) []finding.Finding {
	if d.Bare || d.Partial {
		return nil
	}
	var list []*logdir.File
	for _, f := range d.Unknown {
		if !f.Mode.IsDir() || f.Kind == logdir.KindRemoteIndexCache || f.IsInPlaceOfCheckpoint() {
			continue
		}
		if _, err := logdir.ParseDirName(f.Name); err != nil {
			list = append(list, f)
		}
	}
	if len(list) == 0 {
		return nil
	}
	f := raise(finding.ForeignDirectory, damage, s.At(list[0].Path), words.Count(len(list), "subdirectory of the log directory is not named TOPIC-PARTITION", "subdirectories of the log directory are not named TOPIC-PARTITION"))
	f.Count, f.Files = len(list), paths(list)
	for _, x := range firstExamples(list) {
		f.AddAbout(x.Path, ": %s", x.Why)
	}
	for _, x := range list {
		data, err := d.DataBelow(x.Name)
		if data != "" || err != nil {
			f.Unrepairable = true
			f.At = s.At(x.Path) // the folder that the advice is about
		}
		switch nested := logDirOf(data); {
		case nested != "":
			f.Summary += "; " + nested + " is a log directory itself"
			f.Next = "Point log.dirs, or the mount of the volume, at " + path.Join(cmp.Or(d.HostPath, d.Path), nested) + ", which is a log directory itself, and run kafsck on that. " +
				"Move it out only if it is a backup, because the broker then starts without its topics."
			return only(f)
		case data != "":
			f.Next = "The folder " + x.Name + " holds data of Kafka or ZooKeeper, such as " + data + ", so kafsck does not move it. " +
				"If it is still needed, give it its right name or place. If it is a backup, move it out of the log directory."
		case err != nil: // a repair could keep no backup of it
			f.Next = "This user cannot read " + x.Name + " in the log directory. Remove it with rmdir, which works only if it is empty; otherwise move it out as root. " +
				"The lasting fix is to move the data into a folder below the mount point, and to point log.dirs there."
		}
	}
	return only(f)
}

// logDirOf returns the log directory that a data file below a foreign folder belongs to, or "" if it lies in none.
func logDirOf(file string) string {
	dir := path.Dir(file)
	if path.Base(file) == "meta.properties" {
		return dir
	}
	_, err := logdir.ParseDirName(path.Base(dir))
	if err != nil || path.Base(dir) == "version-2" {
		return ""
	}
	return path.Dir(dir)
}

// quorumState checks the file quorum-state as FileQuorumStateStore.readElectionState does.
func quorumState(p *logdir.Partition, s Subject) []finding.Finding {
	q := p.QuorumState
	if q == nil || q.Malformed == nil {
		return nil
	}
	f := raise(finding.QuorumState, damage, s.At(p.QuorumStateFile.Path), fmt.Sprintf("quorum-state cannot be parsed (%s)", q.Malformed),
		badLine(p.QuorumStateFile.Path, q.Malformed))
	f.Kafka = "Aborts the start of the node."
	f.Unrepairable = true // unless the metadata show that no other node votes
	return only(f)
}

// StaleQuorumState reports a quorum-state that is older than raftEpoch, the epoch of the metadata log's newest batch.
// KafkaRaftClient.initialize then uses the log's epoch.
func StaleQuorumState(p *logdir.Partition, name string, raftEpoch int32) []finding.Finding {
	q := p.QuorumState
	if q == nil || q.Malformed != nil || q.LeaderEpoch >= raftEpoch {
		return nil
	}
	f := raise(finding.QuorumState, warning, onBroker(name, p.QuorumStateFile.Path), fmt.Sprintf("quorum-state has epoch %d, but the metadata log has epoch %d", q.LeaderEpoch, raftEpoch),
		mismatch(p.QuorumStateFile.Path, fmt.Sprintf("epoch %d or above", raftEpoch), fmt.Sprint(q.LeaderEpoch)))
	f.Kafka = "Logs a warning and uses the log's epoch; the node's vote in that epoch is forgotten."
	return only(f)
}
