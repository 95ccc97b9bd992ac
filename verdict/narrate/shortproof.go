package narrate

import (
	"cmp"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/verdict"
)

var allGrades = []commitment.Grade{commitment.Yes, commitment.Unknown, commitment.No}

// ShortProof is LossProof for all losses of a partition together. The analysis cuts a range wherever its evidence
// changes. Here each fact appears once, with one row for each set of holders, and one proof.
func ShortProof(topic string, losses []model.Loss) Lines {
	return slices.Concat(written(losses...), holderLines(topic, losses), CommitProof(losses),
		distinctLines("acknowledged", losses, acknowledgement), distinctLines("cause", losses, causeOf), UncountedLines(losses), joinedReaders(losses))
}

const uncountedLabel = "may be more"

// UncountedLines says once for each reason why the count of some losses is a lower bound.
func UncountedLines(losses []model.Loss) (out Lines) {
	for why := range groupBy(losses, func(l *model.Loss) string { return l.Uncounted }).All {
		out.Add(onFirst(len(out), uncountedLabel), why)
	}
	return out
}

// groupBy groups losses by what describe says of them, in the order of their first members.
func groupBy(losses []model.Loss, describe func(*model.Loss) string) *lists.Groups[string, model.Loss] {
	var groups lists.Groups[string, model.Loss]
	for i := range losses {
		groups.Add(describe(&losses[i]), losses[i])
	}
	return &groups
}

// offsetsOf names the offsets of some losses. Of the many small ranges in a compacted log, it gives only the bounds.
func offsetsOf(losses []model.Loss) string {
	const mostRanges = 4
	all := RangesOf(losses, allGrades...)
	if len(all.ranges) <= mostRanges || slices.ContainsFunc(all.ranges, func(r lostRange) bool { return r.to < 0 }) {
		return all.Where()
	}
	bounds := all.ranges[0]
	for _, r := range all.ranges {
		bounds = lostRange{min(bounds.from, r.from), max(bounds.to, r.to)}
	}
	return "some of offsets " + bounds.String()
}

// OffsetsCell gives the offsets of some losses in a table. Of several ranges, it gives only the bounds.
func OffsetsCell(losses []model.Loss) string {
	all := LostRanges(losses).ranges
	if len(all) == 0 {
		return ""
	}
	bounds := all[0]
	for _, r := range all {
		bounds = lostRange{min(bounds.from, r.from), max(bounds.to, r.to)}
	}
	if slices.ContainsFunc(all, func(r lostRange) bool { return r.to < 0 }) {
		bounds.to = -1
	}
	return words.When(len(all) > 1 && bounds.from >= 0, "within ") + bounds.String()
}

// extentOf gives the offsets of some losses, and the number of their records.
func extentOf(topic string, losses []model.Loss) string {
	var count verdict.Count
	for i := range losses {
		count.Add(verdict.CountOf(topic, &losses[i]))
	}
	return offsetsOf(losses) + ", " + count.Phrase("") + words.Prefixed(" plus ", count.Apart())
}

// distinctLines returns a line for each thing that describe says. It names the offsets unless it applies to all losses.
func distinctLines(label string, losses []model.Loss, describe func(*model.Loss) string) (out Lines) {
	for text, some := range groupBy(losses, describe).All {
		if text != "" && len(some) < len(losses) {
			text = offsetsOf(some) + ": " + text
		}
		out.Add(onFirst(len(out), label), text)
	}
	return out
}

// holderLines returns a line for each set of brokers that have the same lost records.
func holderLines(topic string, losses []model.Loss) (out Lines) {
	var pieces []model.Loss
	for piece := range model.Pieces(losses) {
		pieces = append(pieces, *piece)
	}
	if len(pieces) == 1 {
		return copyLines(&pieces[0])
	}
	for holders, some := range groupBy(pieces, holdersOf).All {
		var askFor []int32
		for i := range some {
			askFor = append(askFor, some[i].AskFor...)
		}
		out.Add(onFirst(len(out), "still on"), holders+": "+extentOf(topic, some)+otherDisks(lists.Distinct(askFor)))
	}
	return out
}

// holdersOf names the brokers that have a loss. It says so if they have it only in files that Kafka is about to remove.
func holdersOf(l *model.Loss) string {
	if len(l.HeldBy) == 0 {
		return noCopy
	}
	var files []string
	for _, c := range l.Copies {
		if c.State == replica.Live || c.State == model.RemoteState {
			return Brokers(verdict.Union(nil, l.HeldBy...))
		}
		files = append(files, StateFiles(c.State))
	}
	return Brokers(verdict.Union(nil, l.HeldBy...)) + words.Prefixed(", only in ", words.List(lists.Distinct(files)))
}

// proof is one claim, with all the offsets that it covers in some losses.
type proof struct {
	commitment.Evidence
	covered []model.Loss
	offsets int64
	// complete counts the losses that it covers entirely.
	complete int
}

// proofsOf returns the distinct evidence on losses of one grade. What supports that grade for most offsets comes first.
func proofsOf(losses []model.Loss) []*proof {
	var proofs []*proof
	byClaim := map[commitment.Evidence]*proof{}
	for i := range losses {
		for _, e := range losses[i].Evidence {
			claim := commitment.Evidence{Kind: e.Kind, Says: e.Says, Claim: e.Claim, Source: e.Source}
			p := byClaim[claim]
			if p == nil {
				p = &proof{Evidence: claim}
				byClaim[claim] = p
				proofs = append(proofs, p)
			}
			p.cover(losses[i], e)
		}
	}
	supported := func(p *proof) int64 {
		if p.Says != losses[0].Committed {
			return -1
		}
		return p.offsets
	}
	slices.SortStableFunc(proofs, func(a, b *proof) int { return cmp.Compare(supported(b), supported(a)) })
	return proofs
}

func (p *proof) cover(l model.Loss, e commitment.Evidence) {
	if coversAll(&l, e) {
		p.complete++
	} else {
		l.From = &e.From
		l.To = &e.To
	}
	p.covered = append(p.covered, l)
	if l.From != nil && l.To != nil {
		p.offsets = verdict.Sum(p.offsets, *l.To-*l.From)
	}
}

// CommitProof says whether lost records were committed, with the one proof that covers most of them. Records of another
// grade get a line of their own.
func CommitProof(losses []model.Loss) (out Lines) {
	omitted := false
	for _, grade := range allGrades {
		some := lists.Without(losses, func(l model.Loss) bool { return l.Committed != grade })
		if len(some) == 0 {
			continue
		}
		text := string(grade)
		if len(some) < len(losses) {
			text += ", for " + offsetsOf(some)
		}
		proofs := proofsOf(some)
		switch {
		case len(proofs) == 0:
			text += ": " + unproved(epochsOf(some))
		case proofs[0].complete < len(some):
			text += ". Evidence for " + offsetsOf(proofs[0].covered) + ": " + cited(proofs[0].Evidence)
		default:
			text += ": " + cited(proofs[0].Evidence)
		}
		out.At(GradeLevel(grade), onFirst(len(out), "committed"), text)
		omitted = omitted || len(proofs) > 1
	}
	if omitted {
		out.Add("", "--full with --partition shows the rest of the evidence")
	}
	return out
}

// effectsByHarm orders what can happen to a group, the least harmful first.
var effectsByHarm = []model.Meets{model.MeetsNothing, model.MeetsAgain, model.MeetsUnknown, model.MeetsTruncation, model.MeetsReset, model.MeetsGap}

// joinedReaders has a line for each group that had read lost records: what it had read, and the worst effect on it.
func joinedReaders(losses []model.Loss) (out Lines) {
	var read lists.Groups[string, model.Loss]
	worst := map[string]*model.GroupLoss{}
	for _, l := range losses {
		for i := range l.Groups {
			g := &l.Groups[i]
			l.To = &g.Read
			read.Add(g.Group, l)
			if old := worst[g.Group]; old == nil || slices.Index(effectsByHarm, g.Meets) > slices.Index(effectsByHarm, old.Meets) {
				worst[g.Group] = g
			}
		}
	}
	for group, some := range read.All {
		if len(out) == shownReaders {
			out.Add("", "and "+words.Count(len(worst)-shownReaders, "group", "groups")+" more; --json names them all")
			break
		}
		out.Add(onFirst(len(out), "read by"), "group "+group+", "+offsetsOf(some)+": "+GroupEffect(worst[group]))
	}
	return out
}
