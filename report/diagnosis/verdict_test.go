package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
)

// A sheet fits its room whatever there is to say, keeps its steps, and says that something was left out.
func TestSheetFitsItsRoom(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		s := sheet{room: verdictLines, details: []string{"Details"}, steps: steps.List{{Kind: steps.Save, Text: "Save.", Command: "kafsck export"}}}
		rows := 0
		for i := range r.IntN(30) {
			x := section{word: "LOST", headline: fmt.Sprintf("section-%d %s", i, strings.Repeat("word ", r.IntN(40)))}
			for range 1 + r.IntN(6) {
				it := item{class: verdict.Class(r.IntN(int(verdict.Lost) + 1)), prose: strings.Repeat("word ", 1+r.IntN(40))}
				for range r.IntN(4) {
					it.row("proof", strings.Repeat("word ", r.IntN(30)))
					rows++
				}
				x.items = append(x.items, it)
			}
			s.sections = append(s.sections, x)
		}
		lines := s.lines()
		got := strings.Join(lines, "\n")
		if steps.Height(lines) > verdictLines || lines[len(lines)-1] != "   $ kafsck export" {
			t.Fatalf("%d lines:\n%s", steps.Height(lines), got)
		}
		if strings.Count(got, "proof") < rows && !strings.Contains(got, "Details") {
			t.Fatalf("something is left out in silence:\n%s", got)
		}
		if shown := strings.Count(got, "section-"); shown < len(s.sections) && !strings.Contains(got, fmt.Sprint("… and ", len(s.sections)-shown, " more")) {
			t.Fatalf("%d of %d sections are shown, and the others are not counted:\n%s", shown, len(s.sections), got)
		}
	}
}

func TestVerdictNamesWhatWasNotRead(t *testing.T) {
	tr := &Triage{Paths: &page.Paths{Again: func(string, ...string) string { return "kafsck loss copies" }}, Scope: &page.Scope{Errors: 1}}
	tr.Scope.Verdict = verdict.Open(verdict.Inputs{}, verdict.Question{})
	answer(tr.Paths, tr.Scope, "")
	tr.Errors([]logdir.PathError{{Path: "broker-1/t\x1b-0", Err: fmt.Errorf("read: input/output error")}})
	var b strings.Builder
	if err := tr.Print(&b, 2); err != nil {
		t.Fatal(err)
	}
	if got := b.String(); !strings.HasPrefix(got, `NOT READ broker-1/t\x1b-0: read: input/output error`) || strings.Contains(got, "OK") {
		t.Errorf("got\n%s", got)
	}
}
