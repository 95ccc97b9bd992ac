package stats

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// ErrTooManyGroups means that the groups alone exceed the memory.
var ErrTooManyGroups = errors.New("the groups do not fit in the memory budget")

// Counter adds up records. It is for one goroutine.
type Counter struct {
	result Result
	// limit is the memory in bytes for the tables of keys, producers and groups together.
	limit int64

	// These belong to the current topic.
	topic                                           *Summary // nil before the first log
	keys                                            keys
	producers                                       table
	keySizes, valueSizes, headerSizes, batchRecords sizes
	// begun are the counted batches of the current log that may have further records.
	begun []batchID
}

// NewCounter returns a Counter that also groups the records, unless by is nil. The search must have the same grouping.
func NewCounter(by *query.Grouping) *Counter {
	c := &Counter{keySizes: newSizes(), valueSizes: newSizes(), headerSizes: newSizes(), batchRecords: newSizes()}
	c.result = Result{By: by, Total: Sums{FirstMs: -1, LastMs: -1}}
	c.limit = min(budget.Memory()/8*5, maxEntries*entryBytes) // The rest is for the search.
	return c
}

// BeginLog says whose records follow. The logs of a topic must follow each other, and so must the parts of a log.
func (c *Counter) BeginLog(topic, name string) {
	if c.topic == nil || c.topic.Topic != topic {
		c.endTopic()
		c.topic = &Summary{Topic: topic, Sums: Sums{FirstMs: -1, LastMs: -1}}
	}
	if last := lists.LastOrNil(c.topic.Partitions); last == nil || last.Name != name {
		c.topic.Partitions = append(c.topic.Partitions, Partition{Name: name, FirstOffset: -1, LastOffset: -1})
		c.begun = c.begun[:0]
	}
}

// Add counts a hit that search.Merge has yielded, unless it is a control record. state is that of its transaction.
func Add[T any](c *Counter, h *search.Hit[T], state visibility.TransactionState) error {
	if h.IsControl() {
		return nil
	}
	sum := c.addRecords(&h.Measures)
	c.addBatch(h.Record, &h.Measures)
	c.addProducer(h.Record, sum)
	s := c.topic
	switch state {
	case visibility.Committed:
		s.Committed += sum.Records
	case visibility.Aborted:
		s.Aborted += sum.Records
	case visibility.Open, visibility.Hanging:
		s.Open += sum.Records
	case visibility.Unknown:
		s.Undecided += sum.Records
	}
	if h.Fault != "" {
		s.Damaged += sum.Records
	}
	return c.keepWithinLimit()
}

func countOf(r *search.Measure) Count {
	return Count{1, int64(max(r.KeyBytes, 0)) + int64(max(r.ValueBytes, 0)) + int64(r.HeaderBytes)}
}

func (c *Counter) addRecords(m *search.Measures) (sum Count) {
	s := c.topic
	p := lists.LastOrNil(s.Partitions)
	if p.Records == 0 {
		p.FirstOffset, p.LastOffset = m.List[0].Offset, m.List[0].Offset
	}
	for i := range m.List {
		r := &m.List[i]
		count := countOf(r)
		sum.add(count)
		p.FirstOffset = min(p.FirstOffset, r.Offset)
		p.LastOffset = max(p.LastOffset, r.Offset)
		c.addSizes(r)
		if r.Timestamp < 0 {
			s.NoTime++
		} else {
			s.include(r.Timestamp)
			s.Traffic.add(r.Timestamp, count)
		}
		if c.result.By != nil {
			c.result.groups.add(m.Group(r), count)
		}
	}
	c.keys.add(m)
	p.add(sum)
	s.Count.add(sum)
	return sum
}

func (c *Counter) addSizes(r *search.Measure) {
	s := c.topic
	if r.KeyBytes < 0 {
		s.NullKeys++
	} else {
		s.KeyBytes += int64(r.KeyBytes)
		c.keySizes.add(r.KeyBytes)
	}
	if r.ValueBytes < 0 {
		s.Tombstones++
	} else {
		s.ValueBytes += int64(r.ValueBytes)
		c.valueSizes.add(r.ValueBytes)
	}
	s.HeaderBytes += int64(r.HeaderBytes)
	c.headerSizes.add(r.HeaderBytes)
}

// batchID is what the copies of a batch share, even if the cleaner has removed records from some of them.
type batchID struct {
	lastOffset, producer int64
	epoch                int32
}

func describeBatch(r *segment.Record) (batchID, batch.Codec) {
	if r.Legacy != nil {
		return batchID{r.Frame.Legacy.Offset, -1, -1}, r.Frame.Legacy.Codec()
	}
	h := &r.Frame.Batch.Header
	return batchID{h.LastOffset(), h.ProducerID, h.PartitionLeaderEpoch}, h.Attributes.Codec()
}

// maxBegun bounds Counter.begun if damaged headers claim offsets that never come. Each copy needs one entry.
const maxBegun = 64

// addBatch counts the batch of a record, unless an earlier record has done so. The records of copies that differ alternate.
func (c *Counter) addBatch(r *segment.Record, m *search.Measures) {
	id, codec := describeBatch(r)
	if slices.Contains(c.begun, id) {
		return
	}
	c.begun = slices.DeleteFunc(c.begun, func(b batchID) bool { return b.lastOffset < r.Offset })
	if len(c.begun) == maxBegun {
		c.begun = slices.Delete(c.begun, 0, 1)
	}
	c.begun = append(c.begun, id)

	s := c.topic
	one := Batches{Count: 1, Records: m.Records, StoredBytes: r.Frame.Len, PlainBytes: m.PlainBytes}
	s.Batches.add(one)
	c.batchRecords.add(int32(m.Records))
	at := slices.IndexFunc(s.Codecs, func(x Codec) bool { return x.Codec == codec })
	if at < 0 {
		at = len(s.Codecs)
		s.Codecs = append(s.Codecs, Codec{Codec: codec})
	}
	s.Codecs[at].add(one)
}

func (c *Counter) addProducer(r *segment.Record, sum Count) {
	if c.topic.Producers < 0 {
		return
	}
	id, _ := describeBatch(r)
	var text [8]byte
	binary.BigEndian.PutUint64(text[:], uint64(id.producer))
	c.producers.add(text[:], sum)
}

// keepWithinLimit gives up the larger of the tables that the user has not asked for.
func (c *Counter) keepWithinLimit() error {
	for c.keys.size+c.producers.size+c.result.groups.size > c.limit {
		switch {
		case c.result.groups.size > c.limit:
			return ErrTooManyGroups
		case c.keys.size >= c.producers.size:
			c.keys.giveUpTable()
		default:
			c.producers = table{}
			c.topic.Producers = -1
		}
	}
	return nil
}

// endTopic completes the current summary, and frees its tables for the next topic.
func (c *Counter) endTopic() {
	s := c.topic
	if s == nil {
		return
	}
	c.keys.finish(s)
	if s.Producers == 0 {
		s.Producers = int64(c.producers.count)
	}
	for _, i := range c.producers.largest(Top) {
		s.TopProducers = append(s.TopProducers, Producer{int64(binary.BigEndian.Uint64(c.producers.text(i))), c.producers.entry(i).Count})
	}
	s.KeySizes = c.keySizes.take()
	s.ValueSizes = c.valueSizes.take()
	s.HeaderSizes = c.headerSizes.take()
	s.BatchRecords = c.batchRecords.take()
	slices.SortFunc(s.Codecs, func(a, b Codec) int {
		return cmp.Or(cmp.Compare(b.StoredBytes, a.StoredBytes), cmp.Compare(a.Codec, b.Codec))
	})
	c.result.Topics = append(c.result.Topics, s)
	c.result.Total.add(&s.Sums)
	c.topic = nil
	c.keys = keys{}
	c.producers = table{}
}

// Finish returns the result. No records may follow.
func (c *Counter) Finish() *Result {
	c.endTopic()
	return &c.result
}
