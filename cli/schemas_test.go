package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"

	"kafsck/internal/fixture"
)

func recordLines(t *testing.T, wantCode int, args ...string) []map[string]any {
	t.Helper()
	code, out, errs := kafsck(append(args, "--json")...)
	if code != wantCode || strings.ContainsAny(out, "\x1b\u202e") {
		t.Fatalf("%q: exit %d\n%s%q", args, code, errs, out)
	}
	return slices.DeleteFunc(lines(t, out), func(l map[string]any) bool { return l["type"] != "record" })
}

func TestSchemaValuesAreWhatWasSent(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "schemas")
	sent, err := os.ReadFile(filepath.Join(dir, "sent.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"avro", "protobuf", "json", "primitives"} {
		want := slices.DeleteFunc(lines(t, string(sent)), func(l map[string]any) bool { return l["topic"] != topic })
		partition := filepath.Join(dir, "broker-1", topic+"-0")
		raw := recordLines(t, 0, "export", partition)
		file := filepath.Join(t.TempDir(), "out.parquet")
		recordLines(t, 0, "export", "--value-format=schema", "--out", file, partition)
		rows, err := parquet.ReadFile[struct {
			Value *string `parquet:"decodedValue,optional"`
		}](file)
		if err != nil || len(rows) != len(want) || len(want) == 0 {
			t.Fatalf("%s: %d rows of %d: %v", topic, len(rows), len(want), err)
		}
		for i, row := range rows {
			var got any
			if row.Value != nil {
				got = lines(t, `{"v":`+*row.Value+"}")[0]["v"]
			}
			if diff := cmp.Diff(want[i]["value"], got); diff != "" {
				t.Errorf("%s in Parquet: %s", topic, diff)
			}
		}
		for _, args := range [][]string{
			{"export", partition},
			{"dump", filepath.Join(partition, "00000000000000000000.log")},
			{"dump", "--topic", topic, filepath.Join(fixture.Root(t), "testdata/fixtures/schemas.tar.zst")},
		} {
			var got []map[string]any
			for i, l := range recordLines(t, 0, append(args, "--value-format=schema")...) {
				if l["key"] != raw[i]["key"] || l["value"] != raw[i]["value"] {
					t.Errorf("%q: the bytes of record %d changed", args, i)
				}
				if l["keySchema"] == nil {
					var plain []byte
					json.Unmarshal(fmt.Appendf(nil, "%q", l["key"]), &plain)
					l["decodedKey"] = string(plain)
				}
				got = append(got, map[string]any{"topic": topic, "key": l["decodedKey"], "value": l["decodedValue"]})
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%q: %s", args, diff)
			}
		}
	}
}

func TestWhereReachesDecodedFields(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "schemas/broker-1")
	for where, want := range map[string]string{
		`value.customer.name == "Acme"`:          "03",
		`value.total > 19.5`:                     "03",
		`value.total in [19.25, 7]`:              "14",
		`value.total == 19`:                      "",
		`value.id == 0 && value.status == "NEW"`: "14",
		`value.id in [17, 9223372036854775806]`:  "03",
		`decodedValue.id % 2 == 1`:               "0235",
		`"cup" in value.items`:                   "03",
		`valueSchema.guid != nil`:                "345",
		`decodedKey == 17 && value != nil || key.id == 17 || key == "order-17"`: "03",
	} {
		for _, partition := range []string{"avro-0", "protobuf-0", "json-0"} {
			for _, verb := range [][]string{{"dump", "--records", "--value-format=redacted"}, {"export", "--redact"}} {
				got := ""
				for _, l := range recordLines(t, 0, append(verb, "--where", where, filepath.Join(dir, partition))...) {
					if got += fmt.Sprint(l["offset"]); l["decodedValue"] != nil {
						t.Errorf("%s shows a redacted value", verb)
					}
				}
				if got != want {
					t.Errorf("%s %s, %s: offsets %s, want %s", verb[0], partition, where, got, want)
				}
			}
		}
	}
}
