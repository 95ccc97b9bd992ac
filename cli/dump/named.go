package dump

import (
	"context"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/archive"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// This file finds the log of a file that was named by itself. That is the log of its partition directory if a broker would
// load the file there. Otherwise it is the file, with the named ones that it continues or that continue it.

// looseHolder returns nil if the log of the file cannot be read.
func (m *Marker) looseHolder(ctx context.Context, file *LogFile) *holder {
	dir := m.looseDirOf(file)
	if m.loose[dir] != nil {
		return m.loose[dir]
	}
	source := replica.Source{Partition: dir, State: replica.Live, Segments: lists.Filter(dir.Segments, func(s *logdir.Segment) bool { return s.Log != nil })}
	log, err := replica.Read(ctx, source, replica.Options{Transactions: true})
	if err != nil {
		if ctx.Err() == nil {
			m.inputs.Failed(file.At.File, err)
		}
		return nil
	}
	m.looseLogs = append(m.looseLogs, log)
	m.loose[dir] = &holder{isLoose: true, name: file.At.File, lookup: visibility.NewLookup(log, visibility.Served{}, nil, log.Sparse), stable: stableFrom(0, log)}
	return m.loose[dir]
}

// looseDirOf returns the log that the named files form with one of them.
func (m *Marker) looseDirOf(file *LogFile) *logdir.Partition {
	in := m.inputs
	if host, err := archive.RealPath(absolute(file.At.File)); err == nil && !input.IsPipe(file.At.File) {
		if in.namedFiles == nil {
			opt := input.DiscoveryOptions(in.App, nil)
			opt.DeletedSegments = true
			in.namedFiles, _ = logdir.Discover(lists.Without(in.Named, input.IsPipe), opt) // The search reports what it cannot read.
			in.around = append(in.around, in.namedFiles)
		}
		isFile := func(s *logdir.Segment) bool { return s.Log != nil && s.Log.Name == file.Content.Name }
		for _, dir := range input.AllPartitions(in.namedFiles) {
			if dir.HostPath == filepath.Dir(host) && slices.ContainsFunc(dir.Segments, isFile) {
				return dir
			}
		}
	}
	segment := &logdir.Segment{BaseOffset: max(file.BaseOffset, 0), Log: file.Content}
	return &logdir.Partition{LogDir: &logdir.LogDir{Bare: true, Partial: true}, Partition: -1, Dir: file.At.File, Segments: []*logdir.Segment{segment}, NamedFiles: true}
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

// Around answers for export what dump and grep conclude from the partition directory around a named segment.
type Around struct {
	marker *Marker
	file   *LogFile
}

// FindAround returns nil unless a log is named segments that a broker would load in their directory. The caller closes it.
func FindAround(ctx context.Context, a *console.App, log *replica.Log, brokers input.BrokerFlag) *Around {
	dir := log.Partition
	if !dir.NamedFiles || dir.HostPath == "" || len(log.Segments) == 0 {
		return nil
	}
	opt := &Options{Selectors: Selectors{Committed: true}, Input: input.Options{Brokers: brokers}}
	// The directory is no input, so what cannot be read there only leaves an outcome unknown.
	in := &Inputs{App: a, Options: opt, Failed: func(string, error) {}}
	x := &Around{marker: NewMarker(in, nil)}
	for _, s := range log.Segments {
		t := in.file(filepath.Join(dir.HostPath, s.Log.Name))
		if t == nil || t.owner.dir == nil {
			x.Close()
			return nil
		}
		in.fileDirs = []string{t.owner.dir.HostPath}
		x.file = new(in.logFile(t, nil, nil))
		x.marker.enter(x.file)
		if h := x.marker.holderInDirectory(ctx, x.file); h == nil || h.isSetAside {
			x.Close()
			return nil
		}
	}
	return x
}

// Stable returns the stable offsets of the directory's log.
func (x *Around) Stable(ctx context.Context) Stable { return x.marker.holderOf(ctx, x.file).stable }

// StateOf returns the outcome of a record's transaction in the directory's log.
func (x *Around) StateOf(ctx context.Context, r *segment.Record) visibility.TransactionState {
	return x.marker.FactsOf(ctx, r, x.file).Transaction
}

// Close closes the files of the directory. x may be nil.
func (x *Around) Close() {
	if x != nil {
		x.marker.Close()
		x.marker.inputs.Close()
	}
}
