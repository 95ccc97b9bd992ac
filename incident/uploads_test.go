package incident_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/fixture"
	"kafsck/repair/plantest"
)

func TestASegmentThatIsGoneBeforeItsUploadIsALoss(t *testing.T) {
	for basis, hasFollower := range map[string]bool{"trace": false, "copy": true} {
		files := fstest.MapFS{}
		for name, file := range fixture.Tree(t, "topic-kinds") {
			if !strings.HasSuffix(name, "lagging-0/00000000000000000135.log") {
				files[name] = file
			}
			if _, inPartition, found := strings.Cut(name, "broker-1/lagging-0/"); found && hasFollower {
				files["broker-2/lagging-0/"+inPartition] = file
			}
		}
		if hasFollower {
			files["broker-2/meta.properties"] = &fstest.MapFile{Data: []byte("version=1\nnode.id=2\ncluster.id=Gq68Z77VQOWjH1Zf1F4zXA\n")}
		}
		// The broker is stopped, so the partition has no leader.
		p := plantest.Partition(t, (&plantest.Disks{Files: files}).Open(t), "lagging-0")
		losses := slices.Concat(p.Losses, p.Candidates[0].Losses)
		if len(losses) != 1 {
			t.Fatalf("%s: got the losses %+v, want one", basis, losses)
		}
		l := losses[0]
		isExact := *l.From == 135 && *l.To == 150 && *l.DataRecords == 15
		if !isExact || l.Basis != basis || l.Committed != "yes" {
			t.Errorf("got %d–%d by a %s, committed: %s; want the 15 committed records from 135 on, by a %s", *l.From, *l.To, l.Basis, l.Committed, basis)
		}
	}
}
