package logedit

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// remedy is one way of changing a place in a log.
type remedy struct {
	kind    plan.Kind
	confirm bool   // it drops records, or depends on a choice
	does    string // format string; its argument is the place
	why     string // evidence beyond what the kind of the action says; may be empty
}

var (
	cutTail      = remedy{plan.CutTail, false, "removes %s after the last intact batch", ""}
	dropHiding   = remedy{plan.CutTail, false, "removes %s, which has no batch", "a start would end the log at its base offset, and hide the later records of the segment before it"}
	swapBatches  = remedy{plan.Reorder, false, "swaps the batches at %s", ""}
	takeBatches  = remedy{plan.TakeRange, false, "%s", ""}
	dropFiller   = remedy{plan.Quarantine, false, "removes %s", "those bytes hold no records"}
	dropRepeat   = remedy{plan.Quarantine, false, "moves the second batch at %s to the backup and keeps the first", "the first is identical to it, or another replica has the first"}
	dropRival    = remedy{plan.Quarantine, true, dropRepeat.does, "no other replica among the inputs shows which of the two is right, so you must decide; save both first"}
	dropReplaced = remedy{plan.Quarantine, true, "moves %s to the backup",
		"the cleaner has merged them into the segment before them, which stays. A folder that was copied to twice has both"}
	dropDamage = remedy{plan.Quarantine, true, "moves the damaged data at %s to the backup",
		"no other replica among the inputs has these offsets intact and also matches the batches before and after them"}
	dropUndecodable = remedy{plan.Quarantine, true, "moves the batches with unreadable records at %s to the backup",
		"no matching replica among the inputs has a readable version, and consumers may fail on such a batch or skip records; save its readable records first"}
	dropMisplaced = remedy{plan.Quarantine, true, "moves %s to the backup", "their CRCs are valid, but they do not belong at these offsets"}
	dropJunk      = remedy{plan.Quarantine, true, "moves %s after the last batch to the backup",
		"a crash does not leave such bytes. If another program overwrote or encrypted the file, look for another copy of the log first"}
	dropBadEpoch = remedy{plan.Quarantine, true, "moves the batches at %s to the backup",
		"an epoch that is too high can block followers, and recovery would adopt it. The records are readable, so save them first"}
	coverGap = remedy{plan.Quarantine, true, "adds an empty segment for %s",
		"no other replica among the inputs has these offsets, and consumers can skip them only if a segment covers them"}
	truncate = remedy{plan.Truncate, true, "truncates the log, which moves %s to the backup", ""}
)

// shownClaims is how many ranges describeClaims names for one hole.
const shownClaims = 20

// seriousness orders the kinds of remedies. The one action for a log is named after its most serious remedy.
var seriousness = []plan.Kind{plan.CutTail, plan.Reorder, plan.TakeRange, plan.Quarantine, plan.Truncate}

// describe fills in the action, apart from its edits.
func (s *editor) describe() {
	s.Action.Kind = plan.CutTail
	for _, h := range s.holes {
		s.describeHole(h)
		s.describeClaims(h)
		s.describeDuplicates(h)
	}
	for _, seg := range s.hiding {
		s.use(dropHiding, seg.Log.Name)
		s.changedAt(seg.BaseOffset - 1) // its producer snapshot goes with it
	}
	for _, pair := range s.log.Swaps {
		first, second := pair[0], pair[1]
		if first.Base >= s.CutAt {
			break
		}
		s.Placed = append(s.Placed, first, second)
		s.Restored = append(s.Restored, replica.Span{From: first.Base, To: first.Next()}, replica.Span{From: second.Base, To: second.Next()})
		s.use(swapBatches, words.Offsets(first.Base, first.Next())+" and at "+words.Offsets(second.Base, second.Next()))
		s.changedAt(first.Base)
	}
	if s.Truncated {
		cut := &s.cut
		s.use(truncate, words.Offsets(cut.From, cut.To),
			plan.PlanLoss{From: cut.From, To: cut.To, Records: new(s.cutRecords), HeldBy: s.holders(s.Holders(cut.To), cut.From, cut.To)})
		s.changedAt(cut.From)
	}
	if s.Action.Kind == plan.CutTail && s.TornTail != nil {
		at := s.TornTail.At
		s.Torn = &plan.PlanLoss{From: at.From, To: at.To, HeldBy: s.holders(s.Others, at.From, at.To)}
	}
	s.checkCleaning()
	s.Subject = strings.Join(words.First(s.clauses, 4), "; ")
}

// use adds a remedy to the action, with the place that it changes and the offsets that it loses.
func (s *editor) use(r remedy, place string, loses ...plan.PlanLoss) {
	a := &s.Action
	if slices.Index(seriousness, r.kind) > slices.Index(seriousness, a.Kind) {
		a.Kind = r.kind
	}
	a.Confirm, a.Loses = a.Confirm || r.confirm || len(loses) > 0, append(a.Loses, loses...)
	s.clauses = append(s.clauses, fmt.Sprintf(r.does, place))
	s.Evidence = lists.AppendNew(s.Evidence, r.why)
}

// changedAt records that the log changes from offset onward.
func (s *editor) changedAt(offset int64) {
	if s.Changed < 0 || offset < s.Changed {
		s.Changed = offset
	}
}

// describeHole chooses the remedy for a hole, apart from its duplicates.
func (s *editor) describeHole(h *hole) {
	s.extendToWatermark(h)
	offsets, bytes := words.Offsets(h.From, h.To), words.ExactBytes(h.Bytes)
	changesRecords := true
	switch {
	case h.filled():
		runs := h.patch.Runs
		s.use(takeBatches, words.Offsets(runs[0].Base, runs[len(runs)-1].Next())+" ("+words.Batches(h.patch.Batches)+") from "+s.donorNames(h))
		changesRecords = h.kind != suspectEpoch
	case h.kind == excessiveEpoch:
		s.use(dropBadEpoch, fmt.Sprintf("%s, which claim leader epoch %d,", offsets, h.epoch), s.lostParts(h, h.loss("the records are intact, but their leader epoch is wrong"))...)
	case h.kind == missingOffsets && h.From < s.log.Segments[0].BaseOffset && !s.RestoresOldest: // see joinRemotePart
		s.use(coverGap, offsets, s.lostParts(h, h.loss("the segment was removed before its upload"))...)
	case h.kind != damagedBytes: // without a donor nothing changes
		return
	case h.lost && h.From < h.To && h.blocks > 0 && len(h.Undecodable) == h.blocks:
		s.use(dropUndecodable, offsets, h.loss("the CRC is valid, but not all records can be read"))
	case h.lost && h.From < h.To && h.unproven: // findPatch found no other copy that confirms these batches
		s.use(dropDamage, offsets, h.loss("these batches are surrounded by damaged bytes and no offset is missing, so they may be part of a record's value rather than part of the log"))
	case h.lost && h.From < h.To:
		s.use(dropDamage, offsets, s.lostParts(h, h.loss("damaged: these bytes cannot be verified"))...)
	case h.Next != nil && h.Next.Segment == h.Segment:
		// Offsets that are missing here may have been in these bytes, unless compaction explains them.
		changesRecords = h.From < h.To && !s.log.Sparse
		s.Action.Confirm = s.Action.Confirm || changesRecords
		if place := fmt.Sprintf("%s between offsets %d and %d", bytes, h.From-1, h.Next.Base); len(h.duplicates) == 0 && h.intact {
			s.use(dropMisplaced, place)
		} else if len(h.duplicates) == 0 {
			s.use(dropFiller, place)
		}
	case len(h.duplicates) > 0:
		return
	case h.Next == nil && (h.lost || h.junk):
		s.use(dropJunk, bytes, s.junkLoss(h)...)
	case h.Bytes > 0:
		s.use(cutTail, bytes)
		changesRecords = h.Next == nil
	default:
		return
	}
	if changesRecords {
		s.changedAt(h.From)
	}
	if h.Next == nil && h.kind == damagedBytes && !s.Truncated {
		s.clauses = append(s.clauses, fmt.Sprint("the log ends at offset ", h.From))
	}
}

// describeClaims states the offsets of the intact batches that a hole drops as misplaced, in case their headers are right.
func (s *editor) describeClaims(h *hole) {
	if len(h.claimed) == 0 {
		return
	}
	var ranges []string
	for _, r := range h.claimed {
		ranges = append(ranges, words.Span(r.From, r.To))
	}
	s.Evidence = lists.AppendNew(s.Evidence, "it removes batches with a valid CRC, whose headers have the offsets "+words.Some(ranges, shownClaims))
}

// extendToWatermark widens damage at the end of the log, if some of its bytes have no readable header. The high watermark
// then shows which offsets they had.
func (s *editor) extendToWatermark(h *hole) {
	endsLog := h.kind == damagedBytes && h.Next == nil && !s.Truncated
	isPartlyDescribed := h.lost && len(h.Headers) > 0 && !h.Described()
	if !endsLog || !isPartlyDescribed {
		return
	}
	if hw := s.log.Partition.HighWatermark().Proved; hw > max(h.To, 0) {
		h.To = hw
		h.records = -1
	}
}

// loss reports all offsets of the hole as lost. It includes the record count from the headers if that is plausible.
func (h *hole) loss(note string) plan.PlanLoss {
	l := plan.PlanLoss{From: h.From, To: h.To, HeldBy: []int32{}, Note: note}
	if known := h.records > 0 || h.kind == excessiveEpoch; known && h.records <= h.To-h.From {
		l.Records = new(h.records)
	}
	return l
}
