package groupreset

import (
	"cmp"
	"slices"
)

// Doubt says that a pipeline's output can have gaps or duplicates, because its input, its output or its commits are
// partly on no disk.
type Doubt struct {
	// FromMs is a time before which the pipeline had read none of the input concerned, or 0 if none is known.
	FromMs int64 `json:"fromMs"`
	// Rerun are the offsets from which it would have to read again to fill the gaps, by topic and partition.
	Rerun []Offset `json:"rerun"`
}

// Offset is a place in a partition.
type Offset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// Find returns the index that a partition has, or would have, in Rerun.
func (d *Doubt) Find(topic string, partition int32) (i int, found bool) {
	return slices.BinarySearchFunc(d.Rerun, topic, func(at Offset, topic string) int {
		return cmp.Or(cmp.Compare(at.Topic, topic), cmp.Compare(at.Partition, partition))
	})
}

// Include makes the rerun of a partition begin at an offset or before it.
func (d *Doubt) Include(topic string, partition int32, offset int64) {
	i, found := d.Find(topic, partition)
	if !found {
		d.Rerun = slices.Insert(d.Rerun, i, Offset{topic, partition, offset})
	}
	d.Rerun[i].Offset = min(d.Rerun[i].Offset, offset)
}
