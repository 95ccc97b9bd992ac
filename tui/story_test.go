package tui_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
	"kafsck/tui"
)

// quantities find the same fact in the texts of several views. Each has one group, the value.
var quantities = map[string]*regexp.Regexp{
	"lost records":      regexp.MustCompile(`LOST\W+((?:at least )?[\d,]+ committed records?)`),
	"records at risk":   regexp.MustCompile(`AT RISK\W+((?:at least )?[\d,]+ committed records?)`),
	"story":             regexp.MustCompile(`(Brokers? [\d, and]+ went down (?:at|one after the other, from) \S+ \S+ Broker \d+ was elected uncleanly [^.]+)\.`),
	"crash":             regexp.MustCompile(`(?:crashed|without a clean shutdown) ((?:at|one after the other, from) \S+ \S+Z)`),
	"elections":         regexp.MustCompile(`(\d+ unclean elections in \d+ of \d+ partitions; \d+ lost [^.;]*?committed records)`),
	"elected":           regexp.MustCompile(`(?:was elected uncleanly|Unclean election of broker \d+|UNCLEAN broker \d+'s election) in (\d+) partitions`),
	"partitions lost":   regexp.MustCompile(`(?:LOST\W+(?:at least )?[\d,]+ committed records (?:\([^)]*\) )?in|SAVED [\d,]+ lost records of) (\d+) partitions`),
	"without a leader":  regexp.MustCompile(`(\d+) partitions (?:of topics [^.]*)?have no leader(?: at the end|, since)`),
	"awaiting a leader": regexp.MustCompile(`(?:NO LEADER:?|left out) (\d+) partitions have no leader(?:\S| [^a])`), // not history's "at the end"
}

var lossOfOnePartition = regexp.MustCompile(`LOST ([\d,]+ committed records? (?:\([^)]*\) )?of )`)

// viewsOf returns the text of every view of an incident, on one line each.
func viewsOf(t *testing.T, dir string) map[string]string {
	views := map[string]string{}
	views["browser"], views["browser's metadata"] = tui.Story(t, dir)
	_, views["verdict"] = run(dir)
	_, views["history"] = run("history", dir)
	_, full := run("history", "--full", dir)
	views["history in full"] = quantities["elections"].FindString(strings.Join(strings.Fields(full), " "))
	file := filepath.Join(t.TempDir(), "report.md")
	run("report", "--out", file, dir)
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	views["report"], _, _ = strings.Cut(string(page), "## Timeline")
	if !strings.Contains(views["verdict"], "AT RISK") { // an export has those records too
		_, views["export"] = run("export", "--lost", "--out", file+".jsonl", dir)
	}
	for name, text := range views {
		views[name] = strings.Join(strings.Fields(text), " ")
	}
	if !strings.Contains(views["export"], "all that were ") {
		delete(views, "export")
	}
	if strings.Contains(views["history"], "kafsck loss reads all and may find more") {
		views["history"] = quantities["lost records"].ReplaceAllString(views["history"], "")
	}
	_, lines := run("--json", dir)
	for line := range strings.Lines(lines) {
		var v struct{ Type, Headline string }
		if json.Unmarshal([]byte(line), &v) == nil && v.Type == "verdict" {
			views["JSON"] = v.Headline
		}
	}
	// The exact count of one partition is a lower bound of the total, if other partitions are left out.
	if strings.Contains(views["JSON"], "could not be counted") {
		views["verdict"] = lossOfOnePartition.ReplaceAllString(views["verdict"], "LOST at least $1")
	}
	return views
}

func TestEveryViewHasTheSameQuantities(t *testing.T) {
	stages := []string{"recovery-unclean-election/incident"}
	if fixture.Exhaustive() {
		stages = append(stages, "busy/incident", "zookeeper-busy/incident", "recovery-power-loss/power", "pipelines/two-elections",
			"recovery-unclean-election/option-b", "drills/compacted-fork", "drills/deleted-after-election", "drills/down-without-quorum")
	}
	if sweep.IsDrawn() {
		stages = nil
		recordings := append(fixture.Names, "busy", "zookeeper-busy", "recovery-unclean-election", "recovery-power-loss", "recovery-compacted",
			"recovery-recovered", "pipelines", "copier-power-cut", "short-power-cut", "resent-tail", "busy-elections", "hw-truncation-loss", "drills")
		for _, name := range sweep.Cases(nil, recordings, 4) {
			nodes, _ := filepath.Glob(fixture.Unpack(t, name) + "/*/broker-*")
			for _, node := range nodes {
				stages = append(stages, name+"/"+filepath.Base(filepath.Dir(node)))
			}
		}
		stages = slices.Compact(stages)
	}
	compared := 0
	for _, stage := range stages {
		t.Run(stage, func(t *testing.T) {
			views := viewsOf(t, fixture.Unpack(t, stage))
			for quantity, pattern := range quantities {
				// Only the metadata count the partitions that a recording has left out.
				ofMetadata := quantity == "elected" || quantity == "without a leader"
				if !ofMetadata || !strings.Contains(views["verdict"], "NOT READ") {
					compared += compareViews(t, quantity, pattern, views)
				}
			}
		})
	}
	if t.Logf("%d values of %d stages compared", compared, len(stages)); compared < 10 {
		t.Error("the patterns no longer match the texts")
	}
}

// compareViews fails unless every view that names a quantity has the value of the first one. A view may name several
// events. It returns the number of comparisons.
func compareViews(t *testing.T, quantity string, pattern *regexp.Regexp, views map[string]string) (compared int) {
	var want string
	for _, name := range []string{"verdict", "JSON", "browser", "history", "history in full", "browser's metadata", "report", "export"} {
		var values []string
		for _, m := range pattern.FindAllStringSubmatch(views[name], -1) {
			values = append(values, m[1])
		}
		switch {
		case values == nil:
		case want == "":
			want = values[0]
		case !strings.Contains(fmt.Sprintf("%q", values), `"`+want+`"`):
			t.Errorf("%s: %q in the first view, but %q in the %s", quantity, want, values, name)
		default:
			compared++
		}
	}
	return compared
}
