package clusterstate

import (
	"math"
	"strconv"
	"strings"

	"kafsck/format/serverprops"
	"kafsck/internal/lazy"
)

// Names of the settings that kafsck's rules use. TopicConfig.Get also accepts the other names in definitions.
const (
	CleanupPolicy        = "cleanup.policy"
	RetentionMs          = "retention.ms"
	RetentionBytes       = "retention.bytes"
	LocalRetentionMs     = "local.retention.ms"
	LocalRetentionBytes  = "local.retention.bytes"
	SegmentMs            = "segment.ms"
	SegmentBytes         = "segment.bytes"
	InternalSegmentBytes = "internal.segment.bytes"
	DeleteRetentionMs    = "delete.retention.ms"
	MinCompactionLagMs   = "min.compaction.lag.ms"
	MaxCompactionLagMs   = "max.compaction.lag.ms"
	MinCleanableRatio    = "min.cleanable.dirty.ratio"
	RemoteStorageEnable  = "remote.storage.enable"
	RemoteLogCopyDisable = "remote.log.copy.disable"
	RemoteCopyLagMs      = "remote.copy.lag.ms"
	RemoteCopyLagBytes   = "remote.copy.lag.bytes"
	FileDeleteDelayMs    = "file.delete.delay.ms"
	MinISR               = "min.insync.replicas"
	UncleanElection      = "unclean.leader.election.enable"
)

// valueType is the syntax of a setting's value.
type valueType uint8

const (
	text    valueType = iota
	integer           // a whole number
	limit             // a whole number, where any negative number means no limit
	ratio             // a number from 0 to 1
	boolean
	policies // a list of "delete" and "compact", which may be empty
	replicas // "*", or a list of PARTITION:BROKER
	release  // a Kafka release, with or without a suffix such as -IV1
)

// syntax describes the values of each type.
var syntax = map[valueType]string{integer: "a whole number", limit: "a whole number, or -1 for no limit",
	ratio: "a number from 0 to 1", boolean: "true or false", policies: "delete, compact or both", replicas: "* or a list of PARTITION:BROKER",
	release: "a Kafka release"}

// definition describes one setting.
type definition struct {
	valueType    valueType
	defaultValue string
	// brokerKeys are the broker settings that supply the value if the topic does not set it.
	// The first one that is set wins.
	brokerKeys []string
	// brokerOnly marks a setting that a topic cannot have. Its name is its only broker key.
	brokerOnly bool
	rule
}

const (
	oneDayMs  = "86400000"
	oneWeekMs = "604800000"
	maxLong   = "9223372036854775807"
	// sameAsRetention is the value of a local retention limit that means "use the total limit".
	sameAsRetention = "-2"
)

func topicSetting(t valueType, defaultValue string, brokerKeys ...string) definition {
	return definition{valueType: t, defaultValue: defaultValue, brokerKeys: brokerKeys}.atLeast(math.MinInt64)
}

func brokerSetting(t valueType, defaultValue string) definition {
	return definition{valueType: t, defaultValue: defaultValue, brokerOnly: true}.atLeast(math.MinInt64)
}

// definitions follows Kafka's ServerTopicConfigSynonyms, LogConfig, ServerLogConfigs and CleanerConfig. It has every
// topic setting of Kafka 2.4 to 4.4.
var definitions = map[string]definition{
	// Retention.
	CleanupPolicy:                     topicSetting(policies, "delete", "log.cleanup.policy"),
	RetentionMs:                       topicSetting(limit, oneWeekMs, "log.retention.ms", "log.retention.minutes", "log.retention.hours").atLeast(-1),
	RetentionBytes:                    topicSetting(limit, "-1", "log.retention.bytes"),
	FileDeleteDelayMs:                 topicSetting(integer, "60000", "log.segment.delete.delay.ms").atLeast(0),
	"message.timestamp.type":          topicSetting(text, "CreateTime", "log.message.timestamp.type").oneOf("CreateTime", "LogAppendTime"),
	"log.retention.check.interval.ms": brokerSetting(integer, "300000").atLeast(1),
	"log.initial.task.delay.ms":       brokerSetting(integer, "30000").atLeast(0),

	// Rolling of segments.
	SegmentMs:              topicSetting(integer, oneWeekMs, "log.roll.ms", "log.roll.hours").atLeast(1),
	SegmentBytes:           topicSetting(integer, "1073741824", "log.segment.bytes").intAtLeast(14).raised(4, 1, 1<<20).raisedForBrokers(4, 0),
	"segment.jitter.ms":    topicSetting(integer, "0", "log.roll.jitter.ms", "log.roll.jitter.hours").atLeast(0),
	"segment.index.bytes":  topicSetting(integer, "10485760", "log.index.size.max.bytes").intAtLeast(0).raised(3, 3, 4).raisedForBrokers(0, 8),
	"index.interval.bytes": topicSetting(integer, "4096", "log.index.interval.bytes").intAtLeast(0),
	"preallocate":          topicSetting(boolean, "false", "log.preallocate"),

	// The log cleaner.
	DeleteRetentionMs:                topicSetting(integer, oneDayMs, "log.cleaner.delete.retention.ms").atLeast(0),
	MinCompactionLagMs:               topicSetting(integer, "0", "log.cleaner.min.compaction.lag.ms").atLeast(0),
	MaxCompactionLagMs:               topicSetting(integer, maxLong, "log.cleaner.max.compaction.lag.ms").atLeast(1),
	MinCleanableRatio:                topicSetting(ratio, "0.5", "log.cleaner.min.cleanable.ratio"),
	"log.cleaner.enable":             brokerSetting(boolean, "true"),
	"log.cleaner.threads":            brokerSetting(integer, "1").intAtLeast(0),
	"log.cleaner.backoff.ms":         brokerSetting(integer, "15000").atLeast(0),
	"log.cleaner.dedupe.buffer.size": brokerSetting(integer, "134217728"),

	// Tiered storage.
	RemoteStorageEnable:                topicSetting(boolean, "false").added(3, 0),
	RemoteLogCopyDisable:               topicSetting(boolean, "false").added(3, 9),
	"remote.log.delete.on.disable":     topicSetting(boolean, "false").added(3, 9),
	LocalRetentionMs:                   topicSetting(integer, sameAsRetention, "log.local.retention.ms").atLeast(-2).added(3, 0),
	LocalRetentionBytes:                topicSetting(integer, sameAsRetention, "log.local.retention.bytes").atLeast(-2).added(3, 0),
	RemoteCopyLagMs:                    topicSetting(integer, "0", "log.remote.copy.lag.ms").atLeast(-1).added(4, 4),
	RemoteCopyLagBytes:                 topicSetting(integer, "-1", "log.remote.copy.lag.bytes").atLeast(-1).added(4, 4),
	"remote.log.storage.system.enable": brokerSetting(boolean, "false"),

	// Replication and writes.
	MinISR:                       topicSetting(integer, "1", MinISR).intAtLeast(1),
	UncleanElection:              topicSetting(boolean, "false", UncleanElection),
	"max.message.bytes":          topicSetting(integer, "1048588", "message.max.bytes").intAtLeast(0),
	"compression.type":           topicSetting(text, "producer", "compression.type").oneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
	"flush.messages":             topicSetting(integer, maxLong, "log.flush.interval.messages").atLeast(0).raised(3, 3, 1).raisedForBrokers(0, 8),
	"flush.ms":                   topicSetting(integer, maxLong, "log.flush.interval.ms", "log.flush.scheduler.interval.ms").atLeast(0),
	"transaction.max.timeout.ms": brokerSetting(integer, "900000").intAtLeast(1),

	// Timing has the defaults of these.
	serverprops.Session:               brokerSetting(integer, ""),
	serverprops.ZooKeeperSession:      brokerSetting(integer, ""),
	serverprops.FollowerLag:           brokerSetting(integer, ""),
	serverprops.WatermarkInterval:     brokerSetting(integer, ""),
	serverprops.LogStartInterval:      brokerSetting(integer, ""),
	serverprops.RecoveryPointInterval: brokerSetting(integer, ""),

	// These are only validated, so they need neither a default nor their broker keys.
	"compression.gzip.level":                  topicSetting(integer, "").between(-1, 9).butNotZero().added(3, 8),
	"compression.lz4.level":                   topicSetting(integer, "").between(1, 17).added(3, 8),
	"compression.zstd.level":                  topicSetting(integer, "").between(-131072, 22).added(3, 8),
	"errors.deadletterqueue.group.enable":     topicSetting(boolean, "").added(4, 4),
	"follower.replication.throttled.replicas": topicSetting(replicas, ""),
	"leader.replication.throttled.replicas":   topicSetting(replicas, ""),
	InternalSegmentBytes:                      topicSetting(integer, "").intAtLeast(math.MinInt32).added(4, 1),
	maxDecompressedBytes:                      topicSetting(integer, "").between(1, math.MaxInt32-8).added(4, 4),
	"message.downconversion.enable":           topicSetting(boolean, "").removed(4, 0),
	"message.format.version":                  topicSetting(release, "").removed(4, 0),
	"message.timestamp.after.max.ms":          topicSetting(integer, "").atLeast(0).added(3, 6),
	"message.timestamp.before.max.ms":         topicSetting(integer, "").atLeast(0).added(3, 6),
	"message.timestamp.difference.max.ms":     topicSetting(integer, "").atLeast(0).removed(4, 0),
}

const maxDecompressedBytes = "max.decompressed.message.bytes"

// totalLimits maps each local retention limit to the limit that replaces it when it is sameAsRetention.
var totalLimits = map[string]string{LocalRetentionMs: RetentionMs, LocalRetentionBytes: RetentionBytes}

// internalTopicSettings are the topic settings with which Kafka creates its own topics. They are
// assumed when the cluster state is missing.
var internalTopicSettings = map[string]map[string]string{
	"__consumer_offsets":    {CleanupPolicy: "compact", SegmentBytes: "104857600"},
	"__transaction_state":   {CleanupPolicy: "compact", SegmentBytes: "104857600"},
	"__share_group_state":   {CleanupPolicy: "delete", RetentionMs: "-1", SegmentBytes: "104857600"},
	"__remote_log_metadata": {CleanupPolicy: "delete", RetentionMs: "-1"},
}

// definitionOf treats a name that is not in the table as a broker setting without a default.
func definitionOf(name string) definition {
	def, known := definitions[name]
	if !known || def.brokerOnly {
		def.brokerOnly, def.brokerKeys = true, []string{name}
	}
	return def
}

var replicaList = lazy.Regexp(`^(\*|(\d+:\d+)?(\s*,\s*(\d+:\d+)?)*)$`)

// releaseName matches what ApiVersion and MetadataVersion accept. They ignore everything after the first two numbers,
// or after the first three for releases before 1.0.
var releaseName = lazy.Regexp(`^(0\.\d+\.\d+|[1-9]\.\d+)(-IV\d)?(\..*)?$`)

// parse checks the value that was set under a key, and converts it to the unit of the setting.
func (d definition) parse(key, raw string) (value string, ok bool) {
	value = strings.TrimSpace(raw)
	switch d.valueType {
	case integer, limit:
		n, err := strconv.ParseInt(value, 10, 64)
		if n < 0 && d.valueType == limit {
			return "-1", err == nil
		}
		return strconv.FormatInt(toMilliseconds(key, n), 10), err == nil
	case ratio:
		value = strings.TrimRight(value, "dDfF") // Java accepts a type suffix, as in 0.5d
		f, err := strconv.ParseFloat(value, 64)
		return value, err == nil && f >= 0 && f <= 1
	case boolean:
		value = strings.ToLower(value)
		return value, value == "true" || value == "false"
	case replicas:
		return value, replicaList().MatchString(value)
	case release:
		return releaseName().ReplaceAllString(value, "$1"), releaseName().MatchString(value)
	case policies:
		for policy := range strings.SplitSeq(value, ",") {
			if policy = strings.TrimSpace(policy); value != "" && policy != "delete" && policy != "compact" {
				return "", false
			}
		}
	}
	return value, true
}

// toMilliseconds converts the value of a key that ends in .minutes or .hours. Other values are unchanged.
func toMilliseconds(key string, n int64) int64 {
	factor := int64(1)
	switch {
	case strings.HasSuffix(key, ".minutes"):
		factor = 60_000
	case strings.HasSuffix(key, ".hours"):
		factor = 3_600_000
	}
	if n > math.MaxInt64/factor {
		return math.MaxInt64
	}
	return n * factor
}
