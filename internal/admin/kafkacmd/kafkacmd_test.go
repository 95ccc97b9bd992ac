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
