package main

// setting says how the tests cover a topic setting of Kafka. It has either values or a reason.
type setting struct {
	name string
	// values are drawn for a new topic, with a chance of percent, and again during its history.
	values  []string
	percent int
	// reason says why the setting cannot change an answer about a loss, a divergence or an epoch checkpoint.
	reason string
}

const (
	refusesBatches = "It only makes the leader refuse a batch, which then is in no log and has no acknowledgement."
	timesCleaner   = "It only decides when the cleaner runs, and up to which segment. The histories run it at any moment, on each replica alone."
	timesUploads   = "It only delays uploads. The histories upload at any moment, or never."
	slowsFollowers = "It only slows a follower. The histories have followers that lag, and that fetch a few batches at a time."
)

// settings has every name of LogConfig.configNames(). Kafka's own validation drops a drawn combination that a broker would refuse.
var settings = []setting{
	{name: "cleanup.policy", percent: 40, values: []string{"compact", "compact", "compact,delete", "delete", ""}},
	{name: "compression.gzip.level", percent: 5, values: []string{"1", "9"}},
	{name: "compression.lz4.level", percent: 5, values: []string{"1", "17"}},
	{name: "compression.type", percent: 25, values: []string{"producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"}},
	{name: "compression.zstd.level", percent: 5, values: []string{"-5", "4"}},
	{name: "delete.retention.ms", percent: 20, values: []string{"0", "20000"}},
	{name: "errors.deadletterqueue.group.enable", reason: "It only lets share groups write to the topic, as any producer does."},
	{name: "file.delete.delay.ms", percent: 50, values: []string{"0", "10000"}},
	{name: "flush.messages", percent: 8, values: []string{"1", "20"}},
	{name: "flush.ms", reason: "It only flushes the log and raises its recovery point, as the drawn flush.messages does."},
	{name: "follower.replication.throttled.replicas", reason: slowsFollowers},
	{name: "index.interval.bytes", percent: 70, values: []string{"100", "256"}},
	{name: "internal.segment.bytes", percent: 100, values: []string{"512", "1024", "2048", "8192"}},
	{name: "leader.replication.throttled.replicas", reason: slowsFollowers},
	{name: "local.retention.bytes", percent: 60, values: []string{"1", "1000"}},
	{name: "local.retention.ms", percent: 30, values: []string{"1000", "20000"}},
	{name: "max.compaction.lag.ms", percent: 5, values: []string{"20000"}},
	{name: "max.decompressed.message.bytes", reason: refusesBatches},
	{name: "max.message.bytes", reason: refusesBatches},
	{name: "message.timestamp.after.max.ms", reason: refusesBatches},
	{name: "message.timestamp.before.max.ms", reason: refusesBatches},
	{name: "message.timestamp.type", percent: 25, values: []string{"LogAppendTime", "LogAppendTime", "CreateTime"}},
	{name: "min.cleanable.dirty.ratio", reason: timesCleaner},
	{name: "min.compaction.lag.ms", reason: timesCleaner},
	{name: "min.insync.replicas", percent: 60, values: []string{"1", "2", "2", "2", "3"}},
	{name: "preallocate", percent: 20, values: []string{"true", "true", "false"}},
	{name: "remote.copy.lag.bytes", reason: timesUploads},
	{name: "remote.copy.lag.ms", reason: timesUploads},
	{name: "remote.log.copy.disable", values: []string{"true local.retention.ms=-2 local.retention.bytes=-2", "false"}},
	{name: "remote.log.delete.on.disable", reason: "It only lets an operator delete the remote segments and raise the log start to the first local one, as the event delete-records can."},
	{name: "remote.storage.enable", values: []string{"true"}},
	{name: "retention.bytes", percent: 25, values: []string{"1500", "4000", "-1"}},
	{name: "retention.ms", percent: 25, values: []string{"30000", "120000", "-1"}},
	{name: "segment.bytes", reason: "The drawn internal.segment.bytes takes its place, without its minimum of 1 MiB."},
	{name: "segment.index.bytes", percent: 15, values: []string{"1536", "4096"}},
	{name: "segment.jitter.ms", reason: "It only makes replicas roll at different offsets, as they do here after a lag. Kafka draws it without a seed."},
	{name: "segment.ms", percent: 15, values: []string{"10000", "60000"}},
	{name: "unclean.leader.election.enable", percent: 25, values: []string{"true", "true", "false"}},
}
