package logdir

import (
	"iter"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/wire"
	"kafsck/internal/words"
)

// IsFormerReplica reports whether the partition is one of LogDir.FormerReplicas.
func (p *Partition) IsFormerReplica() bool { return p.isFormer }

// formerReplica returns the entry of FormerReplicas for a kept end, and adds it if there is none. It returns nil if the end
// has no valid name.
func (d *LogDir) formerReplica(l *bundle.LogEnd, filePath string) *Partition {
	name, err := ParseDirName(l.Partition)
	if err != nil {
		return nil
	}
	id, err := wire.ParseUUID(l.TopicID)
	p := &Partition{
		LogDir: d, Topic: name.Topic, Partition: name.Partition, TopicID: id, HasTopicID: err == nil,
		State: Stray, Dir: filePath + "/" + l.Partition, isFormer: true,
	}
	known, found := lists.Find(d.FormerReplicas, func(other *Partition) bool {
		return other.Partition == p.Partition && other.Topic == p.Topic && other.TopicID == p.TopicID
	})
	if found {
		return known
	}
	d.FormerReplicas = append(d.FormerReplicas, p)
	return p
}

func (d *discovery) addFormerEnd(home *LogDir, origin *PrestartOrigin, content rofs.FS) {
	if p := home.formerReplica(origin.LogEnd, origin.Path); p != nil {
		d.addEnd(p, origin, content)
	}
}

func (d *LogDir) addCollectedFormerReplicas() {
	if d.Collected == nil {
		return
	}
	for _, listing := range d.Collected.LogDir.FormerListings {
		if len(listing.Ends) == 0 {
			continue
		}
		if p := d.formerReplica(listing.Ends[0], joinShown(d.Path, listing.Ends[0].File)); p != nil {
			p.Collected = listing
		}
	}
}

// ComparedFormerReplicas yields the former replicas of the partitions that have a directory among the inputs. A note names
// the others.
func (c *Case) ComparedFormerReplicas() iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		hasDirectory := c.directoryTest()
		for _, d := range c.LogDirs() {
			for _, p := range d.FormerReplicas {
				if hasDirectory(p.Name()) && !yield(p) {
					return
				}
			}
		}
	}
}

// directoryTest returns a function that reports whether the inputs have a directory of a partition.
func (c *Case) directoryTest() func(partition string) bool {
	var names map[string]bool
	return func(partition string) bool {
		if names == nil {
			names = map[string]bool{}
			for p := range c.AllPartitions() {
				names[p.Name()] = true
			}
		}
		return names[partition]
	}
}

// noteUnreadEnds names the kept ends that have no log to be compared with.
func (d *discovery) noteUnreadEnds() {
	hasDirectory := d.directoryTest()
	for _, ld := range d.LogDirs() {
		for _, f := range ld.PrestartFiles {
			var unread []string
			for _, l := range f.Logs {
				if len(l.Kept()) > 0 && l.Dir == nil && !hasDirectory(l.Partition) {
					unread = append(unread, l.Partition)
				}
			}
			if len(unread) > 0 {
				d.note(NotePrestart, []string{f.Path}, "the records of %s in %q were not read, because the inputs have no such directory; to read them, give a PATH such as %q",
					words.Few(unread, 3), f.Path, f.PathOf(slices.Min(unread)))
			}
		}
	}
}
