package closing_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/verdict/closing"
)

// row is a first evidence, newer copies, the fields of a receipt's line for t-0, and the summary of the result.
type row struct{ rule, first, now, receipt, want string }

const (
	election = "\nchange isr=1\nleader 2 isr=2\n"
	plain    = "create 1,2" + election
	compact  = "create 1,2 cleanup.policy=compact" + election
	// oldLeader and newLeader each begin a log that has the offsets 0 to 4 in common with the other.
	oldLeader = "replica 2 e0:0..5\nreplica 1 e0:0..5\n"
	newLeader = "replica 2 e0:0..5 e1:5..7\n"
	// abc are three records wherever they stand. The first evidence has them at the offsets 5 to 7.
	abc    = "batch key=a value=1 ts=100 ; batch key=b value=2 ts=101 ; batch key=c value=3 ts=102\n"
	others = "batch records=3\n"
	lost   = plain + oldLeader + abc + "hw 8"
	healed = plain + newLeader
)

// sent returns a receipt for the offsets 5 to 7 of epoch 0.
func sent(outcomes, offsets string) string {
	return `"ranges":[{"from":5,"to":8,"epochs":[0],"grade":"yes","saved":"all","complete":true,"outcomes":{` + outcomes + `},"offsets":[` + offsets + `]}]`
}

var allSent = sent(`"restored":3`, "[5,7,3]")

func open(t *testing.T, facts string) *incident.Incident {
	return scenario.Open(t, facts, incident.Options{Transactions: true})
}

// options returns those of a check with a receipt that is newer than any scenario.
func options(t *testing.T, receipt string) closing.Options {
	o := closing.Options{
		Accepts:  func(int, *model.Partition, *closing.Gap) bool { return false },
		AnswerOn: func(*model.Partition) model.Answer { return "" },
		Skips:    func(string) bool { return false },
		Judged:   func(*model.Partition) {},
		Finished: func() {},
	}
	if receipt != "" {
		o.Receipts = receiptAt(t, 1<<50, receipt)
	}
	return o
}

func receiptAt(t *testing.T, ms int64, fields string) *knownfile.List {
	list := new(knownfile.List)
	text := fmt.Sprintf(`{"type":"kafsck-restore-receipt","version":1,"writtenMs":%d}
{"type":"partition","topic":"t","partition":0,%s}
{"type":"summary","partitions":1}
`, ms, fields)
	if err := list.Read("receipt", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	return list
}

func summary(r *closing.Result) string {
	var parts []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	for _, fate := range slices.Sorted(maps.Keys(r.Fates)) {
		add(true, "%d %s", r.Fates[fate], fate)
	}
	for _, g := range r.Gaps {
		add(true, "gap %d..%d %s", g.From, g.To, g.Grade())
		add(g.LostAgain, "again")
		add(g.Unsearched, "unsearched")
		add(g.Producer != nil, "hidden")
		add(g.Gone, "gone")
	}
	for _, doubt := range closing.Doubts {
		for _, n := range r.Unverified[doubt] {
			add(true, "%d unverified %s", n, doubt)
		}
	}
	add(len(r.Stranded) > 0, "will skip %v", r.Stranded)
	add(r.Outdated, "outdated")
	add(len(r.NotBack) > 0, "not back")
	add(len(r.Vanished) > 0, "vanished")
	add(len(r.Unchecked) > 0, "unchecked")
	add(len(r.Open) > 0, "open")
	add(len(r.Errors) > 0, "%v", r.Errors)
	add(!r.Fails() && !r.Incomplete(), "passes")
	return strings.Join(parts, ", ")
}

// checkRows also demands that neither a small memory nor a second copy of the evidence changes a result.
func checkRows(t *testing.T, rows []row) {
	for _, x := range rows {
		t.Run(x.rule, func(t *testing.T) {
			first := open(t, x.first)
			now := open(t, x.now)
			for _, maxPending := range []int{0, 1} {
				o := options(t, x.receipt)
				o.MaxPending = maxPending
				evidence := slices.Repeat([]*incident.Incident{first}, 1+maxPending)
				if got := summary(closing.Check(t.Context(), evidence, now, o)); got != x.want {
					t.Errorf("with MaxPending %d: %q, want %q", maxPending, got, x.want)
				}
			}
		})
	}
}

func TestRecordsAreFoundByOffsetOrContent(t *testing.T) {
	const same = "batch key=a value=1 ts=100\n"
	checkRows(t, []row{
		{"A log that has grown lacks nothing", healed, healed + others, "", "passes"},
		{"Other records at the same offsets do not count", lost, healed + others, "", "3 missing, gap 5..8 yes"},
		{"Nor do they under the same epoch", lost, plain + "replica 2 e0:0..9", "", "3 missing, gap 5..8 yes"},
		{"Records are found at new offsets", lost, healed + others + abc, "", "3 restored, passes"},
		{"The gap spans only what is missing", lost, healed + same, "", "2 missing, 1 restored, gap 6..8 yes"},
		{"Another timestamp makes another record", lost, healed + "batch key=a value=1 ts=999", "", "3 missing, gap 5..8 yes"},
		{"So does another value", lost, healed + "batch key=a value=9 ts=100", "", "3 missing, gap 5..8 yes"},
		{"A shorter replica can have the only copy", plain + "replica 2 e0:0..5 e1:5..9\nreplica 1 e0:0..7 ; hw 7", plain + "replica 2 e0:0..5 e1:5..9", "", "2 missing, gap 5..7 yes"},
		{"One copy accounts for one of two equal records", plain + oldLeader + same + same + "hw 7", healed + same, "", "1 missing, 1 restored, gap 6..7 yes"},
		{"What lies below the new log start has expired", lost, plain + "replica 2 e1:7..9 ; logstart 7", "", "7 expired, 1 missing, gap 7..8 yes"},
		{"A record that was never committed is missing with that grade",
			"create 1,2\nleader 2\nreplica 1 e0:0..8 ; hw 5\n" + newLeader, "create 1,2\nleader 2\n" + newLeader, "", "3 missing, gap 5..8 no"},
		{"A partition without a leader is unchecked", lost, plain + "leader none\n" + newLeader + abc, "", "unchecked"},
		{"So is one whose leader was not copied", lost, plain + "replica 1 e0:0..5 e1:5..7\n" + abc, "", "unchecked"},
		{"So is one without any directory", lost, plain, "", "unchecked"},
		{"A deleted topic is not back", lost, plain + "delete", "", "8 missing, gap 0..8 unknown, gone, not back"},
		{"A new topic of that name has only what was sent to it", lost, plain + "delete\ncreate 2\nreplica 2\nsegment 0\n" + abc, "", "5 missing, 3 restored, gap 0..5 unknown, gone"},
		{"A topic that was deleted before the evidence is named", plain + "delete", plain + "delete\nwait", "", "vanished, passes"},
	})
}

func TestAGroupBeyondTheEndIsNamed(t *testing.T) {
	const (
		read    = "create 1,2\nchange isr=1\ncommit g 8 -1\nwait\nleader 2 isr=2\n"
		both    = "replica 1 e0:0..5\nreplica 2 e0:0..5"
		missing = "3 missing, gap 5..8 yes"
	)
	checkRows(t, []row{
		{"Under a leader", lost, read + both, "", missing + ", will skip [{g t-0}]"},
		{"Also if several replicas have none", lost, read + "leader none\n" + both, "", "will skip [{g t-0}], unchecked"},
		{"Not after its reset", lost, read + "commit g 5 -1\n" + both, "", missing},
	})
}

func TestOnlyTheNewLogProvesAReceipt(t *testing.T) {
	checkRows(t, []row{
		{"The records are where the receipt says", lost, healed + abc, allSent, "3 restored, passes"},
		{"A receipt does not count beyond the log end", lost, healed, allSent, "3 missing, gap 5..8 yes, outdated"},
		{"Other records have taken its offsets", lost, healed + others, allSent, "3 missing, gap 5..8 yes, again"},
		{"They were lost again, and sent again", lost, healed + others + abc, allSent, "3 restored, passes"},
		{"A receipt covers only its own offsets", lost, healed + "batch key=a value=1 ts=100\n" + others, sent(`"restored":1`, "[5,7,1]"), "2 missing, 1 restored, gap 6..8 yes"},
		{"Another topic is not read", lost, healed, `"toTopic":"u",` + allSent, "3 restored, 3 unverified other-topic, passes"},
		{"Restored records can expire", lost, plain + "replica 2 e1:10..12 ; logstart 10", allSent, "5 expired, 3 restored, 3 unverified expired, passes"},
		{"A prediction is no proof", lost, healed + "batch key=a value=1 ts=999", sent(`"reproduced":3`, ""), "3 reproduced, 2 unverified reproduced, passes"},
		{"The operator may decline records", lost, healed, sent(`"declined":3`, ""), "3 declined, passes"},
		{"But not those of another epoch", lost, healed, strings.Replace(sent(`"declined":3`, ""), "[0]", "[7]", 1), "3 missing, gap 5..8 yes"},
		{"An unfinished restore has left nothing out yet", lost, healed, strings.Replace(sent(`"declined":3`, ""), "true", "false", 1), "3 missing, gap 5..8 yes"},
		{"A receipt cannot call committed records aborted", lost, healed, sent(`"aborted":3`, ""), "3 missing, gap 5..8 yes"},
		{"A record that was lost again is not taken for one that was left out", lost, healed + others, sent(`"restored":1,"declined":2`, "[5,7,1]"), "2 declined, 1 missing, gap 5..6 yes, again"},
	})
}

func TestALogThatIsShortAfterTheRestoreHasLostTheRecordsAgain(t *testing.T) {
	o := options(t, "")
	o.Receipts = receiptAt(t, 1, allSent)
	if got := summary(closing.Check(t.Context(), []*incident.Incident{open(t, lost)}, open(t, healed), o)); got != "3 missing, gap 5..8 yes, again" {
		t.Error(got)
	}
}

func TestCompactedTopics(t *testing.T) {
	const (
		lost     = compact + oldLeader + abc + "hw 8"
		healed   = compact + newLeader
		first    = "segment 0 ; batch key=a ; batch key=b ; batch key=c value=null\n"
		second   = "segment 3 ; batch base=3 key=a ts=1 ; batch key=d\n"
		third    = "segment 5 ; batch base=5 key=e ; epochs 0:0\n"
		alone    = "create 1 cleanup.policy=compact\nreplica 1\n"
		expiring = "create 1 cleanup.policy=compact,delete\nreplica 1\n"
	)
	checkRows(t, []row{
		{"A newer value supersedes a lost one", lost, healed + "batch key=a ts=200", "", "2 missing, 1 superseded, gap 6..8 yes"},
		{"Even with an older timestamp", lost, healed + "batch key=a ts=99", "", "2 missing, 1 superseded, gap 6..8 yes"},
		{"Only the last lost value of a key is needed", compact + oldLeader + abc + "batch key=a ; hw 9", healed, "", "3 missing, 1 superseded, gap 6..9 yes"},
		{"A newer value that only the receipt knows is not verified", lost, healed + "batch key=a ts=200", sent(`"superseded":3`, ""), "3 superseded, 2 unverified superseded, passes"},
		{"Nothing expires, so the keys of a removed first segment are looked for", alone + first + second + third, alone + second + third, "", "1 missing, 2 superseded, gap 1..2 unknown"},
		{"Also with a trimmed epoch file", alone + first + second + third, alone + second + third + "epochs 0:3", "", "1 missing, 2 superseded, gap 1..2 unknown"},
		{"And those of a segment in the middle", alone + first + second + third, alone + first + third, "", "2 missing, gap 3..5 unknown"},
		{"Even if the cleaner has run", alone + first + second + third, alone + first + third + "cleaner 5", "", "2 missing, gap 3..5 unknown"},
		{"With both policies, records expire", expiring + first + second + third, expiring + second + third + "epochs 0:3", "", "3 expired, passes"},
	})
}

func TestEqualValuesUnderTheBrokersTimestamps(t *testing.T) {
	const (
		ping = "batch key=null value=ping pepoch=0 "
		lost = plain + oldLeader + ping + "pid=7 seq=0 appendtime=1\nhw 6"
	)
	checkRows(t, []row{
		{"The next heartbeat is a new record", lost, healed + ping + "pid=7 seq=1 appendtime=2", "", "1 missing, gap 5..6 yes"},
		{"The retry of an older value replaces no lost one", compact + oldLeader + "batch key=a pid=7 pepoch=0 seq=0 value=1 appendtime=1\nbatch key=a appendtime=2\nhw 7",
			compact + newLeader + "batch key=a pid=7 pepoch=0 seq=0 value=1 appendtime=3", "", "1 missing, 1 superseded, gap 6..7 yes"},
		{"A retry is no new record", lost, healed + ping + "pid=7 seq=0 appendtime=2", "", "1 restored, passes"},
		{"Nor is what a restore has sent", lost, healed + ping + "pid=4503599627370496 seq=0 appendtime=2", "", "1 restored, passes"},
	})
}

func TestTransactions(t *testing.T) {
	const (
		write  = "batch key=a value=1 pid=7 pepoch=0 seq=0 txn\n"
		commit = "marker commit pid=7 pepoch=0\n"
		abort  = "marker abort pid=7 pepoch=0\n"
		begun  = plain + "replica 2 e0:0..5\n" + write
		ended  = begun + "replica 1 e0:0..5\n" + write + commit + "hw 7"
		lost   = plain + oldLeader + write + commit + "hw 7"
	)
	checkRows(t, []row{
		{"Aborted records need not come back", plain + oldLeader + write + abort, healed, "", "1 aborted, passes"},
		{"Committed ones do, without their marker", lost, healed, "", "1 missing, gap 5..6 yes"},
		{"An equal value with a new timestamp is another record", lost, healed + write + commit, "", "1 missing, gap 5..6 yes"},
		{"An aborted copy does not count", lost, healed + write + abort, "", "1 missing, gap 5..6 yes"},
		{"Nor does one that is still open", lost, healed + write, "", "1 missing, gap 5..6 yes"},
		{"An aborted value supersedes nothing", compact + oldLeader + "batch key=a\n" + write + abort + "hw 8", compact + newLeader, "", "1 aborted, 1 missing, gap 5..6 yes"},
		{"An abort hides records whose commit marker was lost", ended, begun + "marker abort pid=7 pepoch=0 epoch=1 ; epochs 0:0 1:6", "", "1 missing, gap 5..6 yes, hidden"},
		{"A COMMIT in the new log proves nothing", plain + oldLeader + write, healed + commit, "", "1 aborted, 1 unverified commit, passes"},
		{"Nor does one after records of a newer producer epoch", plain + oldLeader + write + "batch pid=7 pepoch=1 seq=0 txn\nmarker commit pid=7 pepoch=1\nhw 8", healed, "",
			"1 aborted, 1 missing, gap 6..7 yes, 1 unverified commit"},
		{"A transaction from before the recovery has to end", begun, begun + others, "", "open"},
		{"A later one does not", healed, healed + write, "", "passes"},
	})
}

// The new leader wrote the batch first, and the old one got its retry and the COMMIT marker. u-0 proves the commit.
func TestARetryOfAHiddenBatchCountsOnce(t *testing.T) {
	const (
		elections = "create 2,1\nleader 1 isr=1\nleader 2 isr=2\n"
		write     = "batch key=a pid=7 pepoch=0 seq=0 txn "
		proof     = "topic u-0 ; segment 0\n" + write + "value=1 ts=100\nmarker commit pid=7 pepoch=1\n"
		receipt   = `"ranges":[{"from":5,"to":6,"epochs":[0],"grade":"yes","saved":"all","complete":true,"outcomes":{"restored":1},"offsets":[[5,7,1]]}]`
	)
	var rows []row
	for _, x := range []struct{ name, hidden, lost, before, after string }{
		{"the same bytes", "value=1 ts=100", "value=1 ts=100", "1 missing, gap 5..6 yes, hidden", "1 restored, passes"},
		{"times that the brokers have set", "value=1 appendtime=100", "value=1 appendtime=101", "1 missing, gap 5..6 yes, hidden", "1 restored, passes"},
		{"another record with the same number", "value=1 ts=100", "value=2 ts=100", "2 missing, gap 5..6 yes, gap 5..6 yes, hidden", "1 missing, 1 restored, gap 5..6 yes"},
	} {
		begun := elections + "replica 2 e0:0..5\n" + write + x.hidden + "\n"
		first := begun + proof + "replica 1 e0:0..5\n" + write + x.lost + " epoch=1\nmarker commit pid=7 pepoch=1 epoch=1 ; epochs 0:0 1:5 ; hw 7\n" + proof
		aborted := begun + "marker abort pid=7 pepoch=2 epoch=2 ; epochs 0:0 2:6\n"
		rows = append(rows,
			row{x.name + ", before the restore", first, aborted + proof, "", x.before},
			row{x.name + ", after it", first, aborted + "batch key=a epoch=2 " + x.hidden + "\n" + proof, receipt, x.after})
	}
	// A batch that cannot be decoded shows as little as its header in a bundle.
	const opaque = " ; damage batch=5 field=attributes set=17 fixcrc\n"
	begun := elections + "replica 2 e0:0..5\n" + write + "value=1 ts=100" + opaque
	first := begun + proof + "replica 1 e0:0..5\n" + write + "value=1 ts=100 epoch=1" + opaque + "marker commit pid=7 pepoch=1 epoch=1 ; epochs 0:0 1:5 ; hw 7\n" + proof
	aborted := begun + "marker abort pid=7 pepoch=2 epoch=2 ; epochs 0:0 2:6\n"
	rows = append(rows, row{"only the same checksum", first, aborted + proof, "", "1 missing, gap 5..6 yes, unsearched, hidden"})
	checkRows(t, rows)
}

func TestAnAcceptedLossPasses(t *testing.T) {
	for _, x := range []struct {
		below int64
		want  string
	}{{8, "3 accepted, passes"}, {7, "3 missing, gap 5..8 yes"}} {
		o := options(t, "")
		o.Accepts = func(_ int, _ *model.Partition, lost *closing.Gap) bool { return lost != nil && lost.To <= x.below }
		if got := summary(closing.Check(t.Context(), []*incident.Incident{open(t, lost)}, open(t, healed), o)); got != x.want {
			t.Errorf("with the offsets below %d given up: %q, want %q", x.below, got, x.want)
		}
	}
}

// A batch that cannot be decoded shows as little as one whose hashes a bundle lacks.
func TestWithoutHashesTheLeaderEpochDecides(t *testing.T) {
	const (
		opaque  = " ; damage batch=%d field=attributes set=1 fixcrc\n"
		inEpoch = `"read":[{"epoch":1,"from":5,"to":10}],`
	)
	sameEpoch := healed + fmt.Sprintf("batch records=3"+opaque, 7)
	laterEpoch := plain + "leader 2\n" + newLeader + fmt.Sprintf("batch records=3 epoch=2"+opaque, 7) + "epochs 0:0 1:5 2:7"
	for _, first := range []string{lost, plain + oldLeader + fmt.Sprintf("batch records=3"+opaque, 5) + "hw 8"} {
		checkRows(t, []row{
			{"The epoch that the restore read proves the records", first, sameEpoch, inEpoch + allSent, "3 restored, passes"},
			{"Another epoch shows that they were lost again", first, laterEpoch, inEpoch + allSent, "3 missing, gap 5..8 yes, again, unsearched"},
			{"A receipt without epochs is not verified", first, sameEpoch, allSent, "3 restored, 3 unverified restored, passes"},
			{"Nor is one after a leader has crashed and kept its epoch", first, sameEpoch + "start 2", inEpoch + allSent, "3 restored, 3 unverified restored, passes"},
			{"Without a receipt they are not accounted for", first, sameEpoch, "", "3 missing, gap 5..8 yes, unsearched"},
		})
	}
}

func TestTheStateOfAnApplicationIsNotVerified(t *testing.T) {
	for _, x := range []struct{ topic, since, want string }{
		{"app-counts-changelog", others + abc, "3 restored, 3 unverified application-state, passes"},
		{"app-counts-changelog", others, "3 accepted, 3 unverified application-state, passes"},
		{"app-counts-changelog", abc, "passes"},
		{"orders", others + abc, "3 restored, passes"},
	} {
		with := func(batches string) *incident.Incident {
			files := logtest.FS(t, "broker 1 ; topic "+x.topic+"-0 ; segment 0\n"+batches)
			c, err := logdir.DiscoverFS(rofs.FromFS(files), "case", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return incident.Open(c, incident.Options{Compare: true, Leaders: map[string]int32{x.topic + "-0": 1}})
		}
		o := options(t, "")
		o.Accepts = func(_ int, _ *model.Partition, lost *closing.Gap) bool { return lost != nil }
		if got := summary(closing.Check(t.Context(), []*incident.Incident{with(abc)}, with(x.since), o)); got != x.want {
			t.Errorf("%s: %q, want %q", x.topic, got, x.want)
		}
	}
}

// The group had read the lost offsets 5 to 7. In the newest inputs, no replica has those records any more.
func TestGroupsThatHaveSkippedRecordsAreNamed(t *testing.T) {
	const (
		before = "create 1,2\ncommit g 8 -1" + election
		first  = before + oldLeader + abc + "hw 8"
		grown  = "replica 2 e0:0..5 e1:5..12\nreplica 1 e0:0..5 e1:5..12"
	)
	for _, x := range []struct{ rule, commits, receipt, want string }{
		{"It has read on from its old position", "commit g 12 -1\n", "", "g: offsets 5–7"},
		{"It was reset first", "commit g 5 -1\ncommit g 12 -1\n", "", ""},
		{"A restore has said what it knows", "commit g 12 -1\n", `"ranges":[]}` + "\n" + `{"type":"group","group":"g"`, ""},
	} {
		o := options(t, x.receipt)
		o.Accepts = func(int, *model.Partition, *closing.Gap) bool { return true }
		evidence := slices.Repeat([]*incident.Incident{open(t, first)}, 2)
		var got []string
		for _, g := range closing.Check(t.Context(), evidence, open(t, before+x.commits+grown), o).Skipping {
			for _, p := range g.Positions {
				got = append(got, g.ID+": "+p.SkippedText())
			}
		}
		if strings.Join(got, "; ") != x.want {
			t.Errorf("%s: got %q, want %q", x.rule, got, x.want)
		}
	}
}

// The crash took the COMMIT marker from t-0 but not from u-0, and the producer's next marker in t-0 is an ABORT.
func TestACommitInAnotherPartitionShowsRecordsThatWereAbortedAfterACrash(t *testing.T) {
	const (
		write = "batch key=a value=1 pid=7 pepoch=0 seq=0 txn\n"
		crash = "create 1,2\nfence 1 ; fence 2 ; leader none\nstart 1 ; start 2\nleader 1\n"
		logs  = " e0:0..5\n" + write + "marker abort pid=7 pepoch=2 epoch=2 ; epochs 0:0 2:6\n" +
			"topic u-0 ; segment 0\n" + write + "marker commit pid=7 pepoch=1\n"
		restarted = crash + "replica 1" + logs + "replica 2" + logs
	)
	checkRows(t, []row{{"The first evidence is from after the restart", restarted, restarted, "", "1 missing, gap 5..6 yes, hidden"}})
}
