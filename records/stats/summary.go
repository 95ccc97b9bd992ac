package stats

import (
	"cmp"
	"iter"
	"slices"

	"kafsck/batch"
	"kafsck/records/query"
)

// Count is some records, with the bytes of their keys, values and headers before compression.
type Count struct{ Records, Bytes int64 }

func (c *Count) add(other Count) {
	c.Records += other.Records
	c.Bytes += other.Bytes
}

// Batches are those that have a counted record. Each counts in full, even if only some of its records do.
type Batches struct {
	Count, Records int64
	// StoredBytes is their size in one replica, and PlainBytes what it would be without compression.
	StoredBytes, PlainBytes int64
}

func (b *Batches) add(other Batches) {
	b.Count += other.Count
	b.Records += other.Records
	b.StoredBytes += other.StoredBytes
	b.PlainBytes += other.PlainBytes
}

// Sums are the figures that can be added over topics.
type Sums struct {
	Count
	KeyBytes, ValueBytes, HeaderBytes int64
	NullKeys, Tombstones              int64
	// DistinctKeys leaves out null. It is an estimate if KeysEstimated is set.
	DistinctKeys  int64
	KeysEstimated bool
	Batches       Batches
	// These count the records of transactions by their outcome.
	Committed, Aborted, Open, Undecided int64
	// Damaged counts the records of damaged batches, and NoTime those without a timestamp.
	Damaged, NoTime int64
	// FirstMs and LastMs are the lowest and the highest timestamp, or -1.
	FirstMs, LastMs int64
}

func (s *Sums) add(other *Sums) {
	s.Count.add(other.Count)
	s.KeyBytes += other.KeyBytes
	s.ValueBytes += other.ValueBytes
	s.HeaderBytes += other.HeaderBytes
	s.NullKeys += other.NullKeys
	s.Tombstones += other.Tombstones
	s.DistinctKeys += other.DistinctKeys
	s.KeysEstimated = s.KeysEstimated || other.KeysEstimated
	s.Batches.add(other.Batches)
	s.Committed += other.Committed
	s.Aborted += other.Aborted
	s.Open += other.Open
	s.Undecided += other.Undecided
	s.Damaged += other.Damaged
	s.NoTime += other.NoTime
	if other.LastMs >= 0 {
		s.include(other.FirstMs)
		s.include(other.LastMs)
	}
}

// include widens the period to a timestamp.
func (s *Sums) include(ms int64) {
	if s.FirstMs < 0 || ms < s.FirstMs {
		s.FirstMs = ms
	}
	s.LastMs = max(s.LastMs, ms)
}

// Summary describes the records of one topic.
type Summary struct {
	Topic string // "" for files of no known topic
	Sums
	// KeySizes and ValueSizes leave out null. BatchRecords is the number of records in a batch.
	KeySizes, ValueSizes, HeaderSizes, BatchRecords Spread
	Codecs                                          []Codec // the one with the most bytes first
	// Partitions include those without a counted record.
	Partitions []Partition
	// TopKeys is empty if KeysEstimated is set.
	TopKeys []Key
	// Producers counts the producer ids, among them -1 for none. It is -1, and TopProducers is empty, if they exceed the memory.
	Producers    int64
	TopProducers []Producer
	Traffic      Traffic
}

// Top is the length of the lists of keys and producers.
const Top = 10

// Key is the records with one key.
type Key struct {
	Stored []byte
	Count
}

// Producer is the records with one producer id.
type Producer struct {
	ID int64
	Count
}

// Codec is the batches with one codec.
type Codec struct {
	Codec batch.Codec
	Batches
}

// Partition is the records of one log.
type Partition struct {
	Name string
	Count
	FirstOffset, LastOffset int64 // -1 without records
}

// Skew returns the partitions with the fewest and the most records, and how many times the mean the latter has.
func (s *Summary) Skew() (least, most Partition, timesMean float64) {
	if s.Records == 0 {
		return least, most, 0
	}
	byRecords := func(a, b Partition) int { return cmp.Compare(a.Records, b.Records) }
	most = slices.MaxFunc(s.Partitions, byRecords)
	return slices.MinFunc(s.Partitions, byRecords), most, float64(most.Records) * float64(len(s.Partitions)) / float64(s.Records)
}

// Offsets returns the lowest and the highest offset in any partition, or -1 for both.
func (s *Summary) Offsets() (first, last int64) {
	first, last = -1, -1
	isFirst := true
	for _, p := range s.Partitions {
		if p.Records == 0 {
			continue
		}
		if isFirst {
			first, last = p.FirstOffset, p.LastOffset
		}
		isFirst = false
		first, last = min(first, p.FirstOffset), max(last, p.LastOffset)
	}
	return first, last
}

// Group is the records with one value of the grouping.
type Group struct {
	Value query.Group
	Count
}

// Result is all that a Counter has found.
type Result struct {
	Topics []*Summary
	// Total counts a key once for each topic that has it.
	Total Sums
	// By is nil unless the records were grouped. A group may span topics.
	By *query.Grouping

	groups table
}

// WithRecords returns the topics that have a counted record.
func (r *Result) WithRecords() []*Summary {
	return slices.DeleteFunc(slices.Clone(r.Topics), func(s *Summary) bool { return s.Records == 0 })
}

// GroupCount returns the number of groups.
func (r *Result) GroupCount() int { return r.groups.count }

// Groups yields the limit groups with the most records. Times come in their order, and other groups largest first.
func (r *Result) Groups(limit int) iter.Seq[Group] {
	order := r.groups.largest(limit)
	if r.By.IsTime() {
		slices.SortFunc(order, r.groups.compareTexts)
	}
	return func(yield func(Group) bool) {
		for _, i := range order {
			if !yield(Group{r.groups.text(i), r.groups.entry(i).Count}) {
				return
			}
		}
	}
}
