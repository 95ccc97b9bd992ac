package serverprops

import (
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/lazy"
)

// The keys that say which node a file configures, and where its directories and controllers are.
const (
	NodeID           = "node.id"
	BrokerID         = "broker.id"
	Roles            = "process.roles"
	LogDirs          = "log.dirs"
	LogDir           = "log.dir"
	MetadataDir      = "metadata.log.dir"
	Voters           = "controller.quorum.voters"
	BootstrapServers = "controller.quorum.bootstrap.servers"
	ZooKeeper        = "zookeeper.connect"
)

// The keys that say how long the cluster takes to notice and to record events.
const (
	Session               = "broker.session.timeout.ms"
	ZooKeeperSession      = "zookeeper.session.timeout.ms"
	FollowerLag           = "replica.lag.time.max.ms"
	WatermarkInterval     = "replica.high.watermark.checkpoint.interval.ms"
	LogStartInterval      = "log.flush.start.offset.checkpoint.interval.ms"
	RecoveryPointInterval = "log.flush.offset.checkpoint.interval.ms"
)

// The values of process.roles.
const (
	Broker     = "broker"
	Controller = "controller"
)

// ofNode maps each key that matters only to the start of the node to a function that checks its value. The function
// returns "" for a valid value, and otherwise describes what Kafka expects.
var ofNode = map[string]func(value string) (want string){
	NodeID: id, BrokerID: id, Roles: roles, Voters: voters,
	LogDirs: directories, LogDir: directories, MetadataDir: anything, BootstrapServers: anything, ZooKeeper: anything,
}

// defaults are the other keys that kafsck cannot do without. Their values are checked by the caller of Parse.
var defaults = []string{
	"min.insync.replicas", "transaction.max.timeout.ms", "unclean.leader.election.enable",
	"log.cleanup.policy", "log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.retention.bytes",
	"log.local.retention.ms", "log.local.retention.bytes", "log.roll.ms", "log.roll.hours",
	"log.cleaner.enable", "log.cleaner.delete.retention.ms", "log.cleaner.min.cleanable.ratio",
	"log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms",
}

// timings are the keys that only set the margins of kafsck's rules.
var timings = []string{Session, ZooKeeperSession, FollowerLag, WatermarkInterval, LogStartInterval, RecoveryPointInterval}

// IsTiming reports whether a key says how long the cluster takes to notice or to record an event.
func IsTiming(key string) bool { return slices.Contains(timings, key) }

// DescribesNode reports whether a key matters only to the start of the node.
func DescribesNode(key string) bool { return ofNode[key] != nil }

func isUsed(key string) bool {
	return DescribesNode(key) || IsTiming(key) || slices.Contains(defaults, key)
}

func unless(ok bool, want string) string {
	if ok {
		return ""
	}
	return want
}

func anything(string) string { return "" }

func directories(value string) string {
	return unless(strings.Trim(value, ", ") != "", "a list of directories")
}

func id(value string) string {
	_, err := strconv.ParseInt(value, 10, 32)
	return unless(err == nil, "a 32-bit integer")
}

func roles(value string) string {
	other := slices.ContainsFunc(list(value), func(role string) bool { return role != Broker && role != Controller })
	return unless(!other, "broker, controller or both")
}

var voterEntry = lazy.Regexp(`^([+-]?\d+)@\S*:\d+$`)

func voterID(entry string) (id int32, ok bool) {
	m := voterEntry().FindStringSubmatch(entry)
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1], 10, 32)
	return int32(n), err == nil
}

func voters(value string) string {
	return unless(!slices.ContainsFunc(list(value), func(entry string) bool {
		_, ok := voterID(entry)
		return !ok
	}), "a list of ID@HOST:PORT")
}
