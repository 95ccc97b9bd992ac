package batches

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"kafsck/epoch"
	"kafsck/internal/base/parse"
	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/ui"
)

// LogCommands are the commands that go to a place in a log.
func LogCommands(l *Log, goTo func(*Log, logseek.Target, ui.Control) ui.Task) []ui.Command {
	number := func(kind logseek.Kind, what string) func(string, ui.Control) (ui.Task, error) {
		return func(arg string, ctl ui.Control) (ui.Task, error) {
			n, err := parse.Number(arg)
			if err != nil {
				return nil, fmt.Errorf("expected %s", what)
			}
			return goTo(l, kind.At(n), ctl), nil
		}
	}
	return []ui.Command{
		{Name: "goto", Args: "OFFSET", Help: "go to an offset", Run: number(logseek.Offset, "an offset")},
		{Name: "position", Args: "BYTE", Help: "go to a position in this segment", Run: number(logseek.Position, "a position in bytes")},
		{Name: "epoch", Args: "EPOCH", Help: "go to the first batch of a leader epoch",
			Complete: func(arg string) []string {
				var out []string
				for _, r := range LineageOf(l) {
					if t := ui.Itoa(r.Epoch); r.Epoch >= 0 && strings.HasPrefix(t, arg) && !slices.Contains(out, t) && len(out) < 50 {
						out = append(out, t)
					}
				}
				return out
			},
			Run: func(arg string, ctl ui.Control) (ui.Task, error) {
				n, err := strconv.ParseInt(arg, 10, 32)
				if err != nil || n < 0 {
					return nil, fmt.Errorf("expected a leader epoch")
				}
				lineage := LineageOf(l)
				if lineage == nil {
					return goTo(l, logseek.Epoch.At(n), ctl), nil
				}
				var known []string
				for _, r := range lineage {
					if int64(r.Epoch) == n {
						return goTo(l, logseek.Offset.At(r.From), ctl), nil
					}
					if t := ui.Itoa(r.Epoch); len(known) < 20 && !slices.Contains(known, t) {
						known = append(known, t)
					}
				}
				return nil, fmt.Errorf("no batch has leader epoch %d; the epochs are %s", n, strings.Join(known, ", "))
			}},
		{Name: "time", Args: "TIME", Help: "go to a time (RFC 3339, or ms since 1970)",
			Run: func(arg string, ctl ui.Control) (ui.Task, error) {
				t, err := parse.Time(arg)
				if err != nil {
					return nil, err
				}
				return goTo(l, logseek.Time.At(t.First), ctl), nil
			}},
	}
}

// LineageOf is the epochs of the batches, if the copy was analysed.
func LineageOf(l *Log) epoch.Lineage {
	if l.copy == nil || l.copy.Err != nil || l.copy.Log == nil {
		return nil
	}
	return l.copy.Log.Lineage
}
