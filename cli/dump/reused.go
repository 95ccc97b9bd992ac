package dump

import (
	"math"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/dumptext"
	"kafsck/verdict/absence"
	"kafsck/verdict/narrate"
)

// mayHaveLost reports whether a partition was ever without a leader or elected one uncleanly, or whether only other copies
// can show that. Only then is it worth judging for records that are present.
func mayHaveLost(inc *incident.Incident, dir *logdir.Partition) bool {
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			return len(cl.Brokers) > 1 || len(dir.Prestart) > 0
		}
		p := cl.State.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
		if p == nil || slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean || c.Leader < 0 }) {
			return true
		}
	}
	return false
}

// explainReuse writes the JSON lines on the offsets that had other records before, or returns them as text.
func (d *Dumper) explainReuse(dir *dumptext.DumpFile, c *absence.Copy) (answers []string) {
	for _, r := range c.Reused(d.Offsets.First, min(d.Offsets.Last, math.MaxInt64-1)+1) {
		if j := d.unsearched.JSON; j != nil {
			j.Reused(dir, r)
		} else {
			answers = append(answers, words.Offsets(r.From, r.To)+": "+narrate.Reused(r.Loss))
		}
	}
	return answers
}
