package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// Empty directories make the brokers large enough that the unselected partitions are not listed.
func TestSelectedAnswersIgnoreOtherDirectories(t *testing.T) {
	stages := map[string]string{"divergence/stage-b": "div-multi-0"}
	if fixture.Exhaustive() {
		stages["busy/incident"] = "ledger-0"
		stages["busy/healed"] = "orders-3"
	}
	for stage, partition := range stages {
		dir := fixture.Unpack(t, stage)
		answers := func() (texts []string) {
			for _, verb := range [][]string{{"loss"}, {"diff"}, {"epochs"}, {"dump", "--records"}, {"grep", "1"}} {
				code, out, errs := kafsck(append(verb, "--partition", partition, dir)...)
				texts = append(texts, fmt.Sprint(code, out, errs))
			}
			return texts
		}
		replicas, _ := filepath.Glob(filepath.Join(dir, "*", partition))
		pad := func(count int) {
			for _, replica := range replicas {
				for i := range count {
					if err := os.MkdirAll(filepath.Join(filepath.Dir(replica), fmt.Sprint("empty-", i)), 0o755); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		pad(1)
		want := answers()
		pad(256)
		for i, got := range answers() {
			if got != want[i] || !strings.Contains(got, partition) {
				t.Errorf("%s: got\n%.2000s\nwant\n%.2000s", stage, got, want[i])
			}
		}
	}
}
