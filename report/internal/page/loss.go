package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
)

// lossRanges is where the losses of some grades lie. Package verdict counts their records.
type lossRanges struct {
	Losses int
	ranges []lostRange
}

// lostRange is where losses lie; a bound that is not recorded is -1.
type lostRange struct{ from, to int64 }

func (r lostRange) String() string {
	switch {
	case r.from < 0:
		return "somewhere"
	case r.to < 0:
		return fmt.Sprintf("%d and above", r.from)
	}
	return words.Span(r.from, r.to)
}

func rangeOf(l *incident.Loss) lostRange {
	r := lostRange{-1, -1}
	if l.From != nil {
		r.from = *l.From
		if l.To != nil {
			r.to = *l.To
		}
	}
	return r
}

func RangesOf(losses []incident.Loss, grades ...commitment.Grade) lossRanges {
	var s lossRanges
	for i := range losses {
		l := &losses[i]
		if !slices.Contains(grades, l.Committed) {
			continue
		}
		s.Losses++
		r := rangeOf(l)
		// Losses that only touch are told as one range; those that overlap are different
		// records at the same offsets.
		if n := len(s.ranges); n > 0 && r.from >= 0 && s.ranges[n-1].to == r.from {
			s.ranges[n-1].to = r.to
		} else if !slices.Contains(s.ranges, r) {
			s.ranges = append(s.ranges, r)
		}
	}
	return s
}

// Where prints the offset ranges, at most four of them.
func (s *lossRanges) Where() string {
	var parts []string
	for _, r := range s.ranges {
		if r.from >= 0 {
			parts = append(parts, r.String())
		}
	}
	switch {
	case len(parts) == 0:
		return "the offsets are not recorded"
	case s.single():
		return "offset " + parts[0]
	case len(parts) > 4:
		parts = append(parts[:3], fmt.Sprintf("%d more ranges", len(parts)-3))
	}
	return "offsets " + words.List(parts)
}

// single reports whether all is one offset.
func (s *lossRanges) single() bool {
	return len(s.ranges) == 1 && s.ranges[0].from >= 0 && s.ranges[0].to == s.ranges[0].from+1
}

// are is the verb that fits where.
func (s *lossRanges) are() string {
	if s.single() {
		return "is"
	}
	return "are"
}

// LossGrades are the grades that make a loss.
var LossGrades = []commitment.Grade{commitment.Yes, commitment.Unknown}

// PartHeadline is the headline of one part of a partition's losses, without its word.
func PartHeadline(p *Paths, x *incident.Partition, part verdict.Part) string {
	all := RangesOf(part.Losses, LossGrades...)
	records := part.Totals.Phrase() + " of " + PartitionLabel(p, x)
	if part.Totals.Committed.Ranges == 0 {
		records = part.Totals.Unproven.Phrase("") + " of " + PartitionLabel(p, x) + " that may have been committed"
	}
	switch {
	case part.Class == verdict.MaybeLost && every(part.Losses, func(l incident.Loss) bool { return l.To == nil && l.Cause == incident.CauseUnclean }):
		return "records of " + PartitionLabel(p, x) + " may have been thrown away by an unclean election; how many is not recorded: " + all.Where()
	case part.Class == verdict.AtRisk:
		return records + ": nothing is gone yet, but the next start of " + LeaderOf(x) + " deletes " + all.Where() + " from its log"
	}
	return records + ": " + all.Where() + " " + all.are() + " " + gone(x, part.Losses)
}

// LossSize words the number of records in one loss.
func LossSize(topic string, l *incident.Loss) string {
	c := verdict.CountOf(topic, l)
	return c.Phrase("") + words.Prefixed(" plus ", c.Apart())
}

// gone says what the leader's log has in place of lost records.
func gone(x *incident.Partition, losses []incident.Loss) string {
	damaged, rotten, traces, n := 0, 0, 0, 0
	for i := range losses {
		l := &losses[i]
		n++
		if l.Cause == incident.CauseDamage {
			damaged++
			if l.Basis == "trace" {
				rotten++
			}
		} else if l.Basis == "trace" {
			traces++
		}
	}
	switch n {
	case rotten:
		return "damaged in every copy among these inputs"
	case damaged:
		return "damaged in the log of " + LeaderOf(x) + mendedProse(losses) + holdersProse(losses)
	case traces:
		return "in no copy among these inputs"
	}
	return "not in the log of " + LeaderOf(x) + mendedProse(losses) + holdersProse(losses)
}

// holdersProse names who has what is lost where that are several ranges, of which a verdict has no
// room to tell one by one; "" where a repair was promised, or no copy has any.
func holdersProse(losses []incident.Loss) string {
	var refs []incident.BrokerRef
	n, held, all := 0, 0, true
	for i := range losses {
		l := &losses[i]
		if !l.Counts() {
			continue
		}
		if n++; len(l.HeldBy) > 0 {
			held++
		}
		all = all && (n == 1 || slices.Equal(refs, l.HeldBy))
		for _, b := range l.HeldBy {
			if !slices.Contains(refs, b) {
				refs = append(refs, b)
			}
		}
	}
	switch {
	case n < 2 || held == 0 || incident.Mended(losses):
		return ""
	case held < n:
		return ". " + words.Capital(Brokers(refs)) + " " + words.Plural(len(refs), "has", "have") + " some of them intact"
	case all:
		return ". " + words.Capital(Brokers(refs)) + " " + words.Plural(len(refs), "has", "have") + " them intact"
	}
	return ". " + words.Capital(Brokers(refs)) + " together have them intact"
}

// mendedProse says that what is lost as things are stands whole on other replicas, and that a repair
// takes it from there, "" where that does not hold for all of it.
func mendedProse(losses []incident.Loss) string {
	if !incident.Mended(losses) {
		return ""
	}
	var refs []incident.BrokerRef
	for i := range losses {
		for _, b := range losses[i].MendedBy {
			if losses[i].Counts() && !slices.Contains(refs, b) {
				refs = append(refs, b)
			}
		}
	}
	return ". They are intact on " + Brokers(refs) + ": kafsck repair plan takes them from there"
}

// LeaderOf names the ruling leader and says when it is a guess.
func LeaderOf(x *incident.Partition) string {
	r := &x.Ruling
	switch kept := keptTwin(x); {
	case r.Leader == nil:
		return "whoever is elected"
	case kept != nil:
		return "broker " + visible.Escape(r.Leader.Name) + " in " + visible.Escape(kept.Dir) + " (the newer of its two directories; the broker does not start with both)"
	case r.Guess:
		return "broker " + visible.Escape(r.Leader.Name) + " (guessed to be the leader)"
	}
	return "its leader, broker " + visible.Escape(r.Leader.Name)
}

// keptTwin is the ruling leader's copy where that broker has a second live directory of the partition,
// else nil.
func keptTwin(x *incident.Partition) *incident.Copy {
	l := x.Ruling.Leader
	if l == nil || !slices.ContainsFunc(x.Copies, func(c *incident.Copy) bool { return c.Extra && c.Broker == *l }) {
		return nil
	}
	for _, c := range x.Live() {
		if c.Broker == *l {
			return c
		}
	}
	return nil
}

// RulingProse says who leads and how that is known.
func RulingProse(x *incident.Partition) string {
	if x.Ruling.Leader == nil {
		return "nobody: " + visible.Escape(x.Ruling.Why)
	}
	return "broker " + visible.Escape(x.Ruling.Leader.Name) + ": " + visible.Escape(x.Ruling.Why)
}

var causes = map[string]string{
	incident.CauseUnclean:       "unclean election: a broker became leader that did not have these records",
	incident.CauseNotReplicated: "not replicated: the next leader was elected before it had fetched these records",
	incident.CauseLeaderBehind:  "the leader's log ends before another replica's, in the same epoch",
	incident.CauseMissingRange:  "the leader's log has a hole there",
	incident.CauseRecordLoss:    "compacted topic: the latest value of a key is gone",
	incident.CauseDamage:        "the bytes are damaged in the leader's log",
	incident.CauseUnknown:       "not known",
}

// LossProof is the rows of one loss.
func LossProof(p *Paths, x *incident.Partition, l *incident.Loss, indent int) []string {
	return p.rows(l, indent, len(l.Evidence), func(l *incident.Loss, row func(label, prose string)) { readers(l, row) })
}

// BriefLossProof is proof cut down to what fits a verdict: two proofs, and the groups by name.
func BriefLossProof(p *Paths, l *incident.Loss, indent int) []string {
	return p.rows(l, indent, 2, readersByName)
}

func (p *Paths) rows(l *incident.Loss, indent, proofs int, readBy func(l *incident.Loss, row func(label, prose string))) []string {
	var out []string
	row := func(label, prose string) { out = append(out, LabelRow(indent, label, prose)...) }
	written := words.Epochs(l.Epochs)
	if t := words.Period(l.FirstMs, l.LastMs); t != "" {
		written += ", " + t
	}
	if len(l.Epochs) > 0 || l.FirstMs >= 0 {
		row("written in", written)
	}
	for i, c := range l.Copies {
		label := ""
		if i == 0 {
			label = "still held by"
		}
		if c.Broker.IsRemoteTier() {
			row(label, "the remote tier: segment "+visible.Escape(c.File))
			continue
		}
		row(label, "broker "+visible.Escape(c.Broker.Name)+" ("+string(c.State)+"): "+visible.Escape(c.File))
	}
	switch {
	case len(l.Copies) == 0 && len(l.AskFor) > 0:
		row("still held by", "no copy among these inputs; "+BrokerIDs(l.AskFor)+", not among them, may hold these records: copy that disk before it is started")
	case len(l.Copies) == 0:
		row("still held by", "no copy among these inputs")
	}
	for i, e := range sortedEvidence(l.Evidence) {
		label := ""
		if i == proofs && len(l.Evidence) > proofs+1 {
			row("", fmt.Sprintf("and %s: kafsck loss shows all", words.Count(len(l.Evidence)-i, "more proof", "more proofs")))
			break
		}
		if i == 0 {
			label = "committed"
		}
		row(label, says(e.Says)+visible.Escape(e.Claim)+"; see "+visible.Escape(e.Source))
	}
	if len(l.Evidence) == 0 {
		row("committed", unproved(l))
	}
	switch l.Acknowledged {
	case commitment.AckedAll:
		row("acknowledged", "yes, to an acks=all producer")
	case commitment.AckedLeader:
		row("acknowledged", "to an acks=1 producer, by the leader alone")
	case commitment.AckedNo:
		row("acknowledged", "no")
	}
	if c := causeOf(l); c != "" {
		row("cause", c)
	}
	readBy(l, row)
	return out
}

func sortedEvidence(list []commitment.Evidence) []commitment.Evidence {
	order := map[commitment.Grade]int{commitment.Yes: 0, commitment.No: 1, commitment.Unknown: 2}
	out := slices.Clone(list)
	slices.SortStableFunc(out, func(a, b commitment.Evidence) int { return cmp.Compare(order[a.Says], order[b.Says]) })
	return out
}

func says(g commitment.Grade) string {
	if g == commitment.Unknown {
		return ""
	}
	return string(g) + ": "
}

func unproved(l *incident.Loss) string {
	if len(l.Epochs) == 1 {
		return fmt.Sprintf("not known: written by the leader of epoch %d; nothing proves that it was replicated", l.Epochs[0])
	}
	return "not known: nothing proves that they were replicated"
}

// LossCells is one loss on a line, as cells.
func LossCells(topic string, l *incident.Loss) []string {
	return []string{rangeOf(l).String(), verdict.CountOf(topic, l).Phrase(""), words.Epochs(l.Epochs), "committed: " + string(l.Committed), HeldBy([]incident.Loss{*l})}
}

// HeldBy names who holds records of losses that count, or of a single one.
func HeldBy(losses []incident.Loss) string {
	var refs []incident.BrokerRef
	var states []string
	for i := range losses {
		l := &losses[i]
		if !l.Counts() && len(losses) > 1 {
			continue
		}
		refs = verdict.Union(refs, l.HeldBy...)
		for _, c := range l.Copies {
			if c.State != replica.Live && c.State != incident.RemoteState && !slices.Contains(states, string(c.State)) {
				states = append(states, string(c.State))
			}
		}
	}
	switch {
	case len(refs) == 0:
		return "held by nobody"
	case len(states) > 0:
		return "held by " + Brokers(refs) + " (" + strings.Join(states, ", ") + ")"
	}
	return "held by " + Brokers(refs)
}

var LossCellsHeader = []string{"", ">", "", "", ""}

const NeverCommitted = "no loss for acks=all producers, but acks=1 producers may have had an acknowledgement"

// UncommittedProse describes the losses that are none: provably never committed.
func UncommittedProse(p *Paths, x *incident.Partition) string {
	s := RangesOf(x.Losses, commitment.No)
	if s.Losses == 0 {
		return ""
	}
	return fmt.Sprintf("%s of %s (%s), never committed, not in the log of %s: %s",
		verdict.Total(x.Topic, x.Losses).Uncommitted.Phrase(""), PartitionLabel(p, x), s.Where(), LeaderOf(x), NeverCommitted)
}
