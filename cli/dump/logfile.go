package dump

import (
	"slices"

	"kafsck/cli/input"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/replica"
	"kafsck/report/dumptext"
)

// LogFile is a file of record batches.
type LogFile struct {
	*search.File
	Heading *dumptext.DumpFile
	Dir     *logdir.Partition // nil if unknown
	// Evidence names the earlier evidence of an incident that has the file. It is "" for any other input.
	Evidence string

	listing *logdir.Case // nil for a file that was named by itself
	target  *target
}

func (in *Inputs) logFile(t *target, listing *logdir.Case, schemas *Schemas) LogFile {
	return LogFile{File: in.searchFile(t, schemas), Heading: t.heading(t.file.Size), Dir: t.owner.dir, listing: listing, target: t}
}

// CaseOf returns the inputs that have the log of a file, or nil if there are none. For the files that were named by
// themselves, those are the partition directories that they lie in.
func (in *Inputs) CaseOf(f *LogFile) *logdir.Case {
	if f.listing != nil || f.Dir == nil {
		return f.listing
	}
	if in.aroundFiles == nil {
		// The search has reported what it could not read, and the rest of these directories is no input.
		in.aroundFiles, _ = logdir.Discover(in.fileDirs, input.DiscoveryOptions(in.App, in.Input.Brokers))
		in.open = append(in.open, in.aroundFiles)
	}
	return in.aroundFiles
}

// BelongsTo reports whether the file has records of a log from CaseOf.
func (f *LogFile) BelongsTo(l *replica.Log) bool {
	if kept := f.target.keptOf; kept != nil {
		return kept.Partition == l.Partition && kept.State == l.State && kept.LogStartOffset == l.LogStartOffset
	}
	isFile := func(s *logdir.Segment) bool { return s.Log.Name == f.Content.Name }
	return l.Partition.HostPath == f.Dir.HostPath && slices.ContainsFunc(logdir.SegmentsAt(l.Segments, f.Content.BaseOffset), isFile)
}

func (f *LogFile) isOfMetadata() bool { return f.Dir != nil && f.Dir == f.Dir.LogDir.Metadata }
