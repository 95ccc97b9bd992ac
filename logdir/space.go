package logdir

import "kafsck/internal/rofs"

// Space describes the file system of a log directory.
type Space = rofs.Space

// Origin returns the path of the log directory on the machine where it was read or collected.
func (d *LogDir) Origin() string {
	if d.Collected != nil {
		return d.Collected.LogDir.Source
	}
	return d.HostPath
}

// findSpace returns the space of the directory's file system, now or when it was collected.
func (d *LogDir) findSpace() *Space {
	switch {
	case d.Collected != nil:
		return d.Collected.Space
	case d.Archived() || d.HostPath == "":
		return nil
	}
	return rofs.SpaceOf(d.HostPath)
}

// markSharedSpace sets Space.Shared for the log directories on disk.
func (c *Case) markSharedSpace() {
	first, shared := map[uint64]*Broker{}, map[uint64]bool{}
	var spaces []*Space
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			if s := d.Space; s != nil && d.Collected == nil && len(d.Partitions) > 0 {
				if spaces = append(spaces, s); first[s.Device] == nil {
					first[s.Device] = b
				}
				shared[s.Device] = first[s.Device] != b
			}
		}
	}
	for _, s := range spaces {
		s.Shared = shared[s.Device]
	}
}
