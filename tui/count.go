package tui

import (
	"errors"

	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/tui/ui"
)

// maxSteps limits a move by rows, because a long list is read as the cursor passes through it.
const maxSteps = 10_000

// countedMoves are the keys that a number repeats.
var countedMoves = map[string]ui.Intent{"j": ui.Down, "k": ui.Up}

// useCount applies a key to the number in the command line, as less does with 10j or 50%. It reports whether the key is one
// of those.
func (a *app) useCount(l *line, key string) bool {
	move, isMove := countedMoves[key]
	n, err := parse.Number(l.value())
	isCounted := isMove || key == "%"
	if l.kind != lineCommand || err != nil || !isCounted {
		return false
	}
	a.line = nil
	if isMove {
		err = a.moveBy(move, n)
	} else {
		err = a.goToPercent(n)
	}
	if err != nil {
		a.warn(err.Error())
	}
	return true
}

func (a *app) moveBy(move ui.Intent, n int64) error {
	if n > maxSteps {
		return errors.New("at most " + words.Comma(maxSteps) + " rows at a time; 500G goes to offset 500")
	}
	for range n {
		a.top().handle(ui.Binding{Intent: move})
	}
	return nil
}

func (a *app) goToPercent(percent int64) error {
	e := a.top()
	s, ok := e.screen.(ui.Proportional)
	switch {
	case percent > 100:
		return errors.New("expected at most 100%")
	case percent == 0:
		e.handle(ui.Binding{Intent: ui.Top})
	case percent == 100:
		e.handle(ui.Binding{Intent: ui.Bottom})
	case !ok:
		return errors.New("this view cannot go to a percentage")
	case e.waiting() == "":
		e.Run(s.GoToPercent(percent, e))
	}
	return nil
}
