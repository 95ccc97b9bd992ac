package epochfile

import (
	"fmt"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// sibling is another copy of the partition and what both logs share.
type sibling struct {
	*facts
	known []EpochEntry // from its own batches and file

	compared   bool
	common     int64 // end of the last shared batch below any contradiction; MinInt64 if there is none
	divergesAt int64 // first offset at which the two logs have different epochs; MaxInt64 if there is none
}

func (s *sibling) name() string { return "broker " + s.copy.Broker.Name }

// addFromSiblings adds what other replicas know about offsets for which this log has no batch. The earliest start of
// an epoch is tried first, because a later one comes from a replica that caught up after the cleaner had removed the
// first batches of that epoch.
func (d *draft) addFromSiblings(p *model.Partition, copies []*model.Copy) {
	type offer struct {
		EpochEntry
		from *sibling
	}
	var offers []offer
	for _, c := range copies {
		if FileDenied(c) {
			continue
		}
		s := &sibling{facts: newFacts(d.Reader, p, c, true)}
		if s.facts == nil {
			return
		}
		d.siblings = append(d.siblings, s)
		own := &draft{facts: s.facts, cut: s.cutOffset()}
		own.addOwn(false)
		s.known = cutAt(own.entries, d.cut)
		for _, e := range s.known {
			offers = append(offers, offer{e, s})
		}
		d.refuseUnproved(s)
	}
	lists.SortStableBy(offers, func(a offer) int64 { return a.StartOffset })
	for _, o := range offers {
		d.considerEntry(o.EpochEntry, o.from)
	}
}

// cutAt cuts entries at a log start, as epoch.Cache.TruncateFromStart does.
func cutAt(entries []EpochEntry, start int64) []EpochEntry {
	drop := 0
	for drop < len(entries) && entries[drop].StartOffset <= start {
		drop++
	}
	if drop == 0 {
		return entries
	}
	head := entries[drop-1]
	head.StartOffset = start
	return append([]EpochEntry{head}, entries[drop:]...)
}

// refuseUnproved refuses the lines of a sibling's file that its own batches do not support.
func (d *draft) refuseUnproved(s *sibling) {
	if s.file == nil {
		return
	}
	isKnown := map[epoch.Entry]bool{}
	for _, k := range s.known {
		isKnown[k.Entry] = true
	}
	for _, e := range s.file.Entries {
		switch {
		case e.StartOffset <= d.cut || d.has(e) || isKnown[e]:
		case e.StartOffset == s.end && s.file.Malformed == nil:
			d.refuseTail(e, Sibling, new(s.copy.Broker), "starts at the end of %s's log, so that broker was the leader and wrote nothing", s.name())
		default:
			d.refuse(e, Sibling, new(s.copy.Broker), "%s's own batches do not support this line of its file", s.name())
		}
	}
}

// considerEntry decides on one entry of a sibling.
func (d *draft) considerEntry(e EpochEntry, s *sibling) {
	own := d.entryOf(e.Epoch)
	if d.has(e.Entry) || own != nil && own.StartOffset < e.StartOffset && own.Source != Sibling {
		return // the earlier start wins; if the logs had diverged there, the batches would show it
	}
	why := d.objection(e.Entry, own, s)
	if why == "" {
		said := fmt.Sprintf("%s, which matches this log up to offset %d (this log's own batches are gone there)", s.name(), s.common-1)
		if d.admit(EpochEntry{Entry: e.Entry, Source: Sibling, Broker: new(s.copy.Broker), Said: said}) {
			return
		}
		why = "contradicts the entries around it"
	}
	d.refuse(e.Entry, Sibling, new(s.copy.Broker), "%s", why)
}

// objection says why a sibling's entry cannot be used, or returns "". own is the draft's entry for that epoch, or nil.
func (d *draft) objection(e epoch.Entry, own *EpochEntry, s *sibling) string {
	switch {
	case own != nil && own.StartOffset < e.StartOffset:
		return fmt.Sprintf("broker %s has an earlier start for epoch %d, offset %d", own.Broker.Name, e.Epoch, own.StartOffset)
	case own != nil && own.Source == File:
		return fmt.Sprintf("this log's own file starts epoch %d at offset %d; the difference is normal if the epoch's first batches were compacted before a replica caught up", e.Epoch, own.StartOffset)
	case e.StartOffset >= d.end:
		return fmt.Sprintf("this log ends at offset %d, before epoch %d starts", d.end, e.Epoch)
	}
	d.compare(s)
	why := d.contradiction(e)
	if why == "" && e.StartOffset >= s.common {
		why = "this log has no batch in common with " + s.name() + " from that offset on"
	}
	if why != "" && s.divergesAt <= e.StartOffset {
		why += fmt.Sprintf("; the two logs diverge at offset %d", s.divergesAt)
	}
	return why
}

// compare finds the last batch that both logs hold (offset, epoch, CRC) before their epochs first differ.
// Batches shared after that prove nothing about earlier ones (KIP-279).
func (d *draft) compare(s *sibling) {
	if s.compared {
		return
	}
	s.compared, s.common, s.divergesAt = true, math.MinInt64, math.MaxInt64
	from, to := max(d.firstBatch(), s.firstBatch()), min(d.end, s.end)
	if from >= to {
		return
	}
	log := d.log
	// Below the first difference only the last batch matters.
	if log.Ascending && s.log.Ascending {
		same := to
		differing := log.Fingerprint.Differing(&s.log.Fingerprint)
		if log.FromBundle() || s.log.FromBundle() { // a bundle has a fingerprint only if it lists every batch
			differing = slices.Concat(log.Differing(s.log), log.Uncompared(s.log))
		}
		for _, span := range differing {
			same = min(same, span.From)
		}
		for b := range d.Blocks(log, same-1, same) {
			if b.Epoch >= 0 {
				from = max(from, b.Base)
			}
		}
	}
	a, b := logread.Cursor(d.Blocks(log, from, to)), logread.Cursor(s.Blocks(s.log, from, to))
	defer a.Stop()
	defer b.Stop()
	for a.OK && b.OK {
		x, y := &a.Block, &b.Block
		switch {
		case x.Same(y) && x.Epoch >= 0:
			s.common = x.Next()
		case x.Base <= y.Last && y.Base <= x.Last && contradict(x, y):
			s.divergesAt = max(x.Base, y.Base)
			return
		}
		mine, theirs := x.Last, y.Last // x and y are overwritten by the next step
		if mine <= theirs {
			a.Advance()
		}
		if theirs <= mine {
			b.Advance()
		}
	}
}

// contradict reports whether two intact blocks have different epochs.
func contradict(x, y *block.Block) bool {
	return x.Whole() && y.Whole() && x.Epoch >= 0 && y.Epoch >= 0 && x.Epoch != y.Epoch
}

// noteCopiedFile notes if the old file equals another replica's and does not fit its own batches.
func (d *draft) noteCopiedFile(old *OldFile) {
	misfit := slices.ContainsFunc(d.refused, func(r RefusedEntry) bool {
		return r.Source == File && r.StartOffset < d.end
	})
	if !misfit || len(old.Written) == 0 || old.Malformed != nil {
		return
	}
	for _, s := range d.siblings {
		if s.file != nil && s.file.Malformed == nil && slices.Equal(s.file.Entries, old.Written) {
			d.note("the old file is identical to that of broker %s and does not match this log's batches, so it was copied from there", s.copy.Broker.Name)
		}
	}
}
