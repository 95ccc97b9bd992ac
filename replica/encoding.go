package replica

import (
	"cmp"
	"errors"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
)

// This file translates between this package's types and those of the bundle format.

func (s *Source) segmentNames() []string {
	names := make([]string, len(s.Segments))
	for i, seg := range s.Segments {
		names[i] = seg.Log.Name
	}
	return names
}

func (l *Log) describe(w *bundle.Writer) *bundle.Log {
	t := l.Txns
	out := &bundle.Log{
		State: string(l.State), Segments: l.segmentNames(), Swapped: l.Swapped,
		End: l.LogEndOffset, FirstBatch: [2]int64{l.first.Base, l.first.Last}, StepBack: l.stepBack, Sparse: l.Sparse, Legacy: l.HasLegacy,
		Batches: l.Batches, Records: l.Records, Bytes: l.Bytes, BytesVerified: l.BytesVerified, SegmentTimes: l.segmentTimes,
		AnomalyCounts: map[string]int{}, Unread: l.describeUnread(), NextProducerID: l.NextProducerID,
		Transactions: bundle.Transactions{
			Committed: t.Committed, Aborted: t.Aborted, AbortedByIndex: t.AbortedByIndex, Doubtful: t.Doubtful, MarkerOnly: t.MarkerOnly,
			Spanned: t.Spanned, Regressed: t.Regressed, Unknown: t.Unknown, Gaps: t.Gaps, Overflow: t.Overflow,
			FirstUnknown: t.FirstUnknown, Unreplicated: t.FirstUnreplicated, NewestMarkerMs: t.NewestMarkerMs, EndMs: t.EndMs,
			Open: saveTransactions(w, t.Open), Recent: saveTransactions(w, l.recent), RecentFrom: l.recentFrom,
			CarriedOver: saveTransactions(w, t.CarriedOver),
		},
	}
	for _, r := range l.Lineage {
		out.Epochs = append(out.Epochs, bundle.EpochRange{Epoch: r.Epoch, From: r.From, To: r.To, StartedMs: l.EpochStarted[r.Epoch]})
	}
	for _, r := range l.ShortRuns {
		out.ShortRuns = append(out.ShortRuns, bundle.ShortRun{Base: r.Base, End: r.End, Batches: r.Batches, Before: r.Before, After: r.After})
	}
	for _, a := range l.Anomalies.Kept {
		x := bundle.Anomaly{Kind: string(a.Kind), Segment: a.Segment, Position: a.Position, Length: a.Length, From: a.From, To: a.To, Epoch: a.Epoch,
			Want: a.Want, Got: a.Got, Detail: a.Detail}
		if a.File != nil {
			x.File = a.File.Name
		}
		out.Anomalies = append(out.Anomalies, x)
	}
	for kind, n := range l.Anomalies.Counts {
		out.AnomalyCounts[string(kind)] = n
	}
	return out
}

var errInconsistent = bundle.Malformed(errors.New("the bundle's description of a log is inconsistent"))

// takeFacts fills in the log from its description in a bundle. It is the reverse of describe.
func (l *Log) takeFacts(x *bundle.Log) (err error) {
	if len(l.Segments) == 0 && x.Batches+int64(len(x.Epochs)) != 0 || x.Batches < 0 {
		return errInconsistent
	}
	l.LogEndOffset, l.first, l.stepBack, l.Ascending = x.End, block.Block{Base: x.FirstBatch[0], Last: x.FirstBatch[1]}, x.StepBack, x.StepBack == 0
	l.Sparse, l.HasLegacy, l.segmentTimes, l.MaxTimestamp = x.Sparse, x.Legacy, x.SegmentTimes, slices.Max(append([]int64{-1}, x.SegmentTimes...))
	l.Batches, l.Records, l.Bytes, l.BytesVerified = x.Batches, x.Records, x.Bytes, x.BytesVerified
	l.noteProducer(x.NextProducerID - 1)
	l.EpochStarted = map[int32]int64{}
	for _, r := range x.Epochs {
		l.Lineage, l.EpochStarted[r.Epoch] = append(l.Lineage, epoch.Range{Epoch: r.Epoch, From: r.From, To: r.To}), r.StartedMs
	}
	for _, r := range x.ShortRuns {
		for b, err := range l.Blocks(r.Base, r.Base+1) {
			if err != nil {
				return err
			}
			l.ShortRuns = append(l.ShortRuns, Run{Block: b, Batches: r.Batches, End: r.End, Before: r.Before, After: r.After})
			break
		}
	}
	if err := cmp.Or(l.takeAnomalies(x), l.takeUnread(x.Unread)); err != nil {
		return err
	}
	t := &x.Transactions
	l.collected.transactional = t.Committed+t.Aborted+t.MarkerOnly > 0 || t.Open != 0
	if l.recentFrom = t.RecentFrom; !l.opt.Transactions {
		return nil
	}
	l.Txns = &transactions.Tally{Committed: t.Committed, Aborted: t.Aborted, AbortedByIndex: t.AbortedByIndex, Doubtful: t.Doubtful, MarkerOnly: t.MarkerOnly,
		Spanned: t.Spanned, Regressed: t.Regressed, Unknown: t.Unknown, Gaps: t.Gaps, Overflow: t.Overflow,
		FirstUnknown: t.FirstUnknown, FirstUnreplicated: t.Unreplicated, NewestMarkerMs: t.NewestMarkerMs, EndMs: t.EndMs}
	in := l.Partition.Collected.LogDir.Bundle
	if l.Txns.Open, err = l.loadTransactions(in, t.Open); err != nil {
		return err
	}
	l.Txns.CarriedOver, err = l.loadTransactions(in, t.CarriedOver)
	return err
}

func (l *Log) takeAnomalies(x *bundle.Log) error {
	if len(x.Anomalies) == 0 {
		return nil
	}
	files := map[string]*logdir.File{}
	for f := range l.Partition.AllFiles() {
		files[f.Name] = f
	}
	for _, a := range x.Anomalies {
		if a.Segment < 0 || a.Segment >= len(l.Segments) || a.File != "" && files[a.File] == nil {
			return errInconsistent
		}
		// A bundle has the results of all checks. Keep only those that the options ask for.
		kind := anomaly.Kind(a.Kind)
		besideLog := a.File != "" || kind == anomaly.IndexMissing || kind == anomaly.TimeIndexMissing || kind == anomaly.TxnIndexMismatch || kind == anomaly.TxnIndexBehind || kind == anomaly.TxnDataWithoutMarker
		if (l.opt.Files || !besideLog) && (l.opt.NowMs > 0 || kind != anomaly.FutureTimestamp) {
			l.Anomalies.Add(anomaly.Anomaly{Kind: kind, Segment: a.Segment, File: files[a.File], Position: a.Position, Length: a.Length, From: a.From, To: a.To,
				Epoch: a.Epoch, Want: a.Want, Got: a.Got, Detail: a.Detail})
		}
	}
	for kind, kept := range l.Anomalies.Counts {
		l.Anomalies.Counts[kind] = max(kept, x.AnomalyCounts[string(kind)])
	}
	return nil
}

var flawFlags = [...]struct {
	flaw block.Flaw
	flag int64
}{{block.BadCRC, bundle.BadCRC}, {block.Unreadable, bundle.Unreadable}, {block.SuspectBase, bundle.SuspectBase}, {block.SuspectEpoch, bundle.SuspectEpoch}, {block.Misplaced, bundle.Misplaced}}

// batchRow converts a block to its row in a bundle. The caller sets the position, as it does after blockOf.
func (l *Log) batchRow(b *block.Block) bundle.Batch {
	row := bundle.Batch{Base: b.Base, LastDelta: b.Last - b.Base, Epoch: int64(b.Epoch), CRC: int64(b.CRC), Length: b.Length,
		Magic: int64(b.Magic), Attributes: int64(b.Attributes), Flags: flag(b.Legacy, bundle.Legacy), RecordCount: int64(b.Records), MaxTimestampMs: b.MaxTimestamp,
		ProducerID: b.ProducerID, ProducerEpoch: int64(b.ProducerEpoch), BaseSequence: int64(b.BaseSequence),
		BaseError: b.WrittenBase - b.Base, EpochError: int64(b.WrittenEpoch) - int64(b.Epoch), SpanError: b.WrittenSpan() - (b.Next() - b.Base),
		SegmentBase: l.Segments[b.Segment].BaseOffset}
	for _, f := range flawFlags {
		row.Flags |= flag(b.Flaws&f.flaw != 0, f.flag)
	}
	if b.Flaws&block.Unreadable != 0 && !b.Astray() { // the supposed header may be record content, which a bundle must not leak
		row.RecordCount, row.MaxTimestampMs, row.ProducerID, row.ProducerEpoch, row.BaseSequence = -1, -1, -1, -1, -1
		row.Attributes, row.BaseError, row.EpochError, row.SpanError = 0, 0, 0, 0
	}
	return row
}

func (l *Log) blockOf(row *bundle.Batch) block.Block {
	b := block.Block{Base: row.Base, Last: row.Base + row.LastDelta, Epoch: int32(row.Epoch), CRC: uint32(row.CRC), Length: row.Length,
		Magic: int8(row.Magic), Attributes: batch.Attributes(row.Attributes), Legacy: row.Flags&bundle.Legacy != 0, Records: int32(row.RecordCount),
		MaxTimestamp: row.MaxTimestampMs, ProducerID: row.ProducerID, ProducerEpoch: int16(row.ProducerEpoch), BaseSequence: int32(row.BaseSequence),
		WrittenBase: row.Base + row.BaseError, WrittenEpoch: int32(row.Epoch + row.EpochError), Segment: l.segmentOf(row.SegmentBase)}
	block.SetWrittenSpan(&b, row.LastDelta+1+row.SpanError)
	b.Codec = b.Attributes.Codec()
	for _, f := range flawFlags {
		if row.Flags&f.flag != 0 {
			b.Flaws |= f.flaw
		}
	}
	return b
}

func (l *Log) segmentOf(offset int64) int {
	return max(sort.Search(len(l.Segments), func(i int) bool { return l.Segments[i].BaseOffset > offset })-1, 0)
}

var transactionStates = []transactions.State{transactions.Open, transactions.Committed, transactions.Aborted}

// transactionFlags returns the boolean fields of a transaction, in the order of their bits in a bundle.
func transactionFlags(t *transactions.Transaction) [6]*bool {
	return [...]*bool{&t.FromSnapshot, &t.AppendTime, &t.Damaged, &t.Gap, &t.FromIndex, &t.Mixed}
}

func saveTransactions(w *bundle.Writer, list []transactions.Transaction) bundle.Ref {
	if len(list) == 0 {
		return 0
	}
	rows := make([]bundle.Transaction, len(list))
	for i, t := range list {
		rows[i] = bundle.Transaction{ProducerID: t.ProducerID, ProducerEpoch: int64(t.ProducerEpoch), FirstEpoch: int64(t.FirstEpoch), MarkerEpoch: int64(t.MarkerEpoch),
			State: int64(slices.Index(transactionStates, t.State)), First: t.First, Last: t.Last, Marker: t.Marker,
			CoordinatorEpoch: int64(t.CoordinatorEpoch), CoordinatorBefore: int64(t.CoordinatorBefore),
			FirstMs: t.FirstMs, LastMs: t.LastMs, MarkerMs: t.MarkerMs, BeforeMs: t.BeforeMs, AfterMs: t.AfterMs,
			Batches: t.Batches, Records: t.Records, Emptied: t.Emptied, DoubtTo: t.DoubtTo, GapTo: t.GapTo, Segment: int64(t.Segment), Position: t.Position}
		for bit, set := range transactionFlags(&t) {
			rows[i].Flags |= flag(*set, 1<<bit)
		}
	}
	return w.Add("transactions", bundle.EncodeTable(rows))
}

func (l *Log) loadTransactions(in *bundle.Bundle, ref bundle.Ref) (list []transactions.Transaction, err error) {
	rows, _, err := bundle.ReadTable[bundle.Transaction](in, ref)
	list = slices.Grow(list, len(rows))
	for _, r := range rows {
		if in != l.Partition.Collected.LogDir.Bundle && r.Segment >= 0 { // retention may have deleted segments in between
			r.Segment = int64(l.segmentOf(r.First))
			if r.First < 0 {
				r.Segment = int64(l.segmentOf(r.Marker))
			}
		}
		if r.State < 0 || r.State >= int64(len(transactionStates)) || r.Segment < -1 || r.Segment >= int64(len(l.Segments)) {
			return nil, errInconsistent
		}
		t := transactions.Transaction{ProducerID: r.ProducerID, ProducerEpoch: int16(r.ProducerEpoch), FirstEpoch: int16(r.FirstEpoch), MarkerEpoch: int16(r.MarkerEpoch),
			State: transactionStates[r.State], First: r.First, Last: r.Last, Marker: r.Marker,
			CoordinatorEpoch: int32(r.CoordinatorEpoch), CoordinatorBefore: int32(r.CoordinatorBefore),
			FirstMs: r.FirstMs, LastMs: r.LastMs, MarkerMs: r.MarkerMs, BeforeMs: r.BeforeMs, AfterMs: r.AfterMs,
			Batches: r.Batches, Records: r.Records, Emptied: r.Emptied, DoubtTo: r.DoubtTo, GapTo: r.GapTo, Segment: int(r.Segment), Position: r.Position}
		for bit, set := range transactionFlags(&t) {
			*set = r.Flags&(1<<bit) != 0
		}
		list = append(list, t)
	}
	return list, err
}
