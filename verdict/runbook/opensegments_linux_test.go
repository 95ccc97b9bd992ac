package runbook

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/verdict"
)

func TestTheStepsSaveRemovedSegments(t *testing.T) {
	const name = "t-0/00000000000000000000.log"
	for title, x := range map[string]struct {
		freeBytes int64
		// saved is what has the segment's name before the steps, and want what has it afterwards.
		saved, want string
		kinds       []steps.Kind
	}{
		"the disk has room":          {100, "", "records", []steps.Kind{steps.Save, steps.Inspect}},
		"it is full":                 {0, "", "records", []steps.Kind{steps.Inspect, steps.Save, steps.Stop, steps.Manual, steps.Inspect}},
		"the first copy is too old":  {100, "rec", "records", []steps.Kind{steps.Save, steps.Inspect}},
		"another file has that name": {100, "other", "other", []steps.Kind{steps.Save, steps.Inspect}},
	} {
		t.Run(title, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's a [log] dir")
			file := filepath.Join(dir, name)
			os.MkdirAll(filepath.Dir(file), 0o755)
			os.WriteFile(file, []byte("records"), 0o644)
			open, err := os.Open(file)
			if err != nil {
				t.Fatal(err)
			}
			defer open.Close()
			os.Remove(file)
			segment := logdir.RemovedSegment{Name: name, Link: fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), open.Fd()), Bytes: 7, SavedBytes: -1}
			if x.saved != "" {
				os.WriteFile(file, []byte(x.saved), 0o644)
				segment.SavedBytes = int64(len(x.saved))
			}
			var s State
			s.Again = OnPaths(dir)
			s.Metadata.OpenSegments = []verdict.OpenSegments{{Broker: verdict.BrokerRefs(1)[0], Dir: dir, FreeBytes: x.freeBytes,
				Process: logdir.Process{ID: os.Getpid(), Root: dir, Removed: []logdir.RemovedSegment{segment}}}}
			list := saveOpenSegments(s)
			var kinds []steps.Kind
			other := t.TempDir()
			for _, step := range list[1:] {
				kinds = append(kinds, step.Kind)
				if step.OnBroker { // the result shows whether it has failed
					exec.Command("sh", "-c", strings.ReplaceAll(step.Command, "OTHER_DISK", other)).Run()
				}
			}
			word, _ := Warning(list)
			if got, _ := os.ReadFile(file); string(got) != x.want || word != doNotStop || !slices.Equal(kinds, x.kinds) {
				t.Errorf("the segment has %q after %s and %v", got, word, kinds)
			}
		})
	}
}
