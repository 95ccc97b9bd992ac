package stats

import (
	"github.com/axiomhq/hyperloglog"

	"kafsck/records/search"
)

// keys counts the distinct keys of a topic: in a table, or by an estimate once that had to be given up.
type keys struct {
	table
	sketch *hyperloglog.Sketch // nil while the table has all keys
	least  int64               // the size of the table when it was given up

	hashes []uint32
	// loaded only keeps the compiler from dropping the loads in add.
	loaded uint64
}

// add counts the keys of some records.
func (k *keys) add(m *search.Measures) {
	if k.sketch != nil {
		for i := range m.List {
			if r := &m.List[i]; r.KeyBytes >= 0 {
				k.sketch.Insert(m.Key(r))
			}
		}
		return
	}
	k.hashes = k.hashes[:0]
	for i := range m.List {
		k.hashes = append(k.hashes, hashOf(m.Key(&m.List[i])))
	}
	// A large table is not in the processor's cache. These loads wait for the memory together, and not one after the other.
	for _, hash := range k.hashes {
		k.loaded += k.firstSlot(hash)
	}
	for i := range m.List {
		if r := &m.List[i]; r.KeyBytes >= 0 {
			k.addHashed(m.Key(r), k.hashes[i], countOf(r))
		}
	}
}

// giveUpTable frees the memory of the table. The sketch takes 64 KiB, and has a standard error of 0.4 %.
func (k *keys) giveUpTable() {
	k.sketch = hyperloglog.New16NoSparse()
	for i := range uint32(k.count) {
		k.sketch.Insert(k.text(i))
	}
	k.least = int64(k.count)
	k.table = table{}
}

// finish enters the keys into a summary that has all its records.
func (k *keys) finish(s *Summary) {
	if k.sketch != nil {
		s.KeysEstimated = true
		s.DistinctKeys = min(max(int64(k.sketch.Estimate()), k.least), s.Records-s.NullKeys)
		return
	}
	s.DistinctKeys = int64(k.count)
	for _, i := range k.largest(Top) {
		s.TopKeys = append(s.TopKeys, Key{append([]byte{}, k.text(i)...), k.entry(i).Count})
	}
}
