package reader

import (
	"context"
	"errors"
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/segment"
)

// ReadLog reads a source. Unreadable indexes and snapshots are returned and skipped. The error is an
// unreadable .log, or ctx's.
func ReadLog(inc *model.Inputs, ctx context.Context, src replica.Source, progress replica.Progress) (*replica.Log, []logdir.PathError, error) {
	return readLog(ctx, inc, src, replica.Options{Progress: progress, KeepBlocks: true})
}

// readLog is ReadLog with options beyond those that the inputs set.
func readLog(ctx context.Context, inc *model.Inputs, src replica.Source, opt replica.Options) (*replica.Log, []logdir.PathError, error) {
	var unread []logdir.PathError
	left := map[*logdir.File]bool{} // not compared
	l, err := readOnePass(ctx, inc.Options, src, opt)
	if failed, ok := errors.AsType[*segment.ReadError](err); ok && auxiliaryFile(src.Partition, failed.Path) != nil {
		for f := range auxiliaryFiles(src.Partition) { // files tend to fail together
			if f.Path == failed.Path {
				left[f], unread = true, append(unread, model.UnreadFile(failed))
			} else if err := TryOpen(f); err != nil {
				left[f], unread = true, append(unread, logdir.PathError{Path: f.Path, Err: err})
			}
		}
		opt.Progress, opt.Frames = nil, nil // only for the first pass
		l, err = readOnePass(ctx, inc.Options, withoutFiles(src, left), opt)
	}
	if err == nil {
		unread = append(unread, limitsReached(l)...)
		dropMissingFileAnomalies(l, left)
	}
	return l, unread, err
}

func readOnePass(ctx context.Context, o *model.Options, src replica.Source, opt replica.Options) (*replica.Log, error) {
	if o.FilesOnly {
		return replica.Glance(ctx, src)
	}
	return replica.Read(ctx, src, withChecks(o, opt))
}

// withChecks adds the checks that the run asks for to the options of one read.
func withChecks(o *model.Options, opt replica.Options) replica.Options {
	opt.Files, opt.Records, opt.Transactions, opt.NowMs = o.Files || o.Indexes, o.Records, o.Transactions || o.Hanging, o.NowMs
	opt.NoReadAhead, opt.DropProducers, opt.TrustPreallocation = noReadAhead(o), true, o.Quick
	return opt
}

// TryOpen returns the error, without a path, with which a file cannot be opened.
func TryOpen(f *logdir.File) error {
	r, err := f.Open()
	if err != nil {
		return segment.PlainCause(err)
	}
	return r.Close()
}

// auxiliaryFiles yields the indexes and producer snapshots of a directory's segments.
func auxiliaryFiles(p *logdir.Partition) func(func(*logdir.File) bool) {
	return func(yield func(*logdir.File) bool) {
		for _, s := range p.Segments {
			for _, f := range []*logdir.File{s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot} {
				if f != nil && !yield(f) {
					return
				}
			}
		}
	}
}

// auxiliaryFile finds an index or producer snapshot by its shown path, or returns nil.
func auxiliaryFile(p *logdir.Partition, path string) *logdir.File {
	for f := range auxiliaryFiles(p) {
		if f.Path == path {
			return f
		}
	}
	return nil
}

// withoutFiles is a source that lacks some of the files beside its .log.
func withoutFiles(src replica.Source, left map[*logdir.File]bool) replica.Source {
	p := *src.Partition
	p.Segments = nil
	copies := map[*logdir.Segment]*logdir.Segment{}
	for _, s := range src.Partition.Segments {
		n := *s
		for _, f := range []**logdir.File{&n.Index, &n.TimeIndex, &n.TxnIndex, &n.Snapshot} {
			if left[*f] {
				*f = nil
			}
		}
		if n.Log != nil || n.Index != nil || n.TimeIndex != nil || n.TxnIndex != nil || n.Snapshot != nil {
			p.Segments = append(p.Segments, &n)
		}
		copies[s] = &n
	}
	var segs []*logdir.Segment
	for _, s := range src.Segments {
		segs = append(segs, copies[s])
	}
	src.Partition, src.Segments = &p, segs
	return src
}

// dropMissingFileAnomalies keeps files that exist but could not be read from being reported as missing.
func dropMissingFileAnomalies(l *replica.Log, left map[*logdir.File]bool) {
	kinds := map[anomaly.Kind]logdir.Kind{
		anomaly.IndexMissing: logdir.KindIndex, anomaly.TimeIndexMissing: logdir.KindTimeIndex,
		anomaly.TxnIndexMismatch: logdir.KindTxnIndex, anomaly.TxnIndexBehind: logdir.KindTxnIndex,
	}
	type place struct {
		base int64
		kind logdir.Kind
	}
	there := map[place]bool{}
	for f := range l.Partition.AllFiles() {
		if f.Err != nil || left[f] {
			there[place{f.BaseOffset, f.Kind}] = true
		}
	}
	if len(there) == 0 {
		return
	}
	l.Anomalies.Kept = slices.DeleteFunc(l.Anomalies.Kept, func(a anomaly.Anomaly) bool {
		kind, ok := kinds[a.Kind]
		if !ok || !there[place{l.Segments[a.Segment].BaseOffset, kind}] {
			return false
		}
		l.Anomalies.Counts[a.Kind]--
		return true
	})
}
