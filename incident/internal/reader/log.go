package reader

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"kafsck/incident/internal/model"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

const (
	// maxRereads bounds the passes over a log whose index files fail one after the
	// other in the middle; after that none of them is compared.
	maxRereads = 4
	// MaxFragmentErrors bounds the files named that could not be read in one directory.
	MaxFragmentErrors = 16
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
	passes := 0
	for {
		l, err := readOnePass(ctx, inc.Options, src, opt)
		opt.Progress, opt.Frames = nil, nil // only for the first pass
		failed, isRead := errors.AsType[*segment.ReadError](err)
		var f *logdir.File
		if isRead {
			f = auxiliaryFile(src.Partition, failed.Path)
		}
		if f == nil || left[f] {
			if err == nil {
				unread = append(unread, limitsReached(l)...)
				dropMissingFileAnomalies(l, left)
			}
			return l, unread, err
		}
		left[f] = true
		unread = append(unread, model.UnreadFile(failed))
		passes++
		given := 0
		for other := range auxiliaryFiles(src.Partition) {
			switch {
			case left[other]:
			case passes > maxRereads:
				left[other] = true
				given++
			case passes == 1: // files of one kind tend to fail together
				if err := tryOpen(other); err != nil {
					left[other] = true
					unread = append(unread, logdir.PathError{Path: other.Path, Err: err})
				}
			}
		}
		if given > 0 {
			unread = append(unread, logdir.PathError{Path: src.Partition.Dir, Err: fmt.Errorf("%d more index or snapshot files were skipped after these errors", given)})
		}
		src = withoutFiles(src, left)
	}
}

func readOnePass(ctx context.Context, o *model.Options, src replica.Source, opt replica.Options) (*replica.Log, error) {
	if o.FilesOnly {
		return replica.Glance(ctx, src)
	}
	return replica.Read(ctx, src, withChecks(o, opt))
}

// withChecks adds the checks that the run asks for to the options of one read.
func withChecks(o *model.Options, opt replica.Options) replica.Options {
	opt.Files, opt.Records, opt.Transactions, opt.NowMs = o.Files, o.Records, o.Transactions, o.NowMs
	opt.NoReadAhead, opt.DropProducers, opt.TrustPreallocation = noReadAhead(o), true, o.Quick
	return opt
}

func tryOpen(f *logdir.File) error {
	r, err := f.Open()
	if err != nil {
		if pe, ok := errors.AsType[*fs.PathError](err); ok {
			return fmt.Errorf("%s: %w", pe.Op, pe.Err)
		}
		return err
	}
	return r.Close()
}

// auxiliaryFiles yields the files of a directory's segments that are no .log.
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

// auxiliaryFile finds the file with a shown path among those that are no .log, nil if
// there is none.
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
	p.Segments = make([]*logdir.Segment, 0, len(src.Partition.Segments))
	copies := map[*logdir.Segment]*logdir.Segment{}
	for _, s := range src.Partition.Segments {
		n := *s
		for _, f := range []**logdir.File{&n.Index, &n.TimeIndex, &n.TxnIndex, &n.Snapshot} {
			if *f != nil && left[*f] {
				*f = nil
			}
		}
		if n.Log != nil || n.Index != nil || n.TimeIndex != nil || n.TxnIndex != nil || n.Snapshot != nil {
			p.Segments = append(p.Segments, &n)
		}
		copies[s] = &n
	}
	segs := make([]*logdir.Segment, 0, len(src.Segments))
	for _, s := range src.Segments {
		segs = append(segs, copies[s])
	}
	src.Partition, src.Segments = &p, segs
	return src
}

// dropMissingFileAnomalies keeps files that exist but could not be read from being reported as missing.
func dropMissingFileAnomalies(l *replica.Log, left map[*logdir.File]bool) {
	kinds := map[replica.AnomalyKind]logdir.Kind{
		replica.IndexMissing: logdir.KindIndex, replica.TimeIndexMissing: logdir.KindTimeIndex,
		replica.TxnIndexMismatch: logdir.KindTxnIndex, replica.TxnIndexBehind: logdir.KindTxnIndex,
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
	l.Anomalies.Kept = slices.DeleteFunc(l.Anomalies.Kept, func(a replica.Anomaly) bool {
		kind, ok := kinds[a.Kind]
		if !ok || !there[place{l.Segments[a.Segment].BaseOffset, kind}] {
			return false
		}
		l.Anomalies.Counts[a.Kind]--
		return true
	})
}
