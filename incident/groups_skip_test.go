package incident_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/topics"
	"kafsck/internal/logtest"
)

// epochLog has ten records for each epoch given. A batch's time grows with its epoch.
func epochLog(epochs ...int32) []byte {
	var l builtLog
	for _, e := range epochs {
		records := make([]logtest.Record, 10)
		for i := range records {
			records[i] = logtest.Record{Timestamp: t0 + 1000*int64(e), Value: []byte{byte(e)}}
		}
		l.add(logtest.Batch{Epoch: e, Records: records})
	}
	return l.bytes
}

// Broker 1 took over at offset 20 in epoch 2. Broker 2 has the lost offsets 20–39 of epoch 0, and the commits
// that broker 1 lacks.
func TestWhatAGroupSkipsOrReadsTwice(t *testing.T) {
	type commit struct {
		offset int64
		epoch  int32
	}
	for _, x := range []struct {
		name                string
		before, lost, after []commit
		want                string
	}{
		{"stopped before the fork", []commit{{15, 0}}, nil, nil, "in-log"},
		{"stopped after the fork", []commit{{35, 0}}, nil, nil, "replaced, client-decides 20–35, reset 20"},
		{"its client went back", []commit{{35, 0}}, nil, []commit{{30, 2}, {45, 2}}, "in-log, read lost 20–35"},
		{"no commit shows that its client went back", []commit{{35, 0}}, nil, []commit{{45, 2}}, "in-log, read lost 20–35, may-have-skipped 20–35, reset 20"},
		{"went on without an epoch", []commit{{35, 0}}, nil, []commit{{45, -1}}, "in-log, read lost 20–35, may-have-skipped 20–35, reset 20"},
		{"was reset and read on", []commit{{35, 0}}, nil, []commit{{20, -1}, {45, -1}}, "in-log, read lost 20–35"},
		{"its later commits were lost", []commit{{5, 0}}, []commit{{35, 0}}, nil, "in-log, read lost 20–35, again to 20"},
		{"all its commits were lost", nil, []commit{{35, 0}}, nil, "commit-lost, will-skip 20–50, reset 20"},
	} {
		ms := int64(t0)
		add := func(l *builtLog, recordEpoch int32, commits []commit) {
			for _, c := range commits {
				ms++
				l.add(logtest.Batch{Epoch: recordEpoch, Records: []logtest.Record{commitOf("g", "t", 0, c.offset, c.epoch, ms)}})
			}
		}
		leader := new(builtLog).plain(commitOf("other", "u", 0, 0, -1, ms))
		add(leader, 0, x.before)
		old := &builtLog{next: leader.next, bytes: slices.Clone(leader.bytes)}
		add(old, 0, x.lost)
		ms += 5000
		add(leader, 2, x.after)
		leader.add(logtest.Batch{Epoch: 2, Records: []logtest.Record{commitOf("other", "u", 0, 0, -1, ms)}})
		logs := map[string][]byte{"1/__consumer_offsets-0": leader.bytes, "2/__consumer_offsets-0": old.bytes, "1/t-0": epochLog(0, 0, 2, 2, 2), "2/t-0": epochLog(0, 0, 0, 0)}
		if got := describePosition(positionOfG(t, logs)); got != x.want {
			t.Errorf("%s: %s, want %s", x.name, got, x.want)
		}
	}
}

func describePosition(p topics.GroupPosition) string {
	m := p.Meeting
	parts := []string{string(m.Kind)}
	if m.ReadLost() {
		parts = append(parts, fmt.Sprintf("read lost %d–%d", m.LostFrom, m.LostTo))
	}
	if m.Skip != topics.NoSkip {
		parts = append(parts, fmt.Sprintf("%s %d–%d", m.Skip, m.SkipFrom, m.SkipTo))
	}
	if m.AgainTo > 0 {
		parts = append(parts, fmt.Sprint("again to ", m.AgainTo))
	}
	if offset, ok := p.Reset(); ok {
		parts = append(parts, fmt.Sprint("reset ", offset))
	}
	return strings.Join(parts, ", ")
}

// positionOfG judges the logs, and returns the only position of group g.
func positionOfG(t *testing.T, logs map[string][]byte) topics.GroupPosition {
	t.Helper()
	inc := built(t, logs).With(func(o *incident.Options) { o.Compare, o.Transactions = true, true })
	views := inc.Groups(context.Background()).Views(topics.GroupFilter{OffsetsPartition: -1, Group: func(g string) bool { return g == "g" }})
	for p := range inc.MeetGroups(context.Background(), views) {
		if len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
	}
	return slices.Collect(views[0].Positions())[0]
}

func TestDamageThatAReplicaHasIntactNeedsNoReset(t *testing.T) {
	damaged := epochLog(0, 0, 0, 0)
	damaged[len(damaged)/2-3] ^= 1 // in the second batch
	commits := new(builtLog).plain(commitOf("g", "t", 0, 10, 0, t0)).bytes
	p := positionOfG(t, map[string][]byte{"1/__consumer_offsets-0": commits, "1/t-0": damaged, "2/t-0": epochLog(0, 0, 0)})
	if _, reset := p.Reset(); reset || p.Meeting.Stop.From != 10 || p.Meeting.Stop.IntactOn.ID != 2 {
		t.Errorf("reset %v, %+v", reset, p.Meeting.Stop)
	}
}

func TestOnlyAGroupAtAHangingTransactionIsStopped(t *testing.T) {
	const day = 24 * 3600 * 1000
	at := func(ms int64) logtest.Record { return logtest.Record{Timestamp: ms} }
	log := new(builtLog).plain(at(t0)).inTxn(7, at(t0))
	for _, ms := range []int64{t0, t0 + day} { // the markers of another producer show how long it has been open
		log.inTxn(8, at(ms))
		log.add(logtest.Marker{Offset: log.next, ProducerID: 8, Commit: true, Timestamp: ms}.Batch())
	}
	for offset, want := range []topics.StopCause{"", topics.StopTransaction, ""} {
		commits := new(builtLog).plain(commitOf("g", "t", 0, int64(offset), 0, t0)).bytes
		if got := positionOfG(t, map[string][]byte{"1/__consumer_offsets-0": commits, "1/t-0": log.bytes}).Meeting.Stop; got.Cause != want {
			t.Errorf("at offset %d: %+v", offset, got)
		}
	}
}
