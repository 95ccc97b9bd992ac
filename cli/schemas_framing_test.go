package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/logtest"
)

// A filter must never pass over records in silence because kafsck cannot decode them.
func TestWhereCountsWhatItCannotDecode(t *testing.T) {
	t.Parallel()
	const glue, apicurio, bareAvro = "\x03\x000123456789abcdef\x02", "\x00\x00\x00\x00\x00\x00\x00\x00\x07\x02", "\x02\x08Acme"
	const epochMillis = "\x00\x00\x01\xa2\x2a\x48\x00\x00"
	dir := filepath.Join(t.TempDir(), "t-0")
	records := logtest.Values(glue, glue, apicurio, bareAvro, `{"f":1}`, "plain text")
	for i := range records {
		records[i].Key = []byte(epochMillis)
	}
	sure(0, os.Mkdir(dir, 0o755))
	sure(0, os.WriteFile(filepath.Join(dir, logtest.LogName(0)), logtest.Batch{Records: records}.Encode(), 0o644))

	if _, out, _ := kafsck("export", "--where", "value.f == 1", "--out", filepath.Join(t.TempDir(), "out.jsonl"), dir); !strings.HasPrefix(out, "INCOMPLETE") {
		t.Errorf("the summary of the export is\n%s", out)
	}
	for _, verb := range [][]string{{"dump", "--records"}, {"export"}} {
		for _, c := range []struct {
			flags   []string
			matches int
			counts  []string // if there are any, the result is incomplete
		}{
			{[]string{"--where", "value.f == 1"}, 1, []string{"4 records", "2 with AWS Glue", "1 with Apicurio", "1 with binary data"}},
			{[]string{"--where", `value contains "text"`, "--value-format=schema"}, 1, []string{"3 records", "2 with AWS Glue"}},
			{[]string{"--where", `value contains "text"`}, 1, nil},
			{[]string{"--where", "value == nil", "--value-format=schema"}, 0, nil},
			{[]string{"--where", `valueSchema.framing == "AWS Glue"`}, 2, nil},
			{[]string{"--where", "keySchema != nil"}, 0, nil},
		} {
			code, out, errs := kafsck(append(append(verb[:len(verb):len(verb)], "--json", dir), c.flags...)...)
			if got := strings.Count(out, `"type":"record"`); got != c.matches || (code == exit.Incomplete) != (c.counts != nil) {
				t.Errorf("%s %q: %d records, exit code %d\n%s", verb[0], c.flags, got, code, errs)
			}
			for _, count := range c.counts {
				if !strings.Contains(errs, count) {
					t.Errorf("%s %q: %q is missing in\n%s", verb[0], c.flags, count, errs)
				}
			}
		}
	}
}
