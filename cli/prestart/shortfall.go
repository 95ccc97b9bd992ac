package prestart

import "kafsck/format/bundle"

// Cause is what has kept records out of the files. A higher value needs more from the operator.
type Cause uint8

// The causes.
const (
	Timeout   Cause = iota + 1
	MaxSize         // --max-size, its default, or the limit after a clean stop
	FreeSpace       // the share of the free space that the files may take
	Failure         // a read or a write has failed
)

// Shortfall says why some records at risk are in no file.
type Shortfall struct {
	Cause Cause
	// Error is the text of a Failure.
	Error string
	// Bytes is what the next run has to write at least: what is kept of those logs, and what is known to be missing.
	Bytes int64

	// needsRoom is set if the earlier files count against the limit that was reached.
	needsRoom bool
}

// FreeBytes returns the free space with which one run may write Bytes.
func (s *Shortfall) FreeBytes() int64 { return 2 * freeShare * s.Bytes }

// MaxBytes returns the --max-size with which the next run may write Bytes, beside the files of this one.
func (s *Shortfall) MaxBytes() int64 { return max(4*s.Bytes, 2*defaultBytes) }

func (s *Shortfall) add(l *logEnd, kept *bundle.LogEnd) {
	cause := MaxSize
	switch {
	case kept.Limit == "" && l.isLate:
		cause = Timeout
	case kept.Limit == "":
		cause = Failure
		s.Error = kept.LeftOut
	case kept.Limit == bundle.RoomLimit && l.out.room.isLimitedByFreeSpace(l.out.fileSystem):
		cause = FreeSpace
	}
	s.needsRoom = s.needsRoom || kept.Limit == bundle.RoomLimit
	s.Cause = max(s.Cause, cause)
	s.Bytes += kept.Bytes() + l.missing()
}
