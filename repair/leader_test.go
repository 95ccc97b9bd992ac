package repair_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident/fakecluster"
	"kafsck/internal/rofs"
	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
)

// planWithLeader plans the repair of one drawn replica, whose running leader has another. It describes the outcome.
func planWithLeader(t *testing.T, own, leaders, policy string) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, plantest.Draw(t, leaders).Files); err != nil {
		t.Fatal(err)
	}
	leader := fakecluster.NewLeader(t, 2, filepath.Join(dir, "broker-1"))
	inc := plantest.Draw(t, own).Open(t)
	inc.Clusters[0].Survey = leader.Survey(1)
	inc.Clusters[0].Survey.Partitions["t-0"].Settings.CleanupPolicy = policy
	inc.Clusters[0].Survey.Partitions["t-0"].Settings.SegmentBytes = 500
	files := rofs.Sections{}
	leader.Serve(inc.Clusters[0])
	fetch := func(ctx context.Context, file string, q restorecall.BatchQuestion) (ending restorecall.Ending) {
		files[file], ending = inc.Clusters[0].FetchLog(ctx, q)
		return ending
	}
	p, err := repair.Build(t.Context(), inc, repair.BuildOptions{Leaders: &repair.Leaders{Fetch: fetch, Files: files}})
	if err != nil {
		t.Fatal(err)
	}
	var said []string
	for _, u := range p.Unpatched {
		said = append(said, string(u.Cause))
	}
	for _, a := range p.Actions {
		for _, e := range a.Edits {
			isDerived := e.Op == plan.Rebuild // the drawn logs have no indexes
			if a.FromLeader && !isDerived {
				said = append(said, fmt.Sprint(e.Op, " ", strings.TrimLeft(filepath.Base(e.File), "0")))
			}
		}
	}
	return strings.Join(said, ", ")
}

func TestPatchFromLeader(t *testing.T) {
	const intact = "0-9 10-19 | 20-29 30-39 | 40-49 50-59 clean"
	const replaced = "0-9 10-19 | 20-29(key=a) 30-39(key=a) | 40-49(key=a) 50-59 clean"
	for _, c := range []struct{ rule, own, leader, policy, want string }{
		{"only the segment changes", "0-9 10-19 | 20-29! 30-39 | 40-49 50-59 recovery=60 clean", intact, "delete", "compose 20.log"},
		{"two holes", "0-9! 10-19 | 20-29 30-39 | 40-49! 50-59 clean", intact, "delete", "compose .log, compose 40.log"},
		{"a missing segment", "0-9 10-19 | 40-49 50-59 clean", intact, "delete", "compose 20.log"},
		{"no segment outgrows its limit", "0-9 | 50-59 clean", "0-9 | 10-19 20-29 | 30-39 40-49 | 50-59", "delete", "too-much-damage"},
		{"all holes or none", "0-9! 10-19 | 20-29 30-39! | 40-49 50-59 clean", "0-9 10-19 | 20-29 30-39 | 40-49* 50-59", "delete", "other-batches"},
		{"another batch before the hole", "0-9 10-19 | 20-29! 30-39 | 40-49 clean", "0-9 10-19* | 20-29 30-39 | 40-49", "delete", "other-batches"},
		{"offsets that the start truncates", "0-9 10-19 | 20-29! 30-39 | 40-49 clean", "0-9 10-19 | e1 20-29 30-39 | 40-49", "delete", "other-batches"},
		{"the last batch has no neighbour", "0-9 10-19 | 20-29 30-39! clean", intact, "delete", "damaged-end"},
		{"the marker must not vouch for a short log", "0-9! 10-19 | 20-29 30-39 hw=60 clean", intact, "delete", "damaged-end"},
		{"without the marker, the start fetches the end", "0-9! 10-19 | 20-29 30-39~ hw=60 recovery=20", intact, "delete", "compose .log"},
		{"a repeated batch", "0-9 0-9 10-19 | 20-29 clean", intact, "delete", "not-only-missing"},
		{"the leader's CRC is wrong", "0-9 10-19 | 20-29! 30-39 clean", "0-9 10-19 | 20-29! 30-39", "delete", "leader-damaged"},
		{"the leader has the same hole", "0-9 10-19 | 40-49 clean", "0-9 10-19 | 40-49", "delete", "leader-damaged"},
		{"the leader has deleted those offsets", "0-9! 10-19 | 20-29 30-39 clean", "20-29 30-39", "delete", ""},
		{"but not those of other damage", "0-9! 10-19 | 20-29! 30-39 clean", "20-29 30-39", "delete", "not-served"},
		{"nor is an empty cleanup.policy compaction", "0-9 10-19 | 40-49 clean", "0-9 10-19 | 40-49", "", "leader-damaged"},
		{"the leader's damage counts even where no patch is possible", "0-9 10-19 | 20-29 30-39! clean", "0-9 10-19 | 20-29 30-39! 40-49", "delete", "leader-damaged"},
		{"the leader agrees with the epoch file", "0-9 e1 10-19^0 20-29 | 30-39 clean", "0-9 e1 10-19 20-29 | 30-39", "delete", "compose .log"},
		{"a gap above the cleaner's offset", "0-9 10-19 | 40-49 50-59 cleaner=10 clean", intact, "compact", "compose 20.log"},
		{"two of them", "0-9 | 20-29 | 40-49 50-59 cleaner=10 clean", intact, "compact", "compose 10.log, compose 30.log"},
		{"all of a hole is filled, and not only its damaged batch", "0-9 | 20-29! 30-39 | 40-49 cleaner=10 clean", intact, "compact", "compose .log, compose 20.log"},
		{"a gap below the cleaner's offset is its work", "0-9 10-19 | 40-49(key=a) 50-59 cleaner=40 clean", replaced, "compact", ""},
		{"unless the leader has a key's latest value there", "0-9 10-19 | 40-49 50-59 cleaner=40 clean", intact, "compact", "cleaned"},
		{"an empty segment is not, if the leader has a key's latest value there", "0-4 |5 | 10-19 | 20-29 cleaner=20 clean", "0-4 | 5-9 | 10-19 | 20-29", "compact", "cleaned"},
		{"a later value here explains it", "0-4 |5 | 10-19 | 20-29(key=a) cleaner=20 clean", "0-4 | 5-9(key=a) | 10-19 | 20-29(key=a)", "compact", ""},
		{"so does a tombstone that has expired here", "0-4 |5 | 11-19 | 20-29 cleaner=20 clean", "0-4 | 5-9(key=a) | 10(key=a,value=null) 11-19 | 20-29", "compact", ""},
		{"a gap is also the work of a cleaning that has not finished", "0-9 10-19 | 40-49(key=a) 50-59 cleaner=10 clean [file 00000000000000000020.log.deleted zeros=0]", replaced, "compact", ""},
		{"a follower copies the gaps of its leader", "0-9 10-19 | 40-49 50-59 cleaner=0 clean", "0-9 10-19 | 40-49 50-59", "compact", ""},
		{"no patch lies below a cleaned batch", "0-9 | 20-29 30-39(deltas=0+9) | 40-49 cleaner=0 clean", intact, "compact", "cleaned"},
		{"nor does one take a part of a hole", "0-9 10-19 | 40-49 50-59 cleaner=10 clean", "0-9 10-19 | 30-39 | 40-49 50-59", "compact", "cleaned"},
		{"a compacted log takes the very same batch, whatever is around it", "0-9 | 20-29! 30-39 | 40-49 cleaner=40 clean", "|0 20-29 | 40-49 cleaner=40", "compact", "compose 20.log"},
		{"a gap in a compacted leader is no damage", "0-9 | 20-29! 30-39 | 40-49 cleaner=40 clean", "0-9 | 30-39 | 40-49 cleaner=40", "compact", "cleaned"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			if got := planWithLeader(t, c.own, c.leader, c.policy); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
