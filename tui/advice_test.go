package tui_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui"
)

// checkAdvice fails unless the browser has the steps of the verdict.
func checkAdvice(t *testing.T, inputs ...string) {
	t.Helper()
	_, text := run(append([]string{"--json"}, inputs...)...)
	var want, got []string
	for line := range strings.Lines(text) {
		var s struct {
			Type, Kind string
			Brokers    []int32
		}
		if err := json.Unmarshal([]byte(line), &s); err == nil && s.Type == "step" {
			want = append(want, fmt.Sprint(s.Kind, s.Brokers))
		}
	}
	newFolder := ""
	if strings.Contains(text, "--keep incident-1 ") {
		newFolder = "incident-1"
	}
	for _, s := range tui.Steps(t, newFolder, inputs...) {
		got = append(got, fmt.Sprint(s.Kind, s.Brokers))
	}
	if !slices.Equal(got, want) {
		t.Errorf("%v: the browser's steps are %v, but the verdict's are %v", inputs, got, want)
	}
}

// The advice agrees with all disks, and with each one missing.
func TestAdviceIsThatOfTheVerdict(t *testing.T) {
	recordings := map[string]string{"unclean-election": "stage-b"}
	if fixture.Exhaustive() {
		recordings = map[string]string{"busy": "incident", "recovery-power-loss": "power"}
		for _, name := range fixture.Names {
			recordings[name] = "stage*"
		}
	}
	for name, pattern := range recordings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stages, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, name), pattern))
			if len(stages) == 0 {
				t.Fatal("no stages")
			}
			for _, dir := range stages {
				checkAdvice(t, dir)
				brokers, _ := filepath.Glob(filepath.Join(dir, "broker-*"))
				for i := 0; i < len(brokers) && len(brokers) > 1; i++ {
					checkAdvice(t, slices.Delete(slices.Clone(brokers), i, i+1)...)
				}
			}
		})
	}
}
