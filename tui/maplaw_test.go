package tui

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// In every recording, a finding with an offset is on the map of its log and n leads to it. An intact log has no red sign.
func TestMapShowsTheFindings(t *testing.T) {
	names := []string{"divergence", "below-hw-clean", "tiered", "short-power-cut"}
	if fixture.Exhaustive() {
		names, _ = filepath.Glob(filepath.Join(fixture.Root(t), "testdata", "fixtures", "*.tar.zst"))
	}
	var law mapLaw
	for _, name := range names {
		name = strings.TrimSuffix(filepath.Base(name), ".tar.zst")
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			fixture.UnpackTo(t, name, root)
			for _, dir := range StagesIn(t, root) {
				t.Run(strings.TrimPrefix(dir, filepath.Join(root, name)+"/"), func(t *testing.T) { law.check(t, dir) })
			}
		})
	}
	t.Logf("%d findings, %d intact logs", law.findings, law.intact)
	if law.findings == 0 || law.intact == 0 {
		t.Error("the recordings lack one of the two kinds of log")
	}
}

// mapLaw counts what has been checked.
type mapLaw struct{ findings, intact int }

func (law *mapLaw) check(t *testing.T, dir string) {
	s := opened(t, 200, 16, dir)
	w := s.app.session
	for index := range w.Refs {
		p := w.Cached(index)
		if p == nil {
			var err error
			if p, err = w.Analyse(index, nil)(t.Context()); err != nil {
				t.Fatal(err)
			}
			w.Cache(index, p)
		}
		for _, c := range p.ReadableLive() {
			if len(c.Log.Segments) > 0 {
				s.app.toCase()
				s.app.closeFrom(1)
				law.checkLog(s.open(resolve(w, state.OffsetRoute{Partition: p, Copy: c, Offset: -1, Records: true})), p, c)
			}
		}
	}
}

var (
	eventLine   = regexp.MustCompile(`(?m)^(?:.{15} (\S+) (?:all|\d+%) checked|(. |)The (?:local )?log is empty.*)$`)
	selectedRow = regexp.MustCompile(`(?m)^›(.). +(\d+  |\w+)`)
)

func (law *mapLaw) checkLog(s *sim, p *model.Partition, c *model.Copy) {
	line := eventLine.FindStringSubmatch(s.view())
	if line == nil {
		s.t.Fatalf("%s has no map:\n%s", c.Dir, s.view())
	}
	signs := line[1] + line[2]
	isSevere := func(f finding.Finding) bool { return f.Severity > finding.Warning }
	if !slices.ContainsFunc(p.Findings, isSevere) && !model.AnyCounts(p.Losses) {
		law.intact++
		if strings.ContainsAny(signs, "DL×") {
			s.t.Errorf("%s is intact, but its map is %s", c.Dir, line[0])
		}
	}
	faults := lists.Filter(state.FindingsOf(p, c), func(f *finding.Finding) bool { return f.Severity >= finding.Warning && f.At.From >= 0 })
	if len(faults) == 0 {
		return
	}
	law.findings += len(faults)
	if !strings.ContainsAny(signs, "DL×!┄ot") {
		s.t.Errorf("%s has the finding %s, but its map is %s", c.Dir, faults[0].Code, line[0])
	}
	if !selectedRow.MatchString(s.view()) {
		s.keys("n").matches(`\n! .+$`)
		return
	}
	stops := map[string]bool{}
	for range 1000 {
		view := s.keys("n").view()
		if strings.Contains(view, "no further fault") || strings.Contains(view, "no fault nearby") {
			break
		}
		stops[selectedRow.FindString(view)] = true
	}
	for _, f := range faults {
		if err := s.app.runCommand("goto " + ui.Itoa(f.At.From)); err != nil {
			s.t.Fatal(err)
		}
		s.push(s.app.takePending())
		s.settle().app.notice = notice{} // The reason for an offset without a record would cover the rows.
		row := selectedRow.FindStringSubmatch(s.view())
		// n stops at the beginning of a range, and the rows show how far that reaches.
		isInRange := strings.ContainsAny(row[1], "LDo") && len(stops) > 0
		// Bytes that yield no record have a row before the next record.
		isInGap := strings.TrimSpace(row[2]) != ui.Itoa(f.At.From) && stops[selectedRow.FindString(s.keys("k").view())]
		if !stops[row[0]] && !isInRange && !isInGap {
			s.t.Errorf("%s: n does not reach %s at offset %d, in the row %q, but only %q", c.Dir, f.Code, f.At.From, row[0], lists.SortedKeys(stops))
		}
	}
}
