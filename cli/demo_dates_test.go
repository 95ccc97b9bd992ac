package cli

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/base/exit"
	"kafsck/internal/files/demodata"
	"kafsck/internal/testing/fixture"
)

// This test changes a global variable, so it must not be parallel.
func TestTheExamplesDoNotExpire(t *testing.T) {
	const beforeAnyRetention, tenYearsLater = "2026-01-01", "2037-01-01"
	keptForAMonth := fixture.Unpack(t, "way-back/separate/stopped")
	t.Chdir(t.TempDir())
	usual := retentionDate
	t.Cleanup(func() { retentionDate = usual })
	verdictOn := func(date, dir string) (code int, text string) {
		retentionDate = date
		code, text, _ = kafsck(dir)
		return code, text
	}
	for _, name := range append([]string{demoName}, demodata.Examples...) {
		runWith(t, succeeds, "demo", "--extract", name)
		_, want := verdictOn(beforeAnyRetention, name)
		_, got := verdictOn(tenYearsLater, name)
		if difference := cmp.Diff(want, got); difference != "" {
			t.Errorf("the verdict on %s changes with the date (-early +late):\n%s", name, difference)
		}
	}
	for date, want := range map[string]int{beforeAnyRetention: 0, tenYearsLater: exit.Findings} {
		if code, text := verdictOn(date, keptForAMonth); code != want {
			t.Errorf("on %s, a copy with a month of retention has the exit code %d, want %d:\n%s", date, code, want, text)
		}
	}
}
