package cli

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"kafsck/cli/input"
	"kafsck/format/incidentdir"
	"kafsck/internal/fixture"
)

// The folder notes what an export has while it is written. That must be what a later reader finds in the file.
func TestAnExportIsRememberedAsItWasWritten(t *testing.T) {
	t.Parallel()
	stages := []string{"unclean-election/stage-b"}
	if fixture.Exhaustive() {
		stages = append(stages, "busy/incident")
	}
	for _, stage := range stages {
		copies := fixture.Unpack(t, stage)
		for _, name := range []string{"lost.jsonl", "lost.parquet", "lost/"} {
			folder := filepath.Join(t.TempDir(), "incident-1")
			kafsck("--keep", folder, copies)
			_, _, errs := kafsck("export", "--lost", "--out", folder+"/"+name, folder)
			read, err := input.ReadSaved(folder + "/" + name)
			notes, _ := filepath.Glob(filepath.Join(folder, incidentdir.Checksums, "export-*"))
			if err != nil || len(notes) != 1 || len(read.Partitions) == 0 {
				t.Fatalf("%s, %s: %v, notes %v\n%s", stage, name, err, notes, errs)
			}
			var note struct{ Content *input.SavedFile }
			if err := json.Unmarshal([]byte(fileText(t, notes[0])), &note); err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(read, note.Content, cmpopts.IgnoreUnexported(input.SavedFile{}), cmpopts.EquateEmpty()); d != "" {
				t.Errorf("%s, %s (-read +remembered):\n%s", stage, name, d)
			}
		}
	}
}
