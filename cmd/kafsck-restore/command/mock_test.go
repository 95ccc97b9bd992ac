package command

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

const clusterID = "theClusterOfTheExport0"

// fork is the first lost offset of each mock topic.
const fork = 2

// mock is a cluster in this process, and a directory for the files of one test.
type mock struct {
	*kfake.Cluster
	t       *testing.T
	client  *kgo.Client
	dir     string
	export  string
	network []kgo.Opt
}

func newMock(t *testing.T, options ...kfake.Opt) *mock {
	t.Parallel()
	return startMock(t, options...)
}

func startMock(t *testing.T, options ...kfake.Opt) *mock { return startMockOn(t, nil, options...) }

// withFakeClock runs a test in which time passes only while everything waits, so that a busy machine causes no timeout.
func withFakeClock(t *testing.T, test func(*testing.T, *mock), options ...kfake.Opt) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		test(t, startMockOn(t, []kgo.Opt{kgo.Dialer(network.DialContext)}, append(options, kfake.ListenFn(network.Listen))...))
	})
}

func startMockOn(t *testing.T, network []kgo.Opt, options ...kfake.Opt) *mock {
	c, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(1), kfake.ClusterID(clusterID)}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	m := &mock{Cluster: c, t: t, dir: t.TempDir(), network: network}
	m.export = filepath.Join(m.dir, "lost.jsonl")
	m.client = m.connect()
	return m
}

func (m *mock) connect(options ...kgo.Opt) *kgo.Client {
	options = append(options, m.network...)
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(m.ListenAddrs()...), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	m.must(err)
	m.t.Cleanup(client.Close)
	return client
}

func (m *mock) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// topic creates a topic of one partition that has had an election at the offset fork.
func (m *mock) topic(name string, settings ...string) {
	configs := map[string]string{}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		configs[key] = value
	}
	m.must(m.CreateTopic(name, 1, configs))
	m.write(name, "before=1", "before=2")
	m.must(m.MoveTopicPartition(name, 0, 0))
}

// write appends records "key=value" as another producer.
func (m *mock) write(topic string, texts ...string) {
	for _, text := range texts {
		key, value, _ := strings.Cut(text, "=")
		if err := m.client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}).FirstErr(); err != nil {
			m.t.Error(err)
		}
	}
}

// read returns the records of a topic from an offset on.
func (m *mock) read(topic string, partition int32, from int64) (records []*kgo.Record) {
	end := m.PartitionInfo(topic, partition).HighWatermark
	client := m.connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().At(from)}}), kgo.KeepControlRecords())
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for from < end {
		fetches := client.PollFetches(ctx)
		m.must(fetches.Err())
		records = append(records, fetches.Records()...)
		from = records[len(records)-1].Offset + 1
	}
	return slices.DeleteFunc(records, func(r *kgo.Record) bool { return r.Attrs.IsControl() })
}

// texts returns what a topic has after the fork, as "key=value".
func (m *mock) texts(topic string) string {
	var texts []string
	for _, r := range m.read(topic, 0, fork) {
		texts = append(texts, string(r.Key)+"="+string(r.Value))
	}
	return strings.Join(texts, " ")
}

// lose returns lost records "key=value" of a topic.
func (m *mock) lose(topic string, texts ...string) (records []*export.Record) {
	id := ""
	if info := m.TopicInfo(topic); info != nil {
		id = base64.RawURLEncoding.EncodeToString(info.TopicID[:])
	}
	for i, text := range texts {
		key, value, _ := strings.Cut(text, "=")
		records = append(records, &export.Record{Place: export.Place{Partition: topic + "-0", TopicID: id}, Magic: 2, Offset: fork + int64(i),
			Timestamp: time.Now().UnixMilli() - 60_000, TimestampType: batch.CreateTime, Key: []byte(key), Value: []byte(value),
			ProducerID: -1, ProducerEpoch: -1, Sequence: -1, Coordinator: -1, State: visibility.None})
	}
	return records
}

// save writes the export.
func (m *mock) save(records []*export.Record, lines ...string) {
	b := bytes.NewBufferString(`{"type":"kafsck","schema":1,"command":"export"}` + "\n")
	for _, r := range records {
		m.must(export.NewJSONL(b).Write(r))
	}
	fmt.Fprintf(b, "%s\n{\"type\":\"summary\"}\n", strings.Join(lines, "\n"))
	m.must(os.WriteFile(m.export, b.Bytes(), 0o644))
}

func (m *mock) runUntil(ctx context.Context, flags ...string) (code int, output string) {
	var out bytes.Buffer
	code = Run(ctx, append([]string{m.export, "--bootstrap-server", m.ListenAddrs()[0], "--quiet"}, flags...), &out, &out, m.network...)
	return code, out.String()
}

// run runs the program, which must end with the given code, and returns what it printed.
func (m *mock) run(want int, flags ...string) string {
	m.t.Helper()
	code, output := m.runUntil(context.Background(), flags...)
	if code != want {
		m.t.Fatalf("%v: exit code %d, want %d:\n%s", flags, code, want, output)
	}
	return output
}

func (m *mock) receipt() *receipt.Receipt {
	m.t.Helper()
	f, err := os.Open(m.export + ".receipt")
	m.must(err)
	defer f.Close()
	r, err := receipt.Read(f)
	m.must(err)
	return r
}

// onProduce shows each Produce request of kafsck-restore for a topic to f, which may answer it.
func (m *mock) onProduce(topic string, f func(r *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool)) {
	m.ControlKey(kmsg.Produce.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		r := request.(*kmsg.ProduceRequest)
		if h, err := batch.ParseHeader(r.Topics[0].Partitions[0].Records); err == nil && h.ProducerID == restore.WriterID(topic) {
			return f(r, &h)
		}
		return nil, nil, false
	})
}

func answer(r *kmsg.ProduceRequest, code int16) (kmsg.Response, error, bool) {
	response := r.ResponseKind().(*kmsg.ProduceResponse)
	response.Topics = []kmsg.ProduceResponseTopic{{Topic: r.Topics[0].Topic, TopicID: r.Topics[0].TopicID,
		Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: code}}}}
	return response, nil, true
}

func lastLine(output string) string {
	return output[strings.LastIndexByte(strings.TrimSpace(output), '\n')+1:]
}
