package inspect

import (
	"context"
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// CheckUnreadable checks the readable segments of every log in which some cannot be opened.
func CheckUnreadable(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	var done []*logdir.Partition
	for _, c := range p.Copies {
		if dir := p.DirOf(c); c.Err != nil && ctx.Err() == nil && dir != nil && c.State == replica.State(dir.State.String()) && !slices.Contains(done, dir) {
			done = append(done, dir)
			checkFragments(inc, ctx, p, c, dir)
		}
	}
}

// fragmentCodes are the findings that depend on one segment only, and so hold for an incomplete log.
var fragmentCodes = map[finding.Code]bool{
	finding.BatchCRCMismatch: true, finding.BatchMagicUnknown: true, finding.LogBytesUnreadable: true, finding.LogBytesZeroed: true, finding.EmbeddedBatch: true,
	finding.DuplicateOffsets: true, finding.BatchBelowSegment: true,
	finding.InnerRecordInvalid: true, finding.BatchCodecUnknown: true, finding.LZ4HeaderChecksumWrong: true, finding.LZ4LegacyChecksum: true,
	finding.MaxTimestampMismatch: true, finding.RecordsNotDecoded: true,
	finding.IndexMisaligned: true, finding.IndexOutOfOrder: true, finding.TimeIndexOutOfOrder: true, finding.IndexPointsNowhere: true,
	finding.IndexWrongOffset: true, finding.TimeIndexWrong: true, finding.IndexMissing: true, finding.TimeIndexMissing: true,
	finding.TxnIndexMalformed: true, finding.ProducerSnapshotCorrupt: true,
}

// checkFragments checks what can be read of a directory whose log is incomplete. The
// copy itself stays unread: nothing is compared with it.
func checkFragments(inc *model.Inputs, ctx context.Context, p *model.Partition, c *model.Copy, dir *logdir.Partition) {
	// Compacted suppresses findings about gaps.
	s := check.Subject{Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker.Name, Compacted: true}
	if dir.State == logdir.Live || dir.State == logdir.Future {
		p.Findings = append(p.Findings, check.Names(dir, s, kraftBroker(dir.LogDir))...)
	}
	runs, failed := fragments(dir)
	p.Errors = append(p.Errors, lists.Head(failed, maxUnopened)...)
	if more := len(failed) - maxUnopened; more > 0 {
		p.Errors = append(p.Errors, logdir.PathError{Path: c.Dir, Err: fmt.Errorf("%d more files could not be read", more)})
	}
	for _, segs := range runs {
		part := *dir
		part.Segments = nil
		for _, x := range dir.Segments {
			if x.BaseOffset >= segs[0].BaseOffset && x.BaseOffset <= lists.Last(segs).BaseOffset {
				part.Segments = append(part.Segments, x)
			}
		}
		l, unread, err := reader.ReadLog(inc, ctx, replica.Source{Partition: &part, State: replica.State(dir.State.String()), Segments: segs}, nil)
		if p.Errors = append(p.Errors, unread...); err != nil {
			continue // the copy is already reported as unread
		}
		c.Fragments.Segments += len(l.Segments)
		c.Fragments.Batches += l.Batches
		c.Fragments.Bytes += l.Bytes
		c.Fragments.BytesVerified += l.BytesVerified
		err = check.ExplainChecksums(ctx, l)
		l.Release()
		if err != nil {
			continue // the copy is already reported as unread
		}
		for _, f := range check.Log(l, s) {
			if fragmentCodes[f.Code] {
				p.Findings = append(p.Findings, f)
			}
		}
	}
}

// maxUnopened bounds how many files of one directory are named because they cannot be opened.
const maxUnopened = 16

// fragments returns the runs of ordinary segments between those that cannot be opened.
func fragments(p *logdir.Partition) (out [][]*logdir.Segment, failed []logdir.PathError) {
	odd := p.OddLogs()
	last := int64(-1)
	for _, s := range p.Segments {
		if !s.HasCurrentLog() {
			continue
		}
		if err := reader.TryOpen(s.Log); err != nil {
			odd, failed = append(odd, s.Log), append(failed, logdir.PathError{Path: s.Log.Path, Err: err})
			continue
		}
		apart := slices.ContainsFunc(odd, func(f *logdir.File) bool { return f.BaseOffset > last && f.BaseOffset < s.BaseOffset })
		if n := len(out); n > 0 && !apart {
			out[n-1] = append(out[n-1], s)
		} else {
			out = append(out, []*logdir.Segment{s})
		}
		last = s.BaseOffset
	}
	return out, failed
}
