package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
)

// impossibleTimes are ways to give a copy times that its brokers cannot have written. Each maps a file's recorded time.
var impossibleTimes = map[string]func(recorded, newest time.Time) time.Time{
	"1970":               func(_, _ time.Time) time.Time { return time.Unix(0, 0) },
	"2100":               func(_, _ time.Time) time.Time { return time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC) },
	"one plausible time": func(_, newest time.Time) time.Time { return newest.Add(-20 * time.Second) },
	"a week too early":   func(recorded, _ time.Time) time.Time { return recorded.AddDate(0, 0, -7) },
	"decades too late":   func(recorded, _ time.Time) time.Time { return recorded.AddDate(50, 0, 0) },
}

// timesBelow returns the modification time of each file and folder.
func timesBelow(t *testing.T, dir string) (times map[string]time.Time, newestFile time.Time) {
	t.Helper()
	times = map[string]time.Time{}
	for _, name := range namesBelow(t, dir) {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		times[filepath.Join(dir, name)] = info.ModTime()
		if !info.IsDir() && info.ModTime().After(newestFile) {
			newestFile = info.ModTime()
		}
	}
	return times, newestFile
}

// findingsAndLosses returns what the verdict found, without its wording.
func findingsAndLosses(t *testing.T, args ...string) (code int, found []string) {
	t.Helper()
	code, out, _ := kafsck(append(args, "--json")...)
	for _, l := range lines(t, out) {
		if l["type"] == "loss" || l["type"] == "finding" {
			found = append(found, fmt.Sprint(l["type"], l["partition"], l["from"], l["to"], l["committed"], l["code"], l["severity"], l["file"]))
		}
	}
	slices.Sort(found)
	return code, found
}

// requireImpossibleTimesIgnored changes the times below stage. Each change must give the answer of a copy made with cp -r.
func requireImpossibleTimesIgnored(t *testing.T, stage string) {
	recorded, newest := timesBelow(t, stage)
	answerWith := func(change func(recorded, newest time.Time) time.Time) (int, []string) {
		for path, was := range recorded {
			if err := os.Chtimes(path, time.Time{}, change(was, newest)); err != nil {
				t.Fatal(err)
			}
		}
		return findingsAndLosses(t, stage)
	}
	wantCode, want := answerWith(func(_, newest time.Time) time.Time { return newest.Add(time.Hour) })
	for name, change := range impossibleTimes {
		code, got := answerWith(change)
		if diff := cmp.Diff(want, got); code != wantCode || diff != "" {
			t.Errorf("%s: exit code %d, want %d\n%s", name, code, wantCode, diff)
		}
	}
}

func TestCheckpointFileAsPathNamesItsDirectory(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	for _, name := range []string{"replication-offset-checkpoint", "meta.properties", "unclean-demo-0/leader-epoch-checkpoint"} {
		file := filepath.Join(stage, "broker-1", name)
		for _, args := range [][]string{{"export", file}, {"repair", "plan", file}, {"repair", "plan", "--json", file, filepath.Join(stage, "broker-2")}} {
			code, out, errs := kafsck(args...)
			if rest := strings.ReplaceAll(out+errs, file, ""); code&2 == 0 || !strings.Contains(rest, filepath.Dir(file)) {
				t.Errorf("%q: exit code %d\n%s%s", args, code, out, errs)
			}
		}
	}
}
