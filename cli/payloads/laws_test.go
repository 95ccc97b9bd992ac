package payloads

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/incident/scenario"
	"kafsck/internal/fixture"
	"kafsck/internal/historytest"
	"kafsck/internal/sweep"
)

func TestLawsOnRepeatedRecords(t *testing.T) {
	// In this one, a record and its retry are lost in two forks, and only the retry has its COMMIT marker.
	const retryInAnotherFork = 825761
	for _, seed := range append(sweep.Seeds(t, 0, fixture.Size(40, 1500)), retryInAnotherFork) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := play(int(seed))
			dir := scenario.Dir(t, c.scenario())
			saved := lines[exported](t, "record", "export", "--quiet", "--lost", dir)
			for _, b := range c.brokers {
				checkSaved(t, c, b, saved)
			}
			checkEachOnce(t, c, saved)
			checkCounts(t, dir, saved)
			checkKept(t, dir, saved)
			checkRepairedEpochs(t, c.brokers[seed%3], dir)
		})
	}
}

// lines runs kafsck, and returns its JSON lines of one type.
func lines[T any](t *testing.T, lineType string, args ...string) []T {
	t.Helper()
	var stdout, stderr bytes.Buffer
	if code := cli.Main(args, nil, &stdout, &stderr); code >= 64 {
		t.Fatalf("kafsck %v exits with %d: %s", args, code, &stderr)
	}
	found, err := historytest.Lines[T](historytest.Output{Stdout: stdout.String()}, lineType)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

type exported struct {
	Offset, TimestampMs, MarkOffset          int64
	LeaderEpoch                              int32
	Key, Value                               []byte
	Headers                                  []struct{ Value []byte }
	Control                                  bool
	TransactionState, Committed, Cause, Mark string
}

func (e exported) is(r *record) bool {
	header := ""
	for _, h := range e.Headers {
		header += string(h.Value)
	}
	return !e.Control && e.Offset == r.offset && e.TimestampMs == r.timestamp && bodyOf(e.Key, e.Value, header) == r.body
}

// isCounted is false for a record that the leader has, and of which only the COMMIT marker is lost.
func (e exported) isCounted() bool {
	return !e.Control && e.Cause != "commit-marker-lost" && e.Cause != "aborted-by-later-marker"
}

// checkSaved requires that the leader or the export has each committed record of a broker, and that the export has no
// more of them than the leader lacks.
func checkSaved(t *testing.T, c *cluster, b *broker, saved []exported) {
	leader := c.leader()
	own := ownRecords(b, leader)
	offered := ownRecords(leader, b)
	var unsaved []record
	counted := 0
	duplicates := map[int64]int64{}
	for _, r := range own {
		if slices.ContainsFunc(saved, func(e exported) bool { return e.is(&r) && e.LeaderEpoch == r.Epoch && e.isCounted() }) {
			counted++
		}
		at := slices.IndexFunc(saved, func(e exported) bool { return e.is(&r) && e.TransactionState != "aborted" })
		isReplaced := leader.cleaned > 0 && slices.ContainsFunc(offered, func(o record) bool { return o.key == r.key && o.offset > r.offset })
		// The marker of a later transaction commits a record on this broker, but its producer has aborted the retry.
		isAbortedRetry := func(o record) bool { return o.hasOwnMarker && o.outcome == "aborted" && o.isRetryOf(&r) }
		isAborted := !r.hasOwnMarker && slices.ContainsFunc(offered, isAbortedRetry)
		switch {
		case r.outcome != "committed" || isReplaced || isAborted:
		case at < 0:
			unsaved = append(unsaved, r)
		case saved[at].Mark == "duplicate":
			duplicates[r.offset] = saved[at].MarkOffset
			unsaved = append(unsaved, r)
		case saved[at].TransactionState == "open" && r.hasOwnMarker:
			t.Errorf("offset %d of broker %d was committed, but is exported as open", r.offset, b.id)
		}
	}
	isServed := func(o, r *record) bool {
		at, isDuplicate := duplicates[r.offset]
		isCopy := isDuplicate && at == o.offset && o.body == r.body
		return o.outcome == "committed" && (isCopy || o.isInPlaceOf(r) || o.isRetryOf(r))
	}
	if n := unmatched(unsaved, offered, isServed); n > 0 {
		t.Errorf("neither the leader nor the export has %d records of broker %d", n, b.id)
	}
	mayStandFor := func(o, r *record) bool {
		isHidden := o.outcome == "aborted" && r.outcome != "aborted" || o.outcome == "open" && !r.Transactional
		return !isHidden && (o.isInPlaceOf(r) || o.isRetryOf(r))
	}
	if lacked := unmatched(own, offered, mayStandFor); counted > lacked && leader.cleaned == 0 {
		t.Errorf("%d records of broker %d are counted, but the leader lacks only %d", counted, b.id, lacked)
	}
}

// checkEachOnce requires that no record is exported twice, and that each has a true grade.
func checkEachOnce(t *testing.T, c *cluster, saved []exported) {
	var all []record
	for _, b := range c.brokers {
		all = append(all, recordsOf(b)...)
	}
	for i, e := range saved {
		twins := slices.DeleteFunc(slices.Clone(all), func(r record) bool { return !e.is(&r) })
		if len(twins) == 0 || e.TransactionState == "aborted" {
			continue
		}
		isRepeated := func(o exported) bool { return o.is(&twins[0]) && o.TransactionState != "aborted" }
		if slices.ContainsFunc(saved[:i], isRepeated) {
			t.Errorf("offset %d is exported twice", e.Offset)
		}
		mayBe := func(r record) bool { return r.isCommitted == (e.Committed == "yes") }
		if e.Committed != "unknown" && !slices.ContainsFunc(twins, mayBe) {
			t.Errorf("offset %d has the wrong grade %s", e.Offset, e.Committed)
		}
	}
}

// checkCounts requires that the verdict and kafsck loss count what the export has.
func checkCounts(t *testing.T, dir string, saved []exported) {
	type loss struct {
		Basis       string
		DataRecords int
	}
	want := len(slices.DeleteFunc(slices.Clone(saved), func(e exported) bool { return !e.isCounted() }))
	for _, args := range [][]string{{"--json", dir}, {"loss", "--json", dir}} {
		got := 0
		for _, l := range lines[loss](t, "loss", args...) {
			if l.Basis == "copy" {
				got += l.DataRecords
			}
		}
		if got != want {
			t.Errorf("kafsck %s counts %d records, and the export has %d", args[0], got, want)
		}
	}
}

// checkKept requires that the incident's folder gives the same records as the disks.
func checkKept(t *testing.T, dir string, saved []exported) {
	if len(saved) == 0 {
		return
	}
	folder := filepath.Join(t.TempDir(), "incident")
	lines[struct{}](t, "summary", "--json", "--keep", folder, dir)
	moved := dir + "-moved"
	must(t, os.Rename(dir, moved))
	kept := lines[exported](t, "record", "export", "--quiet", "--lost", folder)
	must(t, os.Rename(moved, dir))
	places := func(list []exported) (out []string) {
		for _, e := range list {
			out = append(out, fmt.Sprint(e.Offset, "@", e.TimestampMs))
		}
		slices.Sort(out)
		return out
	}
	if got, want := places(kept), places(saved); !slices.Equal(got, want) {
		t.Errorf("the folder gives\n%v, and the disks\n%v", got, want)
	}
}

// checkRepairedEpochs requires that a regenerated checkpoint gives each batch its own epoch.
func checkRepairedEpochs(t *testing.T, b *broker, dir string) {
	name := fmt.Sprintf("broker-%d/t-0/leader-epoch-checkpoint", b.id)
	must(t, os.WriteFile(filepath.Join(dir, name), []byte("junk"), 0o644))
	out := filepath.Join(t.TempDir(), "new")
	lines[struct{}](t, "summary", "repair", "epochs", dir, "--out", out)
	text, err := os.ReadFile(filepath.Join(out, name))
	must(t, err)
	for _, batch := range b.stored() {
		given := int32(-1)
		for _, line := range strings.Split(string(text), "\n") {
			var epoch int32
			var start int64
			if n, _ := fmt.Sscan(line, &epoch, &start); n == 2 && start <= batch.BaseOffset {
				given = epoch
			}
		}
		if given != batch.Epoch {
			t.Fatalf("offset %d of broker %d has epoch %d, but the new checkpoint is %q", batch.BaseOffset, b.id, batch.Epoch, text)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
