package command

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"kafsck/batch"
	"kafsck/internal/exit"
	"kafsck/records/export"
	"kafsck/records/receipt"
)

// A broker that has forgotten the producer id would append a repeated request a second time.
func TestAnUnansweredRequestIsNotRepeated(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1", "b=1"))
	var requests atomic.Int32
	m.onProduce("t", func(*kmsg.ProduceRequest, *batch.Header) (kmsg.Response, error, bool) {
		requests.Add(1)
		return nil, nil, false
	})
	m.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.RequestTimedOut}) // the batch is appended all the same
	if m.run(0, "--execute"); requests.Load() != 1 || m.texts("t") != "a=1 b=1" {
		t.Errorf("%d requests left %s", requests.Load(), m.texts("t"))
	}
}

// resend changes the header of a request's batch, which stands for a broker that takes any sequence number.
func resend(r *kmsg.ProduceRequest, producerEpoch int16, sequence int32) {
	const crcAt, attributesAt, epochAt, sequenceAt = 17, 21, 51, 53
	b := r.Topics[0].Partitions[0].Records
	binary.BigEndian.PutUint16(b[epochAt:], uint16(producerEpoch))
	binary.BigEndian.PutUint32(b[sequenceAt:], uint32(sequence))
	binary.BigEndian.PutUint32(b[crcAt:], crc32.Checksum(b[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
}

func TestASecondCopyIsAFailure(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1", "b=1"))
	m.onProduce("t", func(r *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool) {
		if r.TransactionID != nil { // only marks the late request for this function
			r.TransactionID = nil
			return nil, nil, false
		}
		late := kmsg.NewPtrProduceRequest()
		late.Topics, late.TransactionID = r.Topics, new("late")
		m.SleepControl(func() {
			if _, err := m.client.Broker(0).Request(context.Background(), late); err != nil {
				t.Error(err)
			}
		})
		resend(r, 1, 0)
		return nil, nil, false
	})
	for range 2 {
		if m.run(exit.Findings, "--execute"); !slices.Equal(m.receipt().Partitions[0].Twice, []int64{fork + 2, fork + 3}) || m.texts("t") != "a=1 b=1 a=1 b=1" {
			t.Errorf("%s: %+v", m.texts("t"), m.receipt().Partitions)
		}
	}
}

// Before Kafka 2.5, a broker that has forgotten a producer id accepts only the sequence number 0.
func TestAForgottenProducerBeginsAgain(t *testing.T) {
	m := newMock(t)
	m.topic("t", tinyBatches)
	m.save(m.lose("t", "a=1", "b=1", "c=1"))
	var forgot atomic.Bool
	m.onProduce("t", func(r *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool) {
		if b.BaseSequence == 2 {
			forgot.Store(true)
			return answer(r, kerr.UnknownProducerID.Code)
		} else if forgot.Load() {
			resend(r, 1, b.BaseSequence)
		}
		return nil, nil, false
	})
	if m.run(0, "--execute"); m.texts("t") != "a=1 b=1 c=1" {
		t.Error(m.texts("t"))
	}
}

// Brokers offer Fetch by topic id even if inter.broker.protocol.version leaves their topics without ids.
func TestATopicWithoutAnIDIsFetchedByName(t *testing.T) {
	m := newMock(t, withoutTopicIDs())
	m.must(m.CreateTopic("t", 1, nil))
	m.save(m.loseFromTheStart("t", "a=1"))
	m.run(0, "--execute")
	if got := m.receipt().Partitions[0].Ranges[0].Outcomes; got[receipt.Restored] != 1 {
		t.Error(got)
	}
}

// withoutTopicIDs makes a broker use the last versions of Metadata and Produce that have no topic ids.
func withoutTopicIDs() kfake.Opt {
	v := kversion.Stable()
	v.SetMaxKeyVersion(kmsg.Metadata.Int16(), 9)
	v.SetMaxKeyVersion(kmsg.Produce.Int16(), 12)
	return kfake.MaxVersions(v)
}

// Before Kafka 2.8, a producer id needs IdempotentWrite on the cluster.
func TestTheClusterPermissionIsCheckedInTheDryRun(t *testing.T) {
	const describe, idempotentWrite = 1 << kmsg.ACLOperationDescribe, 1 << kmsg.ACLOperationIdempotentWrite
	for operations, want := range map[int32]int{describe: exit.Refused, describe | idempotentWrite: 0, 0: 0} {
		t.Run(fmt.Sprint(operations), func(t *testing.T) {
			m := newMock(t, withoutTopicIDs())
			m.must(m.CreateTopic("t", 1, nil))
			m.save(m.loseFromTheStart("t", "a=1"))
			ask := kmsg.NewPtrMetadataRequest()
			ask.IncludeTopicAuthorizedOperations = true
			metadata, err := ask.RequestWith(context.Background(), m.client)
			m.must(err)
			metadata.AuthorizedOperations = operations
			m.ControlKey(kmsg.Metadata.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
				m.KeepControl()
				return metadata, nil, true
			})
			if output := m.run(want); strings.Contains(output, "IdempotentWrite") != (want != 0) {
				t.Error(output)
			}
		})
	}
}

// A user who may not describe the cluster learns of a missing IdempotentWrite only from the first request.
func TestARefusedProducerIDNamesThePermission(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1"))
	m.onProduce("t", func(r *kmsg.ProduceRequest, _ *batch.Header) (kmsg.Response, error, bool) {
		return answer(r, kerr.ClusterAuthorizationFailed.Code)
	})
	if code, output := m.runUntil(context.Background(), "--execute"); code == 0 || !strings.Contains(output, "IdempotentWrite") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

// loseFromTheStart is lose for an empty topic without an id.
func (m *mock) loseFromTheStart(topic string, texts ...string) []*export.Record {
	records := m.lose(topic, texts...)
	for _, r := range records {
		r.TopicID, r.Offset = "", r.Offset-fork
	}
	return records
}

func TestBatchesFitASmallQuota(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", slices.Repeat([]string{"k=" + strings.Repeat("v", 14_000)}, 20)...))
	m.onProduce("t", func(r *kmsg.ProduceRequest, _ *batch.Header) (kmsg.Response, error, bool) {
		if n := len(r.Topics[0].Partitions[0].Records); n > 64<<10 {
			t.Errorf("a batch has %d bytes", n)
		}
		return nil, nil, false
	})
	if m.run(0, "--execute"); len(m.read("t", 0, fork)) != 20 {
		t.Error("records are missing")
	}
}

func TestAKeyThatMovedToAnotherPartitionKeepsItsNewerValue(t *testing.T) {
	m := newMock(t)
	m.must(m.CreateTopic("state", 3, map[string]string{"cleanup.policy": "compact"}))
	m.write("state", "before=1", "before=2")
	m.must(m.MoveTopicPartition("state", 0, 0))
	ctx := context.Background()
	write := func(client *kgo.Client, key string, age time.Duration) {
		r := &kgo.Record{Topic: "state", Partition: 2, Key: []byte(key), Value: []byte("moved"), Timestamp: time.Now().Add(-age)}
		if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
			t.Error(err)
		}
	}
	write(m.client, "newer", 0)
	write(m.client, "older", time.Hour)
	producer := m.connect(kgo.TransactionalID("x"))
	for key, end := range map[string]kgo.TransactionEndTry{"committed": kgo.TryCommit, "aborted": kgo.TryAbort} {
		m.must(producer.BeginTransaction())
		write(producer, key, 0)
		m.must(producer.EndTransaction(ctx, end))
	}
	lost := m.lose("state", "newer=1", "older=1", "committed=1", "aborted=1", "twice=1", "raced=1")
	later := m.lose("state", "twice=2")[0]
	later.Partition, later.Offset, later.Timestamp = "state-1", 0, later.Timestamp+1000
	m.save(append(lost, later))
	var raced atomic.Bool
	m.onProduce("state", func(r *kmsg.ProduceRequest, _ *batch.Header) (kmsg.Response, error, bool) {
		if r.Topics[0].Partitions[0].Partition == 0 && !raced.Swap(true) {
			m.SleepControl(func() { write(m.client, "raced", 0) })
		}
		return nil, nil, false
	})
	for range 2 {
		m.run(0, "--execute")
		if got := m.texts("state"); got != "older=1 aborted=1 raced=1 raced=moved" || len(m.read("state", 1, 0)) != 1 {
			t.Error(got)
		}
		if got := m.receipt().Partitions[0].Ranges[0].Outcomes; got[receipt.Superseded] != 3 {
			t.Error(got)
		}
	}
}

func TestATransactionIsNotAbortedWhileItsCoordinatorLoads(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.begin("t")
	m.useFolder(clusterID, []string{hangs("t", "unknown")}, nil)
	m.ControlKey(kmsg.ListTransactions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.ListTransactionsResponse)
		response.ErrorCode = kerr.CoordinatorLoadInProgress.Code
		return response, nil, true
	})
	requireText(t, m.run(exit.Findings, "--execute", "--timeout", "100ms"), "UNVERIFIED")
	if !m.isBlocked("t") {
		t.Error("the transaction was aborted")
	}
}

// After a repair has extended the replicas, the lost records are in their place, up to an offset that no disk had.
func TestGroupsMoveOnlyOverReusedOffsets(t *testing.T) {
	m := newMock(t)
	m.must(m.CreateTopic("orders", 1, nil))
	m.write("orders", "a=1", "b=1", "c=1", "d=1", "e=1")
	epoch := m.PartitionInfo("orders", 0).Epoch
	m.must(m.MoveTopicPartition("orders", 0, 0))
	m.write("orders", "new=1", "new=2", "new=3")
	var listed []string
	for group, at := range map[string]int64{"within": 4, "beyond": 7} {
		m.commit(group, at)
		listed = append(listed, fmt.Sprintf(`{"group":%q,"kind":"consumer","topic":"orders","partition":0,"fork":2,"epoch":%d,"position":%d,"risk":"skips"}`, group, epoch+1, at))
	}
	m.save(nil, fmt.Sprintf(`{"type":"lost-partition","partition":"orders-0","ranges":[{"from":2,"to":5,"epochs":[%d],"saved":"all"},{"from":5,"to":7,"saved":"no-copy"}],"groups":[%s]}`,
		epoch, strings.Join(listed, ",")))
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("within", 4)
	m.requirePosition("beyond", 5)
}
