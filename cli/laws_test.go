package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/budget"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// One incident has one answer, whatever the verb and the form of the input. Each law below holds on every stage.
var (
	laws = map[string]func(lawStage){
		"survives": lawStage.noVerbPanics,
		"forms":    lawStage.quickRunsAndShardsAgree,
		"sizes":    lawStage.thresholdsChangeNoAnswer,
		"times":    func(s lawStage) { requireImpossibleTimesIgnored(s.T, s.dir) },
		"commands": lawStage.nextCommandsRunUnedited,
		"steps":    lawStage.verbsAgreeOnSteps,
		"screen":   lawStage.verdictFitsAScreen,
		"alone":    lawStage.holderAloneIsNotOK,
	}
	incidentStages = []string{
		"copier-power-cut/stopped", "pipelines/dead-disk", "pipelines/zero-pages", "recovery-power-loss/power",
		"busy/incident", "zookeeper-busy/incident", "recovery-unclean-election/incident",
	}
	otherStages = []string{
		"pipelines/self-restart", "recovery-power-loss/power-restarted", "recovery-unclean-election/offline", "recovery-unclean-election/option-b",
		"busy/healthy-frozen", "busy/healthy-hot", "busy/healed", "zookeeper-busy/healthy-frozen", "zookeeper-busy/healed",
	}
	verbsWithSteps = [][]string{{}, {"loss"}, {"predict", "leader"}, {"predict", "start"}, {"repair", "plan"}}
)

// TestLaws checks each law on one stage and one set of its nodes, which the seed chooses.
func TestLaws(t *testing.T) {
	exhaustiveInParallel(t)
	stages, count := incidentStages, 3
	if sweep.IsDrawn() {
		stages, count = slices.Concat(incidentStages, otherStages), 1
	}
	for name, law := range laws {
		for _, seed := range sweep.Seeds(t, 1, count) {
			random := rand.New(rand.NewPCG(seed, uint64(name[1])))
			stage := stages[random.IntN(len(stages))]
			t.Run(name+"/"+stage, func(t *testing.T) {
				t.Parallel()
				law(lawStage{t, fixture.Unpack(t, stage), random})
			})
		}
	}
}

func TestLawsWithTinyThresholds(t *testing.T) { sweep.WithTinyThresholds(t, "^TestLaws$") }

// lawStage is a folder of nodes that the test may change.
type lawStage struct {
	*testing.T
	dir    string
	random *rand.Rand
}

// some returns one item of a list, if it has any.
func some[T any](s lawStage, list []T) []T {
	if len(list) == 0 {
		return list
	}
	return []T{list[s.random.IntN(len(list))]}
}

func (s lawStage) nodes() (names []string) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		s.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

// subsets returns all nodes, and all but each one.
func (s lawStage) subsets() [][]string {
	all := s.nodes()
	list := [][]string{all}
	for i := range all {
		list = append(list, slices.Delete(slices.Clone(all), i, i+1))
	}
	return list
}

// run runs kafsck inside the stage.
func (s lawStage) run(verb []string, args ...string) (int, string) {
	s.Helper()
	line := "kafsck " + strings.Join(slices.Concat(verb, args), " ")
	code, out, errs := shellIn(s.T, s.dir, line)
	if code > int(exit.Refused) {
		s.Errorf("%s: exit code %d\n%s", line, code, errs)
	}
	return code, out
}

func (s lawStage) noVerbPanics() {
	inputs := s.subsets()
	for _, node := range s.nodes() {
		inputs = append(inputs, []string{node})
	}
	for _, paths := range some(s, inputs) {
		for _, verb := range [][]string{{}, {"groups"}, {"history"}, {"repair", "plan", "--quick"}} {
			if code, _, errs := shellIn(s.T, s.dir, "kafsck "+strings.Join(slices.Concat(verb, paths), " ")); code == exit.Bug {
				s.Errorf("%q on %s: %s", verb, paths, errs)
			}
		}
	}
}

func (s lawStage) quickRunsAndShardsAgree() {
	answer := func(args ...string) []string {
		code, out := s.run(args, "--json")
		facts := []string{fmt.Sprint("exit code ", code)}
		for _, l := range lostRanges(s.T, out) {
			facts = append(facts, fmt.Sprint(l.Partition, " ", l.From, l.To, " ", l.Committed))
		}
		return slices.Sorted(slices.Values(facts))
	}
	shards := s.TempDir()
	for k := 1; k <= 3; k++ {
		_, out := s.run(nil, "--json", "--shard", fmt.Sprint(k, "/3"), ".")
		write(s.T, filepath.Join(shards, fmt.Sprint(k, ".jsonl")), out)
	}
	want := answer(".")
	for _, form := range [][]string{{"--quick", "."}, {"merge", shards}} {
		if diff := cmp.Diff(want, answer(form...)); diff != "" {
			s.Errorf("%s gives another answer:\n%s", form[0], diff)
		}
	}
}

var conclusionLine = regexp.MustCompile(`(?m)^\{"type":"(loss|divergence|record)".*`)

func (s lawStage) thresholdsChangeNoAnswer() {
	for _, command := range some(s, []string{"kafsck --json .", "kafsck export --lost ."}) {
		_, want, _ := shellIn(s.T, s.dir, budget.TinyVariable+"= "+command)
		_, got, _ := shellIn(s.T, s.dir, budget.TinyVariable+"=1 "+command)
		if diff := cmp.Diff(conclusionLine.FindAllString(want, -1), conclusionLine.FindAllString(got, -1)); diff != "" {
			s.Errorf("%s gives another answer with tiny thresholds:\n%.2000s", command, diff)
		}
	}
}

var (
	nextCommand = regexp.MustCompile(`(?m)^1\. .*(?:\n   [^$].*)*\n   \$ (kafsck .*)`)
	placeholder = regexp.MustCompile(`\b[A-Z]{3,}\b`)
)

// The reader stands inside the input, where kafsck writes no file.
func (s lawStage) nextCommandsRunUnedited() {
	for _, verb := range some(s, verbsWithSteps) {
		_, out := s.run(verb, ".")
		for _, m := range nextCommand.FindAllStringSubmatch(out, -1) {
			if placeholder.MatchString(m[1]) {
				continue
			}
			if code, _, errs := shellIn(s.T, s.dir, m[1]); code >= int(exit.Refused) {
				s.Errorf("after %q, %s exits with %d: %s", verb, m[1], code, errs)
			}
		}
	}
}

func (s lawStage) verbsAgreeOnSteps() {
	whoStopsAndStarts := func(output string) (list []string) {
		for _, step := range printedSteps(s.T, output) {
			// Only a plan finds out that it needs the leader. The other verbs have the step that makes the plan.
			if slices.Contains([]string{"keep-stopped", "add-input", "start"}, step.Kind) && step.Text != "Name the leader." {
				list = append(list, fmt.Sprint(step.Kind, slices.Sorted(slices.Values(step.Brokers))))
			}
		}
		return list
	}
	for _, paths := range some(s, s.subsets()) {
		_, verdict := s.run(paths, "--json")
		if len(lostRanges(s.T, verdict)) == 0 {
			continue
		}
		if len(printedSteps(s.T, verdict)) == 0 {
			s.Errorf("the verdict on %s has losses, but no steps", paths)
		}
		for _, verb := range verbsWithSteps[1:] {
			_, out := s.run(slices.Concat(verb, paths), "--json")
			if want, got := whoStopsAndStarts(verdict), whoStopsAndStarts(out); !slices.Equal(want, got) {
				s.Errorf("on %s, the verdict has the steps %q, and %s has %q", paths, want, verb, got)
			}
		}
	}
}

// premiseLine is the one line that an OK adds if nothing shows who ran. Its length depends on the paths.
var premiseLine = regexp.MustCompile(`\nThis assumes that the brokers ran\..*\n$`)

func (s lawStage) verdictFitsAScreen() {
	const columns, rows, allClearRows = 100, 24, 3
	for _, paths := range some(s, s.subsets()) {
		code, out := s.run(paths)
		isAllClear := code == 0 && len(paths) == len(s.nodes())
		if isAllClear {
			out = premiseLine.ReplaceAllString(out, "")
		}
		height, most := 0, rows
		for line := range strings.Lines(out) {
			height += max(1, (utf8.RuneCountInString(line)-1+columns-1)/columns)
		}
		if isAllClear {
			most = allClearRows
		}
		if height > most {
			s.Errorf("the verdict on %s has %d lines, more than %d:\n%s", paths, height, most, out)
		}
	}
}

// A stopped broker that holds lost records is not called OK when it is the only input.
func (s lawStage) holderAloneIsNotOK() {
	_, out := s.run(nil, "loss", "--json", ".")
	var holders []string
	for _, l := range lostRanges(s.T, out) {
		for _, id := range l.HeldBy {
			if node := fmt.Sprint("broker-", id); l.Committed == "yes" && !slices.Contains(holders, node) {
				holders = append(holders, node)
			}
		}
	}
	for _, node := range some(s, holders) {
		for _, verb := range [][]string{{}, {"predict", "start"}} {
			if _, out := s.run(verb, node); strings.HasPrefix(out, "OK") {
				s.Errorf("%q says OK of %s", verb, node)
			}
		}
		report := filepath.Join(s.TempDir(), "report.md")
		if s.run(nil, "report", node, "--out", report); strings.Contains(fileText(s.T, report), "no incident") {
			s.Errorf("the report sees no incident on %s", node)
		}
	}
}
