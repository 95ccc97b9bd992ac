package adopt

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/replica"
)

// findRemotePart returns a copy whose earlier records may still be in remote storage, or nil.
func (b *planner) findRemotePart(o *oldTopic) *model.Copy {
	wasTiered := o.describe().Settings()[clusterstate.RemoteStorageEnable] == "true"
	for _, number := range o.numbers() {
		copies := lists.Filter(o.copies[number], func(c *model.Copy) bool { return len(c.Log.Segments) > 0 })
		if len(copies) == 0 {
			continue
		}
		c := lists.MinBy(copies, func(c *model.Copy) int64 { return c.Log.Segments[0].BaseOffset })
		if b.hasRemotePart(o.found[c], c, wasTiered) {
			return c
		}
	}
	return nil
}

func (b *planner) hasRemotePart(p *model.Partition, c *model.Copy, wasTiered bool) bool {
	localStart := c.Log.Segments[0].BaseOffset
	if localStart == 0 {
		return false
	}
	// The current list decides, because Kafka deletes the remote segments with their topic, after an earlier copy was made.
	current := *p
	current.Cluster = b.cluster
	if listed := b.inc.RemoteSegments(b.Ctx).Of(&current); len(listed) > 0 {
		return slices.ContainsFunc(listed, func(s topics.RemoteSegment) bool { return s.Held() && s.From < localStart })
	}
	_, showsRemotePart := assemble.RemoteStart(p, c)
	return showsRemotePart || wasTiered
}

// refuseRemotePart explains why a topic with the given result of findRemotePart is not adopted.
func refuseRemotePart(name string, c *model.Copy) error {
	isStray := c.State == replica.Stray
	return assemble.Refusef("the old topic %s is tiered: %s begins at offset %d, and nothing shows that the earlier records are gone from remote storage. "+
		"Kafka finds remote segments by the topic id, so a new topic cannot have them. %sTo save the local records, use kafsck export %s",
		name, c.Dir, c.Log.Segments[0].BaseOffset,
		words.When(isStray, "If the cluster has lost its metadata, --rebuild-metadata keeps the id and the remote segments. "), words.If(isStray, "--stray", "--deleted"))
}
