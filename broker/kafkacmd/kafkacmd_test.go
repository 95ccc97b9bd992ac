package kafkacmd

import (
	"strings"
	"testing"

	"kafsck/broker"
)

func TestCommandsByRelease(t *testing.T) {
	v := func(major, minor int) broker.Version { return broker.Version{Major: major, Minor: minor} }
	for want, got := range map[string][]string{
		"--zookeeper HOST:2181 --describe":                         Describe(v(2, 1)),
		"--bootstrap-server HOST:9092 --describe":                  Describe(v(2, 2)),
		"HOST:2181 --alter --entity-type brokers --entity-name 1":  Alter(v(2, 8), "brokers", "1"),
		"HOST:9092 --alter --entity-type brokers --entity-default": Alter(v(3, 9), "brokers", ""),
		"HOST:9092 abort --topic t --partition 3":                  Transactions("abort", "t", 3),
		"g --reset-offsets --topic t:3 --to-offset 7 --dry-run":    Group{ID: "g", Preview: true}.ResetTo("t", 3, 7),
		"t:3 --to-datetime 1970-01-01T00:00:01.500Z --execute":     Group{ID: "g", Share: true}.ResetToTime("t", 3, 1500),
		"--ignore-formatted":                                       Format("id", false),
		"--ignore-formatted --no-initial-controllers":              Format("id", true),
		"remove advertised.listeners":                              {ControllerOnly(v(3, 8))},
		"listener in listeners":                                    {ControllerOnly(v(3, 9))},
	} {
		if !strings.HasSuffix(strings.Join(got, " "), want) {
			t.Errorf("%q does not end in %q", got, want)
		}
	}
}

// While a broker runs, Kafka 2.x changes only throttle rates through ZooKeeper.
func TestDelayOfDeletesGoesThroughABroker(t *testing.T) {
	old := broker.Version{Major: 2, Minor: 4}
	if delay, topic := DelayDeletes(old, 1), SetTopic(old, "t", "retention.ms=1"); delay[1] != "--bootstrap-server" || topic[1] != "--zookeeper" {
		t.Errorf("%q and %q", delay, topic)
	}
}

// kafka-delete-records.sh of 2.4 reads nothing from a pipe.
func TestDeleteRecordsUsesAFileOnOldReleases(t *testing.T) {
	const list = `echo '{"version":1,"partitions":[{"topic":"t","partition":3,"offset":7}]}'`
	const tool = "kafka-delete-records.sh --bootstrap-server HOST:9092 --offset-json-file "
	for minor, want := range map[int]string{
		4: list + " > delete-records.json && " + tool + "delete-records.json",
		6: list + " > delete-records.json && " + tool + "delete-records.json", // what a cluster of 2.4 is taken for
		7: list + " | " + tool + "/dev/stdin",
	} {
		if got := DeleteRecords(broker.Version{Major: 2, Minor: minor}, []LogStart{{"t", 3, 7}}); got != want {
			t.Errorf("Kafka 2.%d: %s", minor, got)
		}
	}
}

func TestADotInATopicMatchesOnlyADot(t *testing.T) {
	if got := TopicPattern("pay.eu", "t"); got != "pay[.]eu|t" {
		t.Error(got)
	}
}

func TestTheClusterToolGetsTheFlagOfEveryRelease(t *testing.T) {
	if got := Secured(Secured(ClusterID(), "file"), "another"); got != ClusterID()+" --config file" {
		t.Error(got)
	}
}
