package serverlog

import (
	"slices"
	"time"

	"kafsck/internal/base/lists"
)

// Run is how a broker's last start ended, according to its logs.
type Run struct {
	// Begun is set if the logs show a start, and Up if the last one finished.
	Begun, Up bool
	// Failure is the message with which the broker gave up or took a log directory offline. It is nil if there is none,
	// or if a later start succeeded.
	Failure *Entry
	// Fatal is set if the process ended with the failure. WasUp is set if its start had finished by then.
	Fatal, WasUp bool
	// Errors may have caused the failure, the likeliest first. Without a failure, they are the last errors of the last run.
	Errors []Entry
}

// oneFailureMs is the time within which the messages of a running broker are taken to describe the same failure.
const oneFailureMs = int64(time.Minute / time.Millisecond)

// TellsOfRun reports whether the file has a start or an error.
func (f *File) TellsOfRun() bool { return len(f.entries.list) > 0 }

// LastRun reads the files of one broker as one log.
func LastRun(files ...*File) (run Run) {
	entries := mergeEntries(files)
	var failedAt int
	var current, signalled bool // the failure is of the run that is being read; that run was told to stop
	for i := range entries {
		switch e := &entries[i]; e.mark {
		case markBegins:
			run.Begun = true
			run.Up = false
			current = false
			signalled = false
		case markStarted:
			run.Up = true
			if run.Failure != nil && !current && !ofOtherBroker(run.Failure, e) {
				run.Failure = nil
			}
		case markSignal: // a start that is interrupted ends with fatal errors too
			signalled = true
		case markOffline, markFatal:
			if signalled {
				continue
			}
			if !current || e.TimeMs-run.Failure.TimeMs > oneFailureMs {
				run = Run{Begun: true, Up: run.Up, Failure: e, WasUp: run.Up}
				failedAt = i
				current = true
			}
			run.Fatal = run.Fatal || e.mark == markFatal
		}
	}
	if run.Failure != nil {
		run.Errors = errorsAround(entries, failedAt, run.WasUp)
	} else if len(entries) > 0 {
		run.Errors = errorsAround(entries, len(entries)-1, false)
	}
	return run
}

// ofOtherBroker tells the brokers apart in a file that has the output of several.
func ofOtherBroker(a, b *Entry) bool { return min(a.broker, b.broker) >= 0 && a.broker != b.broker }

// errorsAround returns the errors of the same run from entries[at] backwards, and then those that follow it at once.
// A running broker survives many errors, so only its recent ones count. An error of a start can take effect at its end.
func errorsAround(entries []Entry, at int, running bool) (list []Entry) {
	for _, e := range slices.Backward(entries[:at+1]) {
		if e.mark == markBegins || running && entries[at].TimeMs-e.TimeMs > oneFailureMs {
			break
		}
		running = running && e.mark != markStarted
		list = append(list, e)
	}
	for _, e := range entries[at+1:] {
		if e.mark == markBegins || e.TimeMs-entries[at].TimeMs > oneFailureMs {
			break
		}
		list = append(list, e)
	}
	return slices.DeleteFunc(list, func(e Entry) bool { return e.mark == markStarted || e.mark == markSignal })
}

// mergeEntries orders the entries of several files by time, but never those of one file: clocks run backwards, files do
// not.
func mergeEntries(files []*File) (list []Entry) {
	for _, f := range files {
		latest := f.FirstMs
		for _, e := range f.entries.list {
			e.File = f.Name
			latest = max(latest, e.TimeMs)
			e.order = latest
			list = append(list, e)
		}
	}
	lists.SortStableBy(list, func(e Entry) int64 { return e.order })
	return list
}
