package incident_test

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// problems lists the losses, and the findings above a note.
func problems(t *testing.T, tree fstest.MapFS) []string {
	t.Helper()
	r := judgeHotCopy(t, tree)
	list := slices.Concat(r.alarms, r.warnings)
	for name, losses := range r.losses {
		for _, l := range losses {
			list = append(list, fmt.Sprintf("%s lost %s..%s", name, deref(l.From), deref(l.To)))
		}
	}
	return list
}

func TestTopicThatIsNoLongerCompacted(t *testing.T) {
	const removed = "accounts-0/00000000000000000120."
	recording := fixture.Tree(t, "once-compacted")
	single := below(recording, "single")
	replicas := below(recording, "replicas")
	deleted := with(withoutPaths(single, removed), write("broker-1/log-start-offset-checkpoint", "0\n1\naccounts 0 135\n"), t)
	for name, tree := range map[string]fstest.MapFS{
		"one node":                     single,
		"three replicas":               replicas,
		"without the cleaner's offset": withoutPaths(single, "cleaner-offset-checkpoint"),
		"a gap below the log start":    with(deleted, write("broker-1/accounts-0/leader-epoch-checkpoint", "0\n2\n0 135\n2 160\n"), t),
	} {
		if got := problems(t, tree); len(got) > 0 {
			t.Errorf("%s: got %v, want no problem", name, got)
		}
	}
	got := problems(t, withoutPaths(single, removed))
	if !slices.Contains(got, "accounts-0 lost 120..135") || !slices.Contains(got, "accounts-0 segment-gap") {
		t.Errorf("a segment above the cleaner's offset is missing: got %v, want its gap and its loss", got)
	}
}

func TestComparisonBelowAndAboveTheCleanersOffset(t *testing.T) {
	// Every key but that of offset 3 is written again and again.
	logWithout := func(offsets ...int64) []byte {
		return batchesOf(0, 30, 0, func(b *logtest.Batch, r *logtest.Record) bool {
			r.Key = fmt.Append(nil, b.BaseOffset == 3)
			return !slices.Contains(offsets, b.BaseOffset)
		})
	}
	forked := slices.Concat(batchesOf(0, 5, 0, nil), batchesOf(5, 30, 1, nil))
	for _, c := range []struct {
		log, holder          []byte
		missing, divergences string
	}{
		{logWithout(1, 9), logWithout(), "", ""},
		{logWithout(1, 3, 9, 10), logWithout(), "3..4 10..11 ", "record-loss 3..4 missing-range 10..11 "},
		{forked, batchesOf(0, 30, 0, nil), "5..30 ", "epoch-fork 5..30 "},
	} {
		p, _ := countedRun(t, map[string][][]byte{"t-0": {c.log, c.holder}}, false, incident.Options{})
		options := diff.Options{CompactedBelow: 10}
		gone, errMissing := diff.MissingWith(p.Copies[0].Content(), p.Copies[1].Content(), 0, options)
		found, errPair := diff.Pair(p.Copies[0].Content(), p.Copies[1].Content(), options)
		if err := errors.Join(errMissing, errPair); err != nil {
			t.Fatal(err)
		}
		var missing, divergences string
		for _, g := range gone {
			missing += fmt.Sprintf("%d..%d ", g.From, g.To)
		}
		for _, d := range found {
			divergences += fmt.Sprintf("%s %d..%d ", d.Kind, d.From, d.To)
		}
		if missing != c.missing || divergences != c.divergences {
			t.Errorf("missing %q with the divergences %q, want %q and %q", missing, divergences, c.missing, c.divergences)
		}
	}
}

// newestSegments leaves out all but the active segment of each partition.
func newestSegments(tree fstest.MapFS) fstest.MapFS {
	active := map[string]string{}
	for name := range tree {
		if base, isLog := strings.CutSuffix(name, ".log"); isLog && !strings.Contains(name, "__cluster_metadata") {
			active[path.Dir(name)] = max(active[path.Dir(name)], base)
		}
	}
	return without(tree, func(name string) bool { return name < active[path.Dir(name)] })
}

// partitionFolders returns the folders of each partition, without the other files of their brokers.
func partitionFolders(tree fstest.MapFS) map[string]fstest.MapFS {
	folders := map[string]fstest.MapFS{}
	for name, f := range tree {
		parts := strings.Split(name, "/")
		if len(parts) != 3 || strings.HasPrefix(parts[1], "__cluster_metadata") {
			continue
		}
		if folders[parts[1]] == nil {
			folders[parts[1]] = fstest.MapFS{}
		}
		folders[parts[1]][name] = f
	}
	return folders
}

func TestPartialCopiesOfHealthyClusters(t *testing.T) {
	busy := fixture.Tree(t, "busy")
	stages := map[string]fstest.MapFS{"healthy-frozen": below(busy, "healthy-frozen"), "healthy-hot": below(busy, "healthy-hot")}
	hot := fixture.Tree(t, "hot-copies")
	for _, name := range []string{"frozen", "name-order", "reverse-order", "during-cleaning", "fast", "kafka-3.9"} {
		stages[name] = below(hot, name)
	}
	stages["kafka-3.9"] = withoutPaths(stages["kafka-3.9"], "__transaction_state-1") // a failover has really forked this one
	for stage, tree := range stages {
		copies := partitionFolders(tree)
		if len(copies) == 0 {
			t.Fatalf("%s has no partition, want some", stage)
		}
		copies["the newest segments"] = newestSegments(tree)
		for _, name := range slices.Sorted(maps.Keys(copies)) {
			if got := problems(t, copies[name]); len(got) > 0 {
				t.Errorf("%s, %s: got %v, want no problem", stage, name, got)
			}
		}
	}
}
