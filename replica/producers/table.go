package producers

import (
	"hash/maphash"
	"iter"
)

// producerChunk is how many producers are allocated together.
const producerChunk = 16

var producerSeed = maphash.MakeSeed()

// producerTable finds producers by id, and keeps them in the order of their first batch. Its hash index needs
// about 8 bytes for each producer, whereas a Go map and a slice would need 45.
type producerTable struct {
	chunks []*[producerChunk]Producer
	count  int
	slots  []uint32 // open addressing: the producer's index plus 1, or 0 for a free slot
}

func (t *producerTable) at(i int) *Producer { return &t.chunks[i/producerChunk][i%producerChunk] }

func (t *producerTable) slot(id int64) *uint32 {
	// Kafka assigns producer ids sequentially, so keep consecutive ids in one cache line.
	for i := maphash.Comparable(producerSeed, id>>3)<<3 | uint64(id&7); ; i += 9 {
		s := &t.slots[i&uint64(len(t.slots)-1)]
		if *s == 0 || t.at(int(*s-1)).ProducerID == id {
			return s
		}
	}
}

func (t *producerTable) get(id int64) *Producer {
	if t.count > 0 {
		if n := *t.slot(id); n > 0 {
			return t.at(int(n - 1))
		}
	}
	return nil
}

// add stores a producer that is not in the table. The pointer stays valid.
func (t *producerTable) add(p Producer) *Producer {
	if 2*t.count >= len(t.slots) {
		t.slots = make([]uint32, max(4*len(t.slots), 32))
		for i := range t.count {
			*t.slot(t.at(i).ProducerID) = uint32(i + 1)
		}
	}
	if t.count%producerChunk == 0 {
		t.chunks = append(t.chunks, new([producerChunk]Producer))
	}
	stored := t.at(t.count)
	*stored = p
	t.count++
	*t.slot(p.ProducerID) = uint32(t.count)
	return stored
}

func (t *producerTable) all() iter.Seq[*Producer] {
	return func(yield func(*Producer) bool) {
		for i := range t.count {
			if !yield(t.at(i)) {
				return
			}
		}
	}
}
