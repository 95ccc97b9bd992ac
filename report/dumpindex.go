package report

import (
	"kafsck/report/dumptext"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

// This file prints index files and producer snapshots as JSON Lines. Package indexrows declares
// their fields.

func (d *dumpJSON) Index(x *dumptext.DumpIndex) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.FileLine
	}{"index-file", d.at, indexrows.NewFileLine(x.Kind, x.IndexShape)})
}

func (d *dumpJSON) IndexEntry(e *segment.OffsetEntry, flaw dumptext.EntryFlaw) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.OffsetLine
	}{"index-entry", d.at, indexrows.NewOffsetLine(e, flaw)})
}

func (d *dumpJSON) TimeEntry(e *segment.TimeEntry, flaw dumptext.EntryFlaw) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.TimeLine
	}{"time-index-entry", d.at, indexrows.NewTimeLine(e, flaw)})
}

func (d *dumpJSON) ZeroEntries(first, count, entrySize int64) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.ZerosLine
	}{"zero-entries", d.at, indexrows.NewZerosLine(first, count, entrySize)})
}

func (d *dumpJSON) AbortedTxn(e *segment.AbortedTxn) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.AbortedLine
	}{"aborted-transaction", d.at, indexrows.NewAbortedLine(e)})
}

func (d *dumpJSON) Snapshot(s *dumptext.DumpSnapshot) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.SnapshotLine
	}{"producer-snapshot", d.at, indexrows.NewSnapshotLine(s.ProducerSnapshot, s.Offset)})
}

func (d *dumpJSON) Producer(number int, e *segment.ProducerEntry) {
	d.out.Line(&struct {
		Type string `json:"type"`
		place
		indexrows.ProducerLine
	}{"producer", d.at, indexrows.NewProducerLine(int64(number), e)})
}
