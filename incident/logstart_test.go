package incident_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
	"kafsck/verdict/keep"
)

// In the healthy cluster, orders-0 has one segment from offset 46 to 63, all in epoch 2.
const (
	lineAt54   = "orders 0 54"
	firstIndex = "orders-0/00000000000000000000"
)

func deletedBelow54(brokers string) []fileEdit {
	return []fileEdit{withLines(brokers, logStarts, lineAt54), withLines(brokers, epochsOfOrders, "2 54", "3 69")}
}

func withoutFirstSegment(brokers string) []fileEdit {
	return []fileEdit{withoutFile(brokers, firstIndex+".log"), withoutFile(brokers, firstIndex+".index"), withoutFile(brokers, firstIndex+".timeindex")}
}

func comparedOrders(t *testing.T, changes []fileEdit, freed ...int32) *model.Partition {
	t.Helper()
	opt := ordersOptions()
	opt.Compare = true
	opt.Stopped = true
	opt.Freed = freed
	return stories(t, opt, healthyCluster(t, changes))["orders-0"]
}

func TestALogStartNeedsItsEpochFileOrAnotherReplica(t *testing.T) {
	line := withLines("2", logStarts, lineAt54)
	killed := withoutFile("2", ".kafka_cleanshutdown")
	for name, tc := range map[string]struct {
		changes []fileEdit
		want    extent.Strength
		faults  string
	}{
		"both files agree":            {deletedBelow54("123"), extent.Proved, ""},
		"clean stop":                  {[]fileEdit{line}, extent.Possible, "log-start-outdated"},
		"clean stop, alone":           {[]fileEdit{line, withOnly("2")}, extent.Possible, "log-start-outdated"},
		"crash, alone":                {[]fileEdit{line, killed, withOnly("2")}, extent.Proved, ""},
		"crash, the others serve it":  {[]fileEdit{line, killed}, extent.Possible, "log-start-outdated"},
		"crash, the others confirm":   {append(deletedBelow54("13"), line, killed), extent.Proved, ""},
		"crash, older than the epoch": {[]fileEdit{line, killed, datedBack("2", logStarts, 30*time.Second), withOnly("2")}, extent.Refuted, "log-start-outdated"},
		"the epoch file is the fault": {append(deletedBelow54("13"), line), extent.Proved, "epoch-start-wrong"},
	} {
		p := comparedOrders(t, tc.changes)
		if got := copyOnBroker(t, p, 2).Extent().Line.Strength; got != tc.want || faultsOf(p) != tc.faults {
			t.Errorf("%s: got the strength %d and the findings %q, want %d and %q", name, got, faultsOf(p), tc.want, tc.faults)
		}
	}
}

func TestReplicasMayBeginApartOnlyIfKafkaExplainsIt(t *testing.T) {
	const stopped = " ; clean ; metadata"
	const deleted = "e0:0..10 ; logstart 4 ; epochs 0:4"
	const expired = "e0:4..10"
	const elected = "create 1,2\nfence 1 ; leader 2 isr=2\nfence 2 ; unfence 1 ; leader 1 isr=1\nunfence 2 ; change isr=1,2\nstop 1 ; stop 2 ; leader none isr=2\n"
	history := func(settings, later, earlier string) string {
		return "create 1,2 " + settings + "\nwrite e0:0..10\nstop 1 ; stop 2 ; leader none isr=2\nreplica 1 " + earlier + stopped + " ; replica 2 " + later + stopped
	}
	for _, row := range []struct{ rule, scenario, want string }{
		{"a start inside a segment is no retention", history("retention.ms=1", deleted, "e0:0..10"), "2 lacks 0..4"},
		{"compaction raises no start", history("cleanup.policy=compact", expired, "e0:0..10"), "2 lacks 0..4"},
		{"young records have not expired", history("", expired, "e0:0..10"), "2 lacks 0..4"},
		{"a short retention explains a segment's start", history("retention.ms=1000", expired, "e0:0..10"), ""},
		{"so does a small one", history("retention.bytes=100", expired, "e0:0..10"), ""},
		{"equal starts agree", history("", deleted, deleted), ""},
		{"a shorter replica lags", history("", deleted, "e0:0..8"), ""},
		{"so does one that stopped long before", "create 1,2\nwrite e0:0..10\nstop 1 ; leader 2 isr=2 ; replica 1 e0:0..10" + stopped +
			"\nwait\nstop 2 ; leader none isr=2\nreplica 2 " + deleted + stopped, ""},
		{"and one that left before those records were written", "create 1,2\nfence 1 ; leader 2 isr=2 ; stop 2 ; leader none isr=2\nreplica 1 e1:0..10" + stopped +
			" ; replica 2 e1:0..10 ; logstart 4 ; epochs 1:4" + stopped, ""},
		{"an unclean election undoes a deletion", elected + "replica 1 e0:0..5 e2:5..10" + stopped + " ; replica 2 e0:0..5 e2:5..10 ; logstart 4 ; epochs 0:4 2:5" + stopped, ""},
		{"but later records were never deleted", elected + "replica 1 e0:0..5 e2:5..10" + stopped + " ; replica 2 e2:8..10" + stopped, "2 lacks 0..8"},
		{"running replicas may differ", "create 1,2\nwrite e0:0..10\nreplica 1 " + deleted + " ; metadata ; replica 2 e0:0..10 ; metadata", ""},
	} {
		p := scenario.Partition(t, scenario.Open(t, row.scenario, incident.Options{Files: true, Compare: true}))
		var got []string
		for _, d := range p.Divergences {
			if d.Kind == diff.LogStart {
				got = append(got, fmt.Sprintf("%s lacks %d..%d", [2]*model.Copy{d.A, d.B}[d.Bad].Broker.Name, d.From, d.To))
			}
		}
		if strings.Join(got, ", ") != row.want || model.HasCode(p.Findings, finding.LogStartsDiffer) != (row.want != "") {
			t.Errorf("%s: got %q and the findings %q, want %q", row.rule, got, faultsOf(p), row.want)
		}
	}
}

func TestOldestSegmentsThatMayNotBeCopiedAreUndetermined(t *testing.T) {
	for name, tc := range map[string]struct {
		changes []fileEdit
		freed   []int32
		want    int // undetermined ranges
	}{
		"on every broker":       {withoutFirstSegment("123"), nil, 3},
		"on the only given one": {append(withoutFirstSegment("2"), withOnly("2")), nil, 1},
		"after a deletion":      {append(withoutFirstSegment("2"), withLines("2", logStarts, "orders 0 5"), withLines("2", epochsOfOrders, "0 5", "1 23", "2 46", "3 69"), withOnly("2")), nil, 1},
		"on purpose":            {withoutFirstSegment("123"), []int32{1, 2, 3}, 0},
		"by Kafka":              {append(withoutFirstSegment("123"), withLines("123", epochsOfOrders, "0 17", "1 23", "2 46", "3 69")), nil, 0},
		"after a crash":         {append(withoutFirstSegment("2"), withoutFile("2", ".kafka_cleanshutdown"), withOnly("2")), nil, 0},
	} {
		got := lists.Filter(comparedOrders(t, tc.changes, tc.freed...).Undetermined, func(u model.Undetermined) bool { return u.IsOldest && u.To == 17 })
		if len(got) != tc.want {
			t.Errorf("%s: got %+v, want %d ranges", name, got, tc.want)
		}
	}
}

func TestRecordsBelowAnUnexcusedStartAreKept(t *testing.T) {
	for name, changes := range map[string][]fileEdit{
		"removed by hand": withoutFirstSegment("1"),
		"a wrong line":    {withLines("1", logStarts, lineAt54)},
	} {
		pieces := keep.Unkept(comparedOrders(t, changes))
		if !slices.ContainsFunc(pieces, func(x keep.Piece) bool { return x.From == 0 && x.To >= 17 }) {
			t.Errorf("%s: got the pieces %+v", name, pieces)
		}
	}
}

func TestAServerLogShowsADeletionThatNoFileHas(t *testing.T) {
	const request = "log 1 [UnifiedLog partition=t-0, dir=/data] Incremented log start offset to 8 due to client delete records request"
	p := scenario.Partition(t, scenario.Open(t, "create 1,2\n"+request+"\nleader 2\nreplica 1 e0:0..10\nreplica 2 e0:0..5 e1:5..7", incident.Options{Compare: true}))
	signs := incident.DeletionSignsOf(p)
	if !signs.ByRequest(7, 0) || signs.ByRequest(8, 0) || signs.ByRequest(6, 1) {
		t.Errorf("got the deletions %+v, want one below offset 8 of epoch 0", logstart.PossibleDeletions(p))
	}
}
