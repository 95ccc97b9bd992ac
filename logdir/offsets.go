package logdir

import (
	"math"
	"slices"

	"kafsck/format/checkpoint"
)

// Bounds says what is known about an offset of a log. It has reached Proved, and cannot be above Possible.
type Bounds struct{ Proved, Possible int64 }

// Unbounded is the Possible of an offset that no file limits.
const Unbounded = math.MaxInt64

// Offset is what one of the four offset checkpoints shows about one log. Both bounds are its line. Without one, Proved is 0,
// and the method that returns the Offset says what that means.
type Offset struct {
	Bounds
	// File is nil if the checkpoint is missing, or could not be read.
	File *File

	source source
}

type source uint8

const (
	lost     source = iota // the file is missing, or its damage may have taken the line
	unlisted               // the file is as Kafka writes it, and has no line for the log
	rejected               // Kafka rejects the file, but the line is intact
	accepted
)

// IsListed reports whether the log has a line. That is evidence even if Kafka rejects the file.
func (o Offset) IsListed() bool { return o.source >= rejected }

// IsLost reports whether the log may have had a line that went with the file, or with its damage.
func (o Offset) IsLost() bool { return o.source == lost }

// IsLeftOut reports whether Kafka has written the file without a line for the log. It creates the files without any text.
func (o Offset) IsLeftOut() bool { return o.source == unlisted && o.File.Size > 0 }

// Is reports whether the log has a line with this value.
func (o Offset) Is(offset int64) bool { return o.IsListed() && o.Proved == offset }

// Loaded returns the line that a start of the broker reads. Predictions need this one, and no bound.
func (o Offset) Loaded() (offset int64, ok bool) {
	if o.source != accepted {
		return 0, false
	}
	return o.Proved, true
}

// Cleaner says how far the log's own cleaner has come. Kafka creates the file empty, and lists a log once it has cleaned it.
// So Possible is 0 for a log that is not listed, and Unbounded if the file is lost.
func (p *Partition) Cleaner() Offset {
	o := p.LogDir.CleanerOffsets.offsetOf(p)
	if o.source == unlisted {
		o.Possible = 0
	}
	return o
}

// HighWatermark is the checkpointed one. Kafka lists every log, so without a line Possible is Unbounded, and a start assumes 0.
func (p *Partition) HighWatermark() Offset { return p.LogDir.HighWatermarks.offsetOf(p) }

// RecoveryPoint says how far the log was flushed. Without a line, Possible is Unbounded, and a start recovers every segment.
func (p *Partition) RecoveryPoint() Offset { return p.LogDir.RecoveryPoints.offsetOf(p) }

// LogStartLine is the checkpointed log start. Kafka lists only a log that is tiered, or starts within a segment, and a start
// without a line serves the first segment. A line can lag behind a deletion, so Possible limits only what was checkpointed.
func (p *Partition) LogStartLine() Offset {
	o := p.LogDir.LogStarts.offsetOf(p)
	if o.source == unlisted {
		o.Possible = 0
	}
	return o
}

// LogStart bounds the log start by the small files alone, for a caller that reads no batch. A deletion cuts
// leader-epoch-checkpoint first, but a lost one begins late too, and that of a tiered log early.
func (p *Partition) LogStart() (start Bounds) {
	first := slices.IndexFunc(p.Segments, (*Segment).HasCurrentLog)
	if first < 0 {
		return Bounds{Possible: Unbounded}
	}
	start.Possible = max(p.Segments[first].BaseOffset, p.LogStartLine().Proved)
	if p.Epochs != nil && len(p.Epochs.Entries) > 0 {
		entry := p.Epochs.Entries[0].StartOffset
		start = Bounds{min(start.Possible, entry), max(start.Possible, entry)}
	}
	isSwapping := slices.ContainsFunc(p.Segments, func(s *Segment) bool { return s.Suffix == Swap })
	if p.State != Live || p.Collected != nil || isSwapping { // the listing does not show which segments a broker would load
		start.Possible = Unbounded
	}
	return start
}

// Named stands for the directory of a partition, whether or not d has one. It only serves to look up the lines of that name.
func (d *LogDir) Named(topic string, number int32) *Partition {
	return &Partition{LogDir: d, Topic: topic, Partition: number}
}

// ListsLogs reports whether Kafka reads any line from a checkpoint. The receiver may be nil.
func (f *CheckpointFile) ListsLogs() bool {
	return f != nil && f.Malformed == nil && len(f.Entries) > 0
}

// ListsNoLog reports whether Kafka has written a checkpoint without a line. The receiver may be nil.
func (f *CheckpointFile) ListsNoLog() bool { return f.IsWellFormed() && len(f.Entries) == 0 }

// IsWellFormed reports whether a checkpoint has its header, and Kafka accepts it. The receiver may be nil.
func (f *CheckpointFile) IsWellFormed() bool {
	return f != nil && f.Malformed == nil && f.File.Size > 0
}

// offsetOf accepts a nil receiver.
func (f *CheckpointFile) offsetOf(p *Partition) Offset {
	o := Offset{Bounds: Bounds{Possible: Unbounded}}
	if f == nil || f.OffsetFile == nil {
		return o
	}
	o.File = f.File
	line, found := f.Line(p)
	switch {
	case found:
		o.source = accepted
	case f.Malformed == nil:
		o.source = unlisted
	case !f.HasDamageInside && !p.isBesideLive():
		if line, found = f.IntactLine(p.Topic, p.Partition); found {
			o.source = rejected
		}
	}
	if found {
		o.Bounds = Bounds{line, line}
	}
	return o
}

// isBesideLive reports whether a directory is the -future copy of a live one in the same log directory, which owns the lines.
func (p *Partition) isBesideLive() bool {
	return p.State == Future && slices.ContainsFunc(p.LogDir.Partitions, func(other *Partition) bool {
		return other.State == Live && other.Topic == p.Topic && other.Partition == p.Partition
	})
}

// WithCurrentOffsets returns the directory with the log start and the cleaner's offset that a running broker has written by now.
func (p *Partition) WithCurrentOffsets() *Partition {
	dir := *p.LogDir
	dir.LogStarts = dir.LogStarts.readAgain()
	dir.CleanerOffsets = dir.CleanerOffsets.readAgain()
	current := *p
	current.LogDir = &dir
	return &current
}

// readAgain accepts a nil receiver, and keeps the old lines if the read fails.
func (f *CheckpointFile) readAgain() *CheckpointFile {
	if f == nil {
		return nil
	}
	text, err := f.File.ReadAll(maxOffsetsFile)
	if err != nil {
		return f
	}
	return &CheckpointFile{OffsetFile: checkpoint.ParseOffsets(text), File: f.File}
}
