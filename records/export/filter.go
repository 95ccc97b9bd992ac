package export

import "hash/crc32"

const slotCount = 1 << 23

// slotSet has a bit for the key of each record, or for its value if it has no key. A record can duplicate or supersede
// only one that has the same bit.
type slotSet [slotCount / 8]byte

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func slotOf(r *Record) (index uint32, bit byte) {
	field := r.Key
	if field == nil {
		field = r.Value
	}
	slot := crc32.Checksum(field, castagnoli) % slotCount
	return slot / 8, 1 << (slot % 8)
}

func (s *slotSet) add(r *Record) {
	index, bit := slotOf(r)
	s[index] |= bit
}

// absenceFilter recognises most lost records that have nothing to do with the new log. Those are neither hashed nor held.
type absenceFilter struct {
	slots *slotSet
	// The slots cover all that is newer than a lost record with at least this offset and epoch.
	offset int64
	epoch  int32
}

func (c *comparison) newFilter() *absenceFilter {
	return &absenceFilter{slots: c.cache.slots, offset: c.lowestOffset, epoch: c.lowest}
}

// excludes reports whether a lost record is certain to be absent. f may be nil.
func (f *absenceFilter) excludes(r *Record) bool {
	if f == nil || r.Offset < f.offset || r.LeaderEpoch < f.epoch {
		return false
	}
	index, bit := slotOf(r)
	return f.slots[index]&bit == 0
}
