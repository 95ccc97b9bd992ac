package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/format/bundle"
	"kafsck/internal/fixture"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/repair/plan"
)

// These tests keep the promises of the pinned releases; see testdata/release/README.md.

// release names a commit, and the fixture with the files that it wrote.
type release struct{ commit, fixture string }

// completeReleases have pinned every kind of file that they wrote.
var completeReleases = []release{
	{"be76247", "release"},
	{"970dd7e", "release-970dd7e"},
	{"ffbeac85", "release-ffbeac85"},
	{"f50f6ade", "release-f50f6ade"},
	{"2b8ba7c6", "release-2b8ba7c6"},
	{"25c74538", "release-25c74538"},
	{"999952d0", "release-999952d0"},
	{"fcb7c1c9", "release-fcb7c1c9"},
	{"f40b57f3", "release-f40b57f3"},
	{"16d40c89", "release-16d40c89"},
}

// releaseWithUnproved has pinned only what differs from the release before it: shards, a file of prestart, and a folder
// with unproved records.
var releaseWithUnproved = release{"ffa5eb77", "release-ffa5eb77"}

// releaseWithMove has pinned only a repair that moves a log aside.
var releaseWithMove = release{"6fc2474a", "release-6fc2474a"}

// releaseWithLeader has pinned shards, an export, and a repair with the leader's batches.
var releaseWithLeader = release{"5bfbaffc", "release-5bfbaffc"}

// currentRelease has pinned its flags and JSON fields, shards, an export, files of prestart, and a folder.
var currentRelease = release{"4bbf9332", "release-4bbf9332"}

// releases have pinned shards and a file of prestart, if they could write those.
var releases = slices.Concat(completeReleases, []release{releaseWithUnproved, currentRelease})

func forEachRelease(t *testing.T, list []release, test func(*testing.T, release)) {
	for _, r := range list {
		t.Run(r.commit, func(t *testing.T) { test(t, r) })
	}
}

// withReleasedFiles runs a test in a fresh copy of the files that each release wrote.
func withReleasedFiles(t *testing.T, list []release, test func(*testing.T)) {
	forEachRelease(t, list, func(t *testing.T, r release) {
		enterReleasedFiles(t, r)
		test(t)
	})
}

func TestReleasedFlags(t *testing.T) {
	root := commandTree()
	for line := range strings.Lines(fileText(t, filepath.Join(releaseDir, currentRelease.commit, "flags.txt"))) {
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
	decodeFile(t, filepath.Join(releaseDir, currentRelease.commit, "schema.json"), &old)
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

// enterReleasedFiles changes to a fresh copy of the files that the release wrote.
func enterReleasedFiles(t *testing.T, r release) {
	t.Helper()
	t.Chdir(fixture.UnpackReleased(t, r.fixture))
}

func requireSameFiles(t *testing.T, want, got string) {
	t.Helper()
	if diff := cmp.Diff(requireExit(t, 0, "manifest "+want), requireExit(t, 0, "manifest "+got)); diff != "" {
		t.Errorf("the files differ (-%s +%s):\n%s", want, got, diff)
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

// requireNoFieldLost decodes a file into document, which must then encode to the same values.
func requireNoFieldLost(t *testing.T, path string, document any) {
	t.Helper()
	var old, now any
	decodeFile(t, path, &old)
	decodeFile(t, path, document)
	again, err := json.Marshal(document)
	if err == nil {
		err = json.Unmarshal(again, &now)
	}
	if diff := cmp.Diff(old, ignoreAddedFields(old, now)); err != nil || diff != "" {
		t.Errorf("%s: got the error %v, want none and no changed field (-old +now):\n%s", path, err, diff)
	}
}

func TestReleasedDocumentsOpenWhole(t *testing.T) {
	withReleasedFiles(t, completeReleases, func(t *testing.T) {
		requireNoFieldLost(t, "plan.json", &plan.Plan{})
		requireNoFieldLost(t, "repaired/repair.json", &plan.Done{})
		if out := requireExit(t, 0, "check --json repaired/broker-1"); !strings.Contains(out, `"kind":"repaired"`) {
			t.Errorf("no note from repair.json:\n%s", out)
		}
	})
}

func TestReleasedPlanApplies(t *testing.T) {
	withReleasedFiles(t, completeReleases, func(t *testing.T) {
		requireExit(t, 0, "repair apply plan.json --out again")
		requireSameFiles(t, "repaired/broker-1", "again/broker-1")
	})
}

func TestReleasedJournalIsUndone(t *testing.T) {
	withReleasedFiles(t, completeReleases, func(t *testing.T) {
		requireExit(t, 0, "repair apply disk.json --in-place")
		requireExit(t, 0, "repair undo disk/broker-1")
		requireSameFiles(t, "copies/broker-1", "disk/broker-1")
	})
}

func TestReleasedManifestVerifies(t *testing.T) {
	withReleasedFiles(t, completeReleases, func(t *testing.T) {
		requireExit(t, 0, "manifest copies --verify copies.sha256")
		write(t, "copies/broker-1/orders-0/leader-epoch-checkpoint", "changed")
		requireExit(t, 1, "manifest copies --verify copies.sha256")
		requireExit(t, 4, "check copies --manifest copies.sha256")
	})
}

func TestReleasedExportsMatch(t *testing.T) {
	withReleasedFiles(t, completeReleases, func(t *testing.T) {
		for _, format := range []string{".jsonl", ".parquet"} {
			requireExit(t, 0, "export --lost incident --out again"+format)
			old, now := exportedRecords(t, "lost"+format), exportedRecords(t, "again"+format)
			if diff := cmp.Diff(old, now); len(old) != 100 || diff != "" {
				t.Errorf("%s: %d records, want 100\n%s", format, len(old), diff)
			}
		}
	})
}

func TestReleasedExportWithUncertainEpochsOpensWhole(t *testing.T) {
	enterReleasedFiles(t, releaseWithLeader)
	requireWholeExport(t, "uncertain.jsonl", 4, 7, func(p receipt.ExportedPartition) bool {
		return slices.ContainsFunc(p.Ranges, func(l receipt.Loss) bool { return l.AreEpochsUncertain })
	})
}

func TestReleasedExportWithTakenRecordsOpensWhole(t *testing.T) {
	enterReleasedFiles(t, currentRelease)
	requireWholeExport(t, "taken.jsonl", 106, 1, func(p receipt.ExportedPartition) bool { return len(p.Taken) > 0 })
}

// requireWholeExport checks the number of records, every field of the partitions, and how many of those have a new field.
func requireWholeExport(t *testing.T, path string, records, withField int, hasField func(receipt.ExportedPartition) bool) {
	t.Helper()
	if got := len(exportedRecords(t, path)); got != records {
		t.Errorf("%d records, want %d", got, records)
	}
	got := 0
	for _, text := range typedLines[json.RawMessage](t, fileText(t, path), receipt.ExportedPartitionType) {
		var line struct {
			Type string `json:"type"`
			receipt.ExportedPartition
		}
		write(t, "line.json", string(text))
		requireNoFieldLost(t, "line.json", &line)
		if hasField(line.ExportedPartition) {
			got++
		}
	}
	if got != withField {
		t.Errorf("%d partitions have the field, want %d", got, withField)
	}
}

func TestReleasedPrestartFilesKeepTheirMarks(t *testing.T) {
	enterReleasedFiles(t, currentRelease)
	var setAside, withoutEpochs []string
	for _, name := range namesBelow(t, "ends") {
		content := strings.NewReader(fileText(t, filepath.Join("ends", name)))
		ends := bundle.ReadPrestartIndex(io.NewSectionReader(content, 0, content.Size()))
		if ends == nil {
			t.Fatalf("%s has no index", name)
		}
		for _, l := range ends.Logs {
			if l.SetAside && len(l.Segments) > 0 {
				setAside = append(setAside, l.Partition)
			}
			if l.NoEpochsBelow != nil {
				withoutEpochs = append(withoutEpochs, l.Partition)
			}
		}
	}
	if !slices.Equal(setAside, []string{"unclean-demo-0"}) || !slices.Equal(withoutEpochs, []string{"offloaded-0"}) {
		t.Errorf("set aside: %v; without epochs: %v", setAside, withoutEpochs)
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

// The first release had neither bundles nor shards.
var (
	releasesWithBundles = completeReleases[1:]
	releasesWithShards  = slices.Concat(releases[1:], []release{releaseWithLeader})
)

// lostRanges lists what identifies and grades each loss in JSON output.
func lostRanges(t *testing.T, output string) (list []lostRange) {
	t.Helper()
	for line := range strings.Lines(output) {
		if strings.HasPrefix(line, `{"type":"loss",`) {
			var l lostRange
			if err := json.Unmarshal([]byte(line), &l); err != nil {
				t.Fatal(err)
			}
			list = append(list, l)
		}
	}
	return list
}

type lostRange struct {
	Partition, Committed string
	From, To, Records    int64
	HeldBy               []int
}

func TestReleasedBundlesOpen(t *testing.T) {
	withReleasedFiles(t, releasesWithBundles, func(t *testing.T) {
		want := lostRanges(t, fileText(t, "loss.jsonl"))
		for _, dir := range []string{"bundles", "bundles-with-records"} {
			if diff := cmp.Diff(want, lostRanges(t, requireExit(t, 1, "loss --json "+dir))); len(want) == 0 || diff != "" {
				t.Errorf("%s: %d losses\n%s", dir, len(want), diff)
			}
		}
		requireExit(t, 0, "export --lost bundles-with-records --out again.jsonl")
		old, now := exportedRecords(t, "lost.jsonl"), exportedRecords(t, "again.jsonl")
		if !slices.EqualFunc(old, now, func(a, b *export.Record) bool {
			return a.Offset == b.Offset && bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
		}) {
			t.Errorf("the bundles give %d records, which differ from the %d of the directories", len(now), len(old))
		}
	})
}

func TestReleasedBundlesOfLaterVersionsOpen(t *testing.T) {
	withReleasedFiles(t, completeReleases[2:], func(t *testing.T) {
		for _, dir := range []string{"bundles-quick", "bundles-zookeeper"} {
			old := fileText(t, dir+".jsonl")
			want, now := lostRanges(t, old), requireExit(t, mergedCounts(t, old).ExitCode, "loss --json "+dir)
			if diff := cmp.Diff(want, lostRanges(t, now)); len(want) == 0 || diff != "" {
				t.Errorf("%s: %d losses\n%s", dir, len(want), diff)
			}
		}
	})
}

func TestReleasedPrestartFileGivesItsRecords(t *testing.T) {
	withReleasedFiles(t, releases[6:], func(t *testing.T) {
		requireExit(t, 0, "export --lost prestart --out again.jsonl")
		old := exportedRecords(t, "prestart.jsonl")
		if diff := cmp.Diff(old, exportedRecords(t, "again.jsonl")); len(old) != 100 || diff != "" {
			t.Errorf("%d records, want 100\n%s", len(old), diff)
		}
	})
}

func TestReleasedReceiptClosesItsIncident(t *testing.T) {
	forEachRelease(t, completeReleases[2:], func(t *testing.T, r release) {
		t.Chdir(fixture.UnpackReleased(t, r.fixture+"-receipt"))
		requireExit(t, 1, "copies")
		requireExit(t, 0, "--known lost.jsonl.receipt copies")
	})
}

// A failure here means that a type which shards carry has lost or changed a field; see cli/shard.
func TestReleasedShardsMerge(t *testing.T) {
	withReleasedFiles(t, releasesWithShards, func(t *testing.T) {
		results, _ := filepath.Glob("shards/*.merged")
		if len(results) == 0 {
			t.Fatal("the release left no shards")
		}
		for _, result := range results {
			dir, old := strings.TrimSuffix(result, ".merged"), fileText(t, result)
			code, now, errs := kafsck("merge", "--json", dir)
			if diff := cmp.Diff(lostRanges(t, old), lostRanges(t, now)); diff != "" {
				t.Errorf("%s: the lost ranges differ (-released +now): %s\n%s", dir, errs, diff)
			}
			if diff := cmp.Diff(mergedCounts(t, old), mergedCounts(t, now)); diff != "" {
				t.Errorf("%s: the counts differ (-released +now): %s\n%s\n%.1000s", dir, errs, diff, now)
			}
			if textCode, _, errs := kafsck("merge", "--full", dir); textCode != code {
				t.Errorf("%s: exit code %d as text, %d as JSON\n%s", dir, textCode, code, errs)
			}
		}
	})
}

// mergedCounts decodes the summary, which is the last line.
func mergedCounts(t *testing.T, output string) (counts struct {
	ExitCode, Partitions, Replicas, Batches, Errors, Divergences int
	Losses, Findings                                             map[string]int
}) {
	t.Helper()
	output = strings.TrimSpace(output)
	if err := json.Unmarshal([]byte(output[strings.LastIndex(output, "\n")+1:]), &counts); err != nil {
		t.Fatal(err)
	}
	return counts
}
