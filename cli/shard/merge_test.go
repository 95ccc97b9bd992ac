package shard

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// The tests in package cli compare merges with unsplit runs on recordings.

func emptyShard(version string, spec Spec) string {
	var out bytes.Buffer
	w := NewWriter(&out, version, spec, Run{Question: Question{Verb: "loss"}}, incident.Open(&logdir.Case{}, incident.Options{}))
	w.End(nil, nil, runbook.State{Case: new(verdict.Case)})
	w.JSON.Summary(&page.Scope{}, 0, true)
	return out.String()
}

func problemsOf(outputs []*Output) string {
	m, problems := Merge(outputs)
	if m != nil {
		problems = m.Incident.Errors
	}
	return fmt.Sprint(problems)
}

func TestEveryCutIsNoticed(t *testing.T) {
	whole := strings.TrimSpace(emptyShard("1", Spec{1, 1}))
	for n := range len(whole) + 1 {
		if m, _ := Merge(read("f", strings.NewReader(whole[:n]), "1")); (m != nil) != (n == len(whole)) {
			t.Fatalf("%d of %d bytes: merged = %v", n, len(whole), m != nil)
		}
	}
}

func TestProblems(t *testing.T) {
	for want, text := range map[string]string{
		"written by kafsck 2, not by 1":  emptyShard("1", Spec{1, 2}) + emptyShard("2", Spec{2, 2}),
		"shards 1/500, 3/500 to 500/500": emptyShard("1", Spec{2, 500}),
	} {
		if got := problemsOf(read("f", strings.NewReader(text), "1")); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	outputs := read("f", strings.NewReader(emptyShard("1", Spec{1, 1})), "1")
	outputs[0].header.Partitions = 1 << 30
	if got := problemsOf(outputs); !strings.Contains(got, "cannot be decoded") {
		t.Errorf("partitions that the state lacks: %s", got)
	}
}

func TestShardsOfAnotherVersionMerge(t *testing.T) {
	if got := problemsOf(read("f", strings.NewReader(emptyShard("1", Spec{1, 1})), "2")); got != "[]" {
		t.Error(got)
	}
}
