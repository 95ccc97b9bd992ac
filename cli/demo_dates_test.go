package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/cli/demodata"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

const beforeAnyRetention, tenYearsLater = "2026-01-01", "2037-01-01"

// runOn runs kafsck on a date. It changes a global variable, so its callers must not be parallel.
func runOn(date string, args ...string) (code int, text string) {
	usual := retentionDate
	defer func() { retentionDate = usual }()
	retentionDate = date
	code, stdout, stderr := kafsck(args...)
	return code, stdout + stderr
}

func TestTheExamplesDoNotExpire(t *testing.T) {
	t.Chdir(t.TempDir())
	commands := []string{"demo"}
	for _, name := range append([]string{demoName}, demodata.Examples...) {
		runWith(t, succeeds, "demo", "--extract", name)
		for _, verb := range []string{"verdict", "predict start --all", "usage --at +1h"} {
			commands = append(commands, verb+" "+name)
		}
	}
	for _, command := range commands {
		wantCode, want := runOn(beforeAnyRetention, strings.Fields(command)...)
		code, got := runOn(tenYearsLater, strings.Fields(command)...)
		if wantCode > exit.Findings|exit.Incomplete {
			t.Errorf("kafsck %s exits with %d, want a result:\n%s", command, wantCode, want)
		}
		if difference := cmp.Diff(want, got); difference != "" || code != wantCode {
			t.Errorf("kafsck %s changes with the date: exit code %d, want %d (-early +late):\n%s", command, code, wantCode, difference)
		}
	}
}

func TestOtherCopiesExpire(t *testing.T) {
	keptForAMonth := fixture.Unpack(t, "way-back/separate/stopped")
	for _, verb := range []string{"verdict", "predict start"} {
		for date, want := range map[string]int{beforeAnyRetention: 0, tenYearsLater: exit.Findings} {
			code, text := runOn(date, append(strings.Fields(verb), keptForAMonth)...)
			if code != want || (want != 0 && !strings.Contains(text, "retention")) {
				t.Errorf("%s on %s exits with %d, want %d, and with 1 a warning about retention:\n%s", verb, date, code, want, text)
			}
		}
	}
}

func TestTheDemosDateIsNamedAndOnlyForTheDemo(t *testing.T) {
	other := fixture.Unpack(t, "way-back/separate/stopped")
	t.Chdir(t.TempDir())
	runWith(t, succeeds, "demo", "--extract", "healthy")
	const note = "judged as on 2027-01-01"
	for _, verb := range []string{"predict start", "usage"} {
		if _, text := runOn(tenYearsLater, append(strings.Fields(verb), "healthy")...); !strings.Contains(text, note) {
			t.Errorf("%s does not name the demo's date:\n%s", verb, text)
		}
		_, early := runOn(beforeAnyRetention, append(strings.Fields(verb), "healthy", other)...)
		_, late := runOn(tenYearsLater, append(strings.Fields(verb), "healthy", other)...)
		if early == late || strings.Contains(late, note) {
			t.Errorf("%s stops the clock for another cluster beside the demo:\n%s", verb, late)
		}
	}
}

func TestAVerdictNamesTheDemosDateOnlyWhereItMatters(t *testing.T) {
	t.Chdir(t.TempDir())
	runWith(t, succeeds, "demo", "--extract", "power-cut")
	if err := os.WriteFile("server.properties", []byte("log.retention.hours=720\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, verb := range []string{"verdict", "check"} {
		for flags, want := range map[string]bool{"": false, "--server-properties server.properties": true} {
			_, text := runOn(tenYearsLater, strings.Fields(verb+" power-cut "+flags)...)
			if got := strings.Contains(text, "judged as on 2027-01-01"); got != want {
				t.Errorf("%s %s names the date: %v, want %v:\n%s", verb, flags, got, want, text)
			}
		}
	}
}
