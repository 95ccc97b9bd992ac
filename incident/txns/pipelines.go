package txns

import (
	"cmp"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/format/internaltopic"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
)

// home returns a partition of __consumer_offsets, or nil.
func (c *clusterTrace) home(number int32) *tracedLog {
	for _, l := range c.logs {
		if l.number == number && l.topic == internaltopic.ConsumerOffsets.String() {
			return l
		}
	}
	return nil
}

// follow fills in what the loss means for a pipeline, given the transactions of its producers. isUneven is set unless
// its input, output and commits are seen to fit together.
func (c *clusterTrace) follow(p *topics.Pipeline, list []*transaction) (isUneven bool) {
	isUneven = slices.ContainsFunc(list, (*transaction).lacksCommittedRecords)
	home := c.home(p.Home)
	homeCut := home != nil && len(home.cuts) > 0
	for _, t := range list {
		for _, x := range t.parts {
			p.AddOutput(x.log.topic)
		}
	}
	touched := func(names []string) bool {
		return slices.ContainsFunc(c.logs, func(l *tracedLog) bool { return len(l.cuts) > 0 && slices.Contains(names, l.topic) })
	}
	if c.incomplete || p.CompleteSinceMs > 0 && p.CompleteSinceMs > c.sinceMs {
		p.Undecided = homeCut || touched(p.Inputs) || touched(p.Outputs)
		return isUneven || p.Undecided
	}
	// A transaction that is still open with its coordinator will be aborted, and its input read again.
	list = slices.DeleteFunc(list, func(t *transaction) bool {
		return t.endMs+skewMs < c.sinceMs && t.startMs < c.sinceMs || len(t.reads) > 0 && t.reads[0].Group != p.ID() ||
			!t.committed() && (t.logged != nil || len(t.reads) == 0 && !slices.ContainsFunc(t.parts, func(x *part) bool { return x.open > 0 }))
	})
	markRepaired(list)
	for _, t := range list {
		if t.mayLackRecords() {
			addRewinds(p, t)
		}
	}
	slices.SortFunc(p.Rewinds, func(a, b groupreset.Rewind) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	for _, t := range list {
		x := groupreset.Transaction{ProducerID: t.producer, Reads: []groupreset.Read{}, Writes: []groupreset.Write{}}
		x.CommitLost = len(t.reads) == 0 && homeCut && (!t.decided() || t.logged.Has(home.topic, home.number))
		isUneven = isUneven || x.CommitLost // no copy has its offsets
		var again, affected bool
		for _, r := range t.reads {
			lacksMarker := homeCut && (r.Pending || r.MarkerOffset >= home.end)
			x.CommitLost = x.CommitLost || r.Lost || lacksMarker
			if r.removed {
				continue
			}
			isUneven = isUneven || !c.hasInput(&r)
			x.Reads = append(x.Reads, groupreset.Read{Topic: r.Topic, Partition: r.Partition, From: r.From, To: r.Offset, LostFrom: max(r.lostFrom, r.From), LeaderEpoch: r.LeaderEpoch})
			rewind := rewindIn(p, &r)
			again, affected = again || rewind != nil && rewind.To < r.Offset, affected || r.lostFrom < r.Offset
		}
		for _, w := range t.parts {
			x.Writes = append(x.Writes, groupreset.Write{Topic: w.log.topic, Partition: w.log.number, From: w.from, To: w.to, ProducerEpoch: w.epoch, Visible: w.visible})
			if affected = affected || w.saved+w.open > 0; again || x.CommitLost {
				p.Duplicates += w.visible + w.open
			}
		}
		if affected || again || x.CommitLost {
			p.Transactions = append(p.Transactions, x)
		}
	}
	return isUneven
}

// hasInput reports whether some copy has the last record that a commit covers.
func (c *clusterTrace) hasInput(r *read) bool {
	return max(r.lostFrom, r.From) >= r.Offset || slices.ContainsFunc(c.logs, func(l *tracedLog) bool {
		return l.topic == r.Topic && l.number == r.Partition && r.Offset <= l.heldTo
	})
}

// markRepaired marks the parts that a repair may have committed even though their last records were lost. Such a part
// is the last one before the missing output, and its marker's timestamp is the time of the coordinator's decision.
func markRepaired(list []*transaction) {
	previous := map[int64]*transaction{}
	for _, t := range list {
		if before := previous[t.producer]; before != nil && t.mayLackRecords() {
			for _, p := range before.parts {
				dated := !before.decided() || p.markerMs == before.logged.UpdateMs
				p.cutShort = p.cutShort || dated && p.saved == 0 && t.part(p.log) == nil && t.mayHaveLost(p.log)
			}
		}
		previous[t.producer] = t
	}
}

func rewindIn(p *topics.Pipeline, r *read) *groupreset.Rewind {
	for x := range lists.Pointers(p.Rewinds) {
		if x.Topic == r.Topic && x.Partition == r.Partition {
			return x
		}
	}
	return nil
}

// addRewinds makes the pipeline reread the input of a transaction. It adds no rewind if the pipeline will reread the
// input anyway, if the group has been moved back since, or if the input is certainly lost or deleted.
func addRewinds(p *topics.Pipeline, t *transaction) {
	for _, r := range t.reads {
		inputLost := r.lostFrom <= r.From
		goesBack := r.Lost || r.LowestSince <= r.From
		hasNoInput := r.removed || r.Offset <= r.From || inputLost && !r.mayReturn
		if goesBack || hasNoInput {
			continue
		}
		rewind := groupreset.Rewind{Topic: r.Topic, Partition: r.Partition, To: r.From, Position: r.Newest, InputLost: inputLost}
		if known := rewindIn(p, &r); known == nil {
			p.Rewinds = append(p.Rewinds, rewind)
		} else if rewind.To < known.To {
			*known = rewind
		}
	}
}
