package apply

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
)

// unpackStage writes one stage of a recording into a new directory.
func unpackStage(t testing.TB, recording, stage string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "copies")
	for name, f := range fixture.Tree(t, recording) {
		if below, ok := strings.CutPrefix(name, stage+"/"); ok && f.Mode.IsRegular() && len(f.Data) < 10_000_000 { // without preallocated indexes
			file := filepath.Join(dir, below)
			must(t, os.MkdirAll(filepath.Dir(file), 0o755))
			must(t, os.WriteFile(file, f.Data, 0o644))
			must(t, os.Chtimes(file, f.ModTime, f.ModTime))
		}
	}
	return dir
}

func openIncident(t testing.TB, dir string) *incident.Incident {
	t.Helper()
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return incident.Open(c, incident.Options{Files: true, Compare: true, Tell: true, Transactions: true})
}

func reinstateOptions(t testing.TB, earlier string) reinstate.Options {
	opt := reinstate.Options{Now: time.Date(2026, 12, 27, 0, 0, 0, 0, time.UTC)}
	if earlier != "" {
		opt.Earlier, opt.EarlierTyped = openIncident(t, earlier), func(shown string) string { return filepath.Join(earlier, shown) }
	}
	return opt
}

func planAdoption(t testing.TB, copies, earlier string) (*plan.Plan, error) {
	return adopt.Plan(t.Context(), openIncident(t, copies), []adopt.Request{{Topic: "orders"}}, reinstateOptions(t, earlier))
}

func glob(t testing.TB, parts ...string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(parts...))
	must(t, err)
	return names
}

func removeGlob(t testing.TB, parts ...string) {
	t.Helper()
	for _, name := range glob(t, parts...) {
		must(t, os.RemoveAll(name))
	}
}

// joinedLog returns the segments of the one directory that matches, joined.
func joinedLog(t testing.TB, parts ...string) (log []byte) {
	t.Helper()
	for _, name := range glob(t, append(parts, "*.log")...) {
		b, err := os.ReadFile(name)
		must(t, err)
		log = append(log, b...)
	}
	return log
}

// nothingWrong fails for any loss, divergence or finding above a note in the live partitions of a topic.
func nothingWrong(t *testing.T, dir, topic string) {
	t.Helper()
	for p := range openIncident(t, dir).Partitions(t.Context()) {
		if p.Topic != topic {
			continue
		}
		if len(p.Losses)+len(p.Divergences)+len(p.Errors) > 0 || len(p.Live()) != len(p.Copies) {
			t.Errorf("%s: %d losses, %d divergences, errors %v, %d of %d copies live", p.Name, len(p.Losses), len(p.Divergences), p.Errors, len(p.Live()), len(p.Copies))
		}
		for _, f := range p.Findings {
			if f.Severity > finding.Note {
				t.Errorf("%s: %s: %s", p.Name, f.Code, f.Summary)
			}
		}
	}
}

// TestAdoptedLogs requires that every replica has exactly the old batches, in leader epoch 0, whichever old copies
// are left, and that an undo restores every byte.
func TestAdoptedLogs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, now, earlier string
		stamp              plan.Stamp
		harm               func(t *testing.T, old string)
	}{
		{name: "deleted", now: "deleted/recreated", earlier: "deleted/deleted"},
		{name: "stray", now: "stray/recreated", stamp: plan.Stamp{AddToProducerID: 1 << 40}},
		{name: "one copy is missing, one short and one damaged", now: "deleted/recreated", earlier: "deleted/deleted", harm: func(t *testing.T, old string) {
			removeGlob(t, old, "broker-1", "orders-[01].*")
			short := glob(t, old, "broker-3", "orders-0.*", "*.log")
			must(t, os.Remove(short[len(short)-1]))
			damaged := glob(t, old, "broker-3", "orders-1.*", "*.log")[1]
			b, err := os.ReadFile(damaged)
			must(t, err)
			b[70] ^= 1
			must(t, os.WriteFile(damaged, b, 0o644))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			copies := unpackStage(t, "way-back", c.now)
			old, earlier := copies, ""
			if c.earlier != "" {
				earlier = unpackStage(t, "way-back", c.earlier)
				old = earlier
			}
			if c.harm != nil {
				c.harm(t, old)
			}
			var want [3][]byte
			for n := range want {
				log := joinedLog(t, old, "broker-2", fmt.Sprintf("orders-%d.*", n))
				if want[n] = stamped(log, c.stamp); bytes.Equal(want[n], log) {
					t.Fatalf("orders-%d has no leader epoch above 0", n)
				}
			}
			before := sumTree(t, copies)
			p, err := planAdoption(t, copies, earlier)
			must(t, err)
			if got := p.Adopted.Topics[0]; got.Records != 240 || got.Expiry != nil || len(got.LeftOut)+len(p.Unconfirmed()) > 0 {
				t.Errorf("the plan says %+v", got)
			}
			_, err = Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
			must(t, err)
			for n := range want {
				for _, broker := range []string{"broker-1", "broker-2", "broker-3"} {
					if !bytes.Equal(joinedLog(t, copies, broker, fmt.Sprint("orders-", n)), want[n]) {
						t.Errorf("%s has other batches in orders-%d than the old topic", broker, n)
					}
				}
			}
			nothingWrong(t, copies, "orders")
			_, err = undo(t.Context(), quick{}, filepath.Join(copies, "broker-1"))
			must(t, err)
			sameTree(t, "after the undo", sumTree(t, copies), before)
		})
	}
}

// TestAdoptionEndsOpenTransactions cuts every old copy of a partition before its last marker, as a delete during a
// transaction does. The coordinator's log proves the outcome, so the marker must be back.
func TestAdoptionEndsOpenTransactions(t *testing.T) {
	t.Parallel()
	copies, earlier := unpackStage(t, "way-back", "deleted/recreated"), unpackStage(t, "way-back", "deleted/deleted")
	const attributes, control = 22, 0x20
	var marker []byte
	for _, dir := range glob(t, earlier, "broker-*", "orders-0.*") {
		name := slices.Max(glob(t, dir, "*.log"))
		b, err := os.ReadFile(name)
		must(t, err)
		batches := split(b)
		for len(batches) > 0 && batches[len(batches)-1][attributes]&control == 0 {
			batches = batches[:len(batches)-1]
		}
		marker = batches[len(batches)-1]
		must(t, os.WriteFile(name, slices.Concat(batches[:len(batches)-1]...), 0o644))
		removeGlob(t, strings.TrimSuffix(name, ".log")+".*index")
	}
	p, err := planAdoption(t, copies, earlier)
	must(t, err)
	if list := p.Adopted.Transactions; len(list) != 1 || list[0].EndedBy != plan.ByPlan {
		t.Fatalf("open transactions: %+v", list)
	}
	_, err = Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
	batches := split(joinedLog(t, copies, "broker-3", "orders-0"))
	// The offset, the producer with its epoch, and the record's key, which says commit or abort.
	for _, field := range [][2]int{{0, 8}, {43, 53}, {66, 70}} {
		if got, want := batches[len(batches)-1][field[0]:field[1]], marker[field[0]:field[1]]; !bytes.Equal(got, want) {
			t.Errorf("bytes %v of the marker are %x, but Kafka wrote %x", field, got, want)
		}
	}
	nothingWrong(t, copies, "orders")
}

// TestAdoptionIsAllOrNothing leaves out one replica, which Kafka could then elect while it is empty.
func TestAdoptionIsAllOrNothing(t *testing.T) {
	t.Parallel()
	p, err := planAdoption(t, unpackStage(t, "way-back", "stray/recreated"), "")
	must(t, err)
	must(t, p.Select(nil, []string{"a2"}))
	_, err = Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	if r, ok := errors.AsType[*Refused](err); !ok || !strings.Contains(r.Reason, "a2 is left out") {
		t.Errorf("got %v", err)
	}
}
