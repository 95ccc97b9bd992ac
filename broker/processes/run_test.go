package processes

import "testing"

func TestMayHaveRestartedUncleanly(t *testing.T) {
	later := Moment{Offset: 7, TimeMs: 7000}
	for _, row := range []struct {
		rule string
		run  Run
		want bool
	}{
		{"A crash and a start", Run{Ending: Crashed, Replaced: later}, true},
		{"An end that no controller could record", Run{Ending: Unknown, Replaced: later}, true},
		{"A controlled shutdown", Run{Ending: BeganShutdown, Replaced: later}, false},
		{"A clean shutdown that only the next start shows", Run{Ending: Flushed, Stopping: Never, Replaced: later}, false},
		{"A crash without a start", Run{Ending: Crashed, Replaced: Never}, false},
	} {
		if got := MayHaveRestartedUncleanly(row.run); got != row.want {
			t.Errorf("%s: got %v", row.rule, got)
		}
	}
}
