package dump

import (
	"fmt"

	"kafsck/cli/console"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/visibility"
)

// This file has the rules of --committed and of transactionState, for dump, grep and export.

// Stable is the offsets of a log that a read_committed consumer can reach.
type Stable struct {
	replica.Span
	// End says where and why they end. It completes "the selection ends …".
	End string
}

// StableOf returns the stable offsets of a copy.
func StableOf(p *model.Partition, c *model.Copy) Stable {
	return stableFrom(FirstServed(p, c), c.Log)
}

func stableFrom(first int64, log *replica.Log) Stable {
	end, isWatermark := log.LastStableOffset()
	s := Stable{Span: replica.Span{From: first, To: end}}
	switch {
	case isWatermark:
		s.End = fmt.Sprintf("at the checkpointed high watermark, %d, which may be 5 s old; the log ends at %d, and without --committed the rest is selected too", end, log.LogEndOffset)
	case log.Partition.NamedFiles:
		s.End = fmt.Sprintf("at offset %d, where a transaction begins whose marker is not in the given files; they end at %d", end, log.LogEndOffset)
	default:
		s.End = fmt.Sprintf("at the last stable offset, %d, where a transaction is open; the log ends at %d", end, log.LogEndOffset)
	}
	return s
}

// FirstServed returns the lowest offset that a consumer can get from a copy.
func FirstServed(p *model.Partition, c *model.Copy) int64 {
	extent := c.Extent()
	return max(c.Log.LogStartOffset, extent.HiddenBelow())
}

// IsCommitted reports whether a read_committed consumer gets a stable data record in this state. isUndecided is set if that is not
// known. Such a record is left out, and reported.
func IsCommitted(state visibility.TransactionState) (isCommitted, isUndecided bool) {
	return state == visibility.None || state == visibility.Committed, state == visibility.Unknown
}

// StateInLooseLog returns the state of a transaction in files that were given without their log. If they lack its marker,
// another file may have it.
func StateInLooseLog(state visibility.TransactionState) visibility.TransactionState {
	if state == visibility.Open {
		return visibility.Unknown
	}
	return state
}

// maxNamedLogs is the number of logs that get a line of each kind.
const maxNamedLogs = 3

// LeftOut collects the logs in which --committed has left out records that may be committed.
type LeftOut struct {
	ends    map[string]string // Stable.End, by the name of the log
	unknown map[string]int64  // the lowest such offset
}

// AddEnd takes a log whose selection ends before its records do.
func (l *LeftOut) AddEnd(log, end string) {
	if l.ends == nil {
		l.ends = map[string]string{}
	}
	l.ends[log] = end
}

// AddUnknown takes a record of a transaction whose outcome is not known.
func (l *LeftOut) AddUnknown(log string, offset int64) {
	if l.unknown == nil {
		l.unknown = map[string]int64{}
	}
	if lowest, isKnown := l.unknown[log]; !isKnown || offset < lowest {
		l.unknown[log] = offset
	}
}

// Report names those logs on standard error, also with --quiet.
func (l *LeftOut) Report(a *console.App) {
	report := func(logs []string, line func(log string) string, rest string) {
		for _, log := range lists.Head(logs, maxNamedLogs) {
			a.Complain("note: --committed %s", line(log))
		}
		if more := len(logs) - maxNamedLogs; more > 0 {
			a.Complain("note: --committed %s %s", rest, words.Count(more, "more log", "more logs"))
		}
	}
	report(lists.SortedKeys(l.ends), func(log string) string { return "on " + log + " ends " + l.ends[log] }, "ends early on")
	report(lists.SortedKeys(l.unknown), func(log string) string {
		return fmt.Sprintf("leaves out transactions whose outcome is not known, as at offset %d of %s", l.unknown[log], log)
	}, "leaves out such transactions in")
}
