package serverprops

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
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

// The values of process.roles.
const (
	Broker     = "broker"
	Controller = "controller"
)

// DescribesNode reports whether a key matters only to the start of the node.
func DescribesNode(key string) bool {
	return slices.Contains([]string{NodeID, BrokerID, Roles, LogDirs, LogDir, MetadataDir, Voters, BootstrapServers, ZooKeeper}, key)
}

// used maps every setting that kafsck uses to a function that checks its value. The function
// returns "" for a valid value, and otherwise describes what Kafka expects.
var used = map[string]func(value string) (want string){
	NodeID: integer(32), BrokerID: integer(32), Roles: someOf(Broker, Controller), Voters: voters,
	LogDirs: directories, LogDir: directories, MetadataDir: anything, BootstrapServers: anything, ZooKeeper: anything,

	"min.insync.replicas":            positive,
	"transaction.max.timeout.ms":     positive,
	"unclean.leader.election.enable": boolean,

	"log.cleanup.policy":                someOf("compact", "delete"),
	"log.retention.ms":                  integer(64),
	"log.retention.minutes":             integer(32),
	"log.retention.hours":               integer(32),
	"log.retention.bytes":               integer(64),
	"log.local.retention.ms":            integer(64),
	"log.local.retention.bytes":         integer(64),
	"log.roll.ms":                       integer(64),
	"log.roll.hours":                    integer(32),
	"log.cleaner.enable":                boolean,
	"log.cleaner.delete.retention.ms":   integer(64),
	"log.cleaner.min.compaction.lag.ms": integer(64),
	"log.cleaner.max.compaction.lag.ms": integer(64),
	"log.cleaner.min.cleanable.ratio":   fraction,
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

func boolean(value string) string {
	return unless(strings.EqualFold(value, "true") || strings.EqualFold(value, "false"), "true or false")
}

func integer(bits int) func(string) string {
	return func(value string) string {
		_, err := strconv.ParseInt(value, 10, bits)
		return unless(err == nil, "a "+strconv.Itoa(bits)+"-bit integer")
	}
}

func positive(value string) string {
	n, err := strconv.ParseInt(value, 10, 32)
	return unless(err == nil && n > 0, "a number above 0")
}

func fraction(value string) string {
	x, err := strconv.ParseFloat(strings.TrimRight(value, "dDfF"), 64) // Java allows the suffix of a literal
	return unless(err == nil && x >= 0 && x <= 1, "a number from 0 to 1")
}

func someOf(a, b string) func(string) string {
	return func(value string) string {
		other := slices.ContainsFunc(list(value), func(item string) bool { return item != a && item != b })
		return unless(!other, a+", "+b+" or both")
	}
}

var voterEntry = regexp.MustCompile(`^([+-]?\d+)@\S*:\d+$`)

func voterID(entry string) (id int32, ok bool) {
	m := voterEntry.FindStringSubmatch(entry)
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
