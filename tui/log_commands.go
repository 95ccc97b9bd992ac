package tui

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"kafsck/epoch"
	"kafsck/internal/logseek"
	"kafsck/internal/parse"
)

// logCommands are the commands that go to a place in a log.
func logCommands(l *logFiles, goTo func(*logFiles, logseek.Target, control) task) []command {
	number := func(kind logseek.Kind, what string) func(string, control) (task, error) {
		return func(arg string, ctl control) (task, error) {
			n, err := parse.Number(arg)
			if err != nil {
				return nil, fmt.Errorf("want %s", what)
			}
			return goTo(l, kind.At(n), ctl), nil
		}
	}
	return []command{
		{name: "goto", args: "OFFSET", help: "to the batch that holds an offset", run: number(logseek.Offset, "an offset")},
		{name: "position", args: "BYTE", help: "to the byte of this segment", run: number(logseek.Position, "a position in bytes")},
		{name: "epoch", args: "EPOCH", help: "to the first batch of a leader epoch",
			complete: func(arg string) []string {
				var out []string
				for _, r := range lineageOf(l) {
					if t := itoa(r.Epoch); r.Epoch >= 0 && strings.HasPrefix(t, arg) && !slices.Contains(out, t) && len(out) < 50 {
						out = append(out, t)
					}
				}
				return out
			},
			run: func(arg string, ctl control) (task, error) {
				n, err := strconv.ParseInt(arg, 10, 32)
				if err != nil || n < 0 {
					return nil, fmt.Errorf("want a leader epoch")
				}
				lineage := lineageOf(l)
				if lineage == nil {
					return goTo(l, logseek.Epoch.At(n), ctl), nil
				}
				var known []string
				for _, r := range lineage {
					if int64(r.Epoch) == n {
						return goTo(l, logseek.Offset.At(r.From), ctl), nil
					}
					if t := itoa(r.Epoch); len(known) < 20 && !slices.Contains(known, t) {
						known = append(known, t)
					}
				}
				return nil, fmt.Errorf("no batch has leader epoch %d; there are %s", n, strings.Join(known, ", "))
			}},
		{name: "time", args: "TIME", help: "to the first batch of that time or later (RFC 3339, or ms since 1970)",
			run: func(arg string, ctl control) (task, error) {
				t, err := parse.Time(arg)
				if err != nil {
					return nil, err
				}
				return goTo(l, logseek.Time.At(t.First), ctl), nil
			}},
	}
}

// lineageOf is the epochs of the batches, if the copy was judged.
func lineageOf(l *logFiles) epoch.Lineage {
	if l.copy == nil || l.copy.Err != nil || l.copy.Log == nil {
		return nil
	}
	return l.copy.Log.Lineage
}
