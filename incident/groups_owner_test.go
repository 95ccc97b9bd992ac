package incident_test

import (
	"slices"
	"testing"

	"kafsck/format/internaltopic"
	"kafsck/incident"
	"kafsck/incident/topics"
	"kafsck/internal/logtest"
)

// meetingOf returns the only position of a group, after it has met its log and its coordinator.
func meetingOf(t *testing.T, inc *incident.Incident, group string) topics.GroupPosition {
	t.Helper()
	views := inc.Groups(t.Context()).Views(topics.GroupFilter{Group: func(name string) bool { return name == group }, OffsetsPartition: -1})
	for range inc.MeetGroups(t.Context(), views) {
	}
	if len(views) != 1 || views[0].Live() != 1 {
		t.Fatalf("%s: %+v", group, views)
	}
	return slices.Collect(views[0].Positions())[0]
}

// ZooKeeper's data says that __consumer_offsets has three partitions.
func TestGroupsFollowTheirCoordinator(t *testing.T) {
	const group, ms = "moved", frozenMs
	home := internaltopic.PartitionFor(group, 3)
	commit := func(offset int64) *builtLog {
		return new(builtLog).plain(commitOf(group, "orders", 0, offset, -1, ms+offset))
	}
	undecodable := commitOf("other", "orders", 0, 1, -1, ms)
	undecodable.Value = undecodable.Value[:5]
	for _, c := range []struct {
		name        string
		own, other  *builtLog
		noZooKeeper bool
		offset      int64
		lost        bool
		stop        topics.StopCause
	}{
		{name: "in its partition", own: commit(5), offset: 5},
		{name: "in another partition", other: commit(9), offset: 9, lost: true},
		{name: "in both", own: commit(5), other: commit(9), offset: 5},
		{name: "without metadata", other: commit(9), noZooKeeper: true, offset: 9},
		{name: "beside a record that cannot be decoded", own: commit(5).plain(undecodable), offset: 5, stop: topics.StopCoordinator},
	} {
		tree := frozenBroker(t)
		for n, log := range map[int32]*builtLog{home: c.own, (home + 1) % 3: c.other} {
			if log != nil {
				writing("broker-1/__consumer_offsets-"+string('0'+n)+"/"+logtest.LogName(0), log.bytes)(tree)
			}
		}
		if c.noZooKeeper {
			removing(busyZooKeeper)(tree)
		}
		p := meetingOf(t, openWith(t, tree, incident.Options{Compare: true}), group)
		reset, resets := p.Reset()
		if p.Offset != c.offset || (p.Meeting.Kind == topics.CommitLost) != c.lost || resets != c.lost || c.lost && reset != c.offset || p.Meeting.Stop.Cause != c.stop {
			t.Errorf("%s: %+v", c.name, p)
		}
	}
}

func TestGroupsAtTransactions(t *testing.T) {
	const ms = 1_700_000_000_000
	record := logtest.Record{Timestamp: ms, Value: []byte("v")}
	data := new(builtLog).plain(record, record).inTxn(7, record).plain(record)
	offsets := new(builtLog).plain(commitOf("behind", "t", 0, 1, -1, ms), commitOf("waits", "t", 0, 2, -1, ms), commitOf("pending", "t", 0, 1, -1, ms))
	// The producer goes on in a new epoch without a marker, so its first transaction hangs.
	offsets.inTxn(8, commitOf("pending", "t", 0, 2, -1, ms))
	offsets.add(logtest.Batch{Records: []logtest.Record{commitOf("pending", "t", 0, 4, -1, ms)}, Transactional: true, Producer: &logtest.Producer{ID: 8, Epoch: 1}})
	inc := built(t, map[string][]byte{"1/t-0": data.bytes, "1/__consumer_offsets-0": offsets.bytes}).With(func(o *incident.Options) { o.Compare, o.Transactions = true, true })
	for group, want := range map[string]topics.Meeting{"behind": {}, "waits": {AtOpenTransaction: true}, "pending": {Stop: topics.Stop{Cause: topics.StopPendingCommit}}} {
		if m := meetingOf(t, inc, group).Meeting; m.AtOpenTransaction != want.AtOpenTransaction || m.Stop.Cause != want.Stop.Cause {
			t.Errorf("%s: %+v", group, m)
		}
	}
}
