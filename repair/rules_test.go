package repair_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
)

// drawn plans for some replicas, and returns the actions on broker 1.
func drawn(t *testing.T, opt repair.BuildOptions, replicas ...string) (*plan.Plan, []plan.Action) {
	t.Helper()
	p, err := repair.Build(t.Context(), plantest.Draw(t, replicas...).Open(t), opt)
	if err != nil {
		t.Fatal(err)
	}
	return p, slices.DeleteFunc(slices.Clone(p.Actions), func(a plan.Action) bool { return *p.Roots[a.Root].Broker != 1 })
}

// editsOfAction lists the edits of the files that a pattern matches, with short names for segments and checkpoints.
func editsOfAction(list []plan.Action, pattern string) string {
	short := strings.NewReplacer("-offset-checkpoint", "", "\n", " ", "000000000000000000", "", "t-0/", "")
	var out []string
	for _, a := range list {
		for _, e := range a.Edits {
			text := string(e.Op) + " " + path.Base(e.File)
			switch matches, _ := path.Match(pattern, path.Base(e.File)); {
			case !matches:
				continue
			case e.Line != nil && e.Line.Offset != nil:
				text = fmt.Sprintf("%s=%d", e.File, *e.Line.Offset)
			case e.Op == plan.Rebuild && path.Ext(e.File) == ".snapshot":
				text += " from " + strings.TrimSpace(e.Snapshot+" "+strings.Join(e.Logs, " "))
			case e.Text != nil:
				text += ": " + strings.TrimSpace(*e.Text)
			}
			out = append(out, short.Replace(text))
		}
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

func TestFilesBesideLog(t *testing.T) {
	t.Parallel()
	const (
		intact, damaged             = "0-9 | 10-19 20-29 | 30-39", "0-9 | 10-19! 20-29 | 30-39"
		diverged, elected           = "0-9 10-19 e1 20-29 hw=10", "0-9 e2 10-19 20-29"
		checkpoints, epochs, marker = "*-offset-checkpoint", "leader-epoch-checkpoint", plan.CleanMarker
		otherDamagedLog             = " [topic u-0 id=BF7bEvJ3TEm5wvFBX5mlPw] 0-9 junk 10-19 | 20-29 [file 00000000000000000000.index zeros=0]"
	)
	watermarks := func(text string) string { return fmt.Sprintf(" [file ../replication-offset-checkpoint hex=%x]", text) }
	snapshot := func(offset int) string { return fmt.Sprintf(" [file %020d.snapshot text=bad]", offset) }
	for _, r := range []struct {
		name        string
		replicas    []string
		files, want string
	}{
		{"The recovery point goes down to the first changed segment, so that a start reads it", []string{damaged + " recovery=40 hw=40", intact}, checkpoints, "recovery-point=10"},
		{"A lower recovery point stays", []string{damaged + " recovery=5", intact}, checkpoints, ""},
		{"The high watermark goes down to the new log end", []string{"0-9 10-19~ hw=20"}, checkpoints, "replication=10"},
		{"A high watermark at the new log end stays", []string{"0-9 10-19~ hw=10"}, checkpoints, ""},
		{"A log start above the log end is set to the first segment, because a start would delete the log", []string{"10-19 20-29 logstart=31"}, checkpoints, "log-start=10"},
		{"A log start above the end stays if the epoch file confirms it", []string{"0-9 10-19~ logstart=15 hw=20 epochs=0:15"}, checkpoints, "replication=15"},
		{"That epoch file stays too, because it is the proof", []string{"0-9 10-19~ logstart=15 hw=20 epochs=0:15"}, epochs, ""},
		{"A cut does not turn an impossible log start into the log end", []string{"0-9 10-19~ logstart=900"}, checkpoints, "log-start=0"},
		{"A truncation below the log start takes it along", []string{"0-9 e1 10-19 logstart=15", "0-9 e2 10-19 leader"}, checkpoints, "log-start=10"},
		{"A log start at the log end is valid", []string{"10-19 20-29 logstart=30"}, checkpoints, ""},
		{"The cleaner goes back to batches that were compacted at another time",
			[]string{"0-9(deltas=0+9) | 10-19! 20-29 | 30-39 cleaner=30", "0-9(deltas=0+9) | 10-19(deltas=9) 20-29 | 30-39"}, checkpoints, "cleaner=10"},
		{"The cleaner's line does not stay inside the segment that becomes the active one",
			[]string{"0-9 | 10-19 20-29 |20 cleaner=20"}, checkpoints, "cleaner=10"},
		{"A malformed recovery point file is written again, with the last segment of each log", []string{"[topic t-0] " + intact + " [file ../recovery-point-offset-checkpoint text=bad]"},
			checkpoints, "write recovery-point: 0 1 t 0 30"},
		{"Without file times, the segment before the active one is scanned unless the log is intact", []string{"[topic t-0] 0-9 | 10-19 20-29~ | 30-39 [file ../recovery-point-offset-checkpoint text=bad]"},
			"recovery-point*", "write recovery-point: 0 1 t 0 0"},
		{"A blank line costs no entry", []string{"[topic t-0] " + intact + watermarks("0\n1\nt 0 40\n\n")}, checkpoints, "write replication: 0 1 t 0 40"},
		{"Nor do zeros, or an older entry after them", []string{"[topic t-0] " + intact + watermarks("0\n1\nt 0 40\n\x00\x00\nt 0 9\n")}, checkpoints, "write replication: 0 1 t 0 40"},
		{"An entry that may have lost digits does not stay", []string{"[topic t-0] " + intact + watermarks("0\n2\nt 0 4")}, checkpoints, "write replication: 0 0"},
		{"A high watermark that cannot be read is left out, not guessed", []string{intact + " [file ../replication-offset-checkpoint text=bad]"}, checkpoints, "write replication: 0 0"},
		{"A line above the log end stays as the proof of a loss", []string{"[topic t-0] " + intact + watermarks("0\n2\nt 0 50\nbad\n")}, checkpoints, "write replication: 0 1 t 0 50"},
		{"A line of a malformed file stays if it is at the log end", []string{"[topic t-0] " + intact + watermarks("0\n3\nt 0 40\nu 0 1\nbad\n")}, checkpoints, "write replication: 0 1 t 0 40"},
		{"A line above the log end does not stay if lines follow the damage", []string{"[topic t-0] " + intact + watermarks("0\n3\nt 0 41\nbad\nu 0 1\n")}, checkpoints, "write replication: 0 0"},

		{"A changed log removes the clean shutdown marker", []string{damaged + " clean", intact}, marker, "remove " + marker},
		{"The marker stays, without its broker epoch, if a start without it would truncate another log",
			[]string{damaged + " [clean brokerepoch=5]" + otherDamagedLog, intact}, marker, "write " + marker + ": , write " + marker + ": "},

		{"A malformed epoch checkpoint is built from the batches", []string{"0-9 e2 10-19 epochs=x:y"}, epochs, "write " + epochs + ": 0 2 0 0 2 10"},
		{"A right epoch checkpoint stays when a batch is replaced", []string{"0-9 e2 10-19! 20-29", "0-9 e2 10-19 20-29"}, epochs, ""},
		{"An epoch goes when its batches are truncated", []string{"0-9 e1 10-19 e2 20-29", "0-9 e3 10-19 20-29 leader"}, epochs, "write " + epochs + ": 0 1 0 0"},
		{"Without a known leader, two replicas that agree overrule a third", []string{diverged, elected, elected}, epochs, "write " + epochs + ": 0 1 0 0"},
		{"One other replica does not overrule it", []string{diverged, elected}, epochs, ""},

		{"Only the changed segment gets new indexes", []string{damaged, intact}, "*index", "rebuild 10.index, rebuild 10.timeindex"},
		{"A snapshot above the new log end is removed", []string{"0-9 10-19~" + snapshot(20)}, "*.snapshot", "remove 20.snapshot"},
		{"A snapshot at a later segment is built again", []string{damaged + snapshot(30), intact}, "*.snapshot", "rebuild 30.snapshot from 00.log 10.log"},
		{"A snapshot is built from the one before it and only the segments between them", []string{intact + snapshot(10) + snapshot(30)}, "*.snapshot",
			"rebuild 10.snapshot from 00.log, rebuild 30.snapshot from 10.snapshot 10.log"},
		{"A missing topic id is taken from another replica", []string{intact + " [file partition.metadata text=bad]", intact}, "partition.metadata",
			"write partition.metadata: version: 0 topic_id: " + plantest.TopicID},
		{"A topic id is never made up", []string{intact + " [file partition.metadata text=bad]"}, "partition.metadata", ""},
	} {
		t.Run(r.name, func(t *testing.T) {
			_, list := drawn(t, repair.BuildOptions{}, r.replicas...)
			if got := editsOfAction(list, r.files); got != r.want {
				t.Errorf("%q\n got %q\nwant %q", r.replicas, got, r.want)
			}
		})
	}
}

// The operator decides by these fields, so each of them must name the offsets and the brokers.
func TestConsequences(t *testing.T) {
	t.Parallel()
	const data, next = "0-9(txn,pid=7) ", " 11-19(txn,pid=7,seq=10) 20(commit,pid=7)"
	for _, r := range []struct {
		name         string
		replicas     []string
		end, records int64 // as the plan promises them
		want         string
	}{
		{"Cutting a batch above the high watermark loses nothing that was committed", []string{"0-9 10-19~ hw=10"}, 10, 10, ""},
		{"A log that ends below its high watermark has lost committed offsets", []string{"0-9 10-19~ hw=20"}, 10, 10, "committed 10-19, on [], perhaps on []"},
		{"A replica with intact batches there is named, although they cannot be compared", []string{"0-9 10-19~ hw=20", "0-9 10-19"}, 10, 10, "committed 10-19, on [], perhaps on [2]"},
		{"A replica that the plan truncates too is not named", []string{"0-9 10-19 hw=20", "0-9 e1 10-19 leader", "0-9 10-19"}, 10, 10, "committed 10-19, on [], perhaps on []"},
		{"Records below the log start are not promised", []string{"0-9 10-19 zeros logstart=5"}, 20, 15, ""},
		{"Records of unchanged segments are promised too", []string{"0-9 | 10-19 | 20-29 zeros"}, 30, 30, ""},
		{"A last segment that is renamed back raises the log end", []string{"0-9 [segment 10 suffix=.deleted] 10-19 [file 00000000000000000010.index zeros=0] hw=20"}, 20, 20, ""},
		{"Dropping an abort marker commits the transaction", []string{data + "10(abort,pid=7)!" + next}, 21, 19, "10 records in 0-9 were aborted, now committed"},
		{"Dropping the last marker leaves the transaction open", []string{data + "10(commit,pid=7)! 11-19"}, 20, 19, "10 records in 0-9 were committed, now open"},
		{"A marker from another replica keeps the outcome", []string{data + "10(abort,pid=7)!" + next, data + "10(abort,pid=7)" + next}, 21, 19, ""},
	} {
		t.Run(r.name, func(t *testing.T) {
			p, list := drawn(t, repair.BuildOptions{}, r.replicas...)
			var got []string
			if c := list[0].Committed; c != nil {
				got = append(got, fmt.Sprintf("committed %d-%d, on %v, perhaps on %v", c.From, c.To-1, c.HeldBy, c.Uncompared))
			}
			for _, x := range list[0].Transactions {
				got = append(got, fmt.Sprintf("%d records in %d-%d were %s, now %s", x.Records, x.From, x.To-1, x.Was, x.Now))
			}
			if promise := p.Promises[0]; strings.Join(got, "; ") != r.want || promise.LogEndOffset != r.end || *promise.Records != r.records {
				t.Errorf("%q; the log ends at %d with %d records", got, promise.LogEndOffset, *promise.Records)
			}
		})
	}
}

func TestHoldersAreThoseAfterThePlan(t *testing.T) {
	t.Parallel()
	const fork, leader = "0-9 10-19 hw=20", "0-9 e1 10-19 leader"
	for _, r := range []struct {
		name     string
		replicas []string
		skip     []string
		want     string
	}{
		{"Two followers with the same fork do not count on each other", []string{fork, leader, fork}, nil, "10-19[], committed on []"},
		{"A follower that the plan leaves alone counts", []string{fork, leader, fork}, []string{"3:t-0"}, "10-19[3], committed on [3]"},
		{"Only the one that is left alone counts", []string{fork, leader, fork, fork}, []string{"4:t-0"}, "10-19[4], committed on [4]"},
	} {
		t.Run(r.name, func(t *testing.T) {
			_, list := drawn(t, repair.BuildOptions{Skip: r.skip}, r.replicas...)
			if got := fmt.Sprintf("%s, committed on %v", plantest.Losses(list[0].Loses), list[0].Committed.HeldBy); got != r.want {
				t.Errorf("got %s, want %s", got, r.want)
			}
		})
	}
}

func TestRequestedTruncation(t *testing.T) {
	t.Parallel()
	const log = "10-19 e2 20-29 30-39"
	for _, r := range []struct {
		name     string
		replicas []string
		cut      repair.Truncation
		loses    string // empty if the request is refused
	}{
		{"A log is cut between two batches", []string{log}, repair.Truncation{Offset: 30}, "30-39[]"},
		{"It can be cut at its start", []string{log}, repair.Truncation{Offset: 10}, "10-39[]"},
		{"It is cut where an epoch ends", []string{log}, repair.Truncation{Epoch: new(int32(0))}, "20-39[]"},
		{"The loss names the replicas that keep the records", []string{log, log}, repair.Truncation{Broker: new(int32(1)), Offset: 30}, "30-39[2]"},
		{"A batch is never split", []string{log}, repair.Truncation{Offset: 31}, ""},
		{"There is nothing to cut at the log end", []string{log}, repair.Truncation{Offset: 40}, ""},
		{"The latest epoch has no end", []string{log}, repair.Truncation{Epoch: new(int32(2))}, ""},
		{"With several replicas the user must name one", []string{log, log}, repair.Truncation{Offset: 30}, ""},
		{"A broker that is not among the inputs is refused", []string{log}, repair.Truncation{Broker: new(int32(2)), Offset: 30}, ""},
	} {
		t.Run(r.name, func(t *testing.T) {
			r.cut.Topic = "t"
			p, err := repair.Build(t.Context(), plantest.Draw(t, r.replicas...).Open(t), repair.BuildOptions{Truncate: []repair.Truncation{r.cut}})
			if _, refused := errors.AsType[*repair.Uncut](err); refused && r.loses == "" {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if a := p.Actions[0]; a.Kind != plan.Truncate || !a.Confirm || plantest.Losses(a.Loses) != r.loses {
				t.Errorf("%s loses %v; confirmation: %v", a.Kind, a.Loses, a.Confirm)
			}
		})
	}
}
