package narrate

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// Warnings about the recommended leader.
const (
	RepairFirst     = "the best leader does not start until its leader-epoch-checkpoint is regenerated"
	Forked          = "a follower has different records than its leader at the same offsets, and Kafka never corrects that"
	EpochsMatter    = "a follower would truncate to another offset if the epoch files were regenerated"
	ShortestMayLead = "all in-sync replicas crashed, and Kafka may elect one of the shorter ones"
	ZooKeeperOlder  = "ZooKeeper's data is older than the logs, so Kafka may elect a replica that lacks records"
	TopicDeleted    = "the topic was deleted; nobody will lead it"
)

// LeaderOutcome explains a class of leader choice. lost is what the best leader loses.
func LeaderOutcome(class verdict.LeaderClass, lost verdict.Totals) string {
	switch {
	case class == verdict.LeaderNone:
		return "no replica among these inputs starts"
	case class == verdict.LeaderOpen:
		return "a replica that is not among these inputs may be the best leader, and may have records that the others lack"
	case class == verdict.LeaderSafe:
		return "the recommended leader has every committed record that is still on some replica"
	case lost.Partitions == 0:
		return "even the best leader leaves a transaction open or lacks committed offsets"
	}
	return "even the best leader loses " + lost.Phrase() + words.Prefixed(", plus ", lost.Apart())
}

// LeaderHeadline sums up the choice of leader for one partition.
func LeaderHeadline(x *model.Partition) (Level, string) {
	switch {
	case x.Leadership == nil && x.Ruling.Removed:
		return LevelNote, words.Capital(TopicDeleted) + "."
	case x.Leadership == nil:
		return LevelUnread, "NOT READ: a copy could not be read, so nothing is predicted."
	}
	v := verdict.ChooseLeader(x)
	level, text := LevelWarning, v.Class.Word()+": "+LeaderOutcome(v.Class, v.Lost)
	switch {
	case v.Class == verdict.LeaderNone:
		level = LevelDamage
	case v.Class == verdict.LeaderUnsafe, v.Class == verdict.LeaderUnproven:
		level = LevelLoss
	case v.Class == verdict.LeaderOpen:
	case x.Leadership.ZooKeeperOlder:
		text = "DO NOT START: " + ZooKeeperOlder
	case v.Incomplete || len(x.Errors) > 0:
		level, text = max(level, LevelUnread.When(len(x.Errors) > 0)), "UNDETERMINED: the inputs are incomplete, so another leader may be better"
	case x.Leadership.Extend:
		text = "EXTEND FIRST: " + ShortestMayLead
	case v.Holes:
		text = "FAILOVER: " + Holes(x)
	case v.Missed:
		text = "MISSED: " + MissedReplica
	case v.RepairFirst:
		text = "REPAIR FIRST: " + RepairFirst
	case v.Forked:
		text = "FORKED: " + Forked
	case v.EpochsMatter:
		text = "EPOCHS: " + EpochsMatter
	default:
		level = LevelOK
	}
	for i, line := range Leadership(x) { // keep the recommendation, and any line that reports a loss
		if i == 0 || line.Level == LevelLoss {
			text += ". " + words.Capital(line.Label) + ": " + line.Text
		}
	}
	return level, fmt.Sprintf("%s. Predicted for Kafka %s.", text, x.Leadership.Version)
}

// Leadership recommends a leader, then states what applies to all candidates.
func Leadership(x *model.Partition) (out Lines) {
	l := x.Leadership
	best := l.Recommended()
	if best != nil {
		who := "broker " + best.Copy.Broker.Name
		if l.Best > 1 {
			who = "any of " + Brokers(bestOf(l))
			if l.Best == len(l.Candidates) {
				who = "any replica"
			}
			who += ", such as broker " + best.Copy.Broker.Name
		}
		label := "loses least"
		switch verdict.LeaderClassOf(l) {
		case verdict.LeaderSafe:
			label = "recommended"
		case verdict.LeaderOpen:
			label = "best so far"
		}
		out.Add(label, who+": "+RecommendationReason(l))
	} else {
		out.Add("nobody", RecommendationReason(l))
	}
	out.Add("leads now", RulingProse(x))
	if holes := Holes(x); holes != "" {
		out.At(LevelWarning, "failover", holes)
	}
	for _, a := range l.Absent {
		out.At(max(LevelWarning, LevelLoss.When(a.Better())), "absent", absentProse(&a))
	}
	if best != nil && l.Election() == "" {
		out.Add("decide", "do not elect a leader yet. First add the missing replica to these inputs"+
			words.If(slices.ContainsFunc(l.Absent, model.AbsentReplica.StartsEmpty), "", ", or start its broker"))
	}
	if l.Unclean.Enabled && best != nil && !best.Leads {
		out.Add("unclean", "unclean.leader.election.enable is true ("+l.Unclean.Source+"). While there is no leader, the controller elects the first replica that comes up")
	}
	if anyway := verdict.Total(x.Topic, verdict.LostAnyway(x)); anyway.Partitions > 0 {
		out.At(LevelLoss, "already lost", anyway.Phrase()+". No replica has them, so add them to each candidate's losses below")
	}
	if best != nil && best.Forks() > 0 {
		for i := range best.Followers {
			if f := &best.Followers[i]; len(f.Kept) > 0 {
				out.At(LevelWarning, "diverged", forkProse(x, best, f))
			}
		}
	}
	return append(out, epochEffects(l)...)
}

// Holes says what a failover to an in-sync follower would lose, or returns "".
func Holes(x *model.Partition) string {
	var brokers []model.BrokerRef
	var worst *model.Candidacy
	for i := range x.Leadership.Candidates {
		c := &x.Leadership.Candidates[i]
		switch {
		case c.Holes == 0:
		case worst == nil || c.Holes > worst.Holes:
			worst, brokers = c, []model.BrokerRef{c.Copy.Broker}
		case c.Holes == worst.Holes && slices.Equal(c.HoleKeys, worst.HoleKeys):
			brokers = verdict.Union(brokers, c.Copy.Broker)
		}
	}
	if worst == nil {
		return ""
	}
	n := int(worst.Holes)
	what := words.Count(n, "committed record", "committed records")
	if len(worst.HoleKeys) > 0 {
		var keys []string
		for _, key := range worst.HoleKeys {
			keys = append(keys, visible.Clip(key, 40))
		}
		if n > len(keys) {
			keys = append(keys, words.Comma(n-len(keys))+" more")
		}
		what = words.Plural(n, "the latest value of key ", "the latest values of keys ") + words.List(keys)
	}
	return fmt.Sprintf("%s %s missing on %s, and %s if %s becomes leader", what, words.Plural(n, "is", "are"), Brokers(brokers),
		words.Plural(n, "disappears", "disappear"), words.Plural(len(brokers), "it", "one of them"))
}

// forkProse says what to do about a follower that would still diverge from its leader after it has
// started.
func forkProse(x *model.Partition, best *model.Candidacy, f *model.FollowerFate) string {
	me, dir := f.Copy.Broker.Name, fmt.Sprintf("%s-%d", x.Topic, x.Number)
	s := fmt.Sprintf("broker %s stays different from broker %[3]s (%[2]s), and Kafka %[4]s never corrects that. ", me, keptProse(f.Kept), best.Copy.Broker.Name, x.Leadership.Version)
	if keptRepairable(f.Kept) && !f.Stuck {
		return s + "Run kafsck repair plan: it copies the damaged or missing batches from an intact replica"
	}
	s += "Decide which of the two replicas is right"
	if f.Otherwise != nil {
		return s + ", but first try kafsck repair epochs"
	}
	return s + fmt.Sprintf(". If the leader is right, broker %s needs a repair of %s, or has to fetch that partition again. Keep its directory: it has the only copy of those records", me, dir)
}

// keptRepairable reports whether a repair can restore every range in which a follower differs.
func keptRepairable(kept []model.KeptRange) bool {
	return len(kept) > 0 && !slices.ContainsFunc(kept, func(k model.KeptRange) bool { return len(k.MendedBy) == 0 })
}

// RecommendationReason says why the first candidate is the best one, or why there is none.
func RecommendationReason(l *model.Leadership) string {
	best := l.Recommended()
	if best == nil {
		if len(l.Candidates) == 0 {
			return "no replica could be read"
		}
		return "no replica can lead: " + l.Candidates[0].CannotLead
	}
	why := ""
	if l.Open() {
		why = "as far as these inputs show, "
	}
	switch yes, maybe := best.Lost[commitment.Yes], best.Lost[commitment.Unknown]; {
	case yes > 0:
		why += "it loses " + words.Count(yes, "committed record", "committed records")
		if maybe > 0 {
			why += ", and " + words.Comma(maybe) + " that may have been committed"
		}
	case maybe > 0:
		why += "it loses only " + words.Records(maybe) + " that may have been committed"
	case len(best.CutShort) > 0:
		s := best.CutShort[0]
		why += fmt.Sprintf("it has every record in these inputs, but broker %s's log is too short: the committed %s are gone", s.Broker.Name, words.Offsets(s.LogEnd, s.HighWatermark))
	case verdict.LossUnknown(l):
		why = "it has every committed record in these inputs, but the missing replica may have more"
	default:
		why += "it loses no committed record"
	}
	switch {
	case best.Leads:
		why += ". It is already the leader"
	case l.Extend:
		why += ". Kafka may elect a shorter replica, so extend the replicas first (kafsck repair plan)"
	case best.Eligible && len(l.Awaited) > 0:
		why += ". Kafka elects a leader by itself once " + brokerIDs(l.Awaited) + words.Plural(len(l.Awaited), " has", " have") + " started"
	case best.Eligible:
		why += ". It can be elected cleanly"
	case l.Known && slices.Contains(l.ELR, best.Copy.Broker.ID) && len(l.ISR) == 0:
		why += ". It needs an unclean election, because it crashed and therefore leaves the ELR when it starts"
	case l.Known && l.ZooKeeper:
		why += ". It needs an unclean election, because it is not in the ISR"
	case l.Known:
		why += ". It needs an unclean election, because it is in neither the ISR nor the ELR"
	}
	if best.RepairFirst {
		why += ". It starts only after a repair of its leader-epoch-checkpoint"
	}
	if best.BrokenCount > 0 {
		why += ". " + words.Count(best.BrokenCount, "transaction stays", "transactions stay") + " open in its log"
	}
	return why
}

func absentProse(a *model.AbsentReplica) string {
	s := fmt.Sprintf("broker %d has a replica according to the metadata, but ", a.Broker)
	switch {
	case a.Unread:
		s += "its directory could not be read"
	case a.HasDisk:
		s += "its disk has no directory of this partition in use"
	default:
		s += "its disk is not among the inputs"
	}
	if a.Foreign {
		s += fmt.Sprintf(" (the broker %d among the inputs belongs to another cluster)", a.Broker)
	}
	switch {
	case a.StartsEmpty() && a.Better():
		return s + ". If that was not just left out of the copy, it leads with an empty log, and the other replicas empty theirs"
	case a.Leads:
		return s + ". It is the leader, so it may have records that these candidates lack. The counts do not include them"
	case a.Eligible:
		return s + ". It can be elected cleanly, so it has every committed record and may be the better leader"
	case a.Holds:
		return s + ". It was in sync before an unclean election, so it may have committed records that the counts do not include. Copy its disk and add it to these inputs"
	case a.LastKnown:
		return s + ". It is the last known leader and may have committed records that these candidates lack. Copy its disk and add it to these inputs"
	}
	return s + ". Its records, and what it would truncate, are not known"
}

// epochEffects lists the followers that would truncate differently with regenerated epoch files.
func epochEffects(l *model.Leadership) (out Lines) {
	shown, more := 0, 0
	for i := range l.Candidates {
		c := &l.Candidates[i]
		for k := range c.Followers {
			f := &c.Followers[k]
			if f.Otherwise == nil {
				continue
			}
			if shown == 4 {
				more++
				continue
			}
			shown++
			out.At(LevelWarning, "epochs", epochsProse(l, c, f))
		}
	}
	if more > 0 {
		out.At(LevelWarning, "", words.Count(more, "more follower is affected in the same way", "more followers are affected in the same way"))
	}
	return out
}

// epochsProse compares what a follower does with the current and with regenerated epoch files.
func epochsProse(l *model.Leadership, c *model.Candidacy, f *model.FollowerFate) string {
	asIs, repaired := followerOutcome{f.Truncation, f.Kept, f.Offline}, followerOutcome{f.Otherwise.Truncation, f.Otherwise.Kept, f.Otherwise.Offline}
	if l.Repaired {
		asIs, repaired = repaired, asIs
	}
	me, leader := "broker "+f.Copy.Broker.Name, "broker "+c.Copy.Broker.Name
	if c.CannotLead != "" && !c.Unassigned && !l.Repaired {
		return fmt.Sprintf("%s does not start with its current epoch file. After a repair it can lead, and %s %s", leader, me, asIs.prose(f.State.LogEnd))
	}
	return fmt.Sprintf("if %s leads, %s %s. After kafsck repair epochs it %s", leader, me, asIs.prose(f.State.LogEnd), repaired.prose(f.State.LogEnd))
}

// followerOutcome is one of the two outcomes that epochsProse compares.
type followerOutcome struct {
	broker.Truncation
	kept    []model.KeptRange
	offline string
}

func (s *followerOutcome) prose(end int64) string {
	switch {
	case s.offline != "":
		return "does not start: " + s.offline
	case s.Stuck:
		return "is stuck in OFFSET_OUT_OF_RANGE and replicates nothing"
	case s.Rebuild:
		return "discards its entire log"
	}
	out := "truncates nothing"
	if s.To < end {
		out = fmt.Sprintf("truncates to %d", s.To)
	}
	if len(s.kept) > 0 {
		out += " and keeps " + keptProse(s.kept) + " permanently"
	}
	return out
}

func bestOf(l *model.Leadership) []model.BrokerRef {
	var out []model.BrokerRef
	for i := range l.Candidates[:l.Best] {
		out = append(out, l.Candidates[i].Copy.Broker)
	}
	return out
}
