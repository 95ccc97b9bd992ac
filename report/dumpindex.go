package report

import (
	"kafsck/internal/logs/indexrows"
	"kafsck/segment"
)

// This file prints index files and producer snapshots as JSON Lines. Package indexrows declares
// their fields.

// fileLineStart holds the fields with which each of these lines begins.
type fileLineStart struct {
	Type string `json:"type"`
	place
}

func (d *dumpJSON) Index(x *DumpIndex) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.FileLine
	}{fileLineStart{"index-file", d.at}, indexrows.NewFileLine(x.Kind, x.IndexShape)})
}

func (d *dumpJSON) IndexEntry(e *segment.OffsetEntry, flaw EntryFlaw) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.OffsetLine
	}{fileLineStart{"index-entry", d.at}, indexrows.NewOffsetLine(e, flaw)})
}

func (d *dumpJSON) TimeEntry(e *segment.TimeEntry, flaw EntryFlaw) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.TimeLine
	}{fileLineStart{"time-index-entry", d.at}, indexrows.NewTimeLine(e, flaw)})
}

func (d *dumpJSON) ZeroEntries(first, count, entrySize int64) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.ZerosLine
	}{fileLineStart{"zero-entries", d.at}, indexrows.NewZerosLine(first, count, entrySize)})
}

func (d *dumpJSON) AbortedTxn(e *segment.AbortedTxn) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.AbortedLine
	}{fileLineStart{"aborted-transaction", d.at}, indexrows.NewAbortedLine(e)})
}

func (d *dumpJSON) Snapshot(s *DumpSnapshot) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.SnapshotLine
	}{fileLineStart{"producer-snapshot", d.at}, indexrows.NewSnapshotLine(s.ProducerSnapshot, s.Offset)})
}

func (d *dumpJSON) Producer(number int, e *segment.ProducerEntry) {
	d.out.Line(&struct {
		fileLineStart
		indexrows.ProducerLine
	}{fileLineStart{"producer", d.at}, indexrows.NewProducerLine(int64(number), e)})
}
