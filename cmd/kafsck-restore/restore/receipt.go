package restore

import (
	"cmp"
	"math"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// Counts are the numbers of records by what has become of them.
type Counts map[receipt.Outcome]int64

// Open counts the records that a later run may still send.
func (c Counts) Open() int64 { return c[receipt.Missing] + c[receipt.Undecided] + c[receipt.Held] }

// outcome returns what has become of record i, and its offset in the live log or -1.
func (p *Partition) outcome(i int) (receipt.Outcome, int64) {
	switch {
	case p.topic.Internal:
		return receipt.Internal, -1
	case p.records == nil:
		return receipt.Missing, -1
	}
	return p.records.Outcome(i)
}

// Outcomes counts the partition's records.
func (p *Partition) Outcomes() Counts {
	counts := Counts{}
	var run int64 // most neighbours have the same outcome, and a map is slow
	var previous receipt.Outcome
	for i := range p.Lost.Count {
		if outcome, _ := p.outcome(i); outcome != previous {
			counts[previous], previous, run = counts[previous]+run, outcome, 0
		}
		run++
	}
	counts[previous] += run
	delete(counts, "")
	return counts
}

// Receipt returns what has become of each lost range of one of the merged files, with the partitions of its earlier
// receipt that this run did not select.
func (r *Restore) Receipt(file int, header receipt.Header) (*receipt.Receipt, error) {
	header.ClusterID = r.ClusterID
	header.Duplicates = string(r.Duplicates)
	out := &receipt.Receipt{Header: header}
	ours := map[receiptKey]bool{}
	for p := range r.All() {
		part := p.Lost.Parts[file]
		if part == nil {
			continue
		}
		line := p.receiptLine()
		line.Resets = p.resetsFor(file)
		line.Read = p.reader.epochs
		if file == p.mainFile() {
			line.Twice = p.Twice()
		}
		if d := part.Described; d != nil {
			line.LeaderEpoch = d.LeaderEpoch
			line.Crashes = d.Crashes
		}
		var err error
		if line.Ranges, err = p.ranges(file); err != nil {
			return nil, err
		}
		out.Partitions = append(out.Partitions, line)
		ours[keyOf(&line)] = true
	}
	for _, x := range r.Pipelines {
		if x.Stated != nil {
			out.Doubts = append(out.Doubts, *x.Stated)
		}
	}
	for _, g := range r.described {
		out.Groups = append(out.Groups, g.Facts)
	}
	if earlier := r.Earlier[file]; earlier != nil && earlier.ClusterID == r.ClusterID {
		out.Partitions = append(out.Partitions, lists.Without(earlier.Partitions, func(line receipt.Partition) bool { return ours[keyOf(&line)] })...)
		out.Groups = append(out.Groups, lists.Without(earlier.Groups, func(x receipt.Group) bool {
			return slices.ContainsFunc(r.described, func(g *Group) bool { return g.is(x) })
		})...)
	}
	return out, nil
}

// mainFile returns the first file with records of the partition, or -1. Its receipt gets what belongs to no one file.
func (p *Partition) mainFile() int {
	for _, file := range p.Lost.Files() {
		if p.Lost.Parts[file].Count > 0 {
			return file
		}
	}
	return -1
}

type receiptPlace struct {
	file int
	place
}

func (r *Restore) indexReceipts() {
	r.earlier = map[receiptPlace][]receipt.Partition{}
	for file, earlier := range r.Earlier {
		if earlier == nil || earlier.ClusterID != r.ClusterID {
			continue
		}
		for _, line := range earlier.Partitions {
			at := receiptPlace{file, place{line.Topic, line.Number}}
			r.earlier[at] = append(r.earlier[at], line)
		}
	}
}

// earlierLines returns the lines with the partition's name in the earlier receipt of a file.
func (p *Partition) earlierLines(file int) []receipt.Partition {
	return p.run.earlier[receiptPlace{file, place{p.Lost.Topic, p.Lost.Number}}]
}

// resetsFor returns the resets that this run and earlier ones have made for a file. A reset concerns the partition
// itself, wherever its records were sent.
func (p *Partition) resetsFor(file int) (list []groupreset.Done) {
	for _, line := range p.earlierLines(file) {
		sameTopic := line.TopicID == p.Lost.TopicID || line.TopicID == "" || p.Lost.TopicID == "" // a plan has no ids
		if sameTopic && len(line.Resets) > len(list) {
			list = line.Resets
		}
	}
	return append(slices.Clip(list), p.resets[file]...)
}

// allResets returns the resets for all files. One reset can be in several receipts.
func (p *Partition) allResets() (list []groupreset.Done) {
	for file := range p.run.Earlier {
		list = append(list, p.resetsFor(file)...)
	}
	return list
}

type receiptKey struct {
	topic, topicID, toTopic, toTopicID string
	number                             int32
}

func keyOf(p *receipt.Partition) receiptKey {
	return receiptKey{p.Topic, p.TopicID, p.ToTopic, p.ToTopicID, p.Number}
}

// receiptLine is the partition in a receipt, without its ranges.
func (p *Partition) receiptLine() receipt.Partition {
	line := receipt.Partition{Topic: p.Lost.Topic, Number: p.Lost.Number, TopicID: p.Lost.TopicID}
	if p.redirected() {
		line.ToTopic, line.ToTopicID = p.topic.Live.Name, p.topic.Live.ID()
	}
	return line
}

// earlierRanges returns the partition's ranges in the earlier receipts.
func (p *Partition) earlierRanges() (ranges []receipt.Range) {
	own := p.receiptLine()
	for _, file := range p.Lost.Files() {
		for _, line := range p.earlierLines(file) {
			if keyOf(&line) == keyOf(&own) {
				ranges = append(ranges, line.Ranges...)
			}
		}
	}
	return ranges
}

// earlierOffset returns where the earlier receipt says that a record is, or -1.
func earlierOffset(ranges []receipt.Range, offset int64, epoch int32) int64 {
	for i := range ranges {
		if !ranges[i].Covers(offset, epoch) {
			continue
		}
		runs := ranges[i].Offsets
		if at, ok := slices.BinarySearchFunc(runs, offset, func(r receipt.Run, offset int64) int {
			return cmp.Compare(min(max(offset, r.Old), r.Old+r.Count-1), offset)
		}); ok {
			return runs[at].New + offset - runs[at].Old
		}
	}
	return -1
}

// ranges assigns each record to its lost range in a file. Records that no range covers, which are all of
// them in exports of earlier releases, get a range for each leader epoch.
func (p *Partition) ranges(file int) ([]receipt.Range, error) {
	ranges := []receipt.Range{}
	intact := true
	part := p.Lost.Parts[file]
	if part.Count == 0 && part.Described == nil {
		return ranges, nil
	}
	isMain := file == p.mainFile()
	if d := part.Described; d != nil {
		intact = d.Records == int64(part.Count) || d.Records == int64(p.Lost.Count) // a mismatch means that someone removed lines from the export
		for _, l := range d.Ranges {
			ranges = append(ranges, receipt.Range{Loss: l})
		}
	}
	described := len(ranges)
	at := -1
	for record, err := range p.Lost.Records() {
		if err != nil {
			return nil, err
		}
		if at < 0 || !ranges[at].Covers(record.Offset, record.Epoch) {
			previous := at
			at = slices.IndexFunc(ranges[:described], func(r receipt.Range) bool { return r.Covers(record.Offset, record.Epoch) })
			switch {
			case at >= 0:
			case !isMain, slices.ContainsFunc(p.Lost.Ranges(), func(l receipt.Loss) bool { return l.Covers(record.Offset, record.Epoch) }):
				continue // the receipt of another file has it
			case previous >= described && ranges[previous].Epochs[0] == record.Epoch && *ranges[previous].To <= record.Offset &&
				(p.topic.Compacted || p.topic.Internal || *ranges[previous].To == record.Offset):
				at = previous
			default:
				at = len(ranges)
				ranges = append(ranges, receipt.Range{Loss: receipt.Loss{From: new(record.Offset), To: new(int64), Epochs: []int32{record.Epoch}, Saved: receipt.SavedAll}})
			}
			if at >= described {
				*ranges[at].To = min(record.Offset, math.MaxInt64-1) + 1
			}
		}
		p.count(&ranges[at], record)
	}
	// A range is complete only if the rest of its partition is, because the records of one transaction, or the values
	// of one key, can span several ranges.
	done := p.Outcomes().Open() == 0
	for i := range ranges {
		r := &ranges[i]
		if !intact && r.Saved == receipt.SavedAll {
			r.Saved = receipt.SavedPart
		}
		r.Complete = p.topic.Internal || r.Saved != receipt.SavedPart && (done || r.Saved != receipt.SavedAll)
	}
	return ranges, nil
}

func (p *Partition) count(r *receipt.Range, record *lostfile.Record) {
	outcome, now := p.outcome(record.Index)
	if outcome == receipt.Held && record.IsUnproved && !p.Lost.IsWithoutLeader() {
		r.Unproved++
	}
	if r.Outcomes == nil {
		r.Outcomes = map[receipt.Outcome]int64{}
	}
	if r.Outcomes[outcome]++; now >= 0 {
		r.AddOffset(record.Offset, now)
	}
}

// Unknown counts the undecided records that waiting cannot decide, because the export could not read their
// transaction's marker.
func (p *Partition) Unknown() (n int64) {
	for i := 0; p.records != nil && i < p.records.Len(); i++ {
		if outcome, _ := p.records.Outcome(i); outcome == receipt.Undecided && !p.records.Waits(i) {
			n++
		}
	}
	return n
}
