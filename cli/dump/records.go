package dump

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/internal/exit"
	"kafsck/records/dumprecord"
	"kafsck/records/search"
	"kafsck/report/dumptext"
	"kafsck/segment"
)

// records prints the wanted records of a batch, or of a message of format 0 or 1.
func (l *logDump) records(ctx context.Context, p *search.Part) {
	if l.search != nil {
		l.matches(ctx, p)
		return
	}
	for r, err := range segment.StoredRecords(p.Frame, l.decompressor) {
		if err != nil {
			l.undecoded(err)
			return
		}
		if l.stopped(ctx) {
			return
		}
		l.file.CountUnjudged(r, &l.caveats)
		if l.Offsets.Contains(r.Offset) && l.Times.Contains(r.Timestamp) {
			l.record(ctx, r)
		}
	}
}

// matches prints the records that the search has found in a frame.
func (l *logDump) matches(ctx context.Context, p *search.Part) {
	l.countSearched(p)
	if l.window.skipsAll(len(p.Hits)) {
		return
	}
	for _, r := range p.Matches() {
		if l.stopped(ctx) || l.window.IsFull() {
			return
		}
		if l.window.Takes() {
			l.record(ctx, r)
		}
	}
	if p.Err != nil {
		l.undecoded(p.Err)
	}
}

func (l *logDump) countSearched(p *search.Part) {
	l.searched += p.Searched
	if l.where != nil {
		l.where.doubts.Untested.Merge(p.Untested)
	}
	l.caveats.Add(p.Caveats)
}

// countUnjudged counts the records of a frame that lack what a filter tests. It is for a frame whose records are not printed, so
// it decodes them only if the header gives a reason.
func (l *logDump) countUnjudged(f *segment.Frame) {
	log := l.file.Log
	if l.where != nil && l.where.comparesBatchTime && !log.Times.Given {
		log.Times = between(math.MinInt64, math.MaxInt64).Range
	}
	header := &f.Batch.Header
	if f.Kind == segment.Legacy {
		header = &batch.Header{PartitionLeaderEpoch: -1, MaxTimestamp: f.Legacy.Timestamp}
	}
	if !log.CannotJudge(header) || !l.Positions.Overlaps(f.Pos, f.End()-1) {
		return
	}
	for r, err := range segment.StoredRecords(f, l.decompressor) {
		if err == nil {
			log.CountUnjudged(r, &l.caveats)
		}
	}
}

// record prints and counts a record.
func (l *logDump) record(ctx context.Context, r *segment.Record) {
	rec := &l.decoded
	*rec = l.file.Decode(r, false, l.IsForPeople(l.App))
	if !l.App.JSON { // each field of dump's JSON is a name in --where, which does not know all these facts
		rec.Mark(l.marker.FactsOf(ctx, r, l.file))
	} else if l.where.needsTransactions() {
		rec.Visibility.Transaction = l.file.TransactionState(rec, r)
	}
	l.where.Shown(r.Key)
	l.printDeferredBatch()
	s := &l.sum
	s.Shown++
	if rec.BadCRC && rec.Frame.Damage == nil {
		l.Fail(exit.Findings) // The wrapper is intact, so this damage has not been counted yet.
	}
	switch {
	case rec.Why == "":
	case rec.Unknown:
		s.Unknown++
		l.failIfStrict(rec.Offset, rec.Why)
	default:
		s.Undecoded++
		l.Fail(exit.Findings)
		l.failIfStrict(rec.Offset, rec.Why)
	}
	if failure := l.schemas.attach(l.t.owner.partition, rec); failure != "" {
		l.failIfStrict(rec.Offset, failure)
	}
	l.out.Record(rec)
}

// markedFile describes a file, and prepares the marks of its records. The files of one listing or one directory share what
// those read.
func (d *Dumper) markedFile(ctx context.Context, t *target) *LogFile {
	f := &LogFile{File: d.searchFile(t, d.schemas), Dir: t.owner.dir, listing: cmp.Or(t.listing, d.listing), target: t}
	var dirs []string
	if f.listing == nil && f.Dir != nil {
		dirs = []string{f.Dir.HostPath}
	}
	if d.marker == nil || !slices.Equal(d.marker.inputs.fileDirs, dirs) {
		d.closeMarker()
		d.marker = NewMarker(&Inputs{App: d.App, Options: d.Options, Failed: d.failed, fileDirs: dirs}, d.where)
	}
	d.marker.Serve(ctx, f)
	d.lostOwners.restrict(f)
	return f
}

func (d *Dumper) closeMarker() {
	if d.marker != nil {
		d.marker.Close()
		d.marker.inputs.Close()
		d.marker = nil
	}
}

// failIfStrict reports a record that could not be decoded and sets the exit code, if --strict was
// given.
func (l *logDump) failIfStrict(offset int64, why string) {
	if l.Strict {
		l.Complain("%s: offset %d: %s", l.t.path, offset, why)
		l.Fail(exit.Findings)
	}
}

// decodeRecord decodes a record of a log of the given kind, if Kafka wrote it for itself.
func decodeRecord(rec *dumptext.DumpRecord, kind Kind) {
	dumprecord.Decode(rec, kind == kindMetadata, topicDecoders[kind])
}

// undecoded reports records that are not shown, because of damage or a limit of kafsck.
func (l *logDump) undecoded(err error) {
	l.printDeferredBatch()
	limit := errors.Is(err, batch.ErrTooLarge)
	if c := l.t.coverage; c != nil && !limit {
		c.undecodable = true
	}
	if limit {
		l.Fail(exit.Incomplete)
	} else {
		l.Fail(exit.Findings)
	}
	l.out.Undecoded(err.Error(), limit)
}
