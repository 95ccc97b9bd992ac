package tui_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
	"kafsck/tui"
	"kafsck/tui/internal/state"
)

var keepStopped = regexp.MustCompile(`(?:[Kk]eep|keep stopped) brokers? ((?:\d+(?:, | and )?)+)`)

// checkAdvice fails unless the first screen advises what the text verdict advises.
func checkAdvice(t *testing.T, inputs ...string) {
	t.Helper()
	_, text := run(inputs...)
	step, stopped := tui.Advice(t, inputs...)
	for _, m := range keepStopped.FindAllStringSubmatch(strings.Join(strings.Fields(text), " "), -1) {
		for _, broker := range regexp.MustCompile(`\d+`).FindAllString(m[1], -1) {
			if !slices.Contains(stopped, broker) {
				t.Errorf("%v: the browser keeps %v stopped, but the text says:\n%s", inputs, stopped, text)
			}
		}
	}
	_, next, _ := strings.Cut(text, "\nNext: ")
	for command, want := range map[string]state.Step{"kafsck export --lost": state.SaveLost, "kafsck repair plan": state.PlanRepair, "kafsck predict leader": state.ChooseLeaders} {
		// Without a disk, the browser asks for that disk before any plan.
		awaitsDisk := step == state.AddDisks && want == state.PlanRepair
		if inText := strings.HasPrefix(next, command); inText != (step == want) && !awaitsDisk && (inText || want != state.ChooseLeaders) {
			t.Errorf("%v: the browser's step is %d, but the text says:\n%s", inputs, step, text)
		}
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
