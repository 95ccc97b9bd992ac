package incident_test

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// hotResult is what a whole judgement says of a copy.
type hotResult struct {
	hot          []model.HotCopy
	losses       map[string][]model.Loss
	undetermined map[string][]model.Undetermined
	alarms       []string // "PARTITION CODE" of damage and loss
	warnings     []string
}

func judgeHotCopy(t *testing.T, tree fstest.MapFS) hotResult {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	inc := incident.Open(c, incident.Options{Compare: true, Files: true, Transactions: true, Tell: true})
	r := hotResult{hot: inc.HotCopies, losses: map[string][]model.Loss{}, undetermined: map[string][]model.Undetermined{}}
	for p := range inc.Partitions(t.Context()) {
		for _, l := range p.Losses {
			if l.Counts() {
				r.losses[p.Name] = append(r.losses[p.Name], l)
			}
		}
		if len(p.Undetermined) > 0 {
			r.undetermined[p.Name] = p.Undetermined
		}
		for _, f := range p.Findings {
			if f.Severity >= finding.Damage {
				r.alarms = append(r.alarms, p.Name+" "+string(f.Code))
			} else if f.Severity == finding.Warning {
				r.warnings = append(r.warnings, p.Name+" "+string(f.Code))
			}
		}
	}
	return r
}

func hotStage(t *testing.T, name string) fstest.MapFS {
	return below(fixture.Tree(t, "hot-copies"), name)
}

func TestHealthyHotCopies(t *testing.T) {
	future := time.Now().AddDate(3, 0, 0)
	forms := map[string]func(fstest.MapFS){
		"as copied": func(fstest.MapFS) {},
		"without file times": func(tree fstest.MapFS) {
			for name, f := range tree {
				tree[name] = &fstest.MapFile{Data: f.Data, Mode: f.Mode, ModTime: future}
			}
		},
		"without metadata": func(tree fstest.MapFS) {
			maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool { return strings.Contains(name, "__cluster_metadata") })
		},
	}
	for _, stage := range []string{"name-order", "reverse-order", "during-cleaning", "fast", "kafka-3.9"} {
		for form, change := range forms {
			t.Run(stage+" "+form, func(t *testing.T) {
				t.Parallel()
				tree := hotStage(t, stage)
				change(tree)
				r := judgeHotCopy(t, tree)
				if len(r.hot) == 0 {
					t.Error("not recognised as a copy of running brokers")
				}
				for name, losses := range r.losses {
					// Only the metadata prove that the tail of a killed leader was never committed.
					if form != "without metadata" || losses[0].Committed == commitment.Yes {
						t.Errorf("%s: loss of %s records, cause %s", name, deref(losses[0].Records), losses[0].Cause)
					}
				}
				if len(r.alarms) > 0 {
					t.Errorf("findings: %v", r.alarms)
				}
			})
		}
	}
}

func TestFrozenCopyIsNotHot(t *testing.T) {
	if r := judgeHotCopy(t, hotStage(t, "frozen")); len(r.hot)+len(r.losses)+len(r.undetermined)+len(r.alarms)+len(r.warnings) > 0 {
		t.Errorf("got %+v, want nothing", r)
	}
}

// Without another node's metadata a hot copy looks like a power failure.
func TestOneHotBrokerIsUndetermined(t *testing.T) {
	r := judgeHotCopy(t, below(hotStage(t, "name-order"), "broker-1"))
	if len(r.hot) != 1 || r.hot[0].Proved || len(r.losses)+len(r.alarms) > 0 {
		t.Errorf("hot copies %+v, %d losses, findings %v", r.hot, len(r.losses), r.alarms)
	}
	if got := r.undetermined["__consumer_offsets-1"]; len(got) != 1 || got[0].From != 1772 || got[0].To != 1832 {
		t.Errorf("undetermined %+v, want offsets 1772 to 1832", got)
	}
}

func TestRealFaultsInAHotCopy(t *testing.T) {
	// change edits the only segment of orders-0 on every broker.
	change := func(t *testing.T, edit func(*fstest.MapFile)) hotResult {
		t.Parallel()
		tree := hotStage(t, "name-order")
		for name, f := range tree {
			if strings.HasSuffix(name, "/orders-0/00000000000000000000.log") {
				tree[name] = &fstest.MapFile{Data: slices.Clone(f.Data), Mode: f.Mode, ModTime: f.ModTime}
				edit(tree[name])
			}
		}
		return judgeHotCopy(t, tree)
	}
	keepFirstBatch := func(f *fstest.MapFile) { f.Data = f.Data[:12+binary.BigEndian.Uint32(f.Data[8:])] }

	t.Run("flipped bit", func(t *testing.T) {
		r := change(t, func(f *fstest.MapFile) { f.Data[70] ^= 1 })
		if !slices.Contains(r.alarms, "orders-0 batch-crc-mismatch") || len(r.losses["orders-0"]) == 0 {
			t.Errorf("findings %v, losses %v", r.alarms, r.losses)
		}
	})
	t.Run("cut after the checkpoint", func(t *testing.T) {
		r := change(t, func(f *fstest.MapFile) { keepFirstBatch(f); f.ModTime = f.ModTime.Add(time.Minute) })
		if len(r.losses) != 1 || len(r.losses["orders-0"]) == 0 {
			t.Errorf("losses %v, want one of orders-0", r.losses)
		}
	})
	t.Run("ends long before the window", func(t *testing.T) {
		r := change(t, func(f *fstest.MapFile) { keepFirstBatch(f); f.ModTime = f.ModTime.Add(-time.Minute) })
		if len(r.undetermined["orders-0"]) != 3 {
			t.Errorf("undetermined %v, want orders-0 on three brokers", r.undetermined)
		}
	})
}

func TestForkInAHotCopy(t *testing.T) {
	r := judgeHotCopy(t, hotStage(t, "fork"))
	if len(r.hot) != 1 || len(r.losses) != 31 {
		t.Errorf("hot copies %+v and losses in %d partitions, want 1 and 31", r.hot, len(r.losses))
	}
	for name, losses := range r.losses {
		if strings.HasPrefix(name, "state-") && len(losses) != 1 {
			t.Errorf("%s: one fork of a compacted partition gives %d ranges", name, len(losses))
		}
		for _, l := range losses {
			if l.Committed != commitment.Yes || l.Cause != model.CauseUnclean || l.Election.Leader != 1 || len(l.HeldBy) == 0 {
				t.Errorf("%s at %s: committed %s, cause %s, held by %v", name, deref(l.From), l.Committed, l.Cause, l.HeldBy)
			}
		}
	}
}
