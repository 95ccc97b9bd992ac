package salvage_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/repair/plan"
	"kafsck/repair/plantest"
	"kafsck/repair/salvage"
)

// salvaged is the result for partition t-0.
type salvaged struct {
	plan.SalvagedPartition
	log  string
	plan *plan.Plan
}

// salvageOf salvages some replicas. prefer is the broker of --prefer, or 0.
func salvageOf(t *testing.T, prefer int, replicas ...string) salvaged {
	t.Helper()
	disks := plantest.Draw(t, replicas...)
	inc := disks.Open(t)
	var opt salvage.SalvageOptions
	if prefer > 0 {
		opt.Prefer = inc.Case.Brokers[prefer-1 : prefer]
	}
	p, err := salvage.Salvage(t.Context(), inc, opt)
	if err != nil {
		t.Fatal(err)
	}
	s := salvaged{SalvagedPartition: p.Salvaged.Partitions[0], plan: p}
	if s.Root >= 0 {
		s.log = disks.Result(p, s.Root)
	}
	return s
}

func TestWhichCopyIsFollowed(t *testing.T) {
	t.Parallel()
	const old, elected = "0-9 10-19 20-29", "0-9 e1 10-14 15-19"
	for _, r := range []struct {
		name     string
		replicas []string
		prefer   int
		want     string
	}{
		{"The leader is followed, even if another copy has a newer epoch", []string{old + " leader", elected}, 0, "1"},
		{"Without a leader, the newest epoch beats the longer log", []string{old, elected}, 0, "2"},
		{"Within an epoch the longer log is followed", []string{"0-9", old}, 0, "2"},
		{"Of two equally long logs, the one that lacks fewer offsets is followed", []string{"0-9 10-19! 20-29", old}, 0, "2"},
		{"Of two equal logs, that of the lower broker id is followed", []string{old, old}, 0, "1"},
		{"A preferred broker beats the leader", []string{old, elected + " leader"}, 1, "1"},
		{"A preferred broker without an intact batch is passed over", []string{"0-9!", old}, 1, "2"},
		{"A leader without an intact batch is passed over", []string{"0-9! leader", old, elected}, 0, "3"},
		{"An epoch that only one header claims, against its checkpoint, does not count", []string{"0-9 10-19^7", old}, 0, "2"},
		{"An epoch of one batch counts if the checkpoint has it", []string{"0-9 e7 10-19", old}, 0, "1"},
		{"A current directory beats a longer one that was set aside", []string{"0-9", "|0 [topic t-0 id=" + plantest.TopicID + " dir=t-0.0123456789abcdef0123456789abcdef-stray] " + old}, 0, "1"},
	} {
		t.Run(r.name, func(t *testing.T) {
			s := salvageOf(t, r.prefer, r.replicas...)
			if got := s.Copies[s.Line].Broker; got != r.want {
				t.Errorf("broker %s is followed, want %s: %s", got, r.want, s.Why)
			}
		})
	}
}

// leftOut lists what the result lacks: its gaps, then the intact batches that it does not have.
func leftOut(s salvaged) string {
	var out []string
	for _, g := range s.Gaps {
		out = append(out, fmt.Sprintf("gap %d-%d %s %v", g.From, g.To-1, g.Why, g.Has))
	}
	if a := s.Other; a != nil {
		out = append(out, fmt.Sprintf("%d diverged in %d-%d", a.Batches, a.From, a.To-1))
	}
	if a := s.Unproven; a != nil {
		out = append(out, fmt.Sprintf("%d unproven in %d-%d", a.Batches, a.From, a.To-1))
	}
	if c := s.Contradicted; c != nil {
		out = append(out, fmt.Sprintf("%d contradicted", c.Batches))
	}
	return strings.Join(out, "; ")
}

func TestWhichBatchesAreTaken(t *testing.T) {
	t.Parallel()
	const intact, compacted = "0-9 10-19 20-29", "0-9(deltas=0+9) "
	for _, r := range []struct {
		name         string
		replicas     []string // the first is the leader
		log, leftOut string
	}{
		{"An intact log keeps its batches and segments", []string{"0-9 | 10-19 20-29 |30"}, "0-9<1 | 10-19<1 20-29<1 |30", ""},
		{"A damaged batch is taken from another copy", []string{"0-9 10-19! 20-29", intact}, "0-9<1 10-19<2 20-29<1", ""},
		{"A part of a hole is filled, and the rest is a gap", []string{"0-9 10-19! 20-29! 30-39", "0-9 10-19"},
			"0-9<1 10-19<2 30-39<1", "gap 20-29 damaged [damaged above-end]"},
		{"Each copy contributes what it has", []string{"0-9 | 30-39", "0-9 10-19", "20-29 30-39"}, "0-9<1 10-19<2 20-29<3 | 30-39<1", ""},
		{"Offsets that no copy has are a gap", []string{"0-9 | 20-29"}, "0-9<1 | 20-29<1", "gap 10-19 missing [nothing]"},
		{"A copy that has the last batch continues the log, in its own segments", []string{"0-9", "0-9 10-19 | 20-29"}, "0-9<1 10-19<2 | 20-29<2", ""},
		{"It does not if a later epoch is known to begin there", []string{"0-9 epochs=0:0,1:10", intact}, "0-9<1", "2 diverged in 10-29"},
		{"Older segments of another copy are taken if both have the same first batch", []string{"10-19 20-29", "0-9 | 10-19"}, "0-9<2 | 10-19<1 20-29<1", ""},
		{"Records below a log start that was set stay deleted", []string{"10-19 20-29 logstart=15", "0-9 | 10-19"}, "10-19<1 20-29<1", ""},
		{"Batches of a diverged copy are never mixed in, and count once", []string{"0-9 e1 10-19", intact, intact}, "0-9<1 10-19<1", "2 diverged in 10-29"},
		{"A diverged copy does not fill damage", []string{"0-9 e1 10-19 20-29! 30-39", intact}, "0-9<1 10-19<1 30-39<1",
			"gap 20-29 damaged [damaged otherLine]; 2 diverged in 10-29"},
		{"Batches that do not fit the size of the damage are unproven", []string{"0-9 zeros 20-29", intact}, "0-9<1 20-29<1",
			"gap 10-19 unproven [damaged unproven]; 1 unproven in 10-19"},
		{"A high watermark above the end shows a missing tail", []string{"0-9 hw=30"}, "0-9<1", "gap 10-29 tail [above-end]"},
		{"A recovery point above the end shows a missing tail", []string{"0-9 recovery=20"}, "0-9<1", "gap 10-19 tail [above-end]"},
		{"An exact repeat is harmless", []string{"0-9 10-19 10-19 20-29"}, "0-9<1 10-19<1 20-29<1", ""},
		{"A second batch with other records is reported", []string{"0-9 10-19 10-19* 20-29"}, "0-9<1 10-19<1 20-29<1", "1 contradicted"},
		{"A batch with a wrong epoch is replaced by the same records with the right one", []string{"0-9 10-19^7 20-29", intact}, "0-9<1 10-19<2 20-29<1", ""},
		{"Without another copy it stays, and ends its segment so that no recovery reads it", []string{"0-9 10-19^7 20-29"}, "0-9<1 10-19<1 | 20-29<1", ""},
		{"A gap that the cleaner left is neither filled nor reported", []string{compacted + "20-29(key=a) | 30-39", compacted + "10-19(key=a) 20-29(key=a) | 30-39"},
			"0-9<1 20-29<1 | 30-39<1", ""},
		{"A gap in a compacted log is filled if it had the latest value of a key", []string{compacted + "20-29 | 30-39", compacted + "10-19 20-29 | 30-39"},
			"0-9<1 10-19<2 20-29<1 | 30-39<1", ""},
		{"Damage in a compacted log is no gap if an intact copy lacks those offsets too", []string{compacted + "10-19(key=a)! 20-29(key=a) | 30-39", compacted + "20-29(key=a) | 30-39"},
			"0-9<1 20-29<1 | 30-39<1", ""},
		{"Nothing is written if no copy has an intact batch", []string{"0-9!"}, "", ""},
		{"An empty log stays empty and keeps its offset", []string{"|40"}, "|40", ""},
	} {
		t.Run(r.name, func(t *testing.T) {
			s := salvageOf(t, 0, append([]string{r.replicas[0] + " leader"}, r.replicas[1:]...)...)
			if got := leftOut(s); s.log != r.log || got != r.leftOut {
				t.Errorf("%q\n got %q, without %q\nwant %q, without %q", r.replicas, s.log, got, r.log, r.leftOut)
			}
			for _, c := range s.Copies {
				if size := logBytes(s.plan, c.Broker); c.SameBytes+c.KeptBytes != size && !strings.Contains(r.replicas[0], "zeros") {
					t.Errorf("of the %d bytes of broker %s, %d are in the result and %d in lost+found", size, c.Broker, c.SameBytes, c.KeptBytes)
				}
			}
		})
	}
}

func logBytes(p *plan.Plan, broker string) (size int64) {
	for _, in := range p.Inputs {
		if p.Roots[in.Root].Name == "broker-"+broker && strings.HasSuffix(in.File, ".log") {
			size += in.Size
		}
	}
	return size
}

func TestOffsetsOfResult(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name                      string
		replicas                  []string // the first is the leader
		start, highWatermark, end int64    // -1: there is no high watermark
	}{
		{"The log starts at its first segment", []string{"10-19 20-29"}, 10, -1, 30},
		{"A log start that was set is kept", []string{"10-19 20-29 logstart=15"}, 15, -1, 30},
		{"A log start at the log end is kept", []string{"10-19 logstart=20"}, 20, -1, 20},
		{"A log start above the log end is omitted, because a broker would delete the log", []string{"10-19 logstart=21"}, 10, -1, 20},
		{"The start stays where it was if the first batch is lost", []string{"0-9! 10-19"}, 0, -1, 20},
		{"The highest high watermark of the same history is used", []string{"0-9 10-19 hw=10", "0-9 10-19 hw=20"}, 0, 20, 20},
		{"The high watermark of a diverged copy is ignored", []string{"0-9 e1 10-19 hw=10", "0-9 10-19 hw=20"}, 0, 10, 20},
		{"The high watermark is never above the log end", []string{"0-9 hw=30"}, 0, 10, 10},
	} {
		t.Run(r.name, func(t *testing.T) {
			s := salvageOf(t, 0, append([]string{r.replicas[0] + " leader"}, r.replicas[1:]...)...)
			highWatermark := int64(-1)
			if s.HighWatermark != nil {
				highWatermark = *s.HighWatermark
			}
			if s.LogStartOffset != r.start || highWatermark != r.highWatermark || s.LogEndOffset != r.end {
				t.Errorf("start %d, high watermark %d, end %d", s.LogStartOffset, highWatermark, s.LogEndOffset)
			}
		})
	}
}

// For Kafka a transaction lasts until the next marker of its producer.
func TestTransactions(t *testing.T) {
	t.Parallel()
	const data, more = "0-9(txn,pid=7) ", " 11-19(txn,pid=7,seq=10) 20(commit,pid=7)"
	for _, r := range []struct {
		name     string
		replicas []string
		changed  string
		open     int
	}{
		{"A transaction with its marker is unchanged", []string{data + "10(abort,pid=7)" + more}, "", 0},
		{"Without its abort marker it is committed by the next one", []string{data + "10(abort,pid=7)!" + more}, "0-9 was aborted, now committed", 0},
		{"Without a next marker it stays open", []string{data + "10(commit,pid=7)! 11-19"}, "0-9 was committed, now open", 1},
		{"A marker from another copy keeps the outcome", []string{data + "10(abort,pid=7)!" + more + " leader", data + "10(abort,pid=7)" + more}, "", 0},
		{"A transaction that never ended is open, and unchanged", []string{data + "10-19"}, "", 1},
	} {
		t.Run(r.name, func(t *testing.T) {
			s := salvageOf(t, 0, r.replicas...)
			var changed []string
			for _, x := range s.Transactions {
				changed = append(changed, fmt.Sprintf("%d-%d was %s, now %s", x.From, x.To-1, x.Was, x.Now))
			}
			if got := strings.Join(changed, "; "); got != r.changed || s.OpenCount != r.open {
				t.Errorf("changed: %q; %d open", got, s.OpenCount)
			}
		})
	}
}
