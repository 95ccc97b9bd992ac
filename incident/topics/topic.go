package topics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/overlap"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// InternalTopic is what was read of one of Kafka's own topics: every record of every copy,
// live or set aside, of every partition among the inputs, whatever Options.Match says.
type InternalTopic struct {
	Topic      internaltopic.Topic
	Partitions []*InternalPartition // by cluster, then number
	// Undecoded counts the records whose key or value could not be decoded, for at most 100 reasons. A record counts
	// once for each copy.
	Undecoded []Undecoded
	// Errors are failed reads.
	Errors []logdir.PathError
}

// Undecoded is a reason why records were not decoded.
type Undecoded struct {
	Reason string
	Count  int64
	First  RecordRef
}

// InternalPartition is a partition of an internal topic and the authoritative copy.
type InternalPartition struct {
	Cluster *model.Cluster
	Topic   internaltopic.Topic
	Number  int32
	TopicID string // "" unknown
	Ruling  model.Ruling
	// From is the authoritative copy, which gives the current positions and states. It is the leader's copy, or else
	// the longest live one, or else the longest of all. The other copies are evidence of earlier states. It is nil if
	// no copy could be read.
	From *InternalCopy
	// Why says why From was chosen.
	Why    string
	Copies []*InternalCopy // live ones by broker, then what was set aside
	// Story is the partition as judged; its logs can no longer be compared.
	Story *model.Partition
}

// Name is TOPIC-PART.
func (p *InternalPartition) Name() string { return fmt.Sprintf("%s-%d", p.Topic, p.Number) }

// InternalCopy is one copy of such a partition.
type InternalCopy struct {
	Broker                       model.BrokerRef
	State                        replica.State
	Dir                          string // shown path
	LogStartOffset, LogEndOffset int64
	// NewestMs is the largest timestamp in it, ms; -1 none.
	NewestMs int64
	// CompleteSinceMs is the time of the first record after the last offset that compaction or retention has
	// removed; 0 if none was removed.
	CompleteSinceMs int64
	// Skipped counts the batches and byte ranges that were damaged or could not be decoded. SkippedAt gives the file
	// and position of the first.
	Skipped   int64
	SkippedAt string
	// Undecodable is the offset of the first record that a coordinator fails on, or nil. It skips records of
	// unknown types and versions.
	Undecodable *int64
	Err         error // a failed read; then nothing is concluded from the copy
}

// RecordRef is the place of a record in an internal topic.
type RecordRef struct {
	Cluster   *model.Cluster
	Partition int32 // of the internal topic
	Offset    int64
	Epoch     int32 // leader epoch of its batch, -1 unknown
	// TimeMs is the record's timestamp; where it has none, that of the newest record before
	// it that had one. -1 none.
	TimeMs int64
	Broker model.BrokerRef
	State  replica.State
	File   string // shown path of the .log
}

// internalRecord is one record with its place; borrowed until the next one.
type internalRecord struct {
	internaltopic.Record
	offset        int64
	epoch         int32
	timeMs        int64 // as in RecordRef
	producerID    int64 // -1 if there is none
	transactional bool
	file          *logdir.File
}

// collector receives the records of one copy in file order, and then a call of end.
type collector interface {
	record(r *internalRecord)
	// marker ends a producer's transaction. Its records take effect now if commit is set, and otherwise never.
	marker(producerID int64, commit bool, offset, timeMs int64)
	end()
}

// copyToRead is the copy whose records a collector receives.
type copyToRead struct {
	p    *InternalPartition
	ic   *InternalCopy
	from bool // it is the copy that the results come from
}

// marker ignores transaction markers, as most collectors do.
func (copyToRead) marker(int64, bool, int64, int64) {}

// internalReader reads one internal topic.
type internalReader struct {
	*Source
	topic internaltopic.Topic
	only  []int32 // the partitions to read; nil for all
	out   InternalTopic
	// begin makes the collector of a copy; from says that it is InternalPartition.From,
	// which is read before the others of its partition.
	begin func(read copyToRead) collector
	// done, if not nil, is called when all copies of a partition have been read.
	done func(p *InternalPartition)
	// duringPass allows decoding the likely leader's copy while it is read for the first time. If another copy turns
	// out to lead, the collector is dropped and end is never called, so a collector must change nothing shared before
	// end.
	duringPass bool
	work       *model.Work

	mu        sync.Mutex
	undecoded map[string]*Undecoded
}

// maxReasons bounds Undecoded.
const maxReasons = 100

// read reads all partitions, several at once. The copies of one partition follow each other.
func (r *internalReader) read(ctx context.Context) InternalTopic {
	out := &r.out
	out.Topic = r.topic
	r.undecoded = map[string]*Undecoded{}
	groups := reader.List(&model.Inputs{Clusters: r.Inputs.Clusters, Options: &model.Options{
		Match: func(topic string, n int32) bool {
			return topic == r.topic.String() && (r.only == nil || slices.Contains(r.only, n))
		}}})
	var bytes int64
	for _, g := range groups {
		if !r.Shared(g.Ref()) {
			bytes += g.Bytes()
		}
	}
	r.work = model.NewWork(r.Inputs.Options)
	r.work.Expect(bytes)
	defer r.work.Expect(0)
	schedule := reader.NewSchedule(r.Inputs.Options)
	weight := func(i int) int { return schedule.Weight(groups[i]) }
	for p := range overlap.Weighted(ctx, len(groups), schedule.Capacity, weight, func(i int) *InternalPartition { return r.partition(ctx, groups[i]) }) {
		out.Partitions = append(out.Partitions, p)
		out.Errors = append(out.Errors, p.Story.Errors...)
	}
	if err := ctx.Err(); err != nil {
		out.Errors = append(out.Errors, logdir.PathError{Path: r.topic.String(), Err: err})
	}
	for _, u := range r.undecoded {
		out.Undecoded = append(out.Undecoded, *u)
	}
	slices.SortFunc(out.Undecoded, func(a, b Undecoded) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason))
	})
	return r.out
}

// partition reads the copies of one partition, the authoritative copy first.
func (r *internalReader) partition(ctx context.Context, g *reader.PartitionDirs) *InternalPartition {
	p := &InternalPartition{Cluster: g.Cluster, Topic: r.topic, Number: g.Number}
	var early *internalScan
	var earlySegments []*logdir.Segment
	var tap reader.Tap = func(broker model.BrokerRef, src replica.Source) func(int, *segment.Frame) {
		if !r.duringPass {
			return nil
		}
		early, earlySegments = r.newScan(p, &InternalCopy{Broker: broker, State: src.State}, true), src.Segments
		return func(seg int, f *segment.Frame) {
			early.file = src.Segments[seg].Log
			early.frame(f)
		}
	}
	if r.Inputs.Options.Quick {
		// With a tap, every copy would be read in full. Without it, only the authoritative copy is, and the others are
		// decoded where they differ from it.
		tap = nil
	}
	judged := r.Judge(ctx, g, tap, r.work)
	p.TopicID, p.Ruling, p.Story = judged.TopicID, judged.Ruling, judged
	from := p.choose(judged)
	if from == nil || !slices.Equal(from.Log.Segments, earlySegments) {
		early = nil
	}
	byCopy := map[*model.Copy]*InternalCopy{}
	for _, c := range judged.Copies {
		ic := &InternalCopy{Broker: c.Broker, State: c.State, Dir: c.Dir, NewestMs: -1, Err: c.Err}
		if c.Readable() {
			ic.LogStartOffset, ic.LogEndOffset = c.Log.LogStartOffset, c.Log.LogEndOffset
		}
		if c == from && early != nil {
			ic.Skipped, ic.SkippedAt, ic.CompleteSinceMs = early.ic.Skipped, early.ic.SkippedAt, early.ic.CompleteSinceMs
			ic.Undecodable = early.ic.Undecodable
			*early.ic, ic = *ic, early.ic
		}
		p.Copies = append(p.Copies, ic)
		byCopy[c] = ic
	}
	p.From = byCopy[from]
	order := slices.Clone(judged.Copies)
	lists.SortStableBy(order, func(c *model.Copy) int { return model.BoolToInt(c != from) })
	var first *replica.Log // decoded in full, so that other copies need only add what differs
	for _, c := range order {
		if !c.Readable() || ctx.Err() != nil {
			continue
		}
		ic := byCopy[c]
		var err error
		s := early
		if c != from || s == nil {
			s = r.newScan(p, ic, c == from)
			err = s.read(ctx, c.Log, first)
		}
		if err == nil {
			if s.finish(); c == from && ic.Skipped == 0 && len(s.undecoded) == 0 {
				first = c.Log
			}
		} else if ctx.Err() == nil {
			ic.Err = err
			judged.ReadFailed(c.Dir, err)
			if c == from {
				p.From, p.Why = nil, "the chosen copy could not be read to its end"
			}
		}
	}
	if r.done != nil {
		r.done(p)
	}
	return p
}

// choose finds the authoritative copy, and says why.
func (p *InternalPartition) choose(judged *model.Partition) (best *model.Copy) {
	r := &judged.Ruling
	if longest := extendedLog(judged); r.Judged && longest != nil && longest != r.LeaderCopy {
		p.Why = "the longest copy, since all in-sync replicas have crashed"
		return longest
	}
	if r.Judged && r.LeaderCopy != nil {
		p.Why = r.Why
		return r.LeaderCopy
	}
	why := r.Why
	if !r.Judged {
		why = r.Reason
	}
	for c := range judged.ReadableCopies {
		if best == nil || best.State != replica.Live && c.State == replica.Live ||
			(best.State == replica.Live) == (c.State == replica.Live) && c.Log.LogEndOffset > best.Log.LogEndOffset {
			best = c
		}
	}
	switch {
	case best == nil:
		p.Why = "no copy could be read"
	case best.State == replica.Live:
		p.Why = "the longest current replica, since the leader is unknown: " + why
	default:
		p.Why = "the longest leftover directory, since no current replica is among the inputs"
	}
	return best
}

// note counts a record that could not be decoded.
func (s *internalScan) note(rec *internalRecord) {
	if s.ic.Undecodable == nil && !errors.Is(rec.Err, internaltopic.ErrUnknownType) && !errors.Is(rec.Err, internaltopic.ErrVersion) {
		s.ic.Undecodable = new(rec.offset)
	}
	// Positions differ from record to record; the kind of reason does not.
	reason := rec.Err.Error()
	for _, known := range []error{internaltopic.ErrNoKey, internaltopic.ErrNoValue} {
		if errors.Is(rec.Err, known) {
			reason = known.Error()
		}
	}
	countUndecoded(s.undecoded, Undecoded{Reason: reason, Count: 1, First: rec.ref(s.p, s.ic)})
}

func countUndecoded(counts map[string]*Undecoded, u Undecoded) {
	if counts[u.Reason] == nil && len(counts) >= maxReasons {
		u.Reason = "other reasons"
	}
	if known := counts[u.Reason]; known != nil {
		known.Count += u.Count
	} else {
		counts[u.Reason] = new(u)
	}
}

func (rec *internalRecord) ref(p *InternalPartition, ic *InternalCopy) RecordRef {
	return RecordRef{Cluster: p.Cluster, Partition: p.Number, Offset: rec.offset, Epoch: rec.epoch, TimeMs: rec.timeMs, Broker: ic.Broker, State: ic.State, File: rec.file.Path}
}

// Total is the number of partitions that the cluster metadata give the topic; 0 if they do
// not say. A group or transactional id lives in partition PartitionFor(id, Total).
func (t *InternalTopic) Total(cl *model.Cluster) int32 {
	m := cl.State
	if m == nil {
		return 0
	}
	var n int32
	for _, topic := range m.TopicByName(t.Topic.String()) {
		if topic.RemovedAt < 0 {
			n = m.PartitionCount(topic.ID, n)
		}
	}
	return n
}

// Readable returns the numbers of a cluster's partitions of which at least one copy was read.
func (t *InternalTopic) Readable(cl *model.Cluster) (out []int32) {
	for _, p := range t.Partitions {
		if p.Cluster == cl && p.From != nil {
			out = lists.AppendNew(out, p.Number)
		}
	}
	return out
}

// Source reads Kafka's internal topics on demand.
type Source struct {
	Inputs *model.Inputs
	Cache  *Cache
	// Judge reads one partition of an internal topic and finds its leader.
	Judge func(context.Context, *reader.PartitionDirs, reader.Tap, *model.Work) *model.Partition
	// Shared reports whether the pipeline reads a partition anyway.
	Shared func(reader.Ref) bool
}
