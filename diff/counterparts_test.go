package diff_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/diff"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

// logFrom builds a log that begins with one record of epoch 0, and goes on with the given facts.
func logFrom(t *testing.T, facts string) diff.LogContent {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "topic t-0 ; segment 0 ; batch key=first\n"+facts)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range c.AllPartitions() {
		sources, err := replica.View(p)
		if err != nil {
			t.Fatal(err)
		}
		l, err := replica.Read(t.Context(), sources[0], replica.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Release)
		return diff.LogContent{Log: l}
	}
	t.Fatal("no partition")
	return diff.LogContent{}
}

func lacking(t *testing.T, log, holder string, isCompacted bool) string {
	t.Helper()
	a, b := logFrom(t, log), logFrom(t, holder)
	gone, err := diff.Missing(a, b, 0, isCompacted)
	if err == nil {
		gone, _, err = diff.MatchRetries(a, b, gone)
	}
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, g := range gone {
		out = append(out, fmt.Sprint(g.From, "..", g.To)+map[bool]string{true: "?"}[g.Unsure])
	}
	return strings.Join(out, " ")
}

func TestWhenALogHasARecord(t *testing.T) {
	const (
		ping     = " key=null value=ping step=0 "
		numbered = " pid=7 pepoch=0 seq=0 "
		commit   = " ; marker commit pid=7 pepoch=0 ts=6"
		abort    = " ; marker abort pid=7 pepoch=0 ts=7"
	)
	for name, c := range map[string]struct{ holder, log, want string }{
		"equal values at other times": {
			strings.Repeat("batch records=2 ts=1"+ping+"\n", 5), strings.Repeat("batch epoch=1 records=5 ts=2"+ping+"\n", 2), "1..11"},
		"equal records in other batches": {
			strings.Repeat("batch records=2 ts=1"+ping+"\n", 5), strings.Repeat("batch epoch=1 records=5 ts=1"+ping+"\n", 2), ""},
		"a retry at a lower offset": {
			"batch ; batch ts=1" + ping + numbered, "batch epoch=1 ts=1" + ping + numbered, "1..2"},
		"a retry that equals the record at its offset": {
			"batch ts=1" + ping + "; batch ts=1" + ping + numbered, "batch epoch=1 ts=1" + ping + numbered, "1..2"},
		"equal retries that have moved by one": {
			"batch ; batch records=3 ts=1" + ping + numbered, "batch epoch=1 records=3 ts=1" + ping + numbered, "1..2"},
		"the same number at another time": {
			"batch ts=1" + ping + numbered, "batch epoch=1 ts=2" + ping + numbered, "1..2"},
		"the same number with other headers": {
			"batch ts=1 header=a" + ping + numbered, "batch epoch=1 ts=1 header=b" + ping + numbered, "1..2"},
		"a retry that the broker has dated": {
			"batch appendtime=1" + ping + numbered, "batch epoch=1 appendtime=2" + ping + numbered, ""},
		"an aborted twin of a committed record": {
			"batch txn ts=1" + ping + numbered + commit, "batch epoch=1 txn ts=1" + ping + numbered + abort, "1..3"},
		"a committed twin of an aborted record": {
			"batch txn ts=1" + ping + numbered + abort, "batch epoch=1 txn ts=1" + ping + numbered + commit, "2..3"},
		"a retry whose transaction was aborted": {
			"batch txn ts=1" + ping + numbered, "batch epoch=1 txn ts=1" + ping + numbered + abort, ""},
	} {
		if got := lacking(t, c.log, c.holder, false); got != c.want {
			t.Errorf("%s: the log lacks %q, want %q", name, got, c.want)
		}
	}
}

func TestARetryBelowTheLogStartOfTheHolderIsFound(t *testing.T) {
	const (
		sent   = " records=2 ts=1 key=k value=v pid=7 pepoch=0 seq=0"
		holder = "batch records=4 ; segment 5 ; batch base=5" + sent + " ; batch value=lost ; logstart 5"
	)
	for log, want := range map[string]string{
		"batch epoch=1" + sent + " ; batch epoch=1 records=6": "7..8",
		"batch epoch=1" + sent:                                "7..8",
		"batch epoch=1 records=8":                             "5..8",
	} {
		if got := lacking(t, log, holder, false); got != want {
			t.Errorf("%s: the log lacks %q, want %q", log, got, want)
		}
	}
}

// The fork is long enough that its headers prove most of it.
func TestAReplayInsideALongForkIsFound(t *testing.T) {
	const same = "ts=1700000000000 step=0 size=4000 value=again"
	long := func(epoch, per, records int, ms int64) (facts string) {
		for i := range records / per {
			facts += fmt.Sprintf("batch epoch=%d records=%d size=4000 ts=%d\n", epoch, per, logtest.T0+ms+int64(i*per))
		}
		return facts
	}
	for _, per := range []int{1, 7, 100} {
		holder := long(0, per, 1400, 1e6) + "batch records=2 " + same + "\nbatch records=4 " + same + "\n" + long(0, per, 1400, 2e6)
		log := long(1, 20, 1400, 5e6) + "batch records=6 " + same + "\n" + long(1, 20, 1400, 6e6)
		if got, want := lacking(t, log, holder, false), "1..1401 1407..2807"; got != want {
			t.Errorf("in batches of %d, the log lacks %q, want %q", per, got, want)
		}
	}
}

func TestWhatTheCleanerCannotExplain(t *testing.T) {
	const (
		tombstone = "batch epoch=1 key=first value=null ; epochs 0:0 1:1"
		forked    = "segment 5 ; batch base=5 epoch=3 ; epochs 0:0 3:5"
	)
	for name, c := range map[string]struct{ holder, log, want string }{
		"a tombstone in a hidden fork":       {tombstone, forked, "1..2"},
		"a new value in a hidden fork":       {"batch epoch=1 key=first ; epochs 0:0 1:1", forked, "1..2"},
		"two values of a new key":            {"batch epoch=1 records=2 key=a ; epochs 0:0 1:1", forked, "1..3?"},
		"a tombstone beside the older value": {tombstone, "segment 5 ; batch base=5 epoch=1 ; epochs 0:0 1:1", "1..2"},
		"the key was written again":          {tombstone, "segment 5 ; batch base=5 epoch=3 key=first ; epochs 0:0 3:5", ""},
		"an expired tombstone, and an epoch that is listed late": {
			"batch epoch=1 key=a value=null ; segment 5 ; batch base=5 ; epochs 0:0 1:1", "batch base=5 epoch=1 ; epochs 0:0 1:5", ""},
		"a tombstone that was not committed": {
			"batch key=first value=null txn pid=7 pepoch=0 seq=0 ; epochs 0:0", "segment 5 ; batch base=5 ; epochs 0:0", ""},
	} {
		if got := lacking(t, c.log, c.holder, true); got != c.want {
			t.Errorf("%s: the log lacks %q, want %q", name, got, c.want)
		}
	}
}
