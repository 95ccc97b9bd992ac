package batches

import (
	"fmt"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/ui"
)

// LogCommands are the commands that go to a place in a log. For nearMs, see TimeCommand.
func LogCommands(l *Log, nearMs int64, task func(*Log, logseek.Target, ui.Control) ui.Task) []ui.Command {
	goTo := func(t logseek.Target, ctl ui.Control) error {
		ctl.Run(task(l, t, ctl))
		return nil
	}
	to := func(kind logseek.Kind) func(int64, ui.Control) error {
		return func(n int64, ctl ui.Control) error { return goTo(kind.At(n), ctl) }
	}
	var lineage epoch.Lineage // known only if the copy was analysed
	if l.copy != nil && l.copy.Err == nil {
		lineage = l.copy.Log.Lineage
	}
	epochs := func(string) (list []string) {
		for _, r := range lineage {
			if r.Epoch >= 0 {
				list = append(list, ui.Itoa(r.Epoch))
			}
		}
		return slices.Compact(list)
	}
	toEpoch := ui.NumberCommand("epoch", "EPOCH", "go to the first batch of a leader epoch", func(n int64, ctl ui.Control) error {
		if lineage == nil {
			return goTo(logseek.Epoch.At(n), ctl)
		}
		if i := slices.IndexFunc(lineage, func(r epoch.Range) bool { return int64(r.Epoch) == n }); i >= 0 {
			return goTo(logseek.Offset.At(lineage[i].From), ctl)
		}
		return fmt.Errorf("no batch has leader epoch %d; the epochs are %s", n, words.Some(epochs(""), 50))
	})
	toEpoch.Complete = epochs
	return []ui.Command{
		ui.NumberCommand("goto", "OFFSET", "go to an offset", to(logseek.Offset)),
		ui.NumberCommand("position", "BYTE", "go to a position in this segment", to(logseek.Position)),
		toEpoch,
		TimeCommand(nearMs, goTo),
	}
}

// TimeCommand is ":time". nearMs is the time of the selected row, or at most 0 if it has none.
func TimeCommand(nearMs int64, goTo func(logseek.Target, ui.Control) error) ui.Command {
	return ui.Command{Name: "time", Args: "TIME", Help: "go to a time in UTC: 08:33, Dec 25 08:33:00, RFC 3339 or ms since 1970", Run: func(arg string, ctl ui.Control) error {
		t, err := parse.Time(arg)
		if nearMs > 0 {
			t, err = parse.TimeNear(arg, time.UnixMilli(nearMs))
		}
		if err != nil {
			return err
		}
		return goTo(logseek.Time.At(t.First), ctl)
	}}
}
