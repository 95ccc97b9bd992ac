package cli

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/testing/fixture"
)

// TestStepsOnRecordedDrills gives the verdict the first evidence of drills whose steps had been wrong.
func TestStepsOnRecordedDrills(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rule, recording string
		remove, flags   []string
		want            []string
	}{
		{rule: "a deleted topic is saved before a start removes it", recording: "deleted-and-damaged",
			want: []string{"plan", "repair", "save", "start"}},
		{rule: "bundles are renewed after space was freed", recording: "full-disk",
			want: []string{"inspect", "copy", "inspect"}},
		{rule: "copies are renewed after a broker was stopped", recording: "restarted",
			want: []string{"save", "stop", "copy", "inspect"}},
		{rule: "topics that were not copied are asked for before the extension", recording: "power", remove: []string{"*/__consumer_offsets-*"},
			want: []string{"add-input"}},
		{rule: "lost metadata are asked for before any repair", recording: "power", remove: []string{"broker-9", "*/__cluster_metadata-0"}, flags: []string{"--stopped"},
			want: []string{"add-input"}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			t.Parallel()
			if kinds := stepKinds(t, append(c.flags, drillWithout(t, c.recording, c.remove...))...); !slices.Equal(kinds, c.want) {
				t.Errorf("the steps are %v, want %v", kinds, c.want)
			}
		})
	}
}

// After a power cut, the most complete copies end before the positions of the groups.
func TestGroupsAreResetAfterRebuiltMetadata(t *testing.T) {
	t.Parallel()
	dir, plan := drillWithout(t, "power", "broker-9", "broker-3", "*/__cluster_metadata-0"), filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--rebuild-metadata", "--controller", "9", "--stopped", "--out", plan, dir)
	kinds := stepKinds(t, "repair", "apply", plan, "--in-place", "--confirm", "rebuild-metadata")
	if reset := slices.Index(kinds, "reset-groups"); reset < 0 || reset > slices.Index(kinds, "restart-clients") {
		t.Errorf("the steps are %v", kinds)
	}
	if kinds := stepKinds(t, "groups", "--stopped", dir); !slices.Contains(kinds, "reset-groups") {
		t.Errorf("groups has the steps %v", kinds)
	}
}

// The plan truncates the old leader, which needs confirmation. Without that, the steps after it would be dropped.
func TestSavedRecordsAreRestoredAfterAnExtension(t *testing.T) {
	t.Parallel()
	dir, command := drillWithout(t, "unclean-and-power"), "kafsck unclean-and-power"
	for range 4 { // the verdict, the export, the plan and its application
		_, out, _ := shellIn(t, filepath.Dir(dir), command+" --json")
		steps := printedSteps(t, out)
		if next := slices.IndexFunc(steps, func(s printedStep) bool { return s.Continues }); next >= 0 {
			command = steps[next].Command
		} else if hasStep(t, out, "kafsck-restore lost.jsonl") {
			return
		}
	}
	t.Errorf("the steps do not come to the restore, but to %s", command)
}

// drillWithout unpacks the evidence of a drill, and removes some of it.
func drillWithout(t *testing.T, recording string, patterns ...string) string {
	dir := fixture.Unpack(t, "drills/"+recording)
	for _, pattern := range patterns {
		for _, path := range glob(t, dir, pattern) {
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
	}
	return dir
}

func stepKinds(t *testing.T, args ...string) (kinds []string) {
	_, out, _ := kafsck(append(args, "--json")...)
	for _, step := range printedSteps(t, out) {
		if step.Kind != "keep-stopped" {
			kinds = append(kinds, step.Kind)
		}
	}
	return kinds
}
