package cli

import (
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/sweep"
)

// pastEveryEnd is above the log end of every recording.
const pastEveryEnd = 1 << 40

// offsetLine has the fields of the JSON lines that say something about offsets.
type offsetLine struct {
	Type, Partition, TopicID, File, Reason, Committed string
	Broker, Leader                                    any
	Offset                                            int64
	From, To                                          *int64
	Control, StillOnDisk, BelowLogStart, AtRisk       bool
}

func offsetLines(t *testing.T, args ...string) (list []offsetLine, code int) {
	t.Helper()
	code, out, _ := kafsck(args...)
	for line := range strings.Lines(out) {
		var l offsetLine
		var kind struct{ Type string }
		if err := json.Unmarshal([]byte(line), &kind); err != nil {
			t.Fatal(err)
		}
		if !slices.Contains([]string{"record", "no-record", "loss", "ruling"}, kind.Type) {
			continue
		}
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(l.Partition, "__cluster_metadata") {
			list = append(list, l)
		}
	}
	return list, code
}

// dumpedDir is what dump says about one partition directory.
type dumpedDir struct {
	records map[int64]bool // of its live segments, without markers
	absent  []offsetLine
}

func (d *dumpedDir) reasonAt(offset int64) offsetLine {
	found, _ := lists.Find(d.absent, func(l offsetLine) bool { return *l.From <= offset && offset < *l.To })
	return found
}

func TestEveryOffsetHasOneAnswer(t *testing.T) {
	names := []string{"everyday", "unclean-election", "tiered"}
	if fixture.Exhaustive() {
		names = append(names, "cleaner-swap", "compaction", "divergence", "old-formats", "purged", "transactions")
	}
	for _, name := range sweep.Cases(names, fixture.All(t), 2) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stages, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, name), "*"))
			for _, stage := range stages {
				alone, _ := filepath.Glob(filepath.Join(stage, "meta.properties"))
				nodes, _ := filepath.Glob(filepath.Join(stage, "*", "meta.properties"))
				disks, _ := filepath.Glob(filepath.Join(stage, "broker-*", "*", "meta.properties"))
				if len(alone)+len(nodes)+len(disks) > 0 {
					t.Run(filepath.Base(stage), func(t *testing.T) { requireOneAnswerPerOffset(t, stage) })
				}
			}
		})
	}
}

func requireOneAnswerPerOffset(t *testing.T, stage string) {
	dumped, code := offsetLines(t, "dump", "--json", "--records", "--offsets", fmt.Sprint("0..", pastEveryEnd), stage)
	if code&exit.Incomplete != 0 {
		t.Skip("the stage cannot be read completely")
	}
	dirs := map[string]*dumpedDir{}
	for _, l := range dumped {
		name := l.File
		if l.Type == "record" {
			name = path.Dir(name)
		}
		if dirs[name] == nil {
			dirs[name] = &dumpedDir{records: map[int64]bool{}}
		}
		if d := dirs[name]; l.Type == "no-record" {
			d.absent = append(d.absent, l)
		} else if !l.Control && isInLog(l.File) {
			d.records[l.Offset] = true
		}
	}
	for name, d := range dirs {
		requireTiling(t, name, d, code == 0)
	}
	exported, _ := offsetLines(t, "export", "--json", stage)
	for _, l := range exported {
		d := dirs[path.Dir(l.File)]
		if l.Type != "record" || l.Control || !isInLog(l.File) {
			continue
		}
		if said := d.reasonAt(l.Offset); !d.records[l.Offset] || (said.Reason != "") != l.BelowLogStart {
			t.Fatalf("export has offset %d of %s (below the log start: %v), but dump says %q", l.Offset, l.File, l.BelowLogStart, said.Reason)
		}
	}
	losses, _ := offsetLines(t, "loss", "--json", stage)
	for _, d := range dirs {
		requireSameLosses(t, d, losses)
	}
}

// isInLog accepts a .swap file, which either becomes a segment at the next start, or has only records of the segments.
func isInLog(file string) bool { return strings.HasSuffix(strings.TrimSuffix(file, ".swap"), ".log") }

// requireTiling checks that the records and the reasons cover each offset once. dump also prints the records of a damaged
// batch, whose offsets may be anything.
func requireTiling(t *testing.T, name string, d *dumpedDir, isIntact bool) {
	var next int64
	for _, a := range d.absent {
		for ; next < *a.From; next++ {
			if !d.records[next] {
				t.Fatalf("%s: offset %d has neither a record nor a reason", name, next)
			}
		}
		if next > *a.From {
			t.Fatalf("%s: offset %d has two reasons", name, *a.From)
		}
		next = *a.To
	}
	if next != pastEveryEnd+1 {
		t.Fatalf("%s: the reasons end at %d", name, next)
	}
	for offset := range d.records {
		if a := d.reasonAt(offset); isIntact && a.Reason != "" && !a.StillOnDisk {
			t.Fatalf("%s: offset %d has a record, and the reason %q", name, offset, a.Reason)
		}
	}
}

// requireSameLosses checks that dump calls only those offsets lost that loss names, and has no harmless reason for those
// on the leader. Of a range that is only at risk, nothing is gone yet, so it can include compacted offsets.
func requireSameLosses(t *testing.T, d *dumpedDir, lines []offsetLine) {
	for _, a := range d.absent {
		own := lists.Filter(lines, func(l offsetLine) bool { return l.Partition == a.Partition && l.TopicID == a.TopicID })
		isLeader := slices.ContainsFunc(own, func(l offsetLine) bool { return l.Type == "ruling" && l.Leader == a.Broker })
		isLost := slices.ContainsFunc(own, func(l offsetLine) bool {
			isBounded := l.Type == "loss" && l.From != nil && l.To != nil
			isGone := l.Committed != "no" && !l.AtRisk
			return isBounded && isGone && *l.From < *a.To && *a.From < *l.To
		})
		isHarmless := a.Reason == "not-written" || a.Reason == "compacted"
		if (a.Reason == "lost" && !isLost) || (isLeader && isLost && isHarmless) {
			t.Errorf("%s: dump says %q for the offsets from %d, but loss has them: %v", a.File, a.Reason, *a.From, isLost)
		}
	}
}
