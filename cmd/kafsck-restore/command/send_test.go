package command

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
	"kafsck/records/receipt"
)

// The rate puts each record into a batch of its own.
func TestAKeyThatIsWrittenBetweenTwoBatchesIsNotSent(t *testing.T) {
	m := newMock(t)
	m.topic("state", "cleanup.policy=compact")
	m.save(m.lose("state", "a=lost", "b=lost"))
	var written atomic.Bool
	m.onProduce("state", func(*kmsg.ProduceRequest, *batch.Header) (kmsg.Response, error, bool) {
		if !written.Swap(true) {
			m.SleepControl(func() { m.write("state", "b=new") })
		}
		return nil, nil, false
	})
	m.run(0, "--execute", "--rate", "19")
	if got := m.texts("state"); got != "b=new a=lost" {
		t.Errorf("the topic has %q", got)
	}
}

func TestTheReceiptHasTheLeaderEpochOfTheRestoredRecords(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.save(m.lose("orders", "a=1", "b=2"))
	for range 2 {
		m.run(0, "--execute")
		want := receipt.EpochRange{Epoch: m.read("orders", 0, fork)[0].LeaderEpoch, From: fork, To: fork + 2}
		if got := m.receipt().Partitions[0].Read; !slices.Contains(got, want) {
			t.Errorf("the receipt has %v, want %v", got, want)
		}
	}
}
