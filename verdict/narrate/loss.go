package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/verdict"
)

// LossHeadline returns the headline for one part of a partition's losses, without the status word.
func LossHeadline(name string, x *model.Partition, part verdict.Part) string {
	all := LostRanges(part.Losses)
	records := part.Totals.Phrase() + " of " + name
	if !part.Totals.HasProvedLoss() {
		records = part.Totals.Unproven.Phrase("") + " of " + name + part.Totals.Unproven.UnprovenClause()
	}
	switch {
	case !slices.ContainsFunc(part.Losses, func(l model.Loss) bool { return l.To != nil || l.Cause != model.CauseLostDisks }):
		if oldest := &part.Losses[0]; !oldest.IsOfAllDisks() && oldest.From != nil {
			return fmt.Sprintf("the records of %s from offset %d on: the replicas that had them lost their disks, and no input shows how many there were", name, *oldest.From)
		}
		return "the records of " + name + ": every replica lost its disk or its directory, and no input shows how many there were"
	case part.Class == verdict.MaybeLost && !slices.ContainsFunc(part.Losses, func(l model.Loss) bool { return l.To != nil || l.Cause != model.CauseUnclean }):
		return "records of " + name + " may have been lost in an unclean election. Their number is unknown: " + all.Where()
	case part.Class == verdict.AtRisk && x.NeedsExtension():
		return records + ": nothing is gone yet, but " + all.Where() + words.If(all.single(), " is", " are") + " truncated if Kafka elects " + x.LossBaseline().Broker.Label()
	case part.Class == verdict.AtRisk:
		return records + ": nothing is gone yet, but the next start of " + LeaderOf(x) + " deletes " + all.Where() + " from its log"
	}
	return records + ": " + all.Where() + words.If(all.single(), " is ", " are ") + whereMissing(x, part.Losses)
}

// LossSize formats the number of records in one loss.
func LossSize(topic string, l *model.Loss) string {
	c := verdict.CountOf(topic, l)
	return c.Phrase("") + words.Prefixed(" plus ", c.Apart())
}

// whereMissing says whether the lost records are damaged or absent, and in which log.
func whereMissing(x *model.Partition, losses []model.Loss) string {
	var damaged, damagedEverywhere, traces int
	for _, l := range losses {
		if l.Cause == model.CauseDamage {
			damaged++
			if l.Basis == "trace" {
				damagedEverywhere++
			}
		} else if l.Basis == "trace" {
			traces++
		}
	}
	if by := losses[0].DroppedBy; by != nil {
		return "in the copy of " + by.Label() + " from before, but not in that from after. The leader's log is not among the inputs"
	}
	switch len(losses) {
	case damagedEverywhere:
		return "damaged in every copy among these inputs"
	case damaged:
		return "damaged in the log of " + LeaderOf(x) + repairableProse(losses) + holdersProse(x, losses)
	case traces:
		return "in no copy among these inputs"
	}
	return "not in the log of " + LeaderOf(x) + repairableProse(losses) + holdersProse(x, losses)
}

// holdersProse says where the records of several lost ranges still are. It returns "" if no copy has any,
// or if a repair restores them, which repairableProse reports.
func holdersProse(x *model.Partition, losses []model.Loss) string {
	who := holdingBrokers(losses)
	if who == "" {
		return ""
	}
	return who + outsideLogs(x, losses)
}

// outsideLogs names the places of the lost records that a broker has, but not in its current log.
func outsideLogs(x *model.Partition, losses []model.Loss) string {
	var brokers []model.BrokerRef
	var places []string
	isAnyInLog := false
	for _, l := range lists.Filter(losses, func(l model.Loss) bool { return l.Counts() }) {
		for _, c := range l.Copies {
			isInLog := func(other model.CopyRef) bool { return other.Broker == c.Broker && placeOutsideLog(x, other) == "" }
			if slices.ContainsFunc(l.Copies, isInLog) {
				isAnyInLog = true
				continue
			}
			brokers = lists.AppendNew(brokers, c.Broker)
			places = lists.AppendNew(places, placeOutsideLog(x, c))
		}
	}
	switch {
	case len(places) == 0:
		return ""
	case isAnyInLog:
		return ". On " + Brokers(brokers) + ", some are only in " + words.List(places)
	}
	return ", but only in " + words.List(places)
}

// placeOutsideLog describes a copy that is not the current log of its broker, or returns "".
func placeOutsideLog(x *model.Partition, ref model.CopyRef) string {
	if ref.State != replica.Live && ref.State != model.RemoteState {
		return StateFiles(ref.State)
	}
	return words.When(model.EarlierCopy(x, ref) != nil, "an earlier copy")
}

// holdingBrokers is holdersProse without the places.
func holdingBrokers(losses []model.Loss) string {
	var refs []model.BrokerRef
	n, held, all := 0, 0, true
	lacksFirst := false
	for _, l := range losses {
		if !l.Counts() {
			continue
		}
		if n++; len(l.HeldBy) > 0 {
			held++
		}
		lacksFirst = lacksFirst || l.UncountedFrom != nil
		all = all && (n == 1 || slices.Equal(refs, l.HeldBy))
		for _, b := range l.HeldBy {
			refs = lists.AppendNew(refs, b)
		}
	}
	who, have := ". "+words.Capital(Brokers(refs)), words.Plural(len(refs), " has", " have")
	switch {
	case n < 2 || held == 0 || model.Mended(losses):
		return ""
	case held < n || lacksFirst:
		return who + have + " some of them intact"
	case all:
		return who + have + " them intact"
	}
	if withAll, withSome := splitHolders(losses); len(withAll) > 0 {
		return ". " + words.Capital(Brokers(withAll)) + words.Plural(len(withAll), " has", " have") + " all of them intact" + words.When(len(withSome) > 0, ", "+Brokers(withSome)+" some")
	}
	return who + " together have them intact"
}

// repairableProse names the replicas from which a repair restores all the losses. It returns "" if a repair cannot
// restore them all.
func repairableProse(losses []model.Loss) string {
	if !model.Mended(losses) {
		return ""
	}
	var refs []model.BrokerRef
	for i := range losses {
		for _, b := range losses[i].MendedBy {
			if losses[i].Counts() {
				refs = lists.AppendNew(refs, b)
			}
		}
	}
	return ". They are intact on " + Brokers(refs) + ", and kafsck repair plan restores them from there"
}

// HeldBy names the brokers that still have the lost records. If there are several losses, it ignores those that were
// never committed.
func HeldBy(losses []model.Loss) string {
	var refs []model.BrokerRef
	var states []string
	for _, l := range losses {
		if !l.Counts() && len(losses) > 1 {
			continue
		}
		refs = verdict.Union(refs, l.HeldBy...)
		for _, c := range l.Copies {
			if c.State != replica.Live && c.State != model.RemoteState {
				states = lists.AppendNew(states, StateFiles(c.State))
			}
		}
	}
	switch {
	case len(refs) == 0:
		return "in no copy"
	case len(states) > 0:
		return "still on " + Brokers(refs) + " (in " + words.List(states) + ")"
	}
	return "still on " + Brokers(refs)
}

// NeverCommitted says what the loss of uncommitted records means for producers.
const NeverCommitted = "acks=all producers lost nothing, but acks=1 producers may have had an acknowledgement"

// UncommittedProse describes missing records that were provably never committed.
func UncommittedProse(name string, x *model.Partition) string {
	s := RangesOf(x.Losses, commitment.No)
	if s.Losses == 0 {
		return ""
	}
	count := verdict.Total(x.Topic, x.Losses).Uncommitted
	if count.All() == 0 && count.AtLeast { // nothing shows that there were any
		return fmt.Sprintf("an election may have dropped records of %s (%s), but they were never committed: %s", name, s.Where(), NeverCommitted)
	}
	named := cmp.Or(count.Records, count.All())
	return fmt.Sprintf("%s of %s (%s) %s not in the log of %s, but %s never committed: %s",
		count.Phrase(""), name, s.Where(), words.Plural(named, "is", "are"), LeaderOf(x), words.Plural(named, "it was", "they were"), NeverCommitted)
}

// UndeterminedProse describes a range of offsets that a hot copy lacks.
func UndeterminedProse(u model.Undetermined) string {
	if u.Collect != "" {
		return u.Why
	}
	if u.Uncopied && !u.IsOldest {
		return fmt.Sprintf("%s. Those of %s end at offset %d, but its other files name offset %d", u.Why, u.Broker.Label(), u.From, u.To)
	}
	return u.Broker.Label() + " lacks " + words.Offsets(u.From, u.To) + words.Prefixed(": ", u.Why)
}

// LossLine describes a loss in one line.
func LossLine(topic string, l *model.Loss) string {
	s := RangesOf([]model.Loss{*l}, l.Committed)
	return s.Where() + ", " + LossSize(topic, l)
}
