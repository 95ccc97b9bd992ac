package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"kafsck/batch"
	"kafsck/internal/exit"
)

// requireText fails unless the output has each text, wherever its lines are wrapped.
func requireText(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			t.Errorf("%q is not in:\n%s", text, output)
		}
	}
}

func TestAnotherNumberOfPartitions(t *testing.T) {
	for name, c := range map[string]struct {
		policy   string
		old, now int32
		code     int
		want     string
	}{
		"compacted, more":  {"compact", 3, 6, exit.Refused, "Create the topic again with the old number"},
		"compacted, fewer": {"compact", 3, 2, exit.Refused, "--alter --topic t --partitions 3"},
		"events":           {"delete", 3, 6, 0, "WARNING t: The number of partitions was 3 and is 6"},
		"equal":            {"compact", 3, 3, 0, "cannot tell them from new records"},
		"not recorded":     {"compact", 0, 6, 0, "the checks passed"},
		"not created":      {"compact", 3, 0, exit.Refused, "--create --topic t --partitions 3"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMock(t)
			m.save(m.lose("t", "a=1"), fmt.Sprintf(`{"type":"removed-partition","partition":"t-0","topicGone":true,"partitions":%d}`, c.old))
			if c.now > 0 {
				m.must(m.CreateTopic("t", c.now, map[string]string{"cleanup.policy": c.policy}))
			}
			requireText(t, m.run(c.code), c.want)
		})
	}
}

func TestTheLimitBeforeCompression(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		response.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: "t",
			Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: "max.decompressed.message.bytes", Value: new("50000")}}}}
		return response, nil, true
	})
	lost := m.lose("t", "a="+strings.Repeat("x", 200_000))
	m.save(lost)
	m.run(0) // brokers check only compressed records
	lost[0].Codec = batch.Gzip
	m.save(lost)
	requireText(t, m.run(exit.Refused, "--execute"), "--add-config max.decompressed.message.bytes=200")
}

func TestOldBrokersGetTheirOwnAdvice(t *testing.T) {
	m := newMock(t, kfake.MaxVersions(kversion.V2_4_0()))
	m.topic("t", "min.insync.replicas=2", "max.message.bytes=200")
	m.save(m.lose("t", "a=1"))
	requireText(t, m.run(0), "min.insync.replicas is 2, which is more than its replicas")
	m.save(m.lose("t", "a="+strings.Repeat("x", 300)))
	requireText(t, m.run(exit.Refused), "kafka-configs.sh --zookeeper HOST:2181 --alter --entity-type topics")
}
