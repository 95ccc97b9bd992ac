package diff

import (
	"encoding/binary"

	"kafsck/internal/budget"
	"kafsck/internal/spill"
)

// These limits hold for all jobs together, under the default memory budget.
const (
	// maxKeys is how many candidates are kept in hash tables.
	maxKeys = 1 << 18
	// bucketBytes is how much of the buckets stays in memory.
	bucketBytes = 64 << 20
)

const (
	bucketBits = 7
	bucketPage = 16 << 10
)

// candidate is a record of a compacted topic that only one side has, although the other side covers its offset.
type candidate struct {
	offset int64
	epoch  int32
	side   uint8 // the side that holds it
	inFork bool  // it lies in a fork, which Pair reports as a whole
}

// latestKeys finds the candidates that no later record with the same key supersedes. It is given
// the records in offset order. When the candidates outgrow their table, they and all further records
// are split by key into buckets, which spill to disk, and each bucket is then resolved on its own.
// The logs are read once however many keys they have. A key is 64 bits of its hash, as in a bundle.
type latestKeys struct {
	pending map[uint64]candidate
	limit   int
	store   *spill.Store
	buckets []bucket // nil until the table is full
	shift   uint     // the number of key bits that the outer buckets have used
	err     error
}

// bucket is an encoded list of records. Each has a key, the distance from the previous offset and flags, and a
// candidate also has its epoch.
type bucket struct {
	pages  []spill.Page
	open   []byte
	offset int64
}

const (
	flagSide = 1 << iota
	flagInFork
	flagCandidate
)

func newLatestKeys() *latestKeys {
	return &latestKeys{pending: map[uint64]candidate{}, limit: budget.PerJob(budget.Threshold(maxKeys, 64)), store: &spill.Store{Memory: budget.PerJob(budget.Threshold(bucketBytes, 1024))}}
}

// waiting reports whether further records can change the result.
func (k *latestKeys) waiting() bool { return len(k.pending) > 0 || k.buckets != nil }

// supersede drops the pending candidate for a key, because this record is newer.
func (k *latestKeys) supersede(key uint64, offset int64) {
	if k.buckets != nil {
		k.write(key, candidate{offset: offset}, 0)
	} else if c, ok := k.pending[key]; ok && c.offset < offset {
		delete(k.pending, key)
	}
}

// add stores a candidate. Like any other record, it supersedes an earlier candidate with the same key.
func (k *latestKeys) add(key uint64, c candidate) {
	if k.buckets != nil {
		k.write(key, c, flagCandidate)
		return
	}
	if k.pending[key] = c; len(k.pending) > k.limit && k.shift < 64 {
		k.buckets = make([]bucket, 1<<bucketBits)
		for key, c := range k.pending {
			k.write(key, c, flagCandidate)
		}
		k.pending = nil
	}
}

func (k *latestKeys) write(key uint64, c candidate, flags byte) {
	b := &k.buckets[key>>k.shift%(1<<bucketBits)]
	if flags |= c.side; c.inFork {
		flags |= flagInFork
	}
	p := binary.LittleEndian.AppendUint64(b.open, key)
	p = append(binary.AppendVarint(p, c.offset-b.offset), flags)
	if flags&flagCandidate != 0 {
		p = binary.AppendVarint(p, int64(c.epoch))
	}
	if len(p) > budget.Threshold(bucketPage, 128)-64 {
		if k.err == nil {
			var page spill.Page
			page, k.err = k.store.Put(p)
			b.pages = append(b.pages, page)
		}
		p = p[:0]
	}
	b.open, b.offset = p, c.offset
}

// replay processes one page of a bucket. It needs the offset that the call for the previous page returned.
func (k *latestKeys) replay(p []byte, offset int64) int64 {
	for len(p) > 0 {
		key := binary.LittleEndian.Uint64(p)
		distance, n := binary.Varint(p[8:])
		flags := p[8+n]
		offset, p = offset+distance, p[9+n:]
		if flags&flagCandidate == 0 {
			k.supersede(key, offset)
			continue
		}
		epoch, n := binary.Varint(p)
		p = p[n:]
		k.add(key, candidate{offset, int32(epoch), flags & flagSide, flags&flagInFork != 0})
	}
	return offset
}

// appendLatest appends the candidates that are left, in any order.
func (k *latestKeys) appendLatest(out []candidate) ([]candidate, error) {
	if k.err != nil {
		return nil, k.err
	}
	for _, c := range k.pending {
		out = append(out, c)
	}
	var buf []byte
	table := map[uint64]candidate{}
	for _, b := range k.buckets {
		clear(table)
		part := latestKeys{pending: table, limit: k.limit, store: k.store, shift: k.shift + bucketBits}
		var offset int64
		for _, page := range b.pages {
			data, err := k.store.Get(page, &buf)
			if err != nil {
				return nil, err
			}
			offset = part.replay(data, offset)
		}
		part.replay(b.open, offset)
		var err error
		if out, err = part.appendLatest(out); err != nil {
			return nil, err
		}
	}
	return out, nil
}
