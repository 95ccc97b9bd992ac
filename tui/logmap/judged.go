package logmap

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/verdict/narrate"
)

// RemotePart is the offsets that only the remote tier has.
type RemotePart struct {
	replica.Span
	IsProved bool
}

func (r RemotePart) describe() string {
	are := words.If(r.IsProved, words.Plural(r.To-r.From, " is", " are"), " may be")
	return words.Offsets(r.From, r.To) + are + " in the remote tier"
}

// DescribeEmpty returns the sentences for a log that has no record in its segments.
func (r RemotePart) DescribeEmpty() string {
	if r.From >= r.To {
		return "This log has no records."
	}
	return words.Capital(r.describe()) + ". This log has no local records."
}

func (e *Evidence) remote() []Event {
	if !e.Remote.IsProved || e.Remote.From >= e.Remote.To {
		return nil
	}
	return []Event{{Kind: Remote, Offset: e.Remote.From, Text: e.Remote.describe()}}
}

// DescribeTruncation returns the level and the text of a truncation. A follower drops uncommitted records in every failover.
func DescribeTruncation(x model.Change) (narrate.Level, string) {
	text := "truncated between before and after: " + words.Offsets(x.From, x.To) + ", " + words.When(x.IsEstimated, "about ") + words.Records(x.Records)
	return max(narrate.LevelNote, narrate.LevelWarning.When(!x.IsOrdinary)), text
}

func (e *Evidence) truncations() (events []Event) {
	for _, x := range e.Truncations {
		event := Event{Kind: Truncation, Offset: x.From}
		event.Level, event.Text = DescribeTruncation(x)
		if e.IsEarlier {
			event.end = x.To
		}
		events = append(events, event)
	}
	return events
}

// HasTruncated reports whether this log has a record at an offset that its broker has truncated since.
func (e *Evidence) HasTruncated(offset int64) bool {
	return e.IsEarlier && slices.ContainsFunc(e.Truncations, func(x model.Change) bool { return x.From <= offset && offset < x.To })
}

// offsetsOf returns the offsets at which the facts of a finding begin.
func offsetsOf(f *finding.Finding) (offsets []int64) {
	if f.At.From >= 0 {
		offsets = append(offsets, f.At.From)
	}
	for _, r := range f.Ranges {
		if r.From >= 0 {
			offsets = append(offsets, r.From)
		}
	}
	return lists.Distinct(offsets)
}

// worstFinding limits the level of the anomalies. The last batch in the copy of a running broker can be half written, for example,
// and the findings then call it no damage.
func (e *Evidence) worstFinding() (worst narrate.Level) {
	if !e.IsJudged {
		return narrate.LevelDamage
	}
	for _, f := range e.Findings {
		worst = max(worst, narrate.LevelOf(f.Severity))
	}
	return worst
}

// reach returns the offsets that an event is about.
func (e *Event) reach() span { return span{e.Offset, max(e.Offset+1, e.end, e.until)} }

// addFindings adds an event for each fault that the analysis has found at an offset, unless the map shows one there.
func (m *Map) addFindings(findings []*finding.Finding) {
	var shown spans
	damage := map[int64]*Event{}
	for e := range lists.Pointers(m.Events) {
		if e.Level.Fault() {
			shown = shown.with(e.reach())
		}
		if e.Kind == Damage {
			damage[e.Offset] = e
		}
	}
	var added []Event
	worstFirst := slices.Clone(findings)
	lists.SortStableBy(worstFirst, func(f *finding.Finding) int { return -int(f.Severity) })
	for _, f := range worstFirst {
		level := narrate.LevelOf(f.Severity)
		for _, offset := range offsetsOf(f) {
			if e := damage[offset]; e != nil { // Only the finding knows whether a torn end has cost records.
				e.Level = max(e.Level, min(level, narrate.LevelDamage))
			}
			if level.Fault() && shown.within(span{offset, offset + 1}) == 0 {
				added = append(added, Event{Kind: Finding, Level: level, Offset: offset, Text: f.Summary})
			}
		}
	}
	if len(added) > 0 {
		m.Events = inOrder(append(m.Events, added...))
	}
}
