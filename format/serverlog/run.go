package serverlog

import (
	"cmp"
	"slices"
	"time"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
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
	// ErrorsBefore counts those that were logged before the failure. They follow it in Errors, the latest first.
	ErrorsBefore int
	// IDInUse is the controller's refusal of the broker's id, if that lasted until the start failed.
	IDInUse *Entry
	// NoQuorum is set if Failure is the last message of a node that waits for a leader of the KRaft quorum. A controller
	// reports its start as finished all the same, and keeps running.
	NoQuorum bool
	// Interrupted counts the latest starts that were stopped while they loaded the logs. Loading is where the last began that.
	Interrupted int
	Loading     *Entry
	// CutShort is set if the last shutdown began, at ShutdownMs, and did not finish. StartedSince is set if a start has followed.
	CutShort, StartedSince bool
	ShutdownMs             int64
	// Remarks are the other messages that an excerpt may be about, the latest first. An entire log has none, because
	// healthy brokers write warnings too.
	Remarks []Entry
	// IsExcerpt is set if the logs are one text with so few messages that somebody has chosen them.
	IsExcerpt bool
}

// oneFailureMs is the time within which the messages of a running broker are taken to describe the same failure.
const oneFailureMs = int64(time.Minute / time.Millisecond)

// TellsOfRun reports whether the file has a start or an error.
func (f *File) TellsOfRun() bool { return len(f.entries.list) > 0 }

// IsLog reports whether the file has lines with a level and a time.
func (f *File) IsLog() bool { return f.entries.logged > 0 && f.Dated > 0 }

// LastRun reads the files of one broker as one log.
func LastRun(files ...*File) (run Run) {
	entries := mergeEntries(files)
	oneBroker := !slices.ContainsFunc(files, func(f *File) bool { return len(f.Brokers) > 1 })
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
			ofEarlierProcess := oneBroker && run.Up && e.endsStart()
			if signalled || ofEarlierProcess {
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
	if current && oneBroker && run.WasUp && run.Fatal && outlives(files, run.Failure) {
		run = Run{Begun: true, Up: true}
		current = false
	}
	if last, waitedMs := waitForQuorum(entries); last != nil && !current {
		run.Up = false
		if waitedMs >= electionMs {
			return Run{Begun: true, Failure: last, NoQuorum: true, Errors: []Entry{*last}}
		}
	}
	if !run.Up && len(files) == 1 {
		run.Remarks = files[0].remarks()
		run.IsExcerpt = files[0].entries.isExcerpt()
	}
	run.Interrupted, run.Loading = interruptedStarts(entries)
	if oneBroker {
		run.judgeShutdown(files)
	}
	if run.Failure != nil {
		run.Errors = errorsUpTo(entries[:failedAt+1], run.WasUp)
		run.ErrorsBefore = len(run.Errors) - 1
		run.Errors = append(run.Errors, errorsAfter(entries[failedAt:])...)
		run.IDInUse = lastingRefusal(entries[:failedAt+1])
		return run
	}
	if run.Up {
		entries = entries[earlierStart(entries)+1:]
	}
	run.Errors = errorsUpTo(entries, false)
	return run
}

// judgeShutdown finds out whether the last shutdown of a node that had started came to its end. Only a broker logs that end.
func (run *Run) judgeShutdown(files []*File) {
	var events []Event
	for _, f := range files {
		events = append(events, lists.Filter(f.Events, func(e Event) bool {
			return slices.Contains([]Kind{Stopping, Stopped, CleanStart, UncleanStart}, e.Kind)
		})...)
	}
	lists.SortStableBy(events, func(e Event) int64 { return e.TimeMs })
	isBroker := false
	for _, e := range events {
		switch e.Kind {
		case Stopping:
			if isBroker {
				run.CutShort, run.StartedSince, run.ShutdownMs = true, false, e.TimeMs
			}
		case Stopped: // the controller of a combined node begins its shutdown after that
			run.CutShort, isBroker = false, false
		case CleanStart:
			run.CutShort, isBroker = false, true
		case UncleanStart:
			run.StartedSince, isBroker = true, true
		}
	}
}

// earlierStart returns the index of the last successful start but one, or -1. It bounds the last run in a log that does
// not show where a start begins.
func earlierStart(entries []Entry) int {
	const sameStartMs = 5000
	var last *Entry
	for i := range slices.Backward(entries) {
		switch e := &entries[i]; {
		case e.mark != markStarted:
		case last == nil:
			last = e
		case last.TimeMs-e.TimeMs > sameStartMs:
			return i
		}
	}
	return -1
}

// startFails matches the messages with which only a process that has not finished its start gives up.
var startFails = lazy.Regexp(`Fatal error during \w+ startup|fatal exception during startup|fatal fault: Error starting|none of the specified log dirs`)

func (e *Entry) endsStart() bool { return e.mark == markFatal && startFails().MatchString(e.Lines[0]) }

// outlives reports whether a broker kept working on its partitions long after a fatal message, without a shutdown or a
// new start. Another process has written that message then.
func outlives(files []*File, fatal *Entry) (works bool) {
	for _, f := range files {
		for e := range lists.Pointers(f.Events) {
			sinceMs := e.TimeMs - fatal.TimeMs
			switch {
			case fatal.TimeMs < 0 || sinceMs < 0:
			case sinceMs > oneFailureMs:
				works = true
			case e.Kind == Stopping:
				return false
			}
		}
	}
	return works
}

// electionMs is far longer than an election takes once a majority of the voters runs.
const electionMs = 30_000

// waitForQuorum returns the last message of the last run if that has never learnt a high watermark, and how long it waited.
func waitForQuorum(entries []Entry) (last *Entry, waitedMs int64) {
	var first *Entry
	for e := range lists.Pointers(entries) {
		switch e.mark {
		case markBegins, markHasQuorum, markRegistered:
			first = nil
		case markNoQuorum:
			first = cmp.Or(first, e)
			last = e
		}
	}
	if first == nil {
		return nil, 0
	}
	return last, last.TimeMs - first.TimeMs
}

// interruptedStarts counts the starts that were stopped while they loaded the logs, since one last got further or failed.
func interruptedStarts(entries []Entry) (count int, last *Entry) {
	var loading *Entry
	signalled := false
	for e := range lists.Pointers(entries) {
		switch e.mark {
		case markLoading:
			loading = e
		case markSignal, markBegins: // SIGKILL leaves no line
			if loading != nil {
				count++
				last = loading
			}
			loading = nil
			signalled = e.mark == markSignal
		case markLoaded, markStarted, markFatal:
			loading = nil
			if !signalled {
				count = 0
			}
		}
	}
	return count, last
}

// retryMs is longer than a broker waits before it tries to register again.
const retryMs = 20_000

// lastingRefusal returns the refusal of the broker's id that still held at the last entry, or nil.
func lastingRefusal(entries []Entry) *Entry {
	for i, e := range slices.Backward(entries) {
		if e.mark == markIDInUse && lists.Last(entries).TimeMs-e.TimeMs <= retryMs {
			return &entries[i]
		}
		if !e.mark.isError() && !e.mark.isAboutQuorum() {
			break
		}
	}
	return nil
}

// fewMessages is the number of messages up to which somebody has chosen each one.
const fewMessages = 5

// remarks returns the warnings of an excerpt and its last message, or all messages if there are few.
func (f *File) remarks() (list []Entry) {
	if !f.entries.isExcerpt() {
		return nil
	}
	all := slices.Concat(f.entries.remarks, f.entries.list)
	lists.SortStableBy(all, func(e Entry) int64 { return -e.Line })
	for i, e := range all {
		if e.mark == markRegistered {
			break
		}
		isChosen := e.mark == markWarning || i == 0 || len(all) <= fewMessages
		isRoutine := e.mark == markNoQuorum && len(all) > 1 // every start logs it for a while
		if isChosen && !isRoutine && !e.mark.isError() {
			e.File = f.Name
			list = append(list, e)
		}
	}
	return list
}

// ofOtherBroker tells the brokers apart in a file that has the output of several.
func ofOtherBroker(a, b *Entry) bool { return min(a.broker, b.broker) >= 0 && a.broker != b.broker }

// errorsUpTo returns the errors of the last run, the latest first, without those of a requested shutdown.
// A running broker survives many errors, so only its recent ones count. An error of a start can take effect at its end.
func errorsUpTo(entries []Entry, running bool) (list []Entry) {
	for _, e := range slices.Backward(entries) {
		if e.mark == markBegins || running && lists.Last(entries).TimeMs-e.TimeMs > oneFailureMs {
			break
		}
		running = running && e.mark != markStarted
		if e.mark == markSignal {
			list = nil
		} else if e.mark.isError() {
			list = append(list, e)
		}
	}
	return list
}

// errorsAfter returns the errors that follow the first entry at once.
func errorsAfter(entries []Entry) (list []Entry) {
	for _, e := range entries[1:] {
		if e.mark == markBegins || e.TimeMs-entries[0].TimeMs > oneFailureMs {
			break
		}
		if e.mark.isError() {
			list = append(list, e)
		}
	}
	return list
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
