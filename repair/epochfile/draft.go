package epochfile

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// draft is a new file under construction.
type draft struct {
	*facts
	undetermined []replica.Span
	cut          int64 // the log start at which earlier entries are cut, or -1
	provedBelow  int64 // the remote part has supplied all epochs below this offset
	entries      []EpochEntry
	refused      []RefusedEntry
	notes        []string
	unknowns     []string
	siblings     []*sibling
}

func (d *draft) note(format string, args ...any) {
	d.notes = append(d.notes, fmt.Sprintf(format, args...))
}

func (d *draft) refuse(e epoch.Entry, from Source, broker *model.BrokerRef, format string, args ...any) {
	d.refused = append(d.refused, RefusedEntry{Entry: e, Source: from, Broker: broker, Why: fmt.Sprintf(format, args...)})
}

// refuseTail refuses the entry of a leader that has written nothing.
func (d *draft) refuseTail(e epoch.Entry, from Source, broker *model.BrokerRef, format string, args ...any) {
	d.refuse(e, from, broker, format, args...)
	lists.LastOrNil(d.refused).EmptyTail = true
}

func (d *draft) has(e epoch.Entry) bool {
	own := d.entryOf(e.Epoch)
	return own != nil && own.Entry == e
}

func epochOf(e *EpochEntry) int32 { return e.Epoch }

// entryOf returns the entry of an epoch, or nil if there is none.
func (d *draft) entryOf(e int32) *EpochEntry {
	return lists.LastOrNil(lists.Between(d.entries, e, e, epochOf))
}

func (d *draft) latest() int32 {
	if last := lists.LastOrNil(d.entries); last != nil {
		return last.Epoch
	}
	return -1
}

// admit adds an entry, in place of any other for the same epoch. It changes nothing and returns false if epochs and
// start offsets would no longer ascend.
func (d *draft) admit(e EpochEntry) bool {
	from, to := len(d.entries)-len(lists.From(d.entries, e.Epoch, epochOf)), len(lists.Through(d.entries, e.Epoch, epochOf))
	followsEarlier := from == 0 || d.entries[from-1].StartOffset < e.StartOffset
	precedesLater := to == len(d.entries) || e.StartOffset < d.entries[to].StartOffset
	if !followsEarlier || !precedesLater {
		return false
	}
	d.entries = slices.Replace(d.entries, from, to, e)
	return true
}

// admitTail admits an entry at the log end, replacing one that is there, as LeaderEpochFileCache.assign does.
func (d *draft) admitTail(e EpochEntry) bool {
	d.entries = slices.DeleteFunc(d.entries, func(x EpochEntry) bool { return x.StartOffset >= d.end && x.Epoch < e.Epoch })
	return d.admit(e)
}

// addOwn adds the entries that the copy's own batches and its old file give.
func (d *draft) addOwn(keepTail bool) {
	d.addFromHeaders()
	if d.useFile {
		d.addFromFile(keepTail)
	} else if d.mayUse && d.file != nil {
		d.refuseMalformed()
	}
}

// addFromHeaders applies LogSegment.recover to every batch, then truncates the entries at the log end and the log
// start, as Kafka does.
//
//	batches 0…99 of epochs 0, 2, 5   log start 60: 5 60
//	                                 log start 100, the log end: 0 0, 2 30, 5 60; loaded: 5 100
func (d *draft) addFromHeaders() {
	rebuilt := d.lineage.Rebuild()
	for _, e := range rebuilt.TruncateFromEnd(d.end).TruncateFromStart(d.cut) {
		text := fmt.Sprintf("batches: epoch %d begins at offset %d", e.Epoch, e.StartOffset)
		if start, _ := rebuilt.StartOf(e.Epoch); start != e.StartOffset {
			text = fmt.Sprintf("batches: the log start, offset %d (%s), is in epoch %d", e.StartOffset, d.startSource, e.Epoch)
		}
		d.entries = append(d.entries, EpochEntry{Entry: e, Source: Headers, Said: text})
	}
	log := d.log
	for _, a := range log.Anomalies.Kept {
		if a.Kind != anomaly.EpochOutOfLine {
			continue
		}
		var written int32
		if _, err := fmt.Sscan(a.Got, &written); err != nil {
			continue
		}
		d.refuse(epoch.Entry{Epoch: written, StartOffset: a.From}, Headers, nil,
			"suspect: a single batch (%s, position %d of %s) has epoch %d, while the adjacent batches have %s; nothing confirms this epoch, and the CRC does not cover it",
			words.Offsets(a.From, a.To), a.Position, log.Segments[a.Segment].Log.Name, written, a.Want)
	}
	if n := log.Anomalies.Counts[anomaly.EpochOutOfLine]; n > 0 {
		d.note("%d suspect epoch(s) in batch headers were ignored; a broker that recovers these segments would use them", n)
	}
	if log.HasLegacy && d.lineage.Latest() < 0 {
		d.note("every batch of this log has format 0 or 1, without leader epochs, so the file should be empty or absent")
	}
}

// extendEpochZero starts epoch 0 at the log start if the first remaining batch has that epoch, since epochs never
// decrease. A replica that caught up from a compacted leader keeps its later start offset. The two are equivalent,
// because no epoch is below 0.
func (d *draft) extendEpochZero() {
	if len(d.entries) == 0 || len(d.lineage) == 0 {
		return
	}
	e := &d.entries[0]
	if e.Epoch != 0 || e.Source != Headers || e.StartOffset <= d.start || d.lineage[0].Epoch != 0 || d.useFile && d.contains(e.Entry) {
		return
	}
	e.Said = fmt.Sprintf("batches: the first remaining batch, at offset %d, has epoch 0, so all earlier offsets had epoch 0 too", e.StartOffset)
	e.StartOffset = d.start
}

// addFromFile admits the entries of the old file that the headers cannot provide.
func (d *draft) addFromFile(keepTail bool) {
	for _, e := range d.fromFile {
		if d.has(e) {
			continue
		}
		switch {
		case e.StartOffset > d.end:
			d.refuse(e, File, nil, "starts beyond the log end, offset %d, so Kafka drops the line at the next start; this replica was once longer, or the file is from another log", d.end)
		case e.StartOffset == d.end && e.Epoch > d.latest():
			d.emptyTail(e, keepTail)
		default:
			d.fileEntry(e)
		}
	}
	isLoaded := lists.SetOf(d.fromFile)
	for _, e := range d.file.Entries {
		if !d.has(e) && !isLoaded[e] && (e.StartOffset > d.line || d.line >= d.end) {
			d.refuse(e, File, nil, "Kafka drops this line when it loads the file, because another line contradicts it")
		}
	}
}

// refuseMalformed refuses the lines of a malformed file that no batch confirms: a number may have lost digits.
func (d *draft) refuseMalformed() {
	for _, e := range d.file.Entries {
		if !d.has(e) {
			d.refuse(e, File, nil, "the file is malformed (%s), so lines that no batch confirms are ignored", d.file.Malformed)
		}
	}
}

func (d *draft) fileEntry(e epoch.Entry) {
	if d.log.HasLegacy && d.lineage.Latest() < 0 {
		d.refuse(e, File, nil, "no batch of this log has an epoch, and an entry would make followers truncate at the wrong offset")
		return
	}
	if why := d.contradiction(e); why != "" {
		d.refuse(e, File, nil, "%s", why)
		return
	}
	if !d.admit(EpochEntry{Entry: e, Source: File, Said: "old file; this log has no batch at that offset, and none that contradicts the entry"}) {
		d.refuse(e, File, nil, "contradicts the entries around it")
	}
}

// emptyTail handles the entry of a leader that has written nothing in its epoch.
func (d *draft) emptyTail(e epoch.Entry, keep bool) {
	if keep && d.admitTail(EpochEntry{Entry: e, Source: File, Said: "old file, kept on request: the leader of this epoch has written nothing"}) {
		return
	}
	d.refuseTail(e, File, nil, "starts at the log end, because the leader of epoch %d wrote nothing; Kafka drops such a line at the next start (--keep-empty-tail keeps it)", e.Epoch)
}

// tailFromMetadata is like emptyTail, for an epoch that appears only in the metadata.
func (d *draft) tailFromMetadata(p *model.Partition) {
	c := NewestLeadership(p)
	if c == nil || p.Stale || !d.copy.Broker.Known || c.Leader != d.copy.Broker.ID || c.Uncertain || c.LeaderEpoch <= d.latest() || d.end < 0 {
		return
	}
	d.admitTail(EpochEntry{Entry: epoch.Entry{Epoch: c.LeaderEpoch, StartOffset: d.end}, Source: Metadata,
		Said: fmt.Sprintf("%s: this broker is the leader in epoch %d and wrote nothing, so the epoch starts at the log end", p.Cluster.Numbering().Position(c.Offset), c.LeaderEpoch)})
}

// firstBatch returns the base offset of the first batch, or the log end if there is none.
func (f *facts) firstBatch() int64 {
	if len(f.lineage) == 0 {
		return f.end
	}
	return f.lineage[0].From
}
