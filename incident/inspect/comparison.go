package inspect

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// ReportComparison turns divergences and losses into findings. It omits those that an existing finding
// explains.
func ReportComparison(p *model.Partition) {
	if p.Ruling.Removed {
		return
	}
	stuck := reportStuckFollowers(p)
	reportForks(p)
	reportCommittedLoss(p)
	markNeededLeftovers(p)
	if !stuck {
		reportLeaderBehind(p)
	}
}

// epochsOf formats a list of epochs. It leaves out -1, which stands for messages without an epoch.
func epochsOf(list []int32) string {
	known := lists.Filter(list, func(e int32) bool { return e >= 0 })
	if len(known) == 0 {
		return "no epoch"
	}
	return words.Plural(len(known), "epoch ", "epochs ") + words.Join(known, ", ")
}

func addRangeFinding(p *model.Partition, code finding.Code, severity finding.Severity, c *model.Copy, from, to int64, summary string, evidence ...finding.Evidence) *finding.Finding {
	addFinding(p, code, severity, c.Broker.Name, c.Dir, summary, "")
	f := lists.LastOrNil(p.Findings)
	f.At.From, f.At.To, f.Evidence = from, to, evidence
	return f
}

// reportStuckFollowers reports damage in the leader's log at exactly the offset where all followers end. It replaces
// the CRC finding about that batch, which has the same cause.
func reportStuckFollowers(p *model.Partition) bool {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() || len(p.Live()) < 2 {
		return false
	}
	for _, a := range leader.Log.Anomalies.Kept {
		if !slices.Contains(model.UnreadableKinds, a.Kind) || a.From < 0 || a.To >= leader.Log.LogEndOffset {
			continue
		}
		for _, c := range p.Live() {
			if c != leader && (!c.Readable() || c.Log.LogEndOffset != a.From) {
				return false
			}
		}
		file := leader.Log.Segments[a.Segment].Log.Path
		for i := range p.Findings {
			f := &p.Findings[i]
			if f.Count == 1 && f.At.Broker == leader.Broker.Name && f.At.File == file && f.At.Position == a.Position {
				p.Findings = slices.Delete(p.Findings, i, i+1)
				break
			}
		}
		f := addRangeFinding(p, finding.LeaderBatchBadFollowersStuck, finding.Loss, leader, a.From, leader.Log.LogEndOffset,
			fmt.Sprintf("the log of %[2]s is damaged at offset %[1]d, and the followers cannot fetch past it; only the leader has %[3]s", a.From, describeLeader(p), words.Offsets(a.To, leader.Log.LogEndOffset)),
			finding.About(file, " position %d, %s bytes, %s: %s", a.Position, words.Comma(a.Length), words.Offsets(a.From, a.To), cmp.Or(a.Detail, "not readable")))
		f.At.File, f.At.Position, f.At.Length = file, a.Position, a.Length
		if d := leader.Log.Partition.LogDir; !d.CleanShutdown && !d.Bare && !d.Partial && !d.Incomplete {
			const save = "Do not start this broker. It has no clean shutdown marker, so a start may truncate the log at this batch (see kafsck predict start). " +
				"The later records exist nowhere else, so save them first (kafsck dump --records --offsets)"
			f.Next, f.ByHand = save+". Then kafsck repair plan shows what can be removed.", save+"."
		}
		return true
	}
	return false
}

// describeLeader names the leader, and says so if it is a guess.
func describeLeader(p *model.Partition) string {
	if p.Ruling.Guess {
		return p.Ruling.Leader.Label() + " (guessed to be the leader)"
	}
	return "the leader, " + p.Ruling.Leader.Label()
}

// reportForks reports replicas that have different records at the same offsets.
func reportForks(p *model.Partition) {
	severity, n := finding.Note, 0
	var first *model.Divergence
	var evidence []finding.Evidence
	for d := range lists.Pointers(p.Divergences) {
		if d.A.Broker == d.B.Broker {
			continue // reported as duplicate-partition-dirs
		}
		s, ok := forkSeverity(p, d)
		if !ok {
			continue
		}
		n++
		severity = max(severity, s)
		if first == nil {
			first = d
		}
		if len(evidence) < 4 {
			if d.Kind == diff.RecordLoss && d.Bad >= 0 {
				evidence = append(evidence, model.Evidencef("%s: the log of %s lacks the latest value of a key (comparing %s and %s)", words.Offsets(d.From, d.To), [2]*model.Copy{d.A, d.B}[d.Bad].Broker.Label(), d.A.Broker.Label(), d.B.Broker.Label()))
				continue
			}
			evidence = append(evidence, model.Evidencef("%s and %s, %s at %s: %s versus %s", d.A.Broker.Label(), d.B.Broker.Label(), d.Kind, words.Offsets(d.From, d.To), epochsOf(d.Sides[0].Epochs), epochsOf(d.Sides[1].Epochs)))
		}
	}
	if first == nil {
		return
	}
	summary := fmt.Sprintf("the replicas have different records from offset %d on", first.From)
	if n > 1 {
		summary += fmt.Sprintf(" (%d ranges)", n)
	}
	if severity == finding.Warning {
		summary += "; there is no proof that the records missing from the leader were committed"
	}
	if slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return p.Pending(&l) && l.Overlaps(first.From, first.To) }) {
		summary += "; " + p.Ruling.LeaderCopy.Broker.Label() + " still has them, in files that its next start deletes"
	}
	f := addRangeFinding(p, finding.Divergence, severity, first.B, first.From, first.To, summary, evidence...)
	f.Count = n
}

// forkSeverity grades a divergence by its losses. ok is false if it is no fork or is reported elsewhere.
func forkSeverity(p *model.Partition, d *model.Divergence) (severity finding.Severity, ok bool) {
	switch d.Kind {
	case diff.EpochFork, diff.ContentFork:
	case diff.SameEpochConflict:
		return finding.Damage, true
	case diff.RecordLoss:
		return finding.Loss, d.Bad < 0 || !model.DamagedAt([2]*model.Copy{d.A, d.B}[d.Bad], d.From, d.To)
	default:
		return 0, false
	}
	if !d.Ruled {
		return finding.Damage, true
	}
	for l := range lists.Pointers(p.Losses) {
		if l.Committed == commitment.Yes && l.Overlaps(d.From, d.To) {
			return finding.Loss, true
		}
	}
	// If an entire epoch is missing from the leader's log, another broker led in the meantime. That is worse than a
	// tail which the next leader had not fetched yet.
	for _, e := range d.Sides[1].Epochs {
		first := d.B.Log.Epochs().In(d.B.Log.LogStartOffset, d.From)
		if !slices.Contains(first, e) && !p.Ruling.LeaderCopy.Log.Epochs().Has(e) {
			return finding.Damage, true
		}
	}
	return finding.Warning, true
}

// reportCommittedLoss reports committed records that the leader's log lacks and some copy has.
func reportCommittedLoss(p *model.Partition) {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() {
		reportDropped(p)
		return
	}
	code := finding.AckedRecordsOnlyOn
	var evidence []finding.Evidence
	from, to, n := int64(-1), int64(-1), 0
	var holder *model.Copy
	notePendingSwap(p)
	for l := range lists.Pointers(p.Losses) {
		if p.Pending(l) {
			continue // reported as interrupted-swap
		}
		if p.AwaitsStart(l) {
			continue // not gone yet
		}
		if onlyDuplicateHolds(p, leader, l) {
			continue // reported as duplicate-partition-dirs
		}
		if l.Committed != commitment.Yes || l.Basis != "copy" || len(l.HeldBy) == 0 || l.From == nil || l.To == nil || l.Cause == model.CauseDamage || beyondLeaderEnd(p, l) {
			continue
		}
		n++
		if holder == nil {
			from, to = *l.From, *l.To
			holder = copyOf(p, l)
			if l.Cause != model.CauseUnclean && (leader.Log.HighWatermark == nil || *leader.Log.HighWatermark <= *l.From) && hasForkAt(p, *l.From) {
				code = finding.EpochSkipsCommittedRange
			}
		}
		to = max(to, *l.To)
		if len(evidence) < 4 {
			e := model.Evidencef("%s, %s, held by %s", words.Offsets(*l.From, *l.To), epochsOf(l.Epochs), describeBrokers(l.HeldBy))
			for _, x := range l.Evidence {
				if x.Says == commitment.Yes {
					e.Claim += ": " + x.Claim
					break
				}
			}
			evidence = append(evidence, e)
		}
	}
	if holder == nil {
		return
	}
	summary := "committed records are missing from the log of " + describeLeader(p) + " and survive only in other copies: " + words.Offsets(from, to)
	if code == finding.EpochSkipsCommittedRange {
		summary = fmt.Sprintf("a new leader epoch starts at offset %d, below the previous high watermark, and replaced committed records at %s", from, words.Offsets(from, to))
	}
	f := addRangeFinding(p, code, finding.Loss, holder, from, to, summary, evidence...)
	f.Count = n
}

// reportDropped reports committed records that only an earlier copy has, where the leader's log is not among the inputs.
func reportDropped(p *model.Partition) {
	list := lists.Filter(p.Losses, func(l model.Loss) bool { return l.DroppedBy != nil && l.Committed == commitment.Yes })
	if len(list) == 0 {
		return
	}
	from, to := *list[0].From, *lists.Last(list).To
	summary := fmt.Sprintf("%s had committed records before that it lacks after: %s", list[0].DroppedBy.Label(), words.Offsets(from, to))
	addRangeFinding(p, finding.AckedRecordsOnlyOn, finding.Loss, copyOf(p, &list[0]), from, to, summary).Count = len(list)
}

// onlyDuplicateHolds reports whether only a second live directory of the same broker holds what is lost.
func onlyDuplicateHolds(p *model.Partition, leader *model.Copy, l *model.Loss) bool {
	return !slices.ContainsFunc(l.HeldBy, func(b model.BrokerRef) bool { return b != leader.Broker }) &&
		slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Extra && !c.IsEarlier && c.Broker == leader.Broker })
}

// notePendingSwap adds evidence to the finding about an interrupted swap: which other replicas have the records that
// the next start deletes.
func notePendingSwap(p *model.Partition) {
	var others []string
	n := 0
	for l := range lists.Pointers(p.Losses) {
		if !p.Pending(l) {
			continue
		}
		n++
		for _, b := range l.HeldBy {
			if name := describeBrokers([]model.BrokerRef{b}); b != p.Ruling.LeaderCopy.Broker {
				others = lists.AppendNew(others, name)
			}
		}
	}
	if n == 0 {
		return
	}
	for f := range lists.Pointers(p.Findings) {
		switch {
		case f.Code != finding.InterruptedSwap || f.At.Broker != p.Ruling.LeaderCopy.Broker.Name:
		case len(others) > 0:
			f.AddClaim("nothing is lost yet; the records are also on %s", words.List(others))
		default:
			f.AddClaim("nothing is lost yet, but no other replica among the inputs has these records")
		}
	}
}

func hasForkAt(p *model.Partition, from int64) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return d.Kind == diff.EpochFork && d.From <= from && from < d.To })
}

func copyOf(p *model.Partition, l *model.Loss) *model.Copy {
	for c := range p.ReadableCopies {
		if slices.Contains(l.HeldBy, c.Broker) {
			return c
		}
	}
	return p.Ruling.LeaderCopy
}

func describeBrokers(refs []model.BrokerRef) string {
	var phrases words.Phrases
	for _, b := range refs {
		phrases.Add(b.Label())
	}
	return words.List(phrases)
}

// beyondLeaderEnd reports whether a loss lies past the leader's log end; see reportLeaderBehind.
func beyondLeaderEnd(p *model.Partition, l *model.Loss) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		isOfFollower := d.Ruled && !d.B.IsEarlier
		return d.Kind == diff.LeaderBehind && isOfFollower && l.Overlaps(d.From, d.To)
	})
}

// reportLeaderBehind reports a leader whose log is shorter than a follower's. If both are in the same epoch, the leader
// lost the end of its log. If the leader's epoch is newer, it was elected without those records.
func reportLeaderBehind(p *model.Partition) {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() {
		return
	}
	var longest *model.Divergence
	var evidence []finding.Evidence
	for d := range lists.Pointers(p.Divergences) {
		isOfFollower := d.Ruled && !d.B.IsEarlier
		if d.Kind != diff.LeaderBehind || !isOfFollower || d.CopiedLater {
			continue
		}
		if longest == nil || d.To > longest.To {
			longest = d
		}
		var below int64
		if hw := d.B.Log.HighWatermark; hw != nil {
			below = max(min(*hw, d.To)-d.From, 0)
		}
		evidence = append(evidence, model.Evidencef("%s ends at offset %d, which is %s offsets past the leader's log end; %s of these are below its high watermark", d.B.Broker.Label(), d.To, words.Comma(d.To-d.From), words.Comma(below)))
	}
	if longest == nil {
		return
	}
	counts := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() && l.Overlaps(longest.From, longest.To) })
	from := longest.From
	if !counts {
		if !model.HasCode(p.Findings, finding.Divergence) {
			addRangeFinding(p, finding.Divergence, finding.Warning, longest.B, from, longest.To,
				fmt.Sprintf("%s has %s, which the leader lacks; there is no proof that they were committed", longest.B.Broker.Label(), words.Offsets(from, longest.To)), evidence...)
		}
		return
	}
	if leader.Log.LatestEpoch() <= longest.B.Log.Epochs().Latest() {
		addRangeFinding(p, finding.ReplicaAheadOfLeader, finding.Loss, longest.B, from, longest.To,
			fmt.Sprintf("%s has %s more offsets than %s (%s) in the same leader epoch, so the leader lost the end of its log", longest.B.Broker.Label(), words.Comma(longest.To-from), describeLeader(p), words.Offsets(from, longest.To)), evidence...)
		return
	}
	// Offsets that two or more replicas held may have been acknowledged to acks=all
	// producers with min.insync.replicas 2; those of one replica to acks=1 producers.
	var ends []int64
	for _, c := range p.ReadableLive() {
		if c != leader && c.Log.LogEndOffset > from {
			ends = append(ends, c.Log.LogEndOffset)
		}
	}
	slices.Sort(ends)
	slices.Reverse(ends)
	estimate := []finding.Evidence{model.Evidencef("with acks=1, up to %s records (those in the longest log)", words.Comma(ends[0]-from))}
	if len(ends) > 1 {
		estimate = append(estimate, model.Evidencef("with acks=all and min.insync.replicas=2, up to %s records (those on at least two replicas)", words.Comma(ends[1]-from)))
	} else {
		estimate = append(estimate, model.Evidencef("with acks=all and min.insync.replicas=2, no records, provided that every replica is among the inputs"))
	}
	addRangeFinding(p, finding.UncleanElectionEstimate, finding.Loss, longest.B, from, longest.To,
		fmt.Sprintf("%s leads in epoch %d but lacks up to %s records from offset %d on, which other replicas have from earlier epochs", leader.Broker.Label(), leader.Log.LatestEpoch(), words.Comma(ends[0]-from), from), append(estimate, evidence...)...)
}
