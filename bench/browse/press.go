//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// keyPress names one press. The same key can come twice on a screen.
type keyPress struct {
	screen, key string
	number      int
}

// cost has the longest time for which a key leaves the browser without an answer, and the CPU time until it rests. A key that
// starts a task, such as a search, is answered by its progress, and the browser has to go on answering until the task has ended.
type cost struct{ wait, cpu time.Duration }

// press measures every key on every screen whose name contains -data. Each run begins with empty caches, and a key counts with its
// best run, because other work on the machine only adds time.
func (b *bench) press(command []string) error {
	best := map[keyPress]cost{}
	note := func(p keyPress, c cost) {
		if earlier, found := best[p]; found {
			c = cost{min(c.wait, earlier.wait), min(c.cpu, earlier.cpu)}
		}
		best[p] = c
	}
	for range b.runs {
		if err := b.pressAll(command, note); err != nil {
			return err
		}
	}
	printSlowest(best)
	var waits, used []float64
	for _, c := range best {
		waits = append(waits, ms(c.wait))
		used = append(used, ms(c.cpu))
	}
	return errors.Join(b.put(b.label, waits), b.put(b.label+", CPU", used))
}

func printSlowest(all map[keyPress]cost) {
	const shown = 10
	presses := slices.SortedFunc(maps.Keys(all), func(a, b keyPress) int { return cmp.Compare(all[b].wait, all[a].wait) })
	for _, p := range presses[:min(shown, len(presses))] {
		fmt.Printf("  %6.1f ms, %6.1f ms of CPU: %q on %s\n", ms(all[p].wait), ms(all[p].cpu), p.key, p.screen)
	}
}

func (b *bench) pressAll(command []string, note func(keyPress, cost)) error {
	t, err := open(120, 40, append([]string{command[0], "tui"}, command[1:]...)...)
	if err != nil {
		return err
	}
	defer t.close(cancel + "q")
	isVerified := func() bool {
		return (t.shows("1 partition · ")() || t.shows(" partitions · ")()) && !t.shows("quick verdict")() && t.idle()
	}
	if _, err := t.until("the verdict", 5*time.Minute, isVerified); err != nil {
		return err
	}
	for _, s := range screens {
		if !strings.Contains(s.name, b.data) {
			continue
		}
		if err := t.pressOn(s, note); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

// pressOn also measures the keys that lead to the screen, and returns to it after each key that leaves it.
func (t *terminal) pressOn(s screen, note func(keyPress, cost)) error {
	visit := func(note func(keyPress, cost)) error {
		for i, key := range slices.Concat([]string{cancel + "O"}, s.path) {
			c, err := t.timeKey(key)
			if err != nil {
				return err
			}
			note(keyPress{"the way to " + s.name, key, i}, c)
		}
		_, err := t.timeKey(cancel)
		return err
	}
	if err := visit(note); err != nil {
		return err
	}
	title := t.lockedLine(0)
	for i, key := range everyKey() {
		c, err := t.timeKey(key)
		if err != nil {
			return err
		}
		note(keyPress{s.name, key, i}, c)
		switch {
		case strings.Contains(t.lockedLine(-1), "no such key"):
		case t.lockedLine(0) == title:
			_, err = t.timeKey(cancel)
		default:
			err = visit(func(keyPress, cost) {})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *terminal) lockedLine(i int) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.line(i)
}

// timeKey measures the last of some keys, after the others have been typed.
func (t *terminal) timeKey(keys string) (cost, error) {
	key := keys
	if len(keys) > 1 && keys[0] != '\x1b' {
		key = keys[len(keys)-1:]
		t.expectFrame()
		t.keys(keys[:len(keys)-1])
		if _, err := t.settle(); err != nil {
			return cost{}, err
		}
	}
	before, _ := t.work()
	t.expectFrame()
	t.keys(key)
	wait, err := t.settle()
	after, _ := t.work()
	if wait == 0 { // a key that changes nothing still holds up the next one
		wait = after - before
	}
	return cost{wait, after - before}, err
}

// expectFrame starts the clock that the next frame stops.
func (t *terminal) expectFrame() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.asked, t.answeredAfter = time.Now(), 0
}

// settle waits until the browser has done all that the last key has started, and returns its longest wait for a frame. While a
// task runs, it keeps asking for a new frame with the signal of a resized window, which passes the same queue as a key.
func (t *terminal) settle() (longest time.Duration, err error) {
	const pause, quiet = 6 * time.Millisecond, 3 // together longer than a frame
	deadline := time.Now().Add(patience)
	for calm := 0; calm < quiet; calm++ {
		time.Sleep(pause)
		t.mu.Lock()
		wait, isIdle := t.answeredAfter, t.idle()
		t.mu.Unlock()
		longest = max(longest, wait)
		if _, isRunning := t.work(); isRunning || !isIdle {
			calm = -1
		}
		if !isIdle && wait > 0 {
			t.expectFrame()
			err = t.cmd.Process.Signal(syscall.SIGWINCH)
		}
		if err != nil || time.Now().After(deadline) {
			return 0, errors.Join(err, errors.New("the browser does not rest"))
		}
	}
	return longest, nil
}

// work returns the CPU time of the program's threads, more exactly than cpu does, and whether one of them is running.
func (t *terminal) work() (used time.Duration, isRunning bool) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", t.cmd.Process.Pid))
	for _, dir := range threads {
		times, _ := os.ReadFile(dir + "/schedstat") // a thread may have ended meanwhile
		first, _, _ := strings.Cut(string(times), " ")
		nanoseconds, _ := strconv.ParseInt(first, 10, 64)
		used += time.Duration(nanoseconds)
		status, _ := os.ReadFile(dir + "/stat")
		isRunning = isRunning || strings.Contains(string(status), ") R ")
	}
	return used, isRunning
}
