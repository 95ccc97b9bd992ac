package incident_test

import (
	"maps"
	"math"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// TestOneForkInEveryAnswer holds the epochs, the divergences and the losses of the recordings against each other, with
// and without the cluster metadata:
//
//   - If a replica has lost records after its epochs leave the leader's history, the epochs and the divergences both have
//     a fork, at one offset. The first lost record is the first after it that the leader lacks.
//   - The epochs show no fork where the comparison of the batches finds only lag.
//
// Without KAFSCK_EXHAUSTIVE it takes only some recordings.
func TestOneForkInEveryAnswer(t *testing.T) {
	names := []string{"busy-elections", "divergence", "hot-copies", "replica-rebuild", "kip279-silent-fork"}
	if fixture.Exhaustive() {
		names = recordingNames(t)
	}
	losses := 0
	for _, name := range names {
		tree := fixture.Tree(t, name)
		for _, stage := range foldersOfBrokers(tree) {
			disks := below(tree, stage)
			losses += checkForks(t, name+"/"+stage, disks)
			maps.DeleteFunc(disks, func(file string, _ *fstest.MapFile) bool {
				return strings.Contains(file, "__cluster_metadata") || strings.Contains(file, "version-2")
			})
			losses += checkForks(t, name+"/"+stage+" without metadata", disks)
		}
	}
	t.Logf("%d forks with a loss", losses)
	if losses == 0 {
		t.Error("want a recording that has a fork with a loss")
	}
}

// recordingNames leaves out the generated cases, whose checkpoints and headers are wrong on purpose.
func recordingNames(t *testing.T) (names []string) {
	files, err := filepath.Glob(filepath.Join(fixture.Root(t), "testdata", "fixtures", "*.tar.zst"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if name := strings.TrimSuffix(filepath.Base(file), ".tar.zst"); name != "cases" && !strings.HasPrefix(name, "release") {
			names = append(names, name)
		}
	}
	return names
}

// foldersOfBrokers returns the folders that have several log directories.
func foldersOfBrokers(tree fstest.MapFS) []string {
	count := map[string]int{}
	for file := range tree {
		if path.Base(file) == "meta.properties" {
			count[path.Dir(path.Dir(file))]++
		}
	}
	return lists.Filter(lists.SortedKeys(count), func(folder string) bool { return count[folder] > 1 })
}

// checkForks returns the number of forks with a loss.
func checkForks(t *testing.T, stage string, disks fstest.MapFS) (losses int) {
	c, err := logdir.DiscoverFS(rofs.FromFS(disks), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for p := range incident.Open(c, incident.Options{Compare: true, CountDifferences: true}).Partitions(t.Context()) {
		leader := p.Ruling.LeaderCopy
		for _, pair := range p.Epochs().Pairs {
			at := stage + ": " + pair.A.Dir + " and " + pair.B.Dir
			if pair.Parted && strings.Contains(stage, "healthy") {
				t.Errorf("%s: a fork at %d, want none in a healthy cluster", at, pair.Offset)
			}
			followers := lists.Without([]*model.Copy{pair.A, pair.B}, func(c *model.Copy) bool { return c == leader })
			if len(followers) != 1 || !p.Ruling.Judged || followers[0].Extra {
				continue
			}
			follower := followers[0]
			isSameFork := func(d model.Divergence) bool {
				differs := d.Kind != diff.Behind && !d.CopiedLater
				return differs && d.B == follower && d.Start() == pair.Offset
			}
			if pair.Parted && !slices.ContainsFunc(p.Divergences, isSameFork) {
				t.Errorf("%s: the epochs fork at %d, want a divergence there among %+v", at, pair.Offset, p.Divergences)
			}
			checkCount(t, at, p, follower)
			first := firstLostAfterFork(p, follower)
			if first == math.MaxInt64 {
				continue
			}
			losses++
			spared := countMissing(t, p, follower, pair.Offset, first)
			if !pair.Parted || first < pair.Offset || spared > p.Retried {
				t.Errorf("%s: the epochs give %+v, want a fork just before the first lost record, %d", at, pair.Meeting, first)
			}
		}
	}
	return losses
}

// checkCount holds the count of a fork against a comparison by record, where the leader's log covers all of it. A record
// that its producer has retried is on the leader too.
func checkCount(t *testing.T, at string, p *model.Partition, follower *model.Copy) {
	for _, d := range p.Divergences {
		isCovered := d.Fork != nil && d.Start() >= d.A.Log.LogStartOffset && !p.Compacted()
		if d.B != follower || !isCovered {
			continue
		}
		if want := countMissing(t, p, follower, d.Start(), d.To) - p.Retried; d.Count.Records[1] != want {
			t.Errorf("%s: %d records only on the follower, want %d", at, d.Count.Records[1], want)
		}
	}
}

// countMissing counts the records in [from, to) that a follower has, and the leader lacks at those offsets.
func countMissing(t *testing.T, p *model.Partition, follower *model.Copy, from, to int64) (sum int64) {
	gone, err := diff.Missing(p.Ruling.LeaderCopy.Content(), follower.Content(), from, p.Compacted())
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range gone {
		n, _, err := incident.EstimateRecords(follower, g.From, min(g.To, to))
		if err != nil {
			t.Fatal(err)
		}
		sum += n
	}
	return sum
}

// firstLostAfterFork returns the first offset of the losses that a follower has outside the leader's history, or MaxInt64.
func firstLostAfterFork(p *model.Partition, follower *model.Copy) int64 {
	first := int64(math.MaxInt64)
	leader := p.Ruling.LeaderCopy.Log
	if !follower.Log.DivergesFrom(leader) || p.PendingCrash() != nil {
		return first
	}
	for l := range model.Pieces(p.Losses) {
		if slices.Contains(l.Copies, follower.Ref()) && *l.To > follower.Log.SharedEnd(leader) {
			first = min(first, *l.From)
		}
	}
	return first
}
