package logdir

import (
	"iter"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/segment"
)

// This file finds the copies of one partition among folders whose names read as different ones, such as kafka-0 and kafka-1.

const (
	// maxSearchedLogs is the number of logs of one topic above which their names are believed.
	maxSearchedLogs = 64
	// soughtBatches is how many batches from the beginning of each log are looked for in the others.
	soughtBatches = 1024
)

// batchID identifies a batch. The CRC covers its producer, its times and its records.
type batchID struct {
	offset, timestamp int64
	epoch             int32
	crc               uint32
}

// copiesByContent returns the groups of logs that have one topic id and a common batch of data, although their names differ.
func copiesByContent(logs []*Partition) (groups [][]*Partition) {
	var byTopic lists.Groups[wire.UUID, *Partition]
	for _, p := range logs {
		if p.HasTopicID && p.Collected == nil {
			byTopic.Add(p.TopicID, p)
		}
	}
	for _, ofTopic := range byTopic.All {
		if len(ofTopic) <= maxSearchedLogs && namesDiffer(ofTopic) {
			groups = append(groups, lists.Filter(joinByBatches(ofTopic), namesDiffer)...)
		}
	}
	return groups
}

// namesDiffer reports whether the names of some logs read as different partitions.
func namesDiffer(logs []*Partition) bool {
	var first []DirName
	for _, p := range logs {
		switch readings := readingsOf(p); {
		case len(first) == 0:
			first = readings
		case len(readings) > 0 && !lists.ContainsAny(first, readings):
			return true
		}
	}
	return false
}

// joinByBatches groups the logs that common batches connect.
func joinByBatches(logs []*Partition) (groups [][]*Partition) {
	group := make([]int, len(logs))
	owners := map[batchID]int{}
	var sought []int64
	for i, p := range logs {
		group[i] = i
		n := 0
		for id := range p.dataBatches(func(_, _ int64) bool { return n < soughtBatches }) {
			owners[id] = i
			sought = append(sought, id.offset)
			n++
		}
	}
	slices.Sort(sought)
	hasSought := func(from, to int64) bool {
		at, _ := slices.BinarySearch(sought, from)
		return at < len(sought) && sought[at] < to
	}
	for i, p := range logs {
		for id := range p.dataBatches(hasSought) {
			if owner, found := owners[id]; found {
				replaceAll(group, group[i], group[owner])
			}
		}
	}
	var joined lists.Groups[int, *Partition]
	for i, p := range logs {
		joined.Add(group[i], p)
	}
	for _, members := range joined.All {
		groups = append(groups, members)
	}
	return groups
}

func replaceAll(list []int, old, with int) {
	for i := range list {
		if list[i] == old {
			list[i] = with
		}
	}
}

// dataBatches yields the intact batches that have records. It reads each segment as long as isWanted holds for its
// remaining offsets. Markers are left out, because a coordinator writes the same one to several partitions.
func (p *Partition) dataBatches(isWanted func(from, to int64) bool) iter.Seq[batchID] {
	return func(yield func(batchID) bool) {
		segments := lists.Filter(p.Segments, (*Segment).HasCurrentLog)
		for i, s := range segments {
			end := int64(math.MaxInt64)
			if i+1 < len(segments) {
				end = segments[i+1].BaseOffset
			}
			if !isWanted(s.BaseOffset, end) {
				continue
			}
			for frame := range s.Log.readableFrames {
				b := &frame.Batch
				isIntact := frame.Kind == segment.Batch && frame.Damage == nil
				if !isIntact || b.Attributes.Control() || b.RecordCount == 0 {
					continue
				}
				if !isWanted(b.BaseOffset, end) {
					break
				}
				if !yield(batchID{b.BaseOffset, b.MaxTimestamp, b.PartitionLeaderEpoch, b.CRC}) {
					return
				}
			}
		}
	}
}

// readableFrames yields the frames of a segment up to a failed read, which is reported when the log is read.
func (f *File) readableFrames(yield func(*segment.Frame) bool) {
	file, err := f.Open()
	if err != nil {
		return
	}
	defer file.Close()
	for frame, err := range segment.Walk(file, f.Size, segment.ScanOptions{}) {
		if err != nil || !yield(frame) {
			return
		}
	}
}
