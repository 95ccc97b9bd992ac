package cli

import (
	"slices"
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

func TestBrowserHasTheFindingsOfCheck(t *testing.T) {
	inMicroseconds := logtest.Dir(t, "topic clicks-0 ; segment 0 ; batch records=5 ; segment 5 ; batch ts=1700000000000000 ; segment 6 ; batch")
	for dir, expected := range map[string]string{inMicroseconds: "future-timestamp", fixture.Unpack(t, "unclean-election/stage-b"): ""} {
		_, out, _ := kafsck("check", "--json", dir)
		var want, got []string
		for _, f := range typedLines[struct{ Code string }](t, out, "finding") {
			want = append(want, f.Code)
		}
		b := browse{req: plainRequest("tui", dir), discover: func() (*logdir.Case, error) { return logdir.Discover([]string{dir}, logdir.Options{}) }}
		source := sure(b.open(t.Context(), t.Context(), new(console.App)))
		findings := source.Findings
		for p := range source.Incident.Partitions(t.Context()) {
			findings = append(findings, p.Findings...)
		}
		for _, f := range append(findings, source.Incident.LaterFindings()...) {
			got = append(got, string(f.Code))
		}
		source.Close()
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) || expected != "" && !slices.Contains(got, expected) {
			t.Errorf("the browser finds %v, and check %v", got, want)
		}
	}
}
