package reinstate

import (
	"iter"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// Best returns the copy that followed the latest leader or, if other copies continue its log, the longest of those. So
// no records are lost to a leader that was elected uncleanly and wrote nothing. copies must not be empty.
func Best(copies []*model.Copy) *model.Copy {
	best := model.Fullest(copies)
	for {
		continuing := lists.Without(copies, func(c *model.Copy) bool { return c.Log.LogEndOffset <= best.Log.LogEndOffset || !Covers(c, best) })
		if len(continuing) == 0 {
			return best
		}
		best = model.Fullest(continuing)
	}
}

// Equals returns the copies that have the same history and log end as the argument one, including one itself.
func Equals(copies []*model.Copy, one *model.Copy) []*model.Copy {
	return lists.Without(copies, func(c *model.Copy) bool {
		return c != one && (c.Log.LogEndOffset != one.Log.LogEndOffset || !Covers(c, one) || !Covers(one, c))
	})
}

// Covers reports whether a follower would truncate nothing under a leader.
func Covers(leader, follower *model.Copy) bool {
	return keptEnd(leader.Log, follower.Log) >= follower.Log.LogEndOffset
}

// keptEnd returns the offset from which a follower has records that its leader lacks. Offsets below the leader's
// log start do not count, because retention has deleted them.
func keptEnd(leader, follower *replica.Log) int64 {
	if len(follower.Segments) == 0 {
		return follower.LogEndOffset
	}
	shared := leader.LogEndOffset
	if len(follower.Lineage) > 0 { // messages of formats 0 and 1 have no epochs
		shared = min(shared, follower.SharedEnd(leader))
		if last := lists.Last(follower.Lineage); shared >= last.To { // the cleaner may have removed the last batches
			shared = leader.LogEndOffset
		}
	}
	return max(shared, leader.LogStartOffset, follower.LogStartOffset)
}

// Surpluses lists what each copy has beyond the chosen one.
func Surpluses(r *logread.Reader, p *model.Partition, chosen *model.Copy, copies []*model.Copy) (out []plan.Surplus) {
	for _, c := range copies {
		if c == chosen || Covers(chosen, c) {
			continue
		}
		s := plan.Surplus{Topic: p.Topic, Partition: p.Number, Broker: c.Broker.ID, From: keptEnd(chosen.Log, c.Log), To: c.Log.LogEndOffset}
		s.Records = Records(r, c, s.From)
		out = append(out, s)
	}
	return out
}

// Intact reports whether a log has no damage, apart from a partly written batch or zeros at its end.
func Intact(r *logread.Reader, l *replica.Log) bool { return intactBefore(r, l, block.Unreadable) }

// IntactBeforeEnd is like Intact, but also accepts last batches that fail their checksum. A power cut leaves such a
// batch if only some of its pages reach the disk.
func IntactBeforeEnd(r *logread.Reader, l *replica.Log) bool {
	return intactBefore(r, l, block.Unreadable|block.BadCRC)
}

func intactBefore(r *logread.Reader, l *replica.Log, atEnd block.Flaw) bool {
	if hasBadSectors(l) { // bad sectors read as zeros, which may look like a torn end
		return false
	}
	if !l.HasFlaws() {
		return l.Ascending
	}
	flawed := false
	for b := range outline(r, l) {
		if flawed && b.Flaws == 0 || b.Flaws&^atEnd != 0 {
			return false
		}
		flawed = flawed || b.Flaws != 0
	}
	return l.Ascending
}

// outline yields the blocks of a log. It yields summary blocks for ranges that a quick read skipped or that a bundle
// only summarizes.
func outline(r *logread.Reader, l *replica.Log) iter.Seq[block.Block] {
	if l.FromBundle() {
		return logread.Each(r, l.Outline(0, endless))
	}
	return logread.Each(r, l.BlocksAroundUnread(endless))
}
