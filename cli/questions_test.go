package cli

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/steps"
)

// sumOf adds up the numbers that the first group of a pattern finds in a text, wherever its lines are wrapped.
func sumOf(t *testing.T, text, pattern string) (sum int) {
	t.Helper()
	matches := regexp.MustCompile(pattern).FindAllStringSubmatch(strings.Join(strings.Fields(text), " "), -1)
	if len(matches) == 0 {
		t.Fatalf("no match for %s:\n%s", pattern, text)
	}
	for _, m := range matches {
		n, err := strconv.Atoi(strings.ReplaceAll(m[1], ",", ""))
		if err != nil {
			t.Fatal(err)
		}
		sum += n
	}
	return sum
}

func TestQuestionsPrintNoSteps(t *testing.T) {
	t.Parallel()
	stages := []string{fixture.Unpack(t, "unclean-election/stage-b")}
	if fixture.Exhaustive() {
		for _, name := range fixture.Names {
			found, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, name), "stage*"))
			stages = append(stages, found...)
		}
	}
	for _, dir := range stages {
		for _, verb := range []string{"epochs", "diff", "loss", "history"} {
			_, text, _ := kafsck(verb, dir)
			if strings.Contains(text, "\n   $ ") || strings.Count(text, "DO NOT ") > 1 {
				t.Errorf("%s %s prints a runbook:\n%s", verb, dir, text)
			}
			_, lines, _ := kafsck(verb, "--json", dir)
			count := strings.Count(lines, `"type":"step"`)
			if premiseLine.MatchString(text) { // that step is printed itself
				count--
			}
			if count > 0 && !strings.HasSuffix(text, "\nVerdict and steps: kafsck "+dir+"\n") {
				t.Errorf("%s %s has steps, but does not refer to the verdict:\n%s", verb, dir, text)
			}
			if dir == stages[0] && !strings.Contains(text, "\nDO NOT START ") {
				t.Errorf("%s does not warn of a start that deletes 100 records:\n%s", verb, text)
			}
		}
	}
}

func TestViewsOfABusyClusterAddUp(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	t.Parallel()
	dir := fixture.Unpack(t, "busy/incident")
	ask := func(args ...string) string {
		_, text, _ := kafsck(append(args, dir)...)
		return text
	}
	diff := ask("diff")
	epochs := ask("epochs")
	differ := sumOf(t, diff, `differ in (\d+) of`)
	if all := differ + sumOf(t, diff, `(\d+) partitions have only normal`) + sumOf(t, diff, `agree in (\d+)`); all != 47 {
		t.Errorf("diff accounts for %d of 47 partitions:\n%s", all, diff)
	}
	if n := sumOf(t, epochs, `DIVERGED (\d+)`); n != differ {
		t.Errorf("epochs accounts for %d of the %d partitions that differ:\n%s", n, differ, epochs)
	}
	if !strings.Contains(diff, "--partition brief-4") {
		t.Errorf("the example is not the partition that lost most:\n%s", diff)
	}
	if n := sumOf(t, ask("history"), `elected UNCLEANLY in (\d+)`); n != 33 {
		t.Errorf("the events have %d of 33 unclean elections", n)
	}
	for _, partition := range []string{"orders-0", "ledger-0", "state-0"} { // plain, transactional and compacted
		loss := ask("loss", "--partition", partition)
		if sumOf(t, loss, `\d, ([\d,]+) records`) != sumOf(t, loss, `LOST (?:at least )?([\d,]+) committed`) {
			t.Errorf("the holders' records do not add up:\n%s", loss)
		}
		for _, text := range []string{loss, ask("diff", "--partition", partition)} {
			if strings.Count(text, "broker 5, leader") != 1 || strings.Count(text, "; see") != 1 {
				t.Errorf("want one chart and one proof:\n%s", text)
			}
		}
	}
	if loss := ask("loss", "--partition", "orders-0"); steps.Height(strings.Split(loss, "\n")) > 30 {
		t.Errorf("more than 30 lines:\n%s", loss)
	}
	if full := ask("loss", "--full", "--partition", "orders-0"); strings.Count(full, " yes") < 12 {
		t.Errorf("--full lacks some of the 12 proofs:\n%s", full)
	}
}
