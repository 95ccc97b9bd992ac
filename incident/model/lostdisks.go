package model

import (
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// DiskLoss says that every complete replica of a partition lost its disk before another one had caught up.
type DiskLoss struct {
	// Last is the last state in which a replica with an old disk led.
	Last *kraft.Change
	// NextEpoch is the first leader epoch on a new disk, or -1.
	NextEpoch int32
	// CouldFetch is set if a new disk may have received a part of the log before the last old one went.
	CouldFetch bool
	// AllDead is set if all replicas are declared dead, or the partition is declared gone, so that no directory of the partition is expected.
	AllDead bool
}

// FindDiskLosses sets DiskLosses from the directory ids that the brokers have registered, and from Dead.
func (cl *Cluster) FindDiskLosses() {
	if cl.State == nil {
		return
	}
	gone := cl.goneDirectories()
	find := func() {
		cl.DiskLosses = map[kraft.PartitionID]*DiskLoss{}
		if len(gone)+len(cl.Dead) == 0 {
			return
		}
		for id, p := range cl.State.Partitions {
			if t := cl.State.Topics[id.Topic]; t == nil || t.RemovedAt >= 0 {
				continue
			}
			if loss := lastDiskLoss(p.Changes, gone, cl.Dead); loss != nil {
				cl.DiskLosses[id] = loss
			}
		}
	}
	find()
	if len(cl.DiskLosses) == 0 {
		return
	}
	// A new meta.properties gives an old disk a new id. A log that has outlived its supposed loss shows that.
	before := len(gone)
	for dir := range cl.ListedPartitions() {
		loss := cl.DiskLosses[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
		if loss != nil && !loss.CouldFetch && hasOutlived(dir, loss) {
			for _, id := range loss.Last.Directories {
				delete(gone, id)
			}
		}
	}
	if len(gone) < before {
		find()
	}
}

// AddGonePartitions adds to DiskLosses the partitions that match some patterns, and have no directory among the inputs.
func (cl *Cluster) AddGonePartitions(patterns []string) {
	if cl.State == nil || len(patterns) == 0 {
		return
	}
	present := map[string]bool{}
	for p := range cl.AllPartitions() {
		present[p.Name()] = present[p.Name()] || p.State != logdir.Delete
	}
	for id, p := range cl.State.Partitions {
		t := cl.State.Topics[id.Topic]
		if t == nil || t.RemovedAt >= 0 {
			continue
		}
		name := fmt.Sprintf("%s-%d", t.Name, id.Partition)
		last := lists.Last(p.Changes)
		// A broker that is not among the inputs may still have the directory, unless its disks are dead.
		if present[name] || !matchesAny(patterns, name) || slices.ContainsFunc(last.Replicas, cl.IsAbsent) {
			continue
		}
		loss := &DiskLoss{Last: &p.Changes[0], NextEpoch: -1, AllDead: true}
		for c := range lists.Pointers(p.Changes) {
			if c.Leader >= 0 {
				loss.Last = c
			}
		}
		cl.DiskLosses[id] = loss
	}
}

// matchesAny reports whether a name matches one of some patterns, which may be lists with commas.
func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(strings.Split(strings.Join(patterns, ","), ","), func(pattern string) bool {
		matches, _ := path.Match(strings.TrimSpace(pattern), name) // a malformed pattern matches nothing
		return matches
	})
}

// NoDirectoryError is the reason why some partitions that had records were not read.
type NoDirectoryError struct {
	Partitions []string
	error
}

// NoDirectory returns the error for some partitions, of which there is at least one.
func NoDirectory(partitions []string, err error) logdir.PathError {
	return logdir.PathError{Path: partitions[0], Err: &NoDirectoryError{partitions, err}}
}

// hasOutlived reports whether a directory with a new id has a leader epoch from before the loss.
func hasOutlived(dir *logdir.Partition, loss *DiskLoss) bool {
	if dir.Epochs == nil || len(dir.Epochs.Entries) == 0 || !dir.LogDir.HasMeta() {
		return false
	}
	isOldCopy := slices.ContainsFunc(loss.Last.Directories, func(id wire.UUID) bool { return id.String() == dir.LogDir.Meta.DirectoryID })
	return dir.State == logdir.Live && !isOldCopy && dir.Epochs.Entries[0].Epoch <= loss.Last.LeaderEpoch
}

// goneDirectories returns the metadata offset at which a broker registered without a directory that never came back.
func (cl *Cluster) goneDirectories() map[wire.UUID]int64 {
	gone := map[wire.UUID]int64{}
	for _, b := range cl.State.Brokers {
		var before []wire.UUID
		for _, e := range b.Events {
			if len(e.LogDirs) == 0 || (e.Kind != kraft.Registered && before != nil) {
				continue
			}
			for _, id := range before {
				gone[id] = e.Offset
			}
			for _, id := range e.LogDirs {
				delete(gone, id)
			}
			before = e.LogDirs
		}
	}
	return gone
}

// lastDiskLoss follows which replicas have the log, and returns the last time that none had, or nil.
func lastDiskLoss(changes []kraft.Change, gone map[wire.UUID]int64, dead []int32) (found *DiskLoss) {
	holders := map[int32]wire.UUID{} // with their directories
	loss := DiskLoss{NextEpoch: -1}
	oldDiskLeads := false
	isGone := func(id wire.UUID, offset int64) bool { return 0 < gone[id] && gone[id] <= offset }
	drop := func(offset int64, dead []int32) {
		maps.DeleteFunc(holders, func(b int32, id wire.UUID) bool { return isGone(id, offset) || slices.Contains(dead, b) })
		if oldDiskLeads && len(holders) > 0 && len(holders) < len(loss.Last.Replicas) {
			loss.CouldFetch = true
		}
		if len(holders) == 0 && loss.Last != nil {
			found = new(loss)
			loss = DiskLoss{NextEpoch: -1}
		}
	}
	holds := func(b int32) bool {
		_, ok := holders[b]
		return ok
	}
	for c := range lists.Pointers(changes) {
		drop(c.Offset, nil)
		isFirst := c == &changes[0]
		hasLeader := c.Leader >= 0
		if hasLeader && found != nil && found.NextEpoch < 0 {
			found.NextEpoch = c.LeaderEpoch
		}
		oldDiskLeads = hasLeader && (len(holders) == 0 || slices.ContainsFunc(c.ISR, holds))
		for i, b := range c.Replicas {
			hasCaughtUp := oldDiskLeads && slices.Contains(c.ISR, b)
			if !isFirst && !hasCaughtUp && !holds(b) {
				continue
			}
			id := holders[b]
			if i < len(c.Directories) && !c.Directories[i].IsReservedDirectory() && !isGone(c.Directories[i], c.Offset) {
				id = c.Directories[i]
			}
			holders[b] = id
		}
		maps.DeleteFunc(holders, func(b int32, _ wire.UUID) bool { return !slices.Contains(c.Replicas, b) })
		switch {
		case oldDiskLeads || (isFirst && c.FromSnapshot):
			loss = DiskLoss{Last: c, NextEpoch: -1, CouldFetch: len(holders) < len(c.Replicas)}
		case hasLeader && loss.NextEpoch < 0:
			loss.NextEpoch = c.LeaderEpoch
		}
	}
	drop(math.MaxInt64, dead)
	if found != nil {
		found.AllDead = !slices.ContainsFunc(lists.Last(changes).Replicas, func(b int32) bool { return !slices.Contains(dead, b) })
	}
	return found
}

// DiskLoss returns nil unless the metadata show that every replica lost its disk.
func (p *Partition) DiskLoss() *DiskLoss {
	if p.Metadata.Part == nil || p.Stale {
		return nil
	}
	return p.Cluster.DiskLosses[kraft.PartitionID{Topic: p.Metadata.Topic.ID, Partition: p.Number}]
}

// IsOfAllDisks reports whether a loss with the disks has left no replica any record.
func (l *Loss) IsOfAllDisks() bool {
	return l.Cause == CauseLostDisks && (l.From == nil || *l.From == 0)
}

// IsDestroyed reports whether no directory of the partition is left, so that the log will begin again at offset 0.
func (p *Partition) IsDestroyed() bool {
	d := p.DiskLoss()
	return d != nil && d.AllDead
}
