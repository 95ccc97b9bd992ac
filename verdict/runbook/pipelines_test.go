package runbook

import (
	"strings"
	"testing"

	"kafsck/broker/groupreset"
)

// The crash has taken the commits of the pipeline, so it goes back without a reset.
func TestThePipelinesOfAPlanAreNamedIfNoRestoreReadsIt(t *testing.T) {
	const advice = "output of copier can have gaps or duplicates for what was read since 1970-01-02 00:00:00Z"
	for planFile, want := range map[string]bool{"incident-1/plan.json": false, "plan.json": true} {
		r := afterPowerCut(1, planFile)
		r.Folder.Started = true
		r.firstExtension().Pipelines = []groupreset.Pipeline{{Group: "copier", Duplicates: 268, FromMs: 86_400_000, Doubt: &groupreset.Doubt{}}}
		r.startClients()
		if text := r.list[0].Text; strings.Contains(text, advice) != want {
			t.Errorf("with %s, the step is %q; want the advice: %v", planFile, text, want)
		}
	}
}
