package cli

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
)

// awkwardData returns a key or a value of a kind that is printed with escapes, in hex or as JSON.
func awkwardData(random *rand.Rand) []byte {
	pieces := []string{"a", "order-17", `\`, `"`, "'", `\n`, `\x00`, "\n", "\t", "\x00", "\xc8", "\x80", "\xff", "é", "\u00a0", "\u202e", "\U000e0001",
		"\ufffd", " ", ".*", "(", "[", "0x41", "$", "null", strings.Repeat("text", 9)}
	text := ""
	for range random.IntN(6) {
		text += pieces[random.IntN(len(pieces))]
	}
	switch random.IntN(5) {
	case 0:
		return binary.BigEndian.AppendUint64(nil, random.Uint64()>>(8*random.IntN(8)))
	case 1:
		quoted, _ := json.Marshal(text)
		return fmt.Appendf(nil, `{"id":%s%s}%s`, quoted, pieces[7+random.IntN(2)][:random.IntN(2)], "\n"[:random.IntN(2)])
	}
	return []byte(text)
}

// quoteAroundEscapes quotes the metacharacters of a printed text, and leaves its escapes.
func quoteAroundEscapes(printed string) string {
	return regexp.MustCompile(`\\.|.`).ReplaceAllStringFunc(printed, func(s string) string {
		if s[0] == '\\' {
			return s
		}
		return regexp.QuoteMeta(s)
	})
}

func TestWhatDumpPrintsFindsItsRecord(t *testing.T) {
	t.Parallel()
	printedRecord := regexp.MustCompile(`(?m)^ +offset (\d+) .*?  key (.*)  value null$`)
	for _, seed := range sweep.Seeds(t, 0, fixture.Size(1, 6)) {
		random := rand.New(rand.NewPCG(seed, 81))
		const count = 20
		var b logtest.Batch
		for range count {
			b.Records = append(b.Records, logtest.Record{Key: awkwardData(random)})
		}
		file := filepath.Join(t.TempDir(), logtest.LogName(0))
		if err := os.WriteFile(file, b.Encode(), 0o644); err != nil {
			t.Fatal(err)
		}
		for _, format := range []string{"auto", "text", "hex", "base64"} {
			found := func(args ...string) (offsets []string) {
				_, out, errs := kafsck(slices.Concat([]string{"grep", "--json", "--value-format", format, file}, args)...)
				if errs != "" && !strings.Contains(errs, "not decoded") {
					t.Errorf("seed %d: %q: %s", seed, args, errs)
				}
				for _, l := range searchLines(t, out, "record") {
					offsets = append(offsets, fmt.Sprint(l.Offset))
				}
				return offsets
			}
			_, out, _ := kafsck("dump", "--records", "--value-format", format, file)
			all := printedRecord.FindAllStringSubmatch(out, -1)
			if len(all) != count {
				t.Fatalf("seed %d:\n%s", seed, out)
			}
			for _, m := range all {
				offset := m[1]
				printed := m[2]
				operand := printed
				if format == "base64" {
					operand = `"` + printed + `"`
				}
				searches := [][]string{{"-e", "", "--where", "key == " + operand}, {"-F", "-e", printed}, {"-e", regexp.QuoteMeta(printed)}}
				if strings.HasPrefix(printed, `"`) {
					content := printed[1 : len(printed)-1]
					searches = append(searches, []string{"-e", "^" + quoteAroundEscapes(content) + "$"})
				}
				for _, args := range searches {
					if !slices.Contains(found(args...), offset) {
						t.Errorf("seed %d: %q does not find offset %s", seed, args, offset)
					}
				}
				for _, opposite := range [][]string{{"-e", "", "--where", "key != " + operand}, {"-v", "-F", "-e", printed}} {
					if slices.Contains(found(opposite...), offset) {
						t.Errorf("seed %d: %q finds offset %s", seed, opposite, offset)
					}
				}
			}
		}
	}
}
