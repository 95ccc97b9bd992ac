package lostfile

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"reflect"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// Merge returns the plans and exports of an incident, given newest first, as one export that has each record once.
// The files must stay open.
func Merge(files []*Export) (*Export, error) {
	e := &Export{byName: map[string][]*Partition{}, CrashEnds: map[string]int64{}, ConfirmWith: files[0].ConfirmWith, Inputs: files[0].Inputs}
	e.Resumed = map[string]map[string]int64{}
	for number, file := range files {
		if e.ClusterID != "" && file.ClusterID != "" && file.ClusterID != e.ClusterID {
			return nil, fmt.Errorf("its files are from the clusters %s and %s: move those of the other cluster away", e.ClusterID, file.ClusterID)
		}
		e.ClusterID = cmp.Or(e.ClusterID, file.ClusterID)
		e.Adopts = e.Adopts || file.Adopts
		if file.Crash != nil || len(file.CrashEnds) > 0 {
			e.CrashFiles = append(e.CrashFiles, number)
		}
		for name, end := range file.CrashEnds {
			if known, ok := e.CrashEnds[name]; !ok || end < known {
				e.CrashEnds[name] = end
			}
		}
		for name, groups := range file.Resumed {
			if _, ok := e.Resumed[name]; !ok && e.Crash == nil { // a newer file may know of a later fault
				e.Resumed[name] = groups
			}
		}
		if e.Crash == nil && file.Crash != nil {
			e.Crash = file.Crash
			e.Crash.File = number
		}
		e.Add(number, file.Work)
		for _, part := range file.Partitions {
			p, err := e.partition(part.Name(), part.TopicID)
			if err != nil {
				return nil, err
			}
			p.Parts[number] = part
		}
	}
	for _, p := range e.Partitions {
		if err := p.mergeParts(); err != nil {
			return nil, err
		}
	}
	for _, x := range e.Readers {
		if err := e.Attach(x); err != nil {
			return nil, err
		}
	}
	for _, x := range e.Aborts {
		p, err := e.present(fmt.Sprint(x.Topic, "-", x.Partition))
		if err != nil {
			return nil, err
		}
		p.Hanging = append(p.Hanging, x.First)
	}
	return e, nil
}

// present returns the partition that has a name on the running cluster.
func (e *Export) present(name string) (*Partition, error) {
	if p := e.named(name); p != nil && !p.TopicGone() {
		return p, nil
	}
	return e.partition(name, "")
}

// Attach lists a reader in its partition, which may have lost nothing.
func (e *Export) Attach(x groupreset.Reader) (err error) {
	var p *Partition
	name := fmt.Sprint(x.Topic, "-", x.Partition)
	if x.TopicID == "" {
		p, err = e.present(name)
	} else {
		p, err = e.partition(name, x.TopicID)
	}
	if err != nil {
		return err
	}
	p.Parts[x.File] = cmp.Or(p.Parts[x.File], &Partition{}) // the receipt of that file needs a line for the reset
	p.Readers = append(p.Readers, x)
	return nil
}

// Files returns the numbers of the files that list the partition, in order.
func (p *Partition) Files() []int { return slices.Sorted(maps.Keys(p.Parts)) }

func (p *Partition) mergeParts() error {
	for _, file := range p.Files() {
		part := p.Parts[file]
		p.Count += part.Count
		p.MayHaveDeleted = p.MayHaveDeleted || part.MayHaveDeleted
		p.Removed = cmp.Or(p.Removed, part.Removed)
		p.extents = append(p.extents, part.extents...)
		p.committed = append(p.committed, part.committed...)
	}
	if len(p.Parts) > 1 {
		if err := p.sortRecords(); err != nil {
			return err
		}
	}
	for _, file := range p.Files() {
		d := p.Parts[file].Described
		if d == nil {
			continue
		}
		p.Described = cmp.Or(p.Described, &receipt.ExportedPartition{})
		p.Described.Taken = append(p.Described.Taken, d.Taken...)
		p.Described.Unproved = append(p.Described.Unproved, d.Unproved...)
		p.Described.WithoutLeader = p.Described.WithoutLeader || d.WithoutLeader
		known := p.Ranges()
		for _, l := range d.Ranges {
			if !slices.ContainsFunc(known, func(other receipt.Loss) bool { return reflect.DeepEqual(l, other) }) {
				p.Described.Ranges = append(p.Described.Ranges, l)
			}
		}
	}
	return nil
}

// stored is a record's identity and its place in a spool.
type stored struct {
	extent
	offset int64
	epoch  int32
	// sum distinguishes the records of one offset in the formats that have no epochs.
	sum uint32
	// undecided is 1 if its file does not show how its transaction ended, and 0 otherwise.
	undecided int8
}

func compareStored(a, b stored) int {
	return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.offset, b.offset), cmp.Compare(a.sum, b.sum))
}

// sortRecords puts the records of several files into the order in which they were written, and drops the repeated ones.
func (p *Partition) sortRecords() error {
	list := make([]stored, 0, p.Count)
	rest := slices.Clone(p.extents)
	for r, err := range p.Records() {
		if err != nil {
			return err
		}
		x := stored{extent: rest[0], offset: r.Offset, epoch: r.Epoch, sum: crc32.ChecksumIEEE(r.Body)}
		x.to = x.from + int64(headSize+len(r.Body))
		if r.State != visibility.Committed && r.State != visibility.Aborted {
			x.undecided = 1
		}
		list = append(list, x)
		rest[0].from = x.to
		if rest[0].from == rest[0].to {
			rest = rest[1:]
		}
	}
	slices.SortStableFunc(list, func(a, b stored) int { return cmp.Or(compareStored(a, b), cmp.Compare(a.undecided, b.undecided)) })
	list = slices.CompactFunc(list, func(a, b stored) bool { return compareStored(a, b) == 0 })
	p.Count = len(list)
	p.extents = nil
	for _, x := range list {
		if last := len(p.extents) - 1; last >= 0 && p.extents[last].spool == x.spool && p.extents[last].to == x.from {
			p.extents[last].to = x.to
		} else {
			p.extents = append(p.extents, x.extent)
		}
	}
	for _, part := range p.Parts {
		for i := range part.Ranges() {
			complete(&part.Ranges()[i], list)
		}
	}
	return nil
}

// complete marks a range as saved if the files have all its records between them.
func complete(l *receipt.Loss, list []stored) {
	if l.Saved != receipt.SavedPart || l.Records == nil {
		return
	}
	var n int64
	for _, x := range list {
		if l.Covers(x.offset, x.epoch) {
			n++
		}
	}
	if n >= *l.Records {
		l.Saved = receipt.SavedAll
	}
}
