package asked_test

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/fakecluster"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// keysResult describes what the comparison of keys has found.
func keysResult(p *model.Partition) string {
	var said []string
	if p.Asked.WasFetched {
		said = append(said, "fetched")
	}
	if p.Asked.HoleFrom != nil {
		said = append(said, fmt.Sprint("hole from ", *p.Asked.HoleFrom))
	}
	if s := p.Asked.Suspicion; s != nil {
		said = append(said, string(s.Result))
	}
	if slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.MissedTombstone }) {
		said = append(said, "missed tombstone")
	}
	if len(p.Losses) > 0 {
		said = append(said, "loss")
	}
	return strings.Join(said, ", ")
}

// besideLeader opens the replica of broker 1, whose running leader has another log.
func besideLeader(t *testing.T, history, own, leaders string) *incident.Incident {
	leader := fakecluster.NewLeader(t, 2, filepath.Join(scenario.Dir(t, history+"replica 2 "+leaders), "broker-2"))
	inc := scenario.Open(t, history+"replica 1 "+own+" ; metadata", incident.Options{Files: true})
	cl := inc.Clusters[0]
	cl.Survey = leader.Survey(1)
	cl.Survey.Partitions["t-0"].Settings.CleanupPolicy = "compact"
	leader.Serve(cl)
	return inc
}

// The tombstone of the value at offset 1 was at offset 3. One replica has removed both, and the other has fetched only the gap.
func TestALongAbsenceShowsWhoHasMissedATombstone(t *testing.T) {
	const (
		cleaned = "e0:0..1 ; segment 2 ; records e0:2..3 e0:4..6 ; cleaner 5 ; hw 6"
		missed  = "e0:0..3 e0:4..6 ; hw 6"
	)
	away := func(absent, other int) string {
		return fmt.Sprintf("create %[2]d,%[1]d cleanup.policy=compact delete.retention.ms=300000\nfence %[1]d ; change isr=%[2]d\n"+
			"write e0:3..6\nwait\nunfence %[1]d ; change isr=1,2\n", absent, other)
	}
	for _, row := range []struct{ rule, history, own, leader, want string }{
		{"this replica, which has lost nothing", away(1, 2), missed, cleaned, "fetched, disputed"},
		{"the leader, so that this replica is not fetched again", away(2, 1), cleaned, missed, "fetched, differs"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			if got := keysResult(scenario.Partition(t, besideLeader(t, row.history, row.own, row.leader))); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

func TestKeysAreComparedOnSuspicion(t *testing.T) {
	const (
		gap = "e0:0..3 ; segment 6 ; records e0:6..9"
		// The records at the offsets 9 to 11 replace those in the gap.
		later   = " ; records e0:9..10 key=k3 ; records e0:10..11 key=k4 ; records e0:11..12 key=k5"
		cleaned = " ; cleaner 9"
	)
	ending := func(outcome restorecall.Outcome) func(*model.Cluster) {
		return func(cl *model.Cluster) {
			cl.FetchLog = func(context.Context, restorecall.BatchQuestion) (*io.SectionReader, restorecall.Ending) {
				return nil, restorecall.Ending{Outcome: outcome}
			}
		}
	}
	mayNotRead := func(cl *model.Cluster) {
		cl.Probe = func(context.Context, restorecall.BatchQuestion) ([]byte, restorecall.Ending) {
			return nil, restorecall.Ending{Outcome: restorecall.Denied}
		}
	}
	isStuck := func(cl *model.Cluster) { cl.Survey.Partitions["t-0"].Log.HighWatermark = new(int64(7)) }
	for _, row := range []struct {
		rule, own, leader string
		change            func(*model.Cluster)
		want              string
	}{
		{"a gap that the leader has too is none", gap + cleaned, gap + cleaned, nil, ""},
		{"nor is one whose keys this log has later", gap + later + cleaned, "e0:0..9" + later, nil, ""},
		{"that holds above its own cleaner's offset too", gap + later, "e0:0..9" + later, nil, ""},
		{"a cleaned segment with latest values is a hole", gap + cleaned, "e0:0..9" + cleaned, nil, "fetched, hole from 3"},
		{"so is one that no cleaner has touched", gap, "e0:0..9", nil, "fetched, hole from 3"},
		{"a key that was deleted later is not missing", "e0:0..3 ; segment 4 ; records e0:4..6 ; records e0:7..9" + cleaned,
			"e0:0..6 ; batch key=k3 value=null ; records e0:7..9", nil, "fetched"},
		{"a log that is too large stays suspected", gap + cleaned, "e0:0..9", ending(restorecall.TooLarge), "unread"},
		{"so does one whose fetch is denied", gap + cleaned, "e0:0..9", ending(restorecall.Denied), "denied"},
		{"a part below a stuck high watermark is not judged", gap + cleaned + " ; hw 9", "e0:0..9", isStuck, "unread"},
		{"a user who may not read gets no doubt", gap + cleaned, gap + cleaned, mayNotRead, ""},
	} {
		t.Run(row.rule, func(t *testing.T) {
			inc := besideLeader(t, "create 1,2 cleanup.policy=compact\n", row.own, row.leader)
			if row.change != nil {
				row.change(inc.Clusters[0])
			}
			if got := keysResult(scenario.Partition(t, inc)); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}
