package logedit

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/base/words"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// logAction builds the single action for a directory's .log files.
type logAction struct {
	plan.Action
	s         *editor
	does      []string // a clause for each place
	tails     int64    // bytes cut from the ends of segments
	newEnd    int64    // the new log end if the last segment is cut, else -1
	choice    bool     // it is unknown which of two batches is right
	junk      bool     // it drops trailing bytes that no crash leaves
	epochs    bool     // it drops intact batches for their leader epoch
	misplaced bool     // or for their offsets
	// What it does with batches whose records cannot be read.
	replacesUndecodable, dropsUndecodable bool
}

// describe builds the action.
func (s *editor) describe() plan.Action {
	a := &logAction{s: s, newEnd: -1, Action: plan.Action{Kind: plan.CutTail, Undo: "the old files remain in the input, and the removed bytes are in lost+found"}}
	for _, h := range s.holes {
		a.addHole(h)
		a.addDuplicates(h)
	}
	a.addSwaps()
	a.addTail()
	a.explain()
	a.checkCleaning()
	return a.Action
}

// changedAt records that the log differs from an offset on.
func (a *logAction) changedAt(offset int64) {
	if a.s.Changed < 0 || offset < a.s.Changed {
		a.s.Changed = offset
	}
}

func (a *logAction) addClause(format string, args ...any) {
	a.does = append(a.does, fmt.Sprintf(format, args...))
}

// addHole describes the remedy for a hole and what it loses.
func (a *logAction) addHole(h *hole) {
	switch {
	case h.filled():
		a.Kind = stronger(a.Kind, plan.TakeRange)
		a.replacesUndecodable = a.replacesUndecodable || len(h.Undecodable) > 0
		if h.kind != suspectEpoch {
			a.changedAt(h.From)
		}
		if h.kind == missingMarker {
			a.addClause("the marker of an aborted transaction at offset %d from %s", h.From, a.s.donorNames(h))
			return
		}
		a.addClause("%s (%s) from %s", words.Offsets(h.patch.Runs[0].Base, h.patch.Runs[len(h.patch.Runs)-1].Last+1), words.Count(h.patch.Batches, "batch", "batches"), a.s.donorNames(h))
	case h.kind == suspectEpoch || h.kind == missingOffsets || h.kind == missingMarker: // no donor, so nothing changes
	case h.kind == excessiveEpoch:
		a.addBadEpoch(h)
	case h.lost && h.From < h.To:
		a.Kind, a.Confirm = stronger(a.Kind, plan.Quarantine), true
		a.changedAt(h.From)
		l := plan.PlanLoss{From: h.From, To: h.To, HeldBy: []int32{}, Note: "damaged: these bytes cannot be verified"}
		if h.records > 0 && h.records <= h.To-h.From {
			l.Records = new(h.records)
		}
		if h.blocks > 0 && len(h.Undecodable) == h.blocks {
			a.dropsUndecodable = true
			l.Note = "the CRC is valid, but not all records can be read"
			a.Loses = append(a.Loses, l)
			a.addClause("%s with unreadable records, at %s, %s to lost+found (%d bytes); the other batches are kept",
				words.Count(h.blocks, "batch", "batches"), words.Offsets(h.From, h.To), words.Plural(h.blocks, "goes", "go"), h.Bytes)
			return
		}
		if h.unproven {
			l.Note = "these batches are surrounded by damaged bytes and no offset is missing, so they may be part of a record's value rather than part of the log"
		}
		parts := []plan.PlanLoss{l}
		if !h.unproven { // otherwise findPatch found that other copies confirm nothing
			parts = a.s.lostParts(h, l)
		}
		a.Loses = append(a.Loses, parts...)
		a.addClause("moves the damaged data at %s to lost+found (%d bytes); the other batches are kept", words.Offsets(h.From, h.To), h.Bytes)
	case h.Next != nil && h.Next.Segment == h.Segment:
		a.Kind = stronger(a.Kind, plan.Quarantine)
		if h.From < h.To && !a.s.log.Sparse {
			a.Confirm = true
			a.changedAt(h.From)
		}
		if len(h.duplicates) == 0 && h.intact {
			a.Confirm, a.misplaced = true, true
			a.addClause("moves %d bytes with wrong offsets, found between offsets %d and %d, to lost+found", h.Bytes, h.From-1, h.Next.Base)
		} else if len(h.duplicates) == 0 {
			a.addClause("removes %d bytes without records between offsets %d and %d", h.Bytes, h.From-1, h.Next.Base)
		}
	case (h.lost || h.junk) && h.Next == nil && len(h.duplicates) == 0:
		a.Kind, a.Confirm, a.Loses = stronger(a.Kind, plan.Quarantine), true, append(a.Loses, a.s.junkLoss(h)...)
		a.changedAt(h.From)
		a.junk = true
		a.addClause("moves %d trailing bytes that are not batches to lost+found; the log ends at offset %d", h.Bytes, h.From)
	case h.Bytes > 0 && len(h.duplicates) == 0:
		a.tails += h.Bytes
		if h.Next == nil {
			a.newEnd = h.From
			a.changedAt(h.From)
		}
	}
}

// addSwaps describes and records the reordered batches.
func (a *logAction) addSwaps() {
	for _, pair := range a.s.log.Swaps {
		first, second := pair[0], pair[1]
		if first.Base >= a.s.CutAt {
			break
		}
		a.s.Placed = append(a.s.Placed, first, second)
		a.s.Restored = append(a.s.Restored, replica.Span{From: first.Base, To: first.Next()}, replica.Span{From: second.Base, To: second.Next()})
		a.Kind = stronger(a.Kind, plan.Reorder)
		a.changedAt(first.Base)
		a.addClause("swaps the batches at %s and at %s", words.Offsets(first.Base, first.Next()), words.Offsets(second.Base, second.Next()))
	}
}

// addTail describes the cut tails and the truncation.
func (a *logAction) addTail() {
	if a.tails > 0 {
		end := ""
		if a.newEnd >= 0 {
			end = fmt.Sprintf("; the log ends at offset %d", a.newEnd)
		}
		a.addClause("removes %d bytes after the last intact batch%s", a.tails, end)
	}
	if a.s.Truncated {
		a.Kind, a.Confirm = plan.Truncate, true
		a.changedAt(a.s.cut.From)
		held := brokersWith(a.s.Holders(a.s.cut.To), a.s.hasCut)
		a.Loses = append(a.Loses, plan.PlanLoss{From: a.s.cut.From, To: a.s.cut.To, Records: new(a.s.cutRecords), HeldBy: held})
		a.addClause("truncates the log at offset %d, which moves %s to lost+found", a.s.cut.From, words.Offsets(a.s.cut.From, a.s.cut.To))
	}
}

// explain sets Does and Why.
func (a *logAction) explain() {
	if len(a.does) > 4 {
		a.does = append(a.does[:3], fmt.Sprintf("%d more places", len(a.does)-3))
	}
	a.Does = strings.Join(a.does, "; ") + "; indexes and checkpoints are updated to match"
	switch {
	case a.epochs:
		a.Why += "; a batch whose epoch is too high can block followers, and recovery would adopt that epoch. Its records are readable, so save them first with kafsck export"
	case a.Kind == plan.TakeRange && a.s.target.Compacted && !a.replacesUndecodable:
		a.Why += "; the other replica matches this one up to there, and its batches have valid CRCs"
	case a.Kind == plan.TakeRange:
		a.Why += "; the other replica has the same batches before and after the range, and its batches in the range have valid CRCs"
		if a.replacesUndecodable {
			a.Why += ", match in offsets and leader epoch, and are readable"
		}
	case a.Kind == plan.Quarantine && a.choice:
		a.Why += "; no other replica among the inputs shows which of the two is right, so you must decide. Export both first"
	case a.Kind == plan.Quarantine && a.Confirm && a.junk:
		a.Why += "; a crash does not leave such bytes. If another program overwrote or encrypted the file, look for another copy of the log first"
	case a.Kind == plan.Quarantine && a.Confirm && a.dropsUndecodable:
		a.Why += "; no matching replica among the inputs has a readable version. Consumers fail on such a batch until they skip its offsets. " +
			"First save its readable records with kafsck export"
	case a.Kind == plan.Quarantine && a.misplaced && len(a.Loses) == 0:
		a.Why += "; their CRCs are valid, but they do not belong at these offsets"
	case a.Kind == plan.Quarantine && a.Confirm:
		a.Why += "; no other replica among the inputs has these offsets intact and also matches the batches before and after them"
	case a.Kind == plan.Reorder:
		a.Why += "; all batches are kept unchanged"
	case a.Kind == plan.CutTail:
		a.Why += "; those bytes contain no complete batch, so no readable record is lost"
		if a.s.TornTail != nil {
			a.Why += a.s.describeTornTail(a.s.TornTail)
		}
	}
}

// strength orders the kinds that change a .log.
var strength = []plan.Kind{plan.CutTail, plan.Reorder, plan.TakeRange, plan.Quarantine, plan.Truncate}

func stronger(a, b plan.Kind) plan.Kind {
	if slices.Index(strength, b) > slices.Index(strength, a) {
		return b
	}
	return a
}

// addBadEpoch describes an excessiveEpoch hole.
func (a *logAction) addBadEpoch(h *hole) {
	a.Kind, a.Confirm, a.epochs = stronger(a.Kind, plan.Quarantine), true, true
	a.changedAt(h.From)
	l := plan.PlanLoss{From: h.From, To: h.To, HeldBy: []int32{}, Note: "the records are intact, but their leader epoch is wrong"}
	if h.records <= h.To-h.From {
		l.Records = new(h.records)
	}
	parts := a.s.lostParts(h, l)
	a.Loses = append(a.Loses, parts...)
	a.addClause("moves the batches that claim leader epoch %d, at %s, to lost+found", h.epoch, words.Offsets(h.From, h.To))
}
