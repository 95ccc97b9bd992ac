package logmap

import (
	"cmp"
	"fmt"

	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/replica/visibility"
	"kafsck/verdict/narrate"
)

// Limits are the offsets that bound what consumers get of a log. The zero value has none.
type Limits struct {
	// LogStart is the first offset that is not deleted. The records from there to InDoubtBelow may be deleted too.
	LogStart, InDoubtBelow int64
	// Open are the transactions without a marker, oldest first. read_committed consumers wait at OpenFrom.
	Open     []transactions.Transaction
	OpenFrom int64
	// Watermark is the checkpointed high watermark, or nil.
	Watermark *int64
}

// FindLimits sets e.Limits from the rest of the evidence. served matters only once the log is analysed.
func (e *Evidence) FindLimits(served visibility.Served) {
	l := &e.Limits
	if dir := cmp.Or(e.Around, e.Dir); e.State == replica.Live {
		if offset, exists := dir.HighWatermark().Loaded(); exists && offset >= 0 {
			l.Watermark = &offset
		}
		l.LogStart, _ = dir.LogStartLine().Loaded()
	}
	if e.Analysed == nil || e.Dir.NamedFiles { // The marker of a transaction may be in a segment that was not named.
		return
	}
	l.LogStart = served.LogStart(e.Analysed)
	l.InDoubtBelow = served.InDoubtBelow
	if e.Analysed.Txns != nil && !e.State.IsSetAside() {
		l.Open = e.Analysed.Txns.Open
		l.OpenFrom = e.Analysed.FirstUnstableOffset()
	}
}

// IsDeleted reports whether an offset is below the log start.
func (l *Limits) IsDeleted(offset int64) bool { return offset < l.LogStart }

// IsUnstable reports whether an offset is in an open transaction, or after the start of one.
func (l *Limits) IsUnstable(offset int64) bool { return len(l.Open) > 0 && offset >= l.OpenFrom }

// IsAboveWatermark reports whether the checkpointed high watermark has not passed an offset.
func (l *Limits) IsAboveWatermark(offset int64) bool {
	return l.Watermark != nil && offset >= *l.Watermark
}

func (l *Limits) events() (events []Event) {
	events = append(events, Event{Kind: LogStart, Offset: l.LogStart, Text: fmt.Sprintf("the log start is %d; the records before it are deleted", l.LogStart)})
	if l.InDoubtBelow > l.LogStart {
		text := fmt.Sprintf("the log start may be %d, as only leader-epoch-checkpoint shows", l.InDoubtBelow)
		events = append(events, Event{Kind: LogStart, Offset: l.InDoubtBelow, Text: text, isInDoubt: true})
	}
	if len(l.Open) > 0 {
		events = append(events, Event{Kind: OpenTransaction, Level: narrate.LevelWarning, Offset: l.OpenFrom, Text: l.describeOpen()})
	}
	if l.Watermark != nil {
		events = append(events, Event{Kind: Watermark, Offset: *l.Watermark, Text: fmt.Sprintf("the checkpointed high watermark is %d", *l.Watermark)})
	}
	return events
}

func (l *Limits) describeOpen() string {
	text := fmt.Sprintf("producer %d has an open transaction", l.Open[0].ProducerID)
	more := words.When(len(l.Open) > 1, "; "+words.Count(len(l.Open)-1, "more is", "more are")+" open")
	if l.Watermark != nil && *l.Watermark < l.OpenFrom { // The last stable offset is never above the high watermark.
		return fmt.Sprintf("%s from offset %d on%s", text, l.OpenFrom, more)
	}
	return fmt.Sprintf("the last stable offset is %d: %s%s", l.OpenFrom, text, more)
}
