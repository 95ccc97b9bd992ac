package checkpoint

import (
	"fmt"
	"slices"
	"strconv"
)

// OffsetEntry is one line of an offset checkpoint.
type OffsetEntry struct {
	Topic     string // as written; its characters are not checked
	Partition int32  // as written, may be negative
	Offset    int64  // high watermark, recovery point, log start offset or first dirty offset; may be negative
}

// OffsetFile is a parsed offset checkpoint.
type OffsetFile struct {
	Version   int           // 0 if there is no version line or it is no number
	Entries   []OffsetEntry // those that parse, as written; a partition may occur more than once
	Malformed *Malformed    // nil if Kafka accepts the file
	// IsCut is set if the file ends in the line of its last entry, and the count does not show that line to be the last.
	// Its offset may then have lost digits.
	IsCut bool
	// EndsInDigit is set if no line end follows the last offset. Kafka accepts such a file, but never writes one.
	EndsInDigit bool
	// HasDamageInside is set if an entry follows a line that is none. That damage may reach into the entries beside it.
	HasDamageInside bool

	index map[topicPartition]int // position in Entries of the last line of each partition
	// intact has the first complete line of each partition in a malformed file, because junk follows the entries.
	intact map[topicPartition]int64
}

const headerLines = 2

type topicPartition struct {
	topic     string
	partition int32
}

// ParseOffsets reads a replication-offset-, recovery-point-offset-,
// log-start-offset- or cleaner-offset-checkpoint (OffsetCheckpointFile.Formatter).
func ParseOffsets(b []byte) *OffsetFile {
	f := &OffsetFile{index: map[topicPartition]int{}}
	f.Malformed = parseFile(b, &f.Version, func(number int, line []byte) *Malformed {
		token := splitSpace(line, 3)
		if len(token) != 3 {
			return malformed(number, line, "malformed line: want a topic, a partition and an offset")
		}
		partition, ok := parseInt(token[1])
		if !ok {
			return unchecked(number, line, "partition is not a 32-bit number: "+strconv.QuoteToASCII(clip(token[1])))
		}
		offset, ok := parseLong(token[2])
		if !ok {
			return unchecked(number, line, "offset is not a 64-bit number: "+strconv.QuoteToASCII(clip(token[2])))
		}
		e := OffsetEntry{Topic: string(token[0]), Partition: partition, Offset: offset}
		f.HasDamageInside = f.HasDamageInside || number > headerLines+len(f.Entries)+1
		f.index[topicPartition{e.Topic, partition}] = len(f.Entries)
		f.Entries = append(f.Entries, e)
		return nil
	})
	if len(f.Entries) > 0 {
		last := b[len(b)-1]
		f.EndsInDigit = last >= '0' && last <= '9'
	}
	f.IsCut = f.EndsInDigit && f.Malformed != nil && f.Malformed.Line == headerLines+len(f.Entries)
	if f.Malformed != nil {
		f.intact = map[topicPartition]int64{}
		for _, e := range slices.Backward(f.CompleteEntries()) {
			f.intact[topicPartition{e.Topic, e.Partition}] = e.Offset
		}
	}
	return f
}

// IntactLine returns the offset that a malformed file still has in full for a partition.
func (f *OffsetFile) IntactLine(topic string, partition int32) (offset int64, ok bool) {
	offset, ok = f.intact[topicPartition{topic, partition}]
	return offset, ok
}

// CompleteEntries returns the entries that a malformed file still has in full, whatever follows them.
func (f *OffsetFile) CompleteEntries() []OffsetEntry {
	if f.IsCut {
		return f.Entries[:len(f.Entries)-1]
	}
	return f.Entries
}

// Lookup returns the offset of a partition; of several lines the last one wins,
// as in Kafka. ok is false if no line names the partition.
func (f *OffsetFile) Lookup(topic string, partition int32) (offset int64, ok bool) {
	if f.index == nil { // built by hand rather than by ParseOffsets
		for _, e := range slices.Backward(f.Entries) {
			if e.Topic == topic && e.Partition == partition {
				return e.Offset, true
			}
		}
		return 0, false
	}
	i, ok := f.index[topicPartition{topic, partition}]
	if !ok {
		return 0, false
	}
	return f.Entries[i].Offset, true
}

// FormatOffsets writes entries as Kafka does on Unix, in the order given.
func FormatOffsets(entries []OffsetEntry) []byte {
	b := fmt.Appendf(nil, "0\n%d\n", len(entries))
	for _, e := range entries {
		b = fmt.Appendf(b, "%s %d %d\n", e.Topic, e.Partition, e.Offset)
	}
	return b
}
