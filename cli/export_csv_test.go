package cli

import (
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// A CSV export has the records of the JSON export, and its keys and values can be turned back into their bytes.
func TestExportCSVHasEveryRecord(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{
		{"--lost", fixture.Unpack(t, "unclean-election/stage-b")},
		{fixture.Unpack(t, "transactions/stage1-killed/broker-2/tx-orders-0")},
		{fixture.Unpack(t, "codecs/stage2-clean/broker-1/codec-zstd-0")},
	} {
		wantCode, jsonl, _ := kafsck(append([]string{"export"}, args...)...)
		code, out, errs := kafsck(append([]string{"export", "--format", "csv"}, args...)...)
		rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		want := linesOf(t, "record", jsonl)
		if err != nil || code != wantCode || len(want) == 0 || len(rows) != len(want)+1 {
			t.Fatalf("%v: exit %d, %d rows for %d records: %v %s", args, code, len(rows), len(want), err, errs)
		}
		for i, record := range want {
			row := map[string]string{}
			for column, name := range rows[0] {
				row[name] = rows[i+1][column]
			}
			if row["offset"] != string(record["offset"]) {
				t.Fatalf("%v: row %d has offset %s, want %s", args, i, row["offset"], record["offset"])
			}
			for _, name := range []string{"key", "value"} {
				var original []byte
				if err := json.Unmarshal(record[name], &original); err != nil {
					t.Fatal(err)
				}
				cell, format := strings.TrimPrefix(row[name], "'"), row[name+"Format"]
				if format == "base64" {
					decoded, _ := base64.StdEncoding.DecodeString(cell)
					cell = string(decoded)
				}
				if cell != string(original) || (format == "null") != (original == nil) {
					t.Fatalf("%v: %s at offset %s is %q (%s), want %q", args, name, row["offset"], cell, format, original)
				}
			}
		}
	}
}

func TestExportCSVDecodesSchemaValues(t *testing.T) {
	t.Parallel()
	broker := fixture.Unpack(t, "schemas/broker-1")
	for flag, want := range map[string]string{"--full": "decoded", "--value-format=base64": "base64", "--redact": "sha256"} {
		code, out, errs := kafsck("export", "--format", "csv", "--topic", "avro", flag, broker)
		rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		if err != nil || code != 0 || len(rows) < 2 {
			t.Fatalf("%s: exit %d, %d rows: %v %s", flag, code, len(rows), err, errs)
		}
		if got := rows[1][slices.Index(rows[0], "valueFormat")]; got != want {
			t.Errorf("%s: the value's format is %s, want %s", flag, got, want)
		}
	}
}

func TestExportCSVIsNotOfferedForARestore(t *testing.T) {
	t.Parallel()
	stage, dir := fixture.Unpack(t, "unclean-election/stage-b"), t.TempDir()
	_, out, _ := kafsck("export", "--lost", "--format", "csv", "--out", filepath.Join(dir, "a.csv"), inFolder(t, "--running", "2", stage))
	if !strings.Contains(out, "Later: export the kept records") {
		t.Errorf("a later step must be an export that can be restored:\n%s", out)
	}
	if b, _ := os.ReadFile(filepath.Join(dir, "a.csv")); !strings.HasPrefix(string(b), "\ufeffpartition,") {
		t.Errorf("the file begins with %.20q", b)
	}
	// The name alone selects the format too.
	_, out, _ = kafsck("export", "--lost", "--out", filepath.Join(dir, "b.csv"), stage)
	if b, _ := os.ReadFile(filepath.Join(dir, "b.csv")); !strings.HasPrefix(string(b), "\ufeffpartition,") || !strings.Contains(out, "; export the kept records") {
		t.Errorf("the file begins with %.20q, and the output is:\n%s", b, out)
	}
}
