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
		"g --topic t:3 --reset-offsets --to-offset 7 --dry-run":    ResetOffset("g", "t", 3, 7),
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
