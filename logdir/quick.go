package logdir

// UnreadRange is a part of one segment's .log that a quick read skipped. No CRC in it was checked, and
// neither were the index entries and producer snapshots that describe it. It begins and ends at a batch
// boundary.
type UnreadRange struct {
	Segment          int    // index into the segments of the log
	File             string // name of the .log
	Position, Length int64  // bytes in that file
	From, To         int64  // offsets [From, To)
	Epoch            int32  // leader epoch of the batches on both sides
}

// End returns the position after the range.
func (u *UnreadRange) End() int64 { return u.Position + u.Length }
