package main

import (
	"fmt"
	"hash/crc32"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/historytest"
)

func TestProgramThatAlwaysDoubtsBreaksTheLaws(t *testing.T) {
	w := startWorker(t, "unused")
	w.run = func(historytest.Command) (historytest.Output, error) {
		return historytest.Output{Stdout: `{"type":"verdict","class":"ok"}` + "\n" + `{"type":"ruling","partition":"orders-0","judged":false}`}, nil
	}
	var laws []string
	for seed := range uint64(15) {
		drawn := &trial{script: draw(seed)}
		w.try(drawn, options{shapes: string(historytest.Complete)})
		for _, f := range drawn.failures {
			laws = append(laws, f.Kind)
		}
	}
	if !slices.ContainsFunc(laws, func(kind string) bool { return strings.HasPrefix(kind, "unnamed/") }) {
		t.Errorf("want a record that it should have named, got only %q", laws)
	}
}

func TestProgramThatNeverDecidesFailsEveryFamily(t *testing.T) {
	w := startWorker(t, "unused")
	w.run = func(historytest.Command) (historytest.Output, error) {
		return historytest.Output{Stdout: `{"type":"step","kind":"manual","text":"Decide by hand."}`}, nil
	}
	for _, family := range []string{"healthy", "singles", "grid"} {
		for _, short := range familyTrials(family, 3, 1) {
			if !w.breaks(short.script, failure{Violation: historytest.Violation{Kind: "step/undecided"}, shape: closedLoop}) {
				t.Errorf("%s: want the failure step/undecided", short.name)
			}
		}
	}
}

// The output is reworded often, so the operator and the laws must get by on facts.
func TestOperatorAndLawsReadNoSentence(t *testing.T) {
	w := startWorker(t, "")
	sentence := regexp.MustCompile(`"(text|headline|does|why|message|summary|next)":"(?:[^"\\]|\\.)*"`)
	run := w.run
	w.run = func(c historytest.Command) (historytest.Output, error) {
		out, err := run(c)
		out.Stdout = sentence.ReplaceAllStringFunc(out.Stdout, func(field string) string {
			name, _, _ := strings.Cut(field, ":")
			return fmt.Sprintf(`%s:"%x"`, name, crc32.ChecksumIEEE([]byte(field)))
		})
		out.Stderr = ""
		return out, err
	}
	stored, err := readOutcomes()
	must(t, err)
	scripts, err := filepath.Glob("testdata/[am]*/*.txt")
	must(t, err)
	trials, err := allTrials(scripts, 1)
	must(t, err)
	for i := 0; i < len(trials); i += fixture.Size(10, 1) {
		trial := trials[i]
		w.try(trial, options{shapes: string(closedLoop)})
		if got, want := trial.results[closedLoop].Outcome, stored[trial.name][closedLoop]; got != want {
			t.Errorf("%s: without the sentences, the outcome is %v, want %v: %v", trial.name, got, want, trial.failures)
		}
	}
}
