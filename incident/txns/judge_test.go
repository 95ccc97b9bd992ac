package txns_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"kafsck/incident"
	"kafsck/incident/txns"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
)

// judge judges t-0, of which broker 1 has the first log and leads. It also returns the bytes that the judge has read,
// as a share of those that the first pass read.
func judge(t *testing.T, logs ...string) (*txns.Transactions, float64) {
	t.Helper()
	var spec strings.Builder
	for i, log := range logs {
		fmt.Fprintf(&spec, "broker %d ; clean ; topic t-0\n%s\n", i+1, log)
	}
	var read atomic.Int64
	c, err := logdir.DiscoverFS(rofstest.Fault(rofs.FromFS(logtest.FS(t, spec.String())), func(_, _ string, _, length int64) error {
		read.Add(length)
		return nil
	}), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	inc := incident.Open(c, incident.Options{Transactions: true, Leaders: map[string]int32{"t-0": 1}})
	for p := range inc.Partitions(t.Context()) {
		first := read.Swap(0)
		judged := inc.TransactionJudge(txns.TransactionOptions{}).Judge(t.Context(), p)
		return judged, float64(read.Load()) / float64(first)
	}
	t.Fatal("no partition")
	return nil, 0
}

// The parts of the logs. Producer 7 is the one that is judged.
const (
	start   = "segment 0\n"
	records = "batch pid=7 pepoch=0 seq=0 txn\n"
	commit  = "marker commit pid=7 pepoch=0\n"
	abort   = "marker abort pid=7 pepoch=0\n"
	plain   = "batch\n"
)

// otherMarker is the marker of another producer, some minutes after the log began.
func otherMarker(minutes int64) string {
	return fmt.Sprintf("marker commit pid=8 pepoch=0 ts=%d\n", logtest.T0+minutes*60_000)
}

func TestWhenATransactionHangsWithoutTheCoordinatorsLog(t *testing.T) {
	const open = txns.HangingBasis("")
	for name, c := range map[string]struct {
		log  string
		want txns.HangingBasis
	}{
		"nothing follows it":                    {records, open},
		"it is as old as a timeout may be":      {records + otherMarker(0) + otherMarker(16), open},
		"it is older by the brokers' clocks":    {records + otherMarker(0) + otherMarker(17), txns.ByClocks},
		"it is older only by its producer's":    {records + otherMarker(17), open},
		"its producer went on with a new epoch": {records + "batch pid=7 pepoch=1 seq=0 txn", txns.ByEpoch},
	} {
		got, _ := judge(t, start+c.log)
		if x := got.Copies[0].Open[0]; x.Basis != c.want || x.Hanging != (c.want != open) {
			t.Errorf("%s: hanging is %v by %q, want %q", name, x.Hanging, x.Basis, c.want)
		}
	}
}

func TestWhichMarkersAFollowerLacks(t *testing.T) {
	const leader = start + records + commit + plain
	for name, c := range map[string]struct {
		follower          string
		missing, contrary int
	}{
		"the same log":                      {follower: records + commit + plain},
		"it has not got so far":             {follower: records},
		"it goes on without the marker":     {follower: records + plain + plain, missing: 1},
		"a later marker ends it there":      {follower: records + plain + abort, missing: 1},
		"another marker at the same offset": {follower: records + abort + plain, contrary: 1},
	} {
		if got, _ := judge(t, leader, start+c.follower); got.MissingCount != c.missing || len(got.Contrary) != c.contrary {
			t.Errorf("%s: %d missing and %d contrary markers, want %d and %d", name, got.MissingCount, len(got.Contrary), c.missing, c.contrary)
		}
	}
}

func TestOnlyTheEndsThatDifferAreReadAgain(t *testing.T) {
	const fillers = 9 // of 1 MiB each, so that the difference lies beyond the first restart
	var large strings.Builder
	large.WriteString(start)
	for range fillers {
		large.WriteString("batch records=1 lastdelta=9999 size=1048576\n" + records + commit)
	}
	got, share := judge(t, large.String()+records+commit+plain, large.String()+records+plain+plain)
	if got.MissingCount != 1 || share > 0.3 {
		t.Errorf("%d missing markers, after reading %.2f of the logs again", got.MissingCount, share)
	}
}
