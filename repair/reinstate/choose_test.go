package reinstate_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/repair/plantest"
	"kafsck/repair/reinstate"
	"kafsck/replica/logread"
)

// The expected truncations are those of a Kafka follower (KIP-101 and KIP-279).
func TestBestCopy(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name      string
		replicas  []string
		best      string // the brokers that may lead
		truncated string // what the others lose under the first of them
	}{
		{"Equal copies may all lead", []string{"0-9 10-19", "0-9 10-19"}, "1 2", ""},
		{"The longer copy of one history leads, and the shorter one loses nothing", []string{"0-9", "0-9 10-19"}, "2", ""},
		{"A later epoch beats a longer log", []string{"0-9 10-19 20-29", "0-9 e1 10-14"}, "2", "broker 1: 20 records in 10-29"},
		{"Copies of the same length are not equal if their epochs differ", []string{"0-9 10-19", "0-9 e1 10-19"}, "2", "broker 1: 10 records in 10-19"},
		{"A leader that was elected and wrote nothing costs no records", []string{"0-9 epochs=0:0,1:10", "0-9 10-19"}, "2", ""},
		{"An empty copy does not lead, whatever its epoch", []string{"|0 epochs=5:0", "0-9"}, "2", ""},
		{"Offsets that retention has deleted on the leader are no loss", []string{"0-9 10-19", "e1 30-39"}, "2", ""},
		{"Markers do not count as lost records", []string{"0-9 10-19(txn,pid=7) 20(commit,pid=7)", "0-9 e1 10-14"}, "2", "broker 1: 10 records in 10-20"},
	} {
		t.Run(r.name, func(t *testing.T) {
			p := plantest.Partition(t, plantest.Draw(t, r.replicas...).Open(t), "t-0")
			equal := reinstate.Equals(p.Copies, reinstate.Best(p.Copies))
			var best, truncated []string
			for _, c := range equal {
				best = append(best, c.Broker.Name)
			}
			for _, s := range reinstate.Surpluses(&logread.Reader{Ctx: t.Context()}, p, equal[0], p.Copies) {
				truncated = append(truncated, fmt.Sprintf("broker %d: %d records in %d-%d", s.Broker, s.Records, s.From, s.To-1))
			}
			if strings.Join(best, " ") != r.best || strings.Join(truncated, "; ") != r.truncated {
				t.Errorf("%v may lead, and the others lose %q", best, truncated)
			}
		})
	}
}

func TestIntactCopyAndItsRecords(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name, replica string
		intact        bool
		records       int64
	}{
		{"A log without damage is intact", "0-9 | 10-19", true, 20},
		{"A partly written last batch is no damage, and has no records", "0-9 10-19~", true, 10},
		{"Zeros at the end are no damage", "0-9 zeros", true, 10},
		{"A last batch that fails its CRC is damage", "0-9 10-19!", false, 10},
		{"Unreadable bytes before an intact batch are damage", "0-9 junk 20-29", false, 20},
		{"Records below the log start do not count", "0-9 10-19 logstart=15", true, 5},
		{"Markers are no records", "0-9(txn,pid=7) 10(commit,pid=7)", true, 10},
		{"A compacted batch counts with the records that it still has", "0-9(deltas=0+9) 10-19", true, 12},
	} {
		t.Run(r.name, func(t *testing.T) {
			c := plantest.Partition(t, plantest.Draw(t, r.replica).Open(t), "t-0").Copies[0]
			read := &logread.Reader{Ctx: t.Context()}
			if intact, records := reinstate.Intact(read, c.Log), reinstate.Records(read, c, c.Log.LogStartOffset); intact != r.intact || records != r.records {
				t.Errorf("intact: %v, with %d records", intact, records)
			}
		})
	}
}
