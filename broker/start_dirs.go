package broker

import (
	"fmt"
	"path"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// dir reads what a broker reads of a log directory before its partitions: the marker of a clean
// shutdown and the checkpoint files (LogManager.loadLogs).
func (s *starter) dir(ld *logdir.LogDir) *StartedDir {
	d := &StartedDir{LogDir: ld, Outcome: OK, Clean: ld.CleanShutdown, Marker: ld.CleanShutdown, Reached: true}
	if s.Clean != nil {
		d.Clean = *s.Clean
	}
	s.checkpoint(d, ld.RecoveryPoints, "every recovery point counts as 0, so an unclean start recovers every segment")
	s.checkpoint(d, ld.LogStarts, "every log starts at its first segment, so records below a log start offset come back")
	return d
}

// checkpoint judges a checkpoint file whose failure the load survives: the lines count as absent. An
// IOException takes the log directory offline all the same, since the reader has reported it
// (CheckpointFileWithFailureHandler.read); an unchecked exception is only a warning.
func (s *starter) checkpoint(d *StartedDir, f *logdir.CheckpointFile, means string) {
	if f == nil || f.Malformed == nil {
		return
	}
	d.Ignored = append(d.Ignored, fmt.Sprintf("%s is malformed (%s): %s", f.File.Name, f.Malformed, means))
	if s.ioError(f.Malformed) {
		d.failed = true
		d.offline(f.File.Path, "%s is malformed: %s", f.File.Name, f.Malformed)
	}
}

// highWatermarks judges replication-offset-checkpoint, which is read when the first partition of the
// directory becomes leader or follower, and then fails every one of them (LazyOffsetCheckpoints).
// Only an IOException also reports the directory as failed.
func (s *starter) highWatermarks(d *StartedDir) {
	f := d.LogDir.HighWatermarks
	if f == nil || f.Malformed == nil || s.Outcome == BrokerAborts {
		return
	}
	const effect = "%s is malformed, so no replica in this directory can become leader or follower%s: %s"
	switch {
	case !slices.ContainsFunc(d.Partitions, needsHighWatermark):
	case s.ioError(f.Malformed):
		d.offline(f.File.Path, effect, f.File.Name, "", f.Malformed)
	default:
		d.unserved(f.File.Path, effect, f.File.Name, keepsRunning, f.Malformed)
	}
}

func needsHighWatermark(sp *StartedPartition) bool {
	isLoaded := sp.Loaded != nil && (sp.Loaded.Outcome == OK || sp.Loaded.isUnreported)
	loads := sp.Err != nil || isLoaded // a replica that was not read fails in one way or the other
	return loads && (sp.Partition.State == logdir.Live || sp.Partition.State == logdir.Future)
}

// cleanerOffsets judges cleaner-offset-checkpoint, which the cleaner reads as soon as it runs, even
// if no topic is compacted (LogCleanerManager.allCleanerCheckpoints).
func (s *starter) cleanerOffsets(d *StartedDir) {
	if f := d.LogDir.CleanerOffsets; f != nil && f.Malformed != nil && s.ioError(f.Malformed) && s.Outcome != BrokerAborts {
		d.offline(f.File.Path, "%s is malformed: %s", f.File.Name, f.Malformed)
	}
}

// ioError reports whether Kafka throws an IOException over a malformed checkpoint file. Until 3.0 it
// also did over a number that does not parse.
func (s *starter) ioError(m *checkpoint.Malformed) bool {
	return !m.Unchecked || s.StartOptions.Version.Before(3, 1)
}

// names looks for directories that are no partition's. A broker refuses to start with one; what lies
// beside it is not loaded then (LogManager.loadLogs, LocalLog.parseTopicPartitionName).
func (s *starter) names() {
	for _, d := range s.Dirs {
		if s.BeforeLogs {
			d.Reached = false
		}
		logDir := d.LogDir
		if logDir.Partial || logDir.Bare && !wholeDir(logDir) || refusedMeta(logDir) {
			continue
		}
		check := func(shown, name string) {
			if _, err := logdir.ParseDirName(name); err != nil {
				d.Reached = false
				s.abort(shown, "this directory is not named TOPIC-PARTITION (KafkaException: %s)", err)
			}
		}
		for _, f := range logDir.Unknown {
			if f.Mode.IsDir() && f.Kind != logdir.KindRemoteIndexCache && f.Name != remoteIndexCache {
				check(f.Path, f.Name)
			}
		}
		for _, p := range logDir.Partitions {
			check(p.Dir, baseName(p))
		}
	}
}

// remoteIndexCache is the one directory beside the partitions that a broker skips
// (RemoteIndexCache.DIR_NAME).
const remoteIndexCache = "remote-log-index-cache"

// wholeDir reports whether a log directory without meta.properties and checkpoint files was given as
// a folder, not as a partition directory.
func wholeDir(ld *logdir.LogDir) bool {
	for _, p := range ld.Partitions {
		if path.Dir(p.Root) != ld.Root {
			return false
		}
	}
	return true
}

// strays names the directories that a broker renames to -stray: those that its metadata do not give
// it. Since 3.8 that includes those without a topic id (LogManager.isStrayReplica); Load has said so
// already.
func (s *starter) strays() {
	version := &s.StartOptions.Version
	if version.Before(3, 0) || s.ZooKeeper {
		return
	}
	for _, d := range s.Dirs {
		for _, sp := range d.Partitions {
			loaded := sp.Loaded
			if loaded == nil || loaded.Outcome != OK && loaded.Outcome != BecomesStray {
				continue
			}
			if st := sp.Partition.State; st == logdir.Stray || st == logdir.Delete {
				continue
			}
			switch why := s.member(sp); {
			case loaded.Outcome == BecomesStray:
				sp.Stray = "it has no partition.metadata, and so no topic id"
			case why == "":
			case version.DeletesStrays():
				loaded.Outcome, sp.Stray = DirAsDeletion, why
				if !version.Before(3, 6) {
					sp.Unsure = "Kafka 3.6.0 deletes such a directory; 3.6.1 and later rename it to -stray"
				}
			default:
				loaded.Outcome, sp.Stray = BecomesStray, why
				loaded.Actions = append(loaded.Actions, Action{Action: ActRenameStray, File: ".", Why: why})
			}
		}
	}
}

// member asks the metadata about a directory: "" when it may stay.
func (s *starter) member(sp *StartedPartition) string {
	if s.Membership == nil {
		return ""
	}
	switch s.Membership(sp.Partition) {
	case TopicGone:
		return "no topic in the cluster metadata has its topic id"
	case Unassigned:
		return "the cluster metadata does not assign this partition to this broker"
	}
	return ""
}

// duplicates looks for two directories of one partition that both stay live. The second one to be
// loaded ends the start (LogManager.loadLog: Duplicate log directories).
func (s *starter) duplicates() {
	if s.BeforeLogs {
		return
	}
	type key struct {
		topic  string
		number int32
		future bool
	}
	seen := map[key]*logdir.Partition{}
	for _, d := range s.Dirs {
		if !d.Reached {
			continue
		}
		for _, sp := range d.Partitions {
			n, ok := dirName(sp.Partition)
			if !ok || n.State != logdir.Live && n.State != logdir.Future || sp.Loaded == nil || sp.Loaded.Outcome != OK || s.member(sp) != "" {
				continue
			}
			k := key{n.Topic, n.Partition, n.State == logdir.Future}
			if other := seen[k]; other != nil {
				s.abort(sp.Partition.Dir, "%s is a second directory for the same partition (IllegalStateException: Duplicate log directories found)", other.Dir)
				continue
			}
			seen[k] = sp.Partition
		}
	}
}

// settle gives every partition the outcome that it meets in the end.
func (s *starter) settle() {
	out := s.Started
	for _, d := range out.Dirs {
		for _, sp := range d.Partitions {
			if sp.Err != nil {
				s.fail(sp.Partition.Dir, sp.Err)
				continue
			}
			switch sp.Loaded.Outcome {
			case BrokerAborts:
				if d.Reached && !out.BeforeLogs {
					s.abort(sp.Partition.Dir, "%s", sp.Loaded.Why)
				}
			case DirOffline:
				switch {
				case !d.Reached || out.BeforeLogs:
				case sp.Loaded.isUnreported:
					d.unserved(sp.Partition.Dir, "%s", sp.Loaded.Why)
				default:
					d.offline(sp.Partition.Dir, "%s", sp.Loaded.Why)
				}
			}
		}
		s.refusals(d)
		if d.Metadata != nil && d.Metadata.Err != nil {
			s.fail(d.Metadata.Partition.Dir, d.Metadata.Err)
		}
	}
	for _, d := range out.Dirs {
		s.highWatermarks(d)
		s.cleanerOffsets(d)
	}
	failed, hasFailed := lists.Find(out.Dirs, (*StartedDir).isReportedOffline)
	if !hasFailed {
		failed, hasFailed = lists.Find(out.Dirs, func(d *StartedDir) bool { return d.Outcome != OK })
	}
	if hasFailed && out.Outcome == OK {
		out.Outcome, out.Where, out.Why = DirOffline, failed.Where, failed.Why
	}
	for _, d := range out.Dirs {
		for _, sp := range d.Partitions {
			switch {
			case out.Outcome == BrokerAborts:
				sp.Outcome, sp.Why = BrokerAborts, sentence(out.Where, out.Why)
			case d.Outcome == DirOffline:
				sp.Outcome, sp.Why = DirOffline, sentence(d.Where, d.Why)
			case sp.Loaded != nil:
				sp.Outcome, sp.Why = sp.Loaded.Outcome, sp.Loaded.Why
				if sp.Partition.State == logdir.Stray && sp.Outcome == OK {
					sp.Outcome = BecomesStray
				}
			}
		}
	}
}

// refusals looks for loads that a failed log directory makes fail in another way. A malformed
// checkpoint file, epoch file or partition.metadata is reported at once, and from then on renaming a
// directory there and looking up the start of an open transaction throw an exception that is no
// IOException, so that the broker aborts (LocalLog.maybeHandleIOException: The log dir is already
// offline; UnifiedLog.maybeIncrementFirstUnstableOffset).
func (s *starter) refusals(d *StartedDir) {
	if !d.Reached || s.BeforeLogs {
		return
	}
	var reporting []*StartedPartition
	for _, sp := range d.Partitions {
		if sp.Loaded != nil && sp.Loaded.Outcome == DirOffline && reportsAtOnce(sp.Partition) {
			reporting = append(reporting, sp)
		}
	}
	for _, sp := range d.Partitions {
		why := ""
		switch {
		case sp.Loaded == nil:
			continue
		case sp.Loaded.Outcome == BecomesStray && sp.Partition.State != logdir.Stray:
			why = "it would be renamed to -stray"
		// Kafka looks that up before it reads partition.metadata, on which the load may fail too.
		case sp.readsUnstable && slices.Contains([]Outcome{OK, BecomesStray, DirOffline}, sp.Loaded.Outcome):
			why = "Kafka has to look up the first record of an unfinished transaction in it"
		default:
			continue
		}
		reported, isReported := lists.Find(reporting, func(other *StartedPartition) bool { return other != sp })
		switch {
		case d.failed:
			s.abort(sp.Partition.Dir, "%s, but a bad checkpoint file has already taken its log directory offline (KafkaStorageException: The log dir is already offline)", why)
		case isReported:
			s.Order = fmt.Sprintf("the broker aborts if it loads %s after %s: %s, but the log directory is offline by then (KafkaStorageException: The log dir is already offline)", sp.Partition.Dir, reported.Partition.Dir, why)
		}
	}
}

// reportsAtOnce reports whether a partition fails over a small file whose reader tells the broker.
func reportsAtOnce(p *logdir.Partition) bool {
	return p.Epochs != nil && p.Epochs.Malformed != nil || p.Meta != nil && p.Meta.Malformed != nil
}

// sentence joins where and why.
func sentence(where, why string) string {
	if where == "" {
		return why
	}
	return where + ": " + why
}

// Reason is Why with the path that it is about.
func (s *Started) Reason() string { return sentence(s.Where, s.Why) }

// Stops reports whether the node does not stay up: its start aborts, or it loses its last log
// directory or, since 3.7, the one with the metadata log (ReplicaManager.handleLogDirFailure).
func (s *Started) Stops() bool {
	return s.Outcome == BrokerAborts || s.LastDir() ||
		!s.Version.Before(3, 7) && slices.ContainsFunc(s.Dirs, func(d *StartedDir) bool { return d.isReportedOffline() && d.Metadata != nil })
}

// LastDir reports whether no log directory stays in service: then the broker stops although nothing
// aborted its start.
func (s *Started) LastDir() bool {
	for _, d := range s.Dirs {
		if !d.isReportedOffline() {
			return false
		}
	}
	return len(s.Dirs) > 0 && s.Outcome != BrokerAborts
}
