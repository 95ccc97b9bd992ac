package dump

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/internaltopic"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/dumprecord"
)

// Kind is a kind of file that dump decodes, and the value of --as.
type Kind string

// The kinds of files. A text file's kind is its file name.
const (
	kindNone              Kind = ""
	kindLog               Kind = "log"
	kindMetadata          Kind = dumprecord.MetadataKind
	kindGroups            Kind = "consumer-offsets"
	kindTransactions      Kind = "transaction-state"
	kindShareGroups       Kind = "share-group-state"
	kindRemoteLog         Kind = "remote-log-metadata"
	kindIndex             Kind = "index"
	kindTimeIndex         Kind = "timeindex"
	kindTxnIndex          Kind = "txnindex"
	kindSnapshot          Kind = "snapshot"
	kindEpochs            Kind = "leader-epoch-checkpoint"
	kindWatermarks        Kind = "replication-offset-checkpoint"
	kindRecovery          Kind = "recovery-point-offset-checkpoint"
	kindLogStarts         Kind = "log-start-offset-checkpoint"
	kindCleaner           Kind = "cleaner-offset-checkpoint"
	kindPartition         Kind = "partition.metadata"
	kindProperties        Kind = "meta.properties"
	kindQuorum            Kind = "quorum-state"
	kindCleanShutdown     Kind = ".kafka_cleanshutdown"
	kindZooKeeperLog      Kind = "zookeeper-log"
	kindZooKeeperSnapshot Kind = "zookeeper-snapshot"
	kindOther             Kind = "other" // recognised but not decoded; --as does not accept it
)

// Kinds lists the values that --as accepts.
var Kinds = []Kind{
	kindLog, kindMetadata, kindGroups, kindTransactions, kindShareGroups, kindRemoteLog,
	kindIndex, kindTimeIndex, kindTxnIndex, kindSnapshot,
	kindEpochs, kindWatermarks, kindRecovery, kindLogStarts, kindCleaner, kindPartition, kindProperties, kindQuorum, kindCleanShutdown,
	kindZooKeeperLog, kindZooKeeperSnapshot,
}

// kindOf maps the kinds that package logdir recognises to those of dump.
var kindOf = map[logdir.Kind]Kind{
	logdir.KindLog:               kindLog,
	logdir.KindIndex:             kindIndex,
	logdir.KindTimeIndex:         kindTimeIndex,
	logdir.KindTxnIndex:          kindTxnIndex,
	logdir.KindProducerSnapshot:  kindSnapshot,
	logdir.KindMetadataSnapshot:  kindMetadata,
	logdir.KindBootstrap:         kindMetadata,
	logdir.KindEpochs:            kindEpochs,
	logdir.KindHighWatermarks:    kindWatermarks,
	logdir.KindRecoveryPoints:    kindRecovery,
	logdir.KindLogStarts:         kindLogStarts,
	logdir.KindCleanerOffsets:    kindCleaner,
	logdir.KindPartitionMetadata: kindPartition,
	logdir.KindMetaProperties:    kindProperties,
	logdir.KindQuorumState:       kindQuorum,
	logdir.KindCleanShutdown:     kindCleanShutdown,
	logdir.KindLock:              kindOther,
}

// otherFiles describes the files that are recognised but not decoded.
var otherFiles = map[string]string{
	".lock": "A broker locks this file while it uses the log directory. The file is always empty. Its presence does not mean that a broker is running.",
	"remote_log_snapshot": "Tiered storage caches this partition's records from __remote_log_metadata in this file. " +
		"kafsck does not decode the file; dump that topic instead.",
	"_rlmm_committed_offsets": "Tiered storage records in this file how far it has read each partition of __remote_log_metadata. " +
		"It is plain text: a version, then a \"partition offset\" line for each partition. kafsck does not decode it.",
}

// kindOfFile returns the kind of a file by its name, or kindNone. Unlike a broker it accepts logs and indexes
// without a base offset in their name, and unfinished .tmp files.
func kindOfFile(f *logdir.File) Kind {
	if k, known := kindOf[f.Kind]; known {
		return k
	}
	if otherFiles[f.Name] != "" {
		return kindOther
	}
	name, unfinished := strings.CutSuffix(f.Name, ".tmp")
	if f.Kind == logdir.KindTemporary {
		if strings.HasSuffix(name, ".checkpoint.part") {
			return kindMetadata
		}
		if slices.Contains(Kinds, Kind(name)) {
			return Kind(name)
		}
	}
	if f.Kind == logdir.KindBadSegmentName || f.Kind == logdir.KindOther {
		// An index that was only partly fetched from remote storage also ends in .tmp.
		suffix := logdir.SuffixOf(f.Name)
		switch k := Kind(strings.TrimPrefix(path.Ext(strings.TrimSuffix(name, suffix.String())), ".")); k {
		case kindLog, kindSnapshot:
			if !unfinished {
				return k
			}
		case kindIndex, kindTimeIndex, kindTxnIndex:
			return k
		case "leader_epoch_checkpoint": // the extension that remote stores such as LocalTieredStorage use
			return kindEpochs
		}
	}
	return zooKeeperKind(f.Name)
}

// baseOffsetOf returns the base offset in a file's name, or -1 if there is none. In the files of
// remote segments an id follows the offset: 87_RMXhx-XGQ3CNI5QN_kgzgQ.index in
// remote-log-index-cache, and 00000000000000000087-RMXhx-XGQ3CNI5QN_kgzgQ.log in a remote store.
func baseOffsetOf(f *logdir.File) int64 {
	if f.BaseOffset >= 0 {
		return f.BaseOffset
	}
	end := strings.IndexFunc(f.Name, func(r rune) bool { return r < '0' || r > '9' })
	if end <= 0 || !strings.ContainsRune("._-", rune(f.Name[end])) {
		return -1
	}
	base, err := strconv.ParseInt(f.Name[:end], 10, 64)
	if err != nil {
		return -1
	}
	return base
}

// topicDecoders maps each kind of log that belongs to an internal topic to that topic.
var topicDecoders = map[Kind]internaltopic.Topic{
	kindGroups:       internaltopic.ConsumerOffsets,
	kindTransactions: internaltopic.TransactionState,
	kindShareGroups:  internaltopic.ShareGroupState,
	kindRemoteLog:    internaltopic.RemoteLogMetadata,
}

// decoderOf returns the kind of an internal topic's log, or kindNone for a user topic.
func decoderOf(topic string) Kind {
	t, ok := internaltopic.TopicOf(topic)
	if !ok {
		return kindNone
	}
	return Kind(t.Kind())
}

// isLog reports whether files of this kind consist of record batches.
func (k Kind) isLog() bool {
	_, internal := topicDecoders[k]
	return internal || k == kindLog || k == kindMetadata
}

// isIndex reports whether the kind is an index or a producer snapshot. Kafka can rebuild both from
// the .log file.
func (k Kind) isIndex() bool {
	return k == kindIndex || k == kindTimeIndex || k == kindTxnIndex || k == kindSnapshot
}

func (k *Kind) String() string { return string(*k) }
func (k *Kind) Type() string   { return "kind" }

func (k *Kind) Set(s string) error {
	if *k = Kind(parse.Word(s)); slices.Contains(Kinds, *k) {
		return nil
	}
	return fmt.Errorf("want one of %s", words.Join(Kinds, ", "))
}

// KnownFiles returns the help text that lists the files that dump can decode.
func KnownFiles() string {
	return `dump decodes .log segments, .index, .timeindex, .txnindex and .snapshot files (.deleted,
.swap and .cleaned too, and those of a remote tier), *.checkpoint snapshots of the
metadata, leader-epoch-checkpoint, the four *-offset-checkpoint files, partition.metadata,
meta.properties, quorum-state, .kafka_cleanshutdown, and ZooKeeper's log.* and snapshot.*
files. Use --as KIND for a FILE that has been renamed.`
}
