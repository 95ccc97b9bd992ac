package export

// position is the place of a record in the history of its partition.
type position struct {
	epoch  int32
	offset int64
}

// noteReuse checks whether r has the leader epoch and offset of another, lost record. A leader has then lost the end of its log
// and gone on in the same epoch, so the offsets of that epoch no longer show which record is newer.
func (c *comparison) noteReuse(r *digest) {
	if r.epoch < 0 || r.epoch > c.highest || r.offset < c.lowestOffset {
		return
	}
	if from, isReused := c.reusedFrom[r.epoch]; isReused && from <= r.offset {
		return
	}
	if c.byPosition == nil {
		c.byPosition = make(map[position]int, len(c.entries))
		for i, e := range c.entries {
			c.byPosition[position{e.epoch, e.offset}] = i
		}
	}
	i, ok := c.byPosition[position{r.epoch, r.offset}]
	if ok && (c.entries[i].body != r.Body || c.entries[i].timestamp != r.Timestamp) {
		c.reusedFrom[r.epoch] = r.offset
	}
}

// isNewerByTime reports whether the offsets of e's epoch were used again, and k is newer by its timestamp. An equal timestamp is
// enough only where k cannot be from before the fork.
func (c *comparison) isNewerByTime(k *newest, e *entry) bool {
	from, isReused := c.reusedFrom[e.epoch]
	if !isReused || k.epoch != e.epoch {
		return false
	}
	return k.timestamp > e.timestamp || (k.timestamp == e.timestamp && k.offset >= from)
}
