package command

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/exit"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// Topics with this setting get one record in each batch.
const tinyBatches = "max.message.bytes=110"

func TestRecordsAreKeptExactly(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "a=newer")
	lost := m.lose("orders", "a=1", "=", "null=", "big=")
	lost[0].Headers = []batch.RecordHeader{{Key: "h", Value: []byte{}}, {Key: "h"}, {Key: "\xff", Value: []byte{0}}}
	lost[1].Timestamp -= 1 << 35
	lost[2].Key, lost[2].Value = nil, nil
	lost[3].Value, lost[3].Codec = make([]byte, 2<<20), batch.LZ4 // it fits only compressed
	m.save(append(m.lose("__consumer_offsets", "group=5"), lost...), `{"type":"confirmation","arguments":["my copies"]}`)

	want := fmt.Sprintf("   $ kafsck-restore %s --bootstrap-server %s --quiet --execute\n", m.export, m.ListenAddrs()[0])
	if got := lastLine(m.run(0)); got != want {
		t.Errorf("got %swant %s", got, want)
	}
	if _, err := os.Stat(m.export + ".receipt"); err == nil || m.texts("orders") != "a=newer" {
		t.Fatal("the dry run wrote something")
	}
	for range 2 {
		if got := lastLine(m.run(0, "--execute")); got != "   $ kafsck --known "+m.export+".receipt 'my copies'\n" {
			t.Error(got)
		}
		live := m.read("orders", 0, fork+1)
		if len(live) != len(lost) {
			t.Fatalf("%d records, want %d", len(live), len(lost))
		}
		for i, r := range live {
			var headers []batch.RecordHeader
			for _, h := range r.Headers {
				headers = append(headers, batch.RecordHeader(h))
			}
			l := lost[i]
			if !bytes.Equal(l.Value, r.Value) || !cmp.Equal([]any{l.Key, l.Value == nil, l.Headers, l.Timestamp}, []any{r.Key, r.Value == nil, headers, r.Timestamp.UnixMilli()}) {
				t.Errorf("record %d was changed", i)
			}
		}
		lines := m.receipt().Partitions
		internal, orders := lines[0].Ranges[0], lines[1].Ranges[0]
		if !internal.Complete || internal.Outcomes[receipt.Internal] != 1 || !orders.Complete || !slices.Equal(orders.Offsets, []receipt.Run{{Old: fork, New: fork + 1, Count: 4}}) {
			t.Errorf("%+v", lines)
		}
	}
}

// TestKilledWithARequestOnItsWay cuts a run off at each of its requests. The request arrives
// during the next run, which has no receipt, just before or after that run's first own.
func TestKilledWithARequestOnItsWay(t *testing.T) {
	texts := []string{"t=x", "t=x", "a=1", "t=x"}
	for cutAt := range int32(len(texts)) {
		for _, lateFirst := range []bool{true, false} {
			t.Run(fmt.Sprint(cutAt, lateFirst), func(t *testing.T) {
				m := newMock(t)
				m.topic("t", tinyBatches)
				m.save(m.lose("t", texts...))
				ctx, kill := context.WithCancel(context.Background())
				var late *kmsg.ProduceRequest
				var delivered atomic.Bool
				deliver := sync.OnceFunc(func() {
					_, err := m.client.Broker(0).Request(context.Background(), late)
					if delivered.Store(true); err != nil {
						t.Error(err)
					}
				})
				m.onProduce("t", func(r *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool) {
					switch {
					case late == nil && b.BaseSequence == cutAt:
						late = kmsg.NewPtrProduceRequest()
						late.Topics, late.TransactionID = r.Topics, new("late")
						kill()
						return answer(r, kerr.RequestTimedOut.Code)
					case r.TransactionID != nil: // only marks the late request for this function
						r.TransactionID = nil
					case late != nil && lateFirst && !delivered.Load():
						go deliver()
						return answer(r, kerr.NotEnoughReplicas.Code)
					}
					return nil, nil, false
				})
				if code, output := m.runUntil(ctx, "--execute"); code != exit.Interrupted || m.receipt().Partitions[0].Ranges[0].Complete {
					t.Fatalf("exit code %d: %s", code, output)
				}
				m.must(os.Remove(m.export + ".receipt"))
				m.write("t", "t=x") // not a lost record, though it looks like one
				m.run(0, "--execute")
				deliver()
				want := strings.Join(slices.Insert(slices.Clone(texts), int(cutAt), "t=x"), " ")
				if got := m.texts("t"); got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			})
		}
	}
}

func TestAWriterThatRacesKeepsItsValue(t *testing.T) {
	m := newMock(t)
	m.topic("state", "cleanup.policy=compact")
	m.write("state", "c=since")
	m.save(m.lose("state", "a=1", "b=1", "a=2", "c=1"))
	var raced atomic.Bool
	m.onProduce("state", func(*kmsg.ProduceRequest, *batch.Header) (kmsg.Response, error, bool) {
		if !raced.Swap(true) {
			m.SleepControl(func() { m.write("state", "b=raced") })
		}
		return nil, nil, false
	})
	for range 2 {
		m.run(0, "--execute")
		if got := m.texts("state"); got != "c=since b=raced b=1 a=2 b=raced" {
			t.Error(got)
		}
	}
}

func TestPassingErrorsAreWaitedOut(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1", "b=1"))
	m.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		throttled := r.ResponseKind().(*kmsg.FetchResponse)
		throttled.ThrottleMillis = 1
		return throttled, nil, true
	})
	m.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.RequestTimedOut}) // the batch is appended all the same
	m.run(0, "--execute")
	if got := m.texts("t"); got != "a=1 b=1" {
		t.Error(got)
	}
}

// TestATransactionThatNobodyEnds has the first record of a committed transaction in the log, and
// the rest among the lost ones.
func TestATransactionThatNobodyEnds(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	lost := m.lose("t", "a=1", "b=1")
	producer, ctx := m.connect(kgo.TransactionalID("x")), context.Background()
	first := &kgo.Record{Topic: "t", Key: lost[0].Key, Value: lost[0].Value, Timestamp: time.UnixMilli(lost[0].Timestamp)}
	m.must(producer.BeginTransaction())
	m.must(producer.ProduceSync(ctx, first).FirstErr())
	for _, r := range lost {
		r.State, r.LeaderEpoch = visibility.Committed, m.PartitionInfo("t", 0).Epoch
	}
	m.save(lost)
	m.ControlKey(kmsg.ListTransactions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		return r.ResponseKind(), nil, true
	})
	if output := m.run(0); !strings.Contains(output, "abort --topic t --partition 0 --start-offset 2\n") {
		t.Error(output)
	}
	output := m.run(exit.Findings, "--execute", "--timeout", "24h") // nothing is worth waiting for
	if !strings.Contains(output, "abort --topic t --partition 0 --start-offset 2\n") || m.PartitionInfo("t", 0).HighWatermark != fork+1 || m.receipt().Partitions[0].Ranges[0].Complete {
		t.Fatal(output)
	}
	m.must(producer.EndTransaction(ctx, kgo.TryAbort))
	m.run(0, "--execute")
	if got := m.texts("t"); got != "a=1 a=1 b=1" { // the first is aborted
		t.Error(got)
	}
}

// After an unclean election, the producer went on writing into the transaction whose marker was lost (seed 17007 of the drill).
func TestAHangingTransactionWithLaterRecordsGetsAnAbortStep(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	lost := m.lose("t", "a=1", "b=1")
	producer := m.connect(kgo.TransactionalID("x"))
	m.must(producer.BeginTransaction())
	for _, key := range []string{"a", "c", "d"} {
		m.must(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "t", Key: []byte(key), Value: []byte("1"), Timestamp: time.UnixMilli(lost[0].Timestamp)}).FirstErr())
	}
	for _, r := range lost {
		r.State, r.LeaderEpoch = visibility.Committed, m.PartitionInfo("t", 0).Epoch
	}
	m.save(lost)
	if output := m.run(exit.Findings, "--execute", "--timeout", "100ms"); strings.Contains(output, "--start-offset") {
		t.Errorf("the coordinator still runs the transaction:\n%s", output)
	}
	m.ControlKey(kmsg.ListTransactions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		return r.ResponseKind(), nil, true
	})
	if output := m.run(exit.Findings, "--execute", "--timeout", "100ms"); !strings.Contains(output, "abort --topic t --partition 0 --start-offset 2\n") {
		t.Error(output)
	}
}

func TestItStopsAtTheFirstRefusal(t *testing.T) {
	m := newMock(t)
	m.topic("t", tinyBatches)
	m.save(m.lose("t", "a=1", "b=1", "c=1", "d=1"))
	var refused atomic.Bool
	m.onProduce("t", func(r *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool) {
		if b.BaseSequence == 2 && !refused.Swap(true) {
			return answer(r, kerr.InvalidRecord.Code)
		}
		return nil, nil, false
	})
	m.run(exit.Incomplete, "--execute")
	r := m.receipt().Partitions[0].Ranges[0]
	if got := m.texts("t"); got != "a=1 b=1" || r.Complete || !cmp.Equal(r.Outcomes, map[receipt.Outcome]int64{receipt.Restored: 2, receipt.Missing: 2}) {
		t.Errorf("%s: %+v", got, r)
	}
	m.run(0, "--execute")
	if got := m.texts("t"); got != "a=1 b=1 c=1 d=1" {
		t.Error(got)
	}
}

func TestAFailedCheckSendsNothing(t *testing.T) {
	noise := make([]byte, 2000)
	rand.NewChaCha8([32]byte{}).Read(noise)
	for name, c := range map[string]struct {
		setting, line string
		change        func(r *export.Record)
		mention       string
	}{
		"cluster":   {line: `{"type":"lost-partition","partition":"fine-0","clusterId":"another"}`, mention: "another"},
		"topic id":  {change: func(r *export.Record) { r.TopicID = "AAAAAAAAAAAAAAAAAAAAAg" }, mention: "--to-topic t"},
		"topic":     {change: func(r *export.Record) { r.Partition = "gone-0" }, mention: "gone"},
		"partition": {change: func(r *export.Record) { r.Partition = "t-4" }, mention: "partition 4"},
		"size":      {setting: "max.message.bytes=1000", change: func(r *export.Record) { r.Value, r.Codec = noise, batch.Zstd }, mention: "--add-config max.message.bytes="},
		"format":    {setting: "message.format.version=0.10.2-IV0", mention: "message.format.version"},
		"key":       {setting: "cleanup.policy=compact", change: func(r *export.Record) { r.Key = nil }, mention: "without a key"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMock(t)
			m.topic("fine")
			m.topic("t", strings.Fields(c.setting)...)
			lost := m.lose("t", "a=1")
			if c.change != nil {
				c.change(lost[0])
			}
			m.save(append(m.lose("fine", "a=1"), lost...), c.line)
			if output := m.run(exit.Refused, "--execute"); !strings.Contains(output, c.mention) || m.texts("fine")+m.texts("t") != "" {
				t.Error(output)
			}
		})
	}
}

func TestPermissionsAreCheckedAndNoSecretIsPrinted(t *testing.T) {
	allow := func(op kmsg.ACLOperation) kfake.ACL {
		return kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "t", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: op, Allow: true}
	}
	m := newMock(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.SeedTopics(1, "t"), kfake.Superuser("SCRAM-SHA-256", "admin", "hunter2"),
		kfake.User("SCRAM-SHA-256", "reader", "hunter2", allow(kmsg.ACLOperationRead), allow(kmsg.ACLOperationDescribeConfigs)))
	m.save(m.lose("t", "a=1"))
	for _, c := range []struct {
		user, password string
		code           int
		written        int64
	}{{"admin", "hunter2wrong", exit.Incomplete, 0}, {"reader", "hunter2", exit.Refused, 0}, {"admin", "hunter2", 0, 1}} {
		file := m.dir + "/client.properties"
		m.must(os.WriteFile(file, fmt.Appendf(nil, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;", c.user, c.password), 0o600))
		output := m.run(c.code, "--execute", "--command-config", file, "--timeout", "200ms")
		if strings.Contains(output, "hunter2") || m.PartitionInfo("t", 0).HighWatermark != c.written {
			t.Errorf("%+v: %s", c, output)
		}
	}
}

func TestTopicSelectsAndToTopicRedirects(t *testing.T) {
	m := newMock(t)
	for _, topic := range []string{"a", "b", "copy", "_schemas"} {
		m.topic(topic)
	}
	m.save(slices.Concat(m.lose("a", "k=a"), m.lose("b", "k=b"), m.lose("_schemas", "k=s")))
	m.run(exit.Usage, "--execute", "--to-topic", "copy")
	m.run(exit.Usage, "--execute", "--topic", "a,typo")
	for range 2 {
		m.run(0, "--execute", "--topic", "a", "--to-topic", "copy")
	}
	m.run(exit.Findings, "--execute", "--topic", "[b_]*")
	if got := []string{m.texts("a"), m.texts("b"), m.texts("copy"), m.texts("_schemas")}; !slices.Equal(got, []string{"", "k=b", "k=a", ""}) {
		t.Errorf("%q", got)
	}
	if lines := m.receipt().Partitions; len(lines) != 3 || lines[2].ToTopic != "copy" {
		t.Errorf("the receipt has lost the earlier run: %+v", lines)
	}
}

func TestTheReceiptRemembersWhatRetentionDeleted(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1", "b=1"))
	m.run(0, "--execute")
	m.must(m.DeleteRecords("t", 0, fork+2))
	m.run(0, "--execute")
	if end := m.PartitionInfo("t", 0).HighWatermark; end != fork+2 {
		t.Errorf("the log ends at %d", end)
	}
}

func TestBadInputIsRefusedBeforeAnythingIsSent(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1", "b=1"))
	data, err := os.ReadFile(m.export)
	m.must(err)
	text := string(data)
	first := strings.SplitAfter(text, "\n")[1]
	for name, bad := range map[string]string{
		"empty":            "",
		"cut":              text[:strings.Index(text, `{"type":"summary"`)],
		"twice":            text + text,
		"of another verb":  strings.Replace(text, `"export"`, `"dump"`, 1),
		"redacted":         strings.Replace(text, `"value":"MQ=="`, `"valueSize":1`, 1),
		"without a value":  strings.Replace(text, `"value":"MQ==",`, ``, 1),
		"a mistyped type":  strings.Replace(text, `"record"`, `"Record"`, 1),
		"not base64":       strings.Replace(text, `"MQ=="`, `"1"`, 1),
		"not Parquet":      "PAR1" + text + "PAR1",
		"a repeated line":  strings.Replace(text, first, first+first, 1),
		"a hostile name":   strings.Replace(text, `"t-0"`, `"\u001b[2J-0"`, 1),
		"an unknown state": strings.Replace(text, `"transactionState":"none"`, `"transactionState":"later"`, 1),
	} {
		m.must(os.WriteFile(m.export, []byte(bad), 0o644))
		if code, output := m.runUntil(context.Background(), "--execute"); code != exit.Incomplete || strings.Contains(output, "\x1b") {
			t.Errorf("%s: exit code %d: %s", name, code, output)
		}
	}
	m.must(os.WriteFile(m.export, data, 0o644))
	m.run(exit.Refused, "--execute", "--receipt", m.export)
	m.run(exit.Refused, "--execute", "--receipt", m.dir+"/no/such/directory")
	if got := m.texts("t"); got != "" {
		t.Error(got)
	}
}

func TestThereIsNoDefaultAddress(t *testing.T) {
	for _, address := range []string{"", "HOST:9092", ":9092", "kafka", "a:1,"} {
		args := []string{"lost.jsonl"}
		if address != "" {
			args = append(args, "--bootstrap-server", address)
		}
		if _, err := parseArguments(args); err == nil {
			t.Errorf("%q was accepted", address)
		}
	}
}

func TestWriterIDNeverChanges(t *testing.T) {
	if got := restore.WriterID("orders"); got != 4505047460975604 {
		t.Errorf("got %d: a run would no longer recognise what an earlier release sent", got)
	}
}
