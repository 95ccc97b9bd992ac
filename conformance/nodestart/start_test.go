//go:build broker

package nodestart

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// line holds the fields of kafsck's JSON lines that are compared.
type line struct {
	Type, Partition, Outcome, Why, File, Unsure, Severity string
	LoadOutcome, OldestKafka, Code                        string
	Verdicts                                              []string
	Stops, MetadataAbsent, BeforeLogs                     bool
	LogEndOffset, Records                                 int64
}

// rig runs kafsck and Kafka on copies of the recording.
type rig struct {
	kafsck, recording string
	kafka             *kafka
	failureWait       int // seconds that a node gets if it is not expected to come up
	undecided         int // starts that kafsck warned of without predicting the outcome
}

func newRig(t *testing.T) *rig {
	r := &rig{kafsck: filepath.Join(t.TempDir(), "kafsck"), recording: fixture.Unpack(t, "kraft-nodes"), kafka: newKafka(t), failureWait: 6}
	if out, err := exec.Command("go", "build", "-C", "../..", "-o", r.kafsck, ".").CombinedOutput(); err != nil {
		t.Fatalf("building kafsck: %v\n%s", err, out)
	}
	return r
}

func (r *rig) copy(t *testing.T, shape string) cluster {
	c := cluster{shape, t.TempDir()}
	must(t, os.CopyFS(c.dir, os.DirFS(filepath.Join(r.recording, shape))))
	return c
}

func (r *rig) ask(t *testing.T, c cluster, verb string) (lines []line) {
	cmd := exec.Command(r.kafsck, append(strings.Fields(verb), "--json", c.dir)...)
	out, err := cmd.Output()
	if code := cmd.ProcessState.ExitCode(); code < 0 || code > 3 {
		t.Fatalf("kafsck %s: %v", verb, err)
	}
	for text := range bytes.Lines(out) {
		var l line
		must(t, json.Unmarshal(text, &l))
		lines = append(lines, l)
	}
	return lines
}

// compare predicts a start, carries it out and reports every difference.
func (r *rig) compare(t *testing.T, c cluster) observed {
	prediction := r.ask(t, c, "predict start")
	var failure, doubt string
	absent, blocked := false, false
	for _, l := range prediction {
		switch {
		case l.Type != "predicted-broker-start":
		case l.Stops:
			failure = l.Why
		case l.Outcome == "unknown" && l.File == "":
			blocked = true
		case l.Outcome == "unknown":
			doubt = l.Why
		default:
			absent = absent || l.MetadataAbsent
		}
	}
	// A node that hangs costs the whole wait, so be patient only where it should come up.
	seconds := 20
	if failure+doubt != "" {
		seconds = r.failureWait
		r.expectDamage(t, c)
	}
	got := r.kafka.start(t, c, seconds)
	t.Logf("Kafka: %+v\n%s", got, r.kafka.errors(t))
	switch {
	case failure != "":
		if got.Failure == "" {
			t.Errorf("it starts, but was predicted to fail: %s", failure)
		}
	case doubt != "":
		r.undecided++
		t.Log("undecided:", doubt)
	case absent: // it looks like a partial copy, and kafsck names both outcomes
		if r.undecided++; len(got.Served) > 0 {
			t.Errorf("it serves %v without metadata", got.Served)
		}
	case blocked && got.Failure != "":
	case got.Failure != "":
		t.Errorf("predicted to start, but it fails")
	default:
		for _, l := range prediction {
			if l.Type == "predicted-start" && l.Partition != metadata {
				comparePartition(t, c, l, got)
			}
		}
	}
	return got
}

func (r *rig) expectDamage(t *testing.T, c cluster) {
	for _, verb := range []string{"", "check"} {
		if !slices.ContainsFunc(r.ask(t, c, verb), func(l line) bool { return l.Severity == "damage" || l.Severity == "loss" }) {
			t.Errorf("kafsck %s reports no damage, although predict start warns", verb)
		}
	}
}

func comparePartition(t *testing.T, c cluster, want line, got observed) {
	stray := false
	for _, dir := range c.logDirs(1) {
		found, err := filepath.Glob(filepath.Join(dir, want.Partition+".*-stray"))
		must(t, err)
		stray = stray || len(found) > 0
	}
	end, served := got.Served[want.Partition]
	switch {
	case want.Unsure != "":
		t.Logf("%s: %s", want.Partition, want.Unsure)
	case stray != (want.Outcome == "stray"):
		t.Errorf("%s: predicted %s, set aside: %t", want.Partition, want.Outcome, stray)
	case want.Outcome == "ok" && (!served || end != want.LogEndOffset):
		t.Errorf("%s: predicted to end at %d, served: %t, up to %d", want.Partition, want.LogEndOffset, served, end)
	}
}

// TestLiveSeededDamage starts Kafka on 100 damages. KAFSCK_NODE_SEEDS=FROM-TO chooses others.
func TestLiveSeededDamage(t *testing.T) {
	var from, to uint64
	if _, err := fmt.Sscanf(cmp.Or(os.Getenv("KAFSCK_NODE_SEEDS"), "1-100"), "%d-%d", &from, &to); err != nil {
		t.Fatalf("KAFSCK_NODE_SEEDS must be FROM-TO: %v", err)
	}
	r := newRig(t)
	for _, shape := range shapes {
		t.Run(shape+"/undamaged", func(t *testing.T) {
			if got := r.compare(t, r.copy(t, shape)); len(got.Served) != 3 {
				t.Errorf("it serves %v, want three partitions", got.Served)
			}
		})
	}
	for seed := from; seed <= to; seed++ {
		shape := shapes[seed%uint64(len(shapes))]
		t.Run(fmt.Sprintf("%s/%d", shape, seed), func(t *testing.T) {
			c := r.copy(t, shape)
			t.Log(damager{t, rand.New(rand.NewPCG(seed, 0))}.damage(c))
			r.compare(t, c)
		})
	}
	t.Logf("%d of %d starts were left undecided", r.undecided, to-from+1)
	if to-from >= 99 && uint64(r.undecided) > (to-from)/5 {
		t.Error("that is more than a fifth")
	}
}
