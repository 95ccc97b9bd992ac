package copywindow

import (
	"cmp"
	"hash/crc32"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/overlap"
	"kafsck/logdir"
	"kafsck/replica"
)

const (
	// The sample of a broker has sampleSize logs chosen by name, so that all brokers choose the
	// same partitions. It also has the newestSize most recently modified logs, so that a few busy
	// partitions among many idle ones are not missed.
	sampleSize = 64
	newestSize = 16
	// manyLogs is a number of replicas large enough that the broker probably leads some of them.
	manyLogs = 6
	// MaxTailBytes bounds what is read of one log.
	MaxTailBytes = 2 << 20
	// tailsAtOnce bounds the memory of reading tails, each of which may take MaxTailBytes.
	tailsAtOnce = 16
	// noOpRecord is the type of the metadata record that an idle controller writes regularly, since
	// Kafka 3.3.
	noOpRecord = 20
)

// sample holds the last batches of some of the logs of one node.
type sample struct {
	Node
	tails []tail
}

type tail struct {
	replica.Tail
	dir         *logdir.Partition
	segment     *logdir.Segment
	nameHash    uint32
	modified    time.Time
	longest     replica.Tail // the tail of the longest sampled replica of this partition
	shortLeader bool         // this is the leader, yet a follower has more records of its current epoch
}

// lastSegment returns the active segment of a partition directory. It returns nil if there is none,
// or if the directory is not in the state logdir.Live.
func lastSegment(p *logdir.Partition) *logdir.Segment {
	if p == nil || p.State != logdir.Live {
		return nil
	}
	for _, s := range slices.Backward(p.Segments) {
		if s.HasCurrentLog() {
			return s
		}
	}
	return nil
}

// takeSample reads the ends of a sample of the node's logs. The sample is empty if the node shut
// down cleanly or holds no records.
func takeSample(n Node) sample {
	var all []tail
	for _, d := range n.Broker.Dirs {
		if d.CleanShutdown {
			return sample{Node: n}
		}
		for _, p := range d.Partitions {
			if f := p.ActiveLog(); f != nil && f.Size > 0 && p.State == logdir.Live {
				all = append(all, tail{dir: p, modified: f.ModTime, nameHash: crc32.ChecksumIEEE([]byte(p.Name()))})
			}
		}
	}
	if len(all) > sampleSize+newestSize {
		slices.SortFunc(all, func(a, b tail) int { return cmp.Compare(a.nameHash, b.nameHash) })
		slices.SortFunc(all[sampleSize:], func(a, b tail) int { return b.modified.Compare(a.modified) })
		all = all[:sampleSize+newestSize]
	}
	s := sample{Node: n}
	for t := range overlap.Map(len(all), min(budget.Requests(), tailsAtOnce), func(i int) *tail {
		all[i].dir = all[i].dir.Listed()
		all[i].segment = lastSegment(all[i].dir)
		if all[i].segment == nil {
			return nil
		}
		read, ok, err := all[i].read()
		if !ok || err != nil {
			return nil // a failed read is reported by the pass over the whole log
		}
		all[i].Tail = read
		return &all[i]
	}) {
		if t != nil {
			s.tails = append(s.tails, *t)
		}
	}
	return s
}

// NewestRecordMs returns the latest timestamp at the ends of the logs that a log directory has written last, or 0.
func NewestRecordMs(d *logdir.LogDir) (ms int64) {
	written := slices.DeleteFunc(slices.Clone(d.Partitions), func(p *logdir.Partition) bool {
		return p.State != logdir.Live || p.ActiveLog() == nil || p.ActiveLog().Size == 0
	})
	slices.SortFunc(written, func(a, b *logdir.Partition) int { return b.ActiveLog().ModTime.Compare(a.ActiveLog().ModTime) })
	for _, p := range written[:min(len(written), newestSize)] {
		t := tail{dir: p.Listed()}
		t.segment = lastSegment(t.dir)
		if t.segment == nil {
			continue
		}
		if end, ok, err := t.read(); ok && err == nil {
			ms = max(ms, end.TimeMs)
		}
	}
	return ms
}

func (t *tail) read() (replica.Tail, bool, error) {
	if t.dir.Collected == nil {
		return replica.ReadTail(t.segment, MaxTailBytes)
	}
	facts, err := t.dir.Collected.ReadFacts()
	if err != nil || facts.Tail == nil {
		return replica.Tail{}, false, err
	}
	return replica.Tail(*facts.Tail), true, nil
}

func compareReplicas(samples []sample, history *clusterstate.State) {
	type partitionEpoch struct {
		name  string
		epoch int32
	}
	// After an unclean election the longest replica can be the old leader's, so each epoch has its own end.
	longest, ends := map[string]replica.Tail{}, map[partitionEpoch]int64{}
	for _, s := range samples {
		for _, t := range s.tails {
			if name := t.dir.Name(); t.End > longest[name].End {
				longest[name] = t.Tail
			}
			key := partitionEpoch{t.dir.Name(), t.Epoch}
			ends[key] = max(ends[key], t.End)
		}
	}
	for _, s := range samples {
		for i := range s.tails {
			t := &s.tails[i]
			dir := t.dir
			if t.longest = longest[dir.Name()]; history == nil {
				continue
			}
			if p := history.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]; p != nil {
				now := lists.Last(p.Changes)
				t.shortLeader = now.Leader == s.Broker.ID && ends[partitionEpoch{dir.Name(), now.LeaderEpoch}] > t.End
			}
		}
	}
}

// byOtherReplicas infers what happened to the node from the other replicas, for use when there is
// no cluster metadata. When a broker dies, the partitions that it led continue in a new leader
// epoch (replaced). If the other replicas continue in the same epoch, this node was merely copied
// before them (copiedEarlier).
func (s sample) byOtherReplicas() (replaced, copiedEarlier bool) {
	var behind, farBehind, newEpoch int
	for _, t := range s.tails {
		switch {
		case t.longest.End <= t.End:
			continue
		case t.longest.Epoch != t.Epoch:
			newEpoch++
		case t.longest.TimeMs > t.TimeMs+slack:
			farBehind++
		}
		behind++
	}
	replaced = 5*newEpoch > behind
	return replaced, !replaced && (farBehind >= manyLogs || behind >= manyLogs && 2*behind > len(s.tails))
}

// window estimates the copy window from the node's own files alone.
func (s sample) window() Window {
	if len(s.tails) == 0 {
		return s.windowWithoutRecords()
	}
	w := Window{State: Consistent, Times: s.Times, fileTimes: s.keptFileTimes()}
	metadataMs := s.metadataEndMs()
	var written, short []int64
	var checkpointMs int64
	for _, t := range s.tails {
		ms := w.NoLaterThan(t.segment.Log, t.TimeMs) // a producer's clock may be ahead
		written = append(written, ms)
		watermark := t.dir.HighWatermark()
		if watermark.IsListed() && w.fileTimes {
			checkpointMs = max(checkpointMs, s.Times.Of(watermark.File).UnixMilli())
		}
		if t.Torn {
			continue // a torn tail suggests a full disk or a crash; a copy rarely catches half an append
		}
		if below := watermark.Proved > t.End; below && !w.WrittenAfter(t.segment.Log, watermark.File) || !below && t.shortLeader {
			short = append(short, ms)
		}
	}
	w.include(metadataMs)
	// Without file times, ignore the newest batch, because its timestamp may come from a wrong
	// clock.
	slices.Sort(written)
	if !w.fileTimes {
		written = written[:len(written)-1]
	}
	for _, ms := range slices.Backward(written) {
		if ms > w.ToMs {
			w.include(ms)
		}
	}
	if checkpointMs > w.ToMs {
		w.include(checkpointMs)
	}
	w.busy = len(written) >= manyLogs && written[len(written)-manyLogs] >= w.ToMs-s.Timing.Watermarks().LongestMs
	switch {
	case metadataMs > 0 && w.ToMs > metadataMs+slack:
		w.Why = "its files were still being written after its own metadata log ended"
	case len(short) > 1:
		w.Why = "several of its logs end below their own checkpoint or their followers' logs"
	case len(short) > 0 && checkpointMs > 0 && w.ToMs > checkpointMs+s.Timing.Watermarks().UsualMs+slack:
		w.Why = "its logs were still being written long after its last checkpoint"
	default:
		return w
	}
	w.State = MaybeRunning
	w.include(checkpointMs)
	if len(short) > 2 {
		// A log that was still growing ends at the moment when it was read.
		slices.Sort(short)
		w.include(short[len(short)/2])
	}
	return w
}

// windowWithoutRecords dates a broker whose active segments are all empty by its metadata log. It counts as stopped if it
// has shut down, or if a high watermark shows that such a segment had records.
func (s sample) windowWithoutRecords() Window {
	ms := s.metadataEndMs()
	if ms == 0 || !s.Broker.HasPartitions() {
		return Window{}
	}
	for _, d := range s.Broker.Dirs {
		hadRecords := func(p *logdir.Partition) bool {
			active := p.ActiveLog()
			return p.State == logdir.Live && (active == nil || p.HighWatermark().Proved > active.BaseOffset)
		}
		if d.CleanShutdown || slices.ContainsFunc(d.Partitions, hadRecords) {
			return Window{}
		}
	}
	return Window{State: Consistent, FromMs: ms, ToMs: ms, Times: s.Times, fileTimes: s.keptFileTimes()}
}

// keptFileTimes reports whether the copy preserved modification times. It did if the metadata log,
// or most of the sampled logs, were last modified at the time of their last batch.
func (s sample) keptFileTimes() bool {
	agrees := func(segment *logdir.Segment, ms int64) bool {
		apart := s.Times.Of(segment.Log).UnixMilli() - ms
		return -slack <= apart && apart <= slack
	}
	for _, d := range s.Broker.Dirs {
		if last := lastSegment(d.Metadata); last != nil && s.Metadata != nil && agrees(last, s.Metadata.EndTimeMs) {
			return true
		}
	}
	n := 0
	for _, t := range s.tails {
		if agrees(t.segment, t.TimeMs) {
			n++
		}
	}
	return 2*n > len(s.tails)
}
