package replica

// UnreadRange is a part of one segment's .log that a quick read skipped. No CRC in it was checked, and
// neither were the index entries and producer snapshots that describe it.
type UnreadRange struct {
	Segment          int    // index into Log.Segments
	File             string // name of the .log
	Position, Length int64  // bytes in that file
	From, To         int64  // offsets [From, To)
	Epoch            int32  // leader epoch of the batches on both sides
}

// UnreadBytes returns how many bytes of the .log files a quick read skipped.
func (l *Log) UnreadBytes() (bytes int64) {
	for _, u := range l.Unread {
		bytes += u.Length
	}
	return bytes
}
