package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// A verdict fits a small terminal whatever there is to say, and tells where the
// rest is.
func TestTriageIsShort(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	paths := &page.Paths{Typed: func(s string) string { return s }, Again: func(verb string, extra ...string) string {
		return visible.Command(append([]string{"kafsck", verb}, append(extra, "copies")...)...)
	}}
	for range 2000 {
		tr := &Triage{Paths: paths, Scope: &page.Scope{Partitions: 9, WithoutMetadata: r.IntN(2), Absent: map[int32]bool{3: true}}, leaderless: r.IntN(2), elsewhere: r.IntN(2), retried: int64(r.IntN(2))}
		classes := 1 + r.IntN(int(verdict.Lost)+1)
		for i := range r.IntN(60) {
			c := verdict.Lost - verdict.Class(r.IntN(classes))
			it := item{class: c, group: fmt.Sprint(c, r.IntN(2)), prose: fmt.Sprintf("item-%d %s", i, strings.Repeat("word ", r.IntN(40)))}
			for b := range r.IntN(12) {
				it.body = append(it.body, fmt.Sprintf("       proof %d", b))
			}
			if c >= verdict.MaybeLost && r.IntN(2) == 0 {
				one, two := incident.BrokerRef{ID: 1, Known: true, Name: "1"}, incident.BrokerRef{ID: 2, Known: true, Name: "2"}
				tr.verdict.Advice.Add(verdict.Advice{KeepStopped: []incident.BrokerRef{one}, Leaders: []incident.BrokerRef{two}, Save: []incident.CopyRef{{Broker: one, File: fmt.Sprint("file-", i)}}})
			}
			tr.items = append(tr.items, it)
		}
		proofs := 0
		for _, it := range tr.items {
			proofs += len(it.body)
		}
		var b strings.Builder
		if err := tr.Print(&b, 1); err != nil {
			t.Fatal(err)
		}
		got := b.String()
		if n := strings.Count(got, "\n"); n > maxLines {
			t.Fatalf("%d lines:\n%s", n, got)
		}
		if strings.Count(got, "proof") < proofs && !strings.Contains(got, "…") && !strings.Contains(got, "Next: ") {
			t.Fatalf("something is left out in silence:\n%s", got)
		}
		for _, it := range tr.items {
			if !strings.Contains(got, it.word()) && !strings.Contains(got, "… and") {
				t.Fatalf("%s is not mentioned:\n%s", it.word(), got)
			}
		}
	}
}

func TestTriageNamesWhatWasNotRead(t *testing.T) {
	tr := &Triage{Paths: &page.Paths{Again: func(string, ...string) string { return "kafsck loss copies" }}, Scope: &page.Scope{}}
	tr.Errors([]logdir.PathError{{Path: "broker-1/t\x1b-0", Err: fmt.Errorf("read: input/output error")}})
	var b strings.Builder
	if err := tr.Print(&b, 2); err != nil {
		t.Fatal(err)
	}
	if got := b.String(); !strings.HasPrefix(got, `NOT READ broker-1/t\x1b-0: read: input/output error`) || strings.Contains(got, "OK") {
		t.Errorf("got\n%s", got)
	}
}

func TestBodyIsCutBetweenSentences(t *testing.T) {
	triage := &Triage{Paths: &page.Paths{}}
	triage.Paths.Again = func(verb string, _ ...string) string { return "kafsck " + verb }
	it := item{class: verdict.Warning, body: []string{"first", "second,", "continued", "third"}, breaks: []int{0, 1, 3}}
	if got := triage.groupBody([]item{it}, 3); len(got) != 2 || got[0] != "first" {
		t.Errorf("%q", got)
	}
}
