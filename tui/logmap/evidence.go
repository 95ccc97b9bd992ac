package logmap

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/verdict/narrate"
)

// Evidence is what is known about a log apart from its survey.
type Evidence struct {
	Dir *logdir.Partition
	// Around, if set, is the directory in which the named segments of Dir lie. Its checkpoints cover more than those.
	Around *logdir.Partition
	State  replica.State
	// Analysed is nil until the log has been analysed, which may have been a quick reading.
	Analysed *replica.Log
	// Compacted means that gaps are expected.
	Compacted bool
	Losses    []LostRange
	Limits    Limits
	// Changes are those of the partition's leader, if the cluster's metadata are among the inputs.
	Changes []kraft.Change
	// Findings are those about this log. IsJudged is set if they cover all that Analysed has.
	Findings []*finding.Finding
	IsJudged bool
	Remote   RemotePart
	// Truncations are those between the two copies of the log's broker. IsEarlier is set in the copy that has those records.
	Truncations []model.Change
	IsEarlier   bool
	// Quorum has the QuorumEvents of a metadata log.
	Quorum []Event
}

// LostRange is the offsets [From, To) that the leader lacks. To is -1 if the end is not known.
type LostRange struct {
	From, To int64
	// IsHeld is set if this log has the records. Holders are the brokers that do.
	IsHeld  bool
	Holders []string
}

// events returns those that the checkpoints, the analysis and the losses show.
func (e *Evidence) events() []Event {
	return slices.Concat(e.epochs(), e.anomalies(), e.furtherGaps(), e.losses(), e.truncations(), e.Limits.events(), e.remote(), e.Quorum)
}

// epochs prefers the batches to the checkpoint.
func (e *Evidence) epochs() (events []Event) {
	switch dir := cmp.Or(e.Around, e.Dir); {
	case e.Analysed != nil:
		damaged := e.Analysed.DamagedOffsets()
		for _, r := range e.Analysed.LineageWithDamage() {
			event := epochEvent(r.Epoch, r.From)
			d, followsDamage := lists.Find(damaged, func(d replica.Span) bool { return d.To == r.From })
			if followsDamage && e.Analysed.ShownEpochs(d.From, d.To) == nil {
				event.Text += ", or in the damaged " + words.Offsets(d.From, d.To)
			}
			events = append(events, event)
		}
	case dir.Epochs != nil && !e.State.IsSetAside():
		for _, entry := range epoch.Load(dir.Epochs.Entries) {
			event := epochEvent(entry.Epoch, entry.StartOffset)
			event.Text += ", according to the checkpoint"
			events = append(events, event)
		}
	}
	return slices.DeleteFunc(events, func(e Event) bool { return e.epoch < 0 })
}

func (e *Evidence) anomalies() (events []Event) {
	if e.Analysed == nil {
		return nil
	}
	worst := e.worstFinding()
	for _, a := range e.Analysed.Anomalies.Kept {
		name, isFault := faultNames[a.Kind]
		name.level = min(name.level, max(worst, narrate.LevelWarning))
		isExcused := !worst.Fault() && !name.isNoBatch && a.Kind != anomaly.BadChecksum
		switch {
		case replica.IsGap(a) && !e.Compacted && e.Analysed.IsUnexplainedGap(a):
			events = append(events, gapEvent(a.From, a.To, narrate.LevelWarning))
		case replica.IsGap(a):
			gap := gapEvent(a.From, a.To, narrate.LevelNote)
			gap.Text += ", as after compaction"
			events = append(events, gap)
		case isFault && a.File == nil && !isExcused:
			events = append(events, damageEvent(name, a.Segment, span{a.Position, a.Position + a.Length}, span{a.From, a.To}))
		}
	}
	return events
}

func (l *LostRange) continues(before *LostRange) bool {
	isAlike := before.IsHeld == l.IsHeld && (l.IsHeld || slices.Equal(before.Holders, l.Holders))
	return isAlike && before.To == l.From && l.To >= 0
}

// joined makes one range of those that differ only in what the map does not show, such as their epoch.
func joined(losses []LostRange) (all []LostRange) {
	for _, l := range losses {
		last := lists.LastOrNil(all)
		if last != nil && l.continues(last) {
			last.To = l.To
		} else {
			all = append(all, l)
		}
	}
	return all
}

func (e *Evidence) losses() (events []Event) {
	for _, l := range joined(e.Losses) {
		event := Event{Kind: Loss, Level: narrate.LevelLoss, Offset: l.From, Text: "the leader lacks " + words.Offsets(l.From, l.To)}
		switch {
		case l.To < 0:
			event.Text = fmt.Sprintf("the leader may lack records from offset %d on", l.From)
		case l.IsHeld:
			event.end = l.To
			event.Text += ", which this log has"
		case len(l.Holders) > 0:
			event.Text += ", which " + words.Named("broker", l.Holders, 3) + words.Plural(len(l.Holders), " has", " have")
		}
		events = append(events, event)
	}
	return events
}

// checked returns the bytes whose state the analysis has reported. It stores only so many anomalies of each kind, and the
// bytes after those may have more.
func (e *Evidence) checked(bytes extent) spans {
	if e.Analysed == nil {
		return nil
	}
	var open spans
	for _, u := range e.Analysed.Unread {
		open = open.with(span{bytes.byteOf(u.Segment, u.Position), bytes.byteOf(u.Segment, u.End())})
	}
	for kind := range faultNames {
		if listed, more := e.listed(kind); more > 0 {
			last := lists.Last(listed)
			open = open.with(span{bytes.byteOf(last.Segment, last.Position), bytes.size()})
		}
	}
	return open.rest(bytes.size())
}

// listed returns the first anomalies of a kind, and how many more there are if the analysis has not stored them all.
func (e *Evidence) listed(kind anomaly.Kind) (first []anomaly.Anomaly, more int) {
	all := &e.Analysed.Anomalies
	stored := lists.Filter(all.Kept, func(a anomaly.Anomaly) bool { return a.Kind == kind })
	if len(stored) == 0 || len(stored) >= all.Counts[kind] {
		return stored, 0
	}
	first = lists.Head(stored, replica.ListedAnomalies)
	return first, all.Counts[kind] - len(first)
}

// furtherGaps stands for the gaps that are not listed, as in most compacted logs. They may reach to the end of the log.
func (e *Evidence) furtherGaps() []Event {
	if e.Analysed == nil {
		return nil
	}
	listed, more := e.listed(anomaly.Gap)
	if more == 0 {
		return nil
	}
	event := gapEvent(lists.Last(listed).To, e.Analysed.LogEndOffset, narrate.LevelNote)
	event.Text = fmt.Sprintf("%s after offset %d, which are not all listed", words.Count(more, "more gap", "more gaps"), event.Offset)
	return []Event{event}
}

// waypoints returns places that the analysis has passed, so that a log without indexes has a shape too.
func (e *Evidence) waypoints(bytes extent) (found []stretch) {
	if e.Analysed == nil {
		return nil
	}
	for _, w := range e.Analysed.Waypoints(evenSamples) {
		p := point{byte: bytes.byteOf(w.Segment, w.Position), offset: w.Offset, time: w.TimeMs}
		found = append(found, stretch{p, p})
	}
	return found
}
