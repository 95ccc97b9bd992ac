//go:build linux

package main

import (
	"strconv"
	"strings"
	"time"
)

// press measures each key of -data up to the frame that answers it, and the CPU time until nothing is read any more. Each key must
// change the screen.
func (b *bench) press(command []string) error {
	t, err := open(120, 40, append([]string{command[0], "tui"}, command[1:]...)...)
	if err != nil {
		return err
	}
	defer t.close("q")
	isVerified := func() bool { return t.shows("1 partition · ")() && !t.shows("quick verdict")() && t.idle() }
	if _, err := t.until("the verdict", 5*time.Minute, isVerified); err != nil {
		return err
	}
	var waits, used []float64
	for _, key := range strings.Fields(b.data) {
		wait, cpu, err := t.timeKey(key)
		if err != nil {
			return err
		}
		waits = append(waits, ms(wait))
		used = append(used, ms(cpu))
	}
	if err := b.put(b.label, waits); err != nil {
		return err
	}
	return b.put(b.label+", CPU", used)
}

// timeKey takes a rest after the key, so that its work in the background does not count for the next one.
func (t *terminal) timeKey(key string) (wait, cpu time.Duration, err error) {
	before, err := t.cpu()
	if err != nil {
		return 0, 0, err
	}
	t.mu.Lock()
	screen := t.text()
	t.mu.Unlock()
	begun := time.Now()
	t.keys(key)
	isAnswered := func() bool { return t.text() != screen && (t.idle() || t.shows("summarising")()) }
	at, err := t.until("the answer to "+strconv.Quote(key), patience, isAnswered)
	if err != nil {
		return 0, 0, err
	}
	time.Sleep(100 * time.Millisecond)
	if _, err := t.until("the end of the reading", patience, t.idle); err != nil {
		return 0, 0, err
	}
	after, err := t.cpu()
	return at.Sub(begun), after - before, err
}
