package match

import (
	"cmp"
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/cmd/kafsck-restore/lostfile"
)

// Topic finds the values that lost keys of a compacted topic have in its other partitions. A key
// moves when partitions are added. Offsets of two partitions cannot be compared, so timestamps decide.
// It is for one goroutine at a time.
type Topic struct {
	keys   []lostKey        // sorted by sum
	news   map[int32][]news // by the partition that has yet to take them in
	oldest int64
	writer int64
	// Look numbers the readings of the topic. The caller raises it before each one.
	Look int
}

type lostKey struct {
	sum            sum
	partition, key int32
}

// Here stands for the number of the partition at hand.
const Here = none

// Place is a record of the live topic.
type Place struct {
	Partition int32 // Here for the partition itself
	Offset    int64 // none for a lost record
}

// value is a key's value in another partition.
type value struct {
	Place
	timestamp int64
	body      uint64
	look      int // in which it was first read
}

// news tells a partition about a value of one of its keys.
type news struct {
	value
	partition, key int32
	visible        bool
	opens          int // 1 if an open transaction has written it, and -1 once that has ended
}

// NewTopic takes the partitions with lost records, by number, after their first Decide.
func NewTopic(partitions map[int32]*Partition, writer int64) *Topic {
	t := &Topic{news: map[int32][]news{}, oldest: 1 << 62, writer: writer}
	for number, p := range partitions {
		t.keys = slices.Grow(t.keys, len(p.keys))
		for i := range p.keys {
			t.keys = append(t.keys, lostKey{p.keys[i].sum, number, int32(i)})
		}
		for i := range p.entries {
			if e := &p.entries[i]; e.key != none {
				t.oldest = min(t.oldest, e.timestamp)
			}
		}
	}
	slices.SortFunc(t.keys, func(a, b lostKey) int {
		return cmp.Or(compareSums(a.sum, b.sum), cmp.Compare(a.partition, b.partition))
	})
	for number, p := range partitions {
		for i := range p.keys {
			if k := &p.keys[i]; k.last != none && len(partitions) > 1 {
				e := &p.entries[k.last]
				t.publish(t.concerned(k.sum, value{Place{number, none}, e.timestamp, e.body.Lo, 0}), true, 0)
			}
		}
	}
	return t
}

// Oldest returns the timestamp before which no record matters, if any does.
func (t *Topic) Oldest() (ms int64, ok bool) { return t.oldest, len(t.keys) > 0 }

// concerned addresses a value to the other partitions that lost its key.
func (t *Topic) concerned(key sum, v value) (list []news) {
	i, _ := slices.BinarySearchFunc(t.keys, key, func(k lostKey, s sum) int { return compareSums(k.sum, s) })
	for ; i < len(t.keys) && t.keys[i].sum == key; i++ {
		if k := &t.keys[i]; k.partition != v.Partition {
			list = append(list, news{value: v, partition: k.partition, key: k.key})
		}
	}
	return list
}

func (t *Topic) publish(list []news, visible bool, opens int) {
	for _, n := range list {
		n.visible, n.opens = visible, opens
		t.news[n.partition] = append(t.news[n.partition], n)
	}
}

// Inform passes on to a partition what has been found since the last call.
func (t *Topic) Inform(number int32, p *Partition) {
	for _, n := range t.news[number] {
		x := p.elsewhere[n.key]
		if x.open += n.opens; n.visible && (!x.found || n.timestamp >= x.timestamp) {
			x.value, x.found = n.value, true
		}
		p.elsewhere[n.key] = x
	}
	delete(t.news, number)
}

// Sibling takes in the live log of one partition of a Topic.
type Sibling struct {
	topic   *Topic
	number  int32
	pending map[int64][]news // of open transactions, by producer id
}

// Sibling returns the observer of a partition.
func (t *Topic) Sibling(number int32) *Sibling { return &Sibling{t, number, map[int64][]news{}} }

// Observe takes in the next data record.
func (s *Sibling) Observe(r *Live) {
	t, key := s.topic, lostfile.KeyOf(r.Body)
	// The Rewriter only repeats values, and a broker's timestamp makes a restored value look new.
	if key == nil || r.ProducerID == t.writer+1 || r.ProducerID == t.writer && r.AppendTime {
		return
	}
	list := t.concerned(xxh3.Hash128(key), value{Place{s.number, r.Offset}, r.Timestamp, xxh3.Hash128(r.Body).Lo, t.Look})
	if r.Transactional {
		s.pending[r.ProducerID] = append(s.pending[r.ProducerID], list...)
		t.publish(list, false, 1)
		return
	}
	t.publish(list, true, 0)
}

// ObserveMarker takes in the next transaction marker.
func (s *Sibling) ObserveMarker(producerID int64, commit bool) {
	s.topic.publish(s.pending[producerID], commit, -1)
	delete(s.pending, producerID)
}

// elsewhere is what the other partitions have of a key.
type elsewhere struct {
	value // the newest, if found
	found bool
	open  int // records in open transactions
}

// newerElsewhere reports whether another partition has a different, later value than a key's last lost one.
func (p *Partition) newerElsewhere(key int32) bool {
	x, last := p.elsewhere[key], &p.entries[p.keys[key].last]
	return x.found && x.body != last.body.Lo && (x.timestamp > last.timestamp || last.timestamp < 0 && x.Offset != none)
}

// Written notes that the restore's records up to an offset were in the log before the look after the
// given one began. Offsets must rise from call to call.
func (p *Partition) Written(offset int64, look int) {
	p.written = append(p.written, written{offset, look})
}

type written struct {
	last int64
	look int
}

// overtakenElsewhere reports whether a newer value in another partition may have been written before
// our record at an offset. That record then has to be followed by the newer value.
func (p *Partition) overtakenElsewhere(key int32, offset int64) bool {
	i, _ := slices.BinarySearchFunc(p.written, offset, func(w written, offset int64) int { return cmp.Compare(w.last, offset) })
	x := p.elsewhere[key]
	return i < len(p.written) && p.newerElsewhere(key) && x.Offset != none && x.look <= p.written[i].look+1
}
