package cli

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/export"
	"kafsck/internal/fixture"
	"kafsck/repair"
)

// These tests keep the promises of the pinned release; see testdata/release/README.md.

func TestReleasedFlags(t *testing.T) {
	root := commandTree()
	for line := range strings.Lines(fileText(t, "../testdata/release/flags.txt")) {
		verb, spec, _ := strings.Cut(strings.TrimSpace(line), ": ")
		cmd, rest, err := root.Find(strings.Fields(verb))
		if err != nil || len(rest) > 0 {
			t.Errorf("kafsck %s is gone", verb)
			continue
		}
		short, long, _ := strings.Cut(spec, "--")
		long, takesValue := strings.CutSuffix(long, "=")
		f := cmd.Flag(long)
		if f == nil || takesValue != (f.NoOptDefVal == "") || short != "" && short != "-"+f.Shorthand+" " {
			t.Errorf("kafsck %s no longer accepts %s", verb, spec)
		}
	}
}

type fieldSchema struct {
	Type, Required []string
	Items          *fieldSchema
	Properties     map[string]*fieldSchema
}

func TestReleasedJSONFields(t *testing.T) {
	var old, now struct {
		Lines map[string]*fieldSchema `json:"$defs"`
	}
	decodeFile(t, releasedSchemaPath, &old)
	decodeFile(t, schemaPath, &now)
	if len(old.Lines) == 0 {
		t.Fatal("the released schema has no lines")
	}
	for name, line := range old.Lines {
		requireCompatible(t, name, line, now.Lines[name])
	}
}

func requireCompatible(t *testing.T, path string, old, now *fieldSchema) {
	t.Helper()
	if old == nil {
		return
	}
	if now == nil {
		t.Errorf("%s is gone", path)
		return
	}
	if !slices.Equal(old.Type, now.Type) {
		t.Errorf("%s was %v and is %v", path, old.Type, now.Type)
	}
	for _, name := range old.Required {
		if !slices.Contains(now.Required, name) {
			t.Errorf("%s.%s is no longer always written", path, name)
		}
	}
	requireCompatible(t, path, old.Items, now.Items)
	for name, field := range old.Properties {
		requireCompatible(t, path+"."+name, field, now.Properties[name])
	}
}

func decodeFile(t *testing.T, path string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(fileText(t, path)), into); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

// enterReleasedFiles changes to a fresh copy of the files that the release wrote.
func enterReleasedFiles(t *testing.T) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(fixture.Unpack(t, "release"))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for _, name := range namesBelow(t, dir) {
		if filepath.Ext(name) == ".json" {
			write(t, name, strings.ReplaceAll(fileText(t, name), "@ROOT@", dir))
		}
	}
}

func requireExit(t *testing.T, want int, command string) string {
	t.Helper()
	code, out, errs := kafsck(strings.Fields(command)...)
	if code != want {
		t.Fatalf("kafsck %s: exit code %d, want %d\n%s%s", command, code, want, out, errs)
	}
	return out
}

func requireSameFiles(t *testing.T, want, got string) {
	t.Helper()
	if diff := cmp.Diff(requireExit(t, 0, "manifest "+want), requireExit(t, 0, "manifest "+got)); diff != "" {
		t.Errorf("-%s +%s:\n%s", want, got, diff)
	}
}

// ignoreAddedFields removes from decoded JSON the fields that the older value lacks.
func ignoreAddedFields(old, now any) any {
	switch now := now.(type) {
	case map[string]any:
		fields, _ := old.(map[string]any)
		maps.DeleteFunc(now, func(name string, _ any) bool { _, had := fields[name]; return !had })
		for name := range now {
			ignoreAddedFields(fields[name], now[name])
		}
	case []any:
		items, _ := old.([]any)
		for i := range min(len(items), len(now)) {
			ignoreAddedFields(items[i], now[i])
		}
	}
	return now
}

func TestReleasedDocumentsOpenWhole(t *testing.T) {
	enterReleasedFiles(t)
	for path, document := range map[string]any{"plan.json": &repair.Plan{}, "repaired/repair.json": &repair.Done{}} {
		var old, now any
		decodeFile(t, path, &old)
		decodeFile(t, path, document)
		again, err := json.Marshal(document)
		if err == nil {
			err = json.Unmarshal(again, &now)
		}
		if diff := cmp.Diff(old, ignoreAddedFields(old, now)); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", path, err, diff)
		}
	}
	if out := requireExit(t, 0, "check --json repaired/broker-1"); !strings.Contains(out, `"kind":"repaired"`) {
		t.Errorf("no note from repair.json:\n%s", out)
	}
}

func TestReleasedPlanApplies(t *testing.T) {
	enterReleasedFiles(t)
	requireExit(t, 0, "repair apply plan.json --out again")
	requireSameFiles(t, "repaired/broker-1", "again/broker-1")
}

func TestReleasedJournalIsUndone(t *testing.T) {
	enterReleasedFiles(t)
	requireExit(t, 4, "repair apply disk.json --in-place")
	requireExit(t, 0, "repair undo disk/broker-1")
	requireSameFiles(t, "copies/broker-1", "disk/broker-1")
}

func TestReleasedManifestVerifies(t *testing.T) {
	enterReleasedFiles(t)
	requireExit(t, 0, "manifest copies --verify copies.sha256")
	write(t, "copies/broker-1/orders-0/leader-epoch-checkpoint", "changed")
	requireExit(t, 1, "manifest copies --verify copies.sha256")
	requireExit(t, 4, "check copies --manifest copies.sha256")
}

func TestReleasedExportsMatch(t *testing.T) {
	enterReleasedFiles(t)
	for _, format := range []string{".jsonl", ".parquet"} {
		requireExit(t, 0, "export --lost incident --out again"+format)
		old, now := exportedRecords(t, "lost"+format), exportedRecords(t, "again"+format)
		if diff := cmp.Diff(old, now); len(old) != 100 || diff != "" {
			t.Errorf("%s: %d records, want 100\n%s", format, len(old), diff)
		}
	}
}

func exportedRecords(t *testing.T, path string) (records []*export.Record) {
	t.Helper()
	in := strings.NewReader(fileText(t, path))
	if filepath.Ext(path) == ".parquet" {
		records, err := export.ReadParquet(in, in.Size())
		if err != nil {
			t.Fatal(err)
		}
		return records
	}
	for r, err := range export.ReadJSONL(in) {
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, new(*r))
	}
	return records
}
