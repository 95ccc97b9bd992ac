package loss

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/replica"
)

// ackedID tells apart the records that have had one offset.
type ackedID struct {
	offset int64
	mark   commitment.Mark
}

func (j *Finder) idOf(a commitment.Ack) ackedID { return ackedID{a.Offset, a.Mark(j.comparable)} }

// sighting is what the copies show of an acknowledged record.
type sighting struct {
	holders []model.BrokerRef
	// isOnLeader is set if the leader has it, isReplaced if the leader has another record there, and isResent if the leader has
	// it from an earlier attempt.
	isOnLeader, isReplaced, isResent bool
}

// AnswerAcks sets Partition.Acked, if the options ask for it. The losses must be final, because only they say what is gone.
func (j *Finder) AnswerAcks() error {
	p, opt := j.p, j.inc.Options
	if !opt.AnswersAcks || opt.Acks == nil || p.NameTaken {
		return nil
	}
	acks := opt.Acks.Distinct(p.Name)
	seen, err := j.sightings(acks)
	if err != nil && !bundle.IsMissing(err) {
		return err
	}
	losses := slices.Clone(p.Losses)
	for _, k := range p.Known.Losses {
		losses = append(losses, k.Loss)
	}
	for _, a := range acks {
		r := model.AckedRecord{Offset: a.Offset, Number: a.Order + 1, Fate: model.AckUnknown, Why: "a bundle lacks the detail to compare them"}
		if s := seen[j.idOf(a)]; err == nil {
			r.Fate, r.Why = j.fateOf(a, s, losses)
			if r.Fate != model.AckOnLeader {
				r.HeldBy = slices.SortedFunc(slices.Values(s.holders), func(a, b model.BrokerRef) int { return cmp.Compare(a.ID, b.ID) })
			}
		}
		p.Acked = append(p.Acked, r)
	}
	return nil
}

// sightings looks for some acknowledged records in every copy.
func (j *Finder) sightings(acks []commitment.Ack) (map[ackedID]*sighting, error) {
	seen := map[ackedID]*sighting{}
	var offsets []replica.Span
	for _, a := range acks {
		seen[j.idOf(a)] = new(sighting)
		offsets = append(offsets, replica.Span{From: a.Offset, To: a.Offset + 1})
	}
	if len(acks) == 0 {
		return nil, nil
	}
	offsets = spans.Merge(offsets)
	leader := j.p.Ruling.LeaderCopy
	onLeader := map[int64]bool{}
	for c := range j.p.ReadableCopies {
		for r, err := range diff.Records(c.Content(), offsets) {
			if err != nil {
				return nil, err
			}
			isServed := c == leader && r.Offset >= c.Log.LogStartOffset
			onLeader[r.Offset] = onLeader[r.Offset] || isServed
			for _, mark := range commitment.MarksOf(r.Value, r.Timestamp) {
				if s := seen[ackedID{r.Offset, mark}]; s != nil {
					s.holders = lists.AppendNew(s.holders, c.Broker)
					s.isOnLeader = s.isOnLeader || isServed
				}
			}
		}
	}
	for id, s := range seen {
		s.isReplaced = onLeader[id.offset] && !s.isOnLeader
	}
	return seen, j.markResent(acks, seen)
}

func (j *Finder) markResent(acks []commitment.Ack, seen map[ackedID]*sighting) error {
	leader := j.p.Ruling.LeaderCopy
	if leader == nil {
		return nil
	}
	truncated := lists.Filter(acks, func(a commitment.Ack) bool {
		return seen[j.idOf(a)].isReplaced || a.Offset >= leader.Log.LogEndOffset
	})
	rest, err := j.withoutResentAcks(leader, slices.Clone(truncated))
	isRest := lists.SetOf(rest)
	for _, a := range truncated {
		seen[j.idOf(a)].isResent = !isRest[a]
	}
	return err
}

const compacted = "compaction has removed them"

// fateOf says what has become of a record, and why.
func (j *Finder) fateOf(a commitment.Ack, s *sighting, losses []model.Loss) (model.AckFate, string) {
	p := j.p
	isHeld := len(s.holders) > 0
	l, isInLoss := lossAt(losses, a.Offset, isHeld)
	_, isInHeldLoss := lossAt(losses, a.Offset, true)
	doubt, isInDoubt := lists.Find(p.Undetermined, func(u model.Undetermined) bool { return u.From <= a.Offset && a.Offset < u.To })
	hasNoLeader := p.Ruling.Judged && p.Ruling.Leader == nil
	switch {
	case p.Ruling.Removed:
		return model.AckRemoved, "their topic was deleted"
	case s.isOnLeader:
		return model.AckOnLeader, ""
	case s.isResent:
		return model.AckOnLeader, "the leader has them at an earlier offset, from their producer's first attempt"
	case isHeld && hasNoLeader:
		return model.AckElsewhere, "the partition has no leader"
	case isHeld && isInLoss:
		return model.AckElsewhere, whyLost(l, s)
	case isInLoss && j.goneAcks[j.idOf(a)]:
		return model.AckGone, whyLost(l, s)
	case !isHeld && isInHeldLoss && p.CompactedAt(a.Offset):
		return model.AckRemoved, compacted // from the copies that have the lost records around it
	case isInDoubt:
		return model.AckUnknown, doubt.Why
	case !hasNoLeader && p.Ruling.LeaderCopy == nil:
		return model.AckUnknown, "the leader's log is not among the inputs"
	case !isHeld && slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return mayBeRemote(c, a.Offset) }):
		return model.AckUnknown, "they are below the first segment, and may be in remote storage"
	}
	removal := j.removalAt(a.Offset, s)
	switch {
	case removal != "" && isInLoss:
		return model.AckUnknown, removal + ", but they may have been lost before that"
	case removal != "":
		return model.AckRemoved, removal
	case isHeld:
		return model.AckElsewhere, whyLost(model.Loss{}, s)
	}
	return model.AckUnknown, "no copy has them, but nothing shows that this log ever did"
}

func mayBeRemote(c *model.Copy, offset int64) bool {
	x := c.Extent()
	return offset < x.Local && x.Remote.IsPossible()
}

// lossAt returns a loss that includes an offset, and that some copy has or none. It prefers one whose cause is known.
func lossAt(losses []model.Loss, offset int64, isHeld bool) (l model.Loss, found bool) {
	there := lists.Filter(losses, func(l model.Loss) bool { return l.Overlaps(offset, offset+1) && (len(l.HeldBy) > 0) == isHeld })
	if len(there) == 0 {
		return l, false
	}
	return lists.MaxBy(there, func(l model.Loss) int { return model.BoolToInt(l.Election != nil) }), true
}

// removalAt says why Kafka may have removed the record at an offset, or returns "".
func (j *Finder) removalAt(offset int64, s *sighting) string {
	p := j.p
	live := p.ReadableLive()
	if len(live) == 0 || s.isReplaced {
		return ""
	}
	log := cmp.Or(p.Ruling.LeaderCopy, model.Longest(live))
	switch {
	case offset < log.Log.LogStartOffset:
		return "retention or a deletion has removed these offsets"
	case offset < log.Log.LogEndOffset && p.CompactedAt(offset):
		return compacted
	}
	return ""
}

// whyLost says what the leader has in the place of a record, and since when.
func whyLost(l model.Loss, s *sighting) string {
	what := words.If(s.isReplaced, "replaced", "missing")
	switch e := l.Election; {
	case e != nil:
		when := words.When(!e.FromSnapshot, " at "+words.Time(e.TimeMs))
		return fmt.Sprintf("%s after the %selection of broker %d%s", what, words.When(e.Unclean, "unclean "), e.Leader, when)
	case l.Cause == model.CauseCrash:
		return what + " after the crash"
	case l.Cause == model.CauseDamage:
		return "damaged in the leader's log"
	}
	return what + " in the leader's log"
}
