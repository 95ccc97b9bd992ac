package check

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/incident/finding"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// FailedStart is how a broker's last start ended, with the cause if it failed. It did not fail if Failure is nil.
type FailedStart struct {
	serverlog.Run
	Broker string // "" unknown
	// Message is the row of the table for the cause, and Quote is the line of the log that matches it. Without a failure
	// they describe the last known error, and Quote is empty if there is none.
	Message Message
	Quote   string
	// UnknownError is the first error of a text that has no known one, and shows neither a failed start nor a finished one.
	UnknownError string
	// Loss is nil unless the logs show, at any time, that records may have been lost.
	Loss *LoggedLoss
	// FailedPartitions are those that the broker has given up since that start.
	FailedPartitions []FailedPartition

	entry *serverlog.Entry
	// discarded says what a node that is up has put out of service, or is empty.
	discarded string
}

// LastStarts groups server logs by broker, and judges the last start of each. guess names the broker of a file that
// shows none, or returns "".
func LastStarts(files []*serverlog.File, guess func(*serverlog.File) string) (list []FailedStart) {
	// The rotated files of a log share its name up to .log, so one that names its broker speaks for the others.
	series := map[string][]*serverlog.File{}
	for _, f := range files {
		folder, name := filepath.Split(f.Name)
		name, _, _ = strings.Cut(name, ".log")
		lists.AppendAt(series, fmt.Sprint(folder, name, f.Told), f)
	}
	byBroker := map[[2]string][]*serverlog.File{}
	for _, key := range lists.SortedKeys(series) {
		for _, f := range series[key] {
			owner := [2]string{writerOf(f, series[key], guess)}
			if owner[0] == "" {
				owner[1] = key
			}
			lists.AppendAt(byBroker, owner, f)
		}
	}
	for owner, own := range byBroker {
		x := diagnose(owner[0], serverlog.LastRun(own...))
		x.Loss = loggedLoss(own)
		x.FailedPartitions = failedPartitions(owner[0], own)
		if x.Up && x.Failure == nil {
			x.noteDiscarded(own)
		}
		list = append(list, x)
	}
	lists.SortBy(list, func(a FailedStart) string { return a.Broker + " " + a.Source() })
	return list
}

func writerOf(f *serverlog.File, series []*serverlog.File, guess func(*serverlog.File) string) string {
	if f.Told >= 0 {
		return fmt.Sprint(f.Told)
	}
	for _, o := range slices.Concat([]*serverlog.File{f}, series) {
		if id, ok := o.Broker(); ok {
			return fmt.Sprint(id)
		}
	}
	return guess(f)
}

// LastStart judges one file or pasted text.
func LastStart(f *serverlog.File) FailedStart {
	x := LastStarts([]*serverlog.File{f}, func(*serverlog.File) string { return "" })[0]
	if x.Quote == "" && x.Loss != nil {
		x.blame(x.Loss.Last.Message, x.Loss.Last.entry)
	}
	if x.Quote == "" && len(x.FailedPartitions) > 0 {
		first := &x.FailedPartitions[0]
		x.blame(first.Message, cmp.Or(first.Cause, &first.Marked))
	}
	return x
}

// Source names the file and the line of the quoted error.
func (x FailedStart) Source() string {
	if x.entry == nil {
		return ""
	}
	return sourceOf(x.entry)
}

func sourceOf(e *serverlog.Entry) string {
	return fmt.Sprintf("%s line %d", words.If(e.File == "-", "standard input", e.File), e.Line)
}

// IsOnlyAboutPartitions reports whether FailedPartitions say all that the logs show.
func (x FailedStart) IsOnlyAboutPartitions() bool {
	hasOtherError := x.Quote != "" && !slices.Contains(x.Message.Codes, finding.PartitionMarkedFailed)
	hasBadStop := x.Failure != nil || x.CutShort
	return len(x.FailedPartitions) > 0 && !hasOtherError && !hasBadStop
}

var absolutePath = lazy.Regexp(`(?:^|[\s\[('"=])(/[^\s\[\]()'",:;]*\w)`)

// DamagedFile returns the file that the error names, if its repair is the remedy, and otherwise "".
func (x FailedStart) DamagedFile() string {
	serves := x.Up && x.Failure == nil
	isRepairable := x.Message.Do == planIt || x.Message.Do == planWithReplicas
	if x.Quote == "" || serves || !isRepairable {
		return ""
	}
	for _, match := range absolutePath().FindAllStringSubmatch(x.Quote+" "+strings.Join(x.entry.Lines, " "), -1) {
		if logdir.IsKafkaFile(filepath.Base(match[1])) {
			return match[1]
		}
	}
	return ""
}

// Summary says how the start ended.
func (x FailedStart) Summary() string {
	if x.Failure == nil {
		return x.summaryWithoutFailure()
	}
	what := words.If(x.WasUp, "Kafka stopped itself after its last start", "the last start failed")
	if x.NoQuorum {
		what = "the last start had still found no quorum"
	} else if !x.Fatal {
		what = "a log directory went offline since the last start"
	}
	if x.Failure.TimeMs >= 0 {
		what += ", at " + words.Time(x.Failure.TimeMs)
	}
	what += ": " + x.Quote
	if last := shortenBinary(lists.Last(x.Failure.Lines)); x.Message.NamesNoCause() && last != x.Quote {
		what += ". It ended with: " + last
	}
	if x.Interrupted > 0 {
		what += ". Since then, " + x.interruptions()
	}
	return what
}

func (x FailedStart) interruptions() string {
	return words.Count(x.Interrupted, "start was", "starts were") + " stopped during log recovery"
}

func (x FailedStart) summaryWithoutFailure() string {
	errors := words.Prefixed(". Its last known error: ", x.Quote) + words.Prefixed(". kafsck does not know its first error: ", x.UnknownError)
	switch {
	case x.Interrupted > 0:
		return x.interruptions() + ", and none has finished since"
	case x.discarded != "":
		return "the node has " + x.discarded + ", although its last start finished" + errors
	case x.Up && x.CutShort:
		return "the last shutdown began" + words.Prefixed(" at ", words.TimeOr(x.ShutdownMs, "")) + " and did not finish" +
			words.If(x.StartedSince, ", so the next start had to recover the logs", " in this log") +
			". The usual cause is the time limit of systemd (TimeoutStopSec) or Kubernetes (terminationGracePeriodSeconds). A log does not show whether the files are intact" + errors
	case x.Up:
		return "the last start succeeded, but a log does not show whether the files are intact" + errors
	case x.Begun:
		return "the log ends before the last start has finished; the broker is still starting, or was killed" + errors
	case errors != "":
		return "the text does not show how a start ended" + errors
	}
	return "the log shows no start and no failure"
}

// Finding returns the finding about a failure. It is Unrepairable if no repair of the files can remove the cause. ByHand is
// empty if only such a repair can.
func (x FailedStart) Finding() finding.Finding {
	f := raise(finding.StartFailed, damage, onBroker(x.Broker, x.entry.File), x.Summary(), says("%s", x.Message.Cause), says("see %s", x.Source()))
	f.Next = x.Message.Do + " " + x.Message.Keep
	if !x.Message.isLeftToFiles() {
		f.ByHand = f.Next
		hasRepair := slices.ContainsFunc(x.Message.Codes, func(c finding.Code) bool { return byCode[c].Plan > note })
		f.Unrepairable = !hasRepair && !x.Message.NamesNoCause()
	}
	return f
}
