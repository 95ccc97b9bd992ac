package narrate

import (
	"fmt"
	"strings"

	"kafsck/broker/zkstate"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// UncleanElection states an unclean election with its proof, then why it happened and what it lost.
func UncleanElection(p *history.PartitionHistory, u *history.UncleanElection) (out Lines) {
	c := &p.Changes[u.Index]
	proof := fmt.Sprintf("broker %d was elected for epoch %d at %s", c.Leader, c.LeaderEpoch, p.Numbering.Position(c.Offset))
	proof += words.Prefixed(", ", words.TimeOr(c.TimeMs, ""))
	zooKeeper := p.Numbering == zkstate.Numbering // ZooKeeper mode has no ELR
	if u.Before != nil && zooKeeper {
		proof += ". It was not in the ISR [" + words.Join(u.Before.ISR, ", ") + "]"
	} else if u.Before != nil {
		proof += fmt.Sprintf(". It was in neither the ISR [%s] nor the ELR [%s]", words.Join(u.Before.ISR, ", "), words.Join(u.Before.ELR, ", "))
	} else {
		proof += ". The ISR before the election is not known for certain"
	}
	if c.Recovering {
		proof += ", and the partition was marked RECOVERING"
	}
	switch {
	case c.PrevLeader >= 0:
		proof += fmt.Sprintf(". The previous leader was broker %d", c.PrevLeader)
	default:
		proof += ". The previous leader is not known"
	}
	out.At(ElectionLevel(u), "UNCLEAN", proof)
	switch {
	case u.Enabled == "true" && u.MayBeIgnored:
		out.Add("why", "probably requested with kafka-leader-election.sh, because a KRaft controller before 3.9 ignores unclean.leader.election.enable=true")
	case u.Enabled == "true":
		out.Add("why", "unclean.leader.election.enable was true ("+u.EnabledSource+")")
	case u.SameLeader:
	case zooKeeper:
		out.Add("why", "ZooKeeper's data does not enable unclean.leader.election.enable. Either somebody ran kafka-leader-election.sh, or a properties file enables it")
	default:
		out.Add("why", "the metadata does not enable unclean.leader.election.enable. Either somebody ran kafka-leader-election.sh, a properties file enables it, or the controller elected the last known leader (KIP-966)")
	}
	word := map[history.Lost]string{history.LostYes: "yes", history.LostMaybe: "maybe", history.LostNothing: "nothing", history.LostKnown: "known", history.LostUnknown: "not known"}[u.Lost]
	prose := word + ": " + u.Why
	if len(u.Losses) > 0 {
		var parts []string
		state := func(l *model.Loss) string {
			return "committed: " + string(l.Committed) + ", " + HeldBy([]model.Loss{*l})
		}
		for text, some := range groupBy(u.Losses, state).All {
			parts = append(parts, extentOf(p.Topic.Name, some)+", "+text)
		}
		prose = word + ": " + strings.Join(FewRanges(parts), "; ")
		if u.Lost == history.LostUnknown {
			prose += "; " + u.Why
		}
		if u.Lost == history.LostNothing {
			prose += " (" + NeverCommitted + ")"
		}
	}
	return append(out, Line{"lost", prose, ElectionLevel(u)})
}

// UncleanBefore reports whether an unclean election happened before the oldest available metadata. The
// partition's oldest known state is then RECOVERING. A partition with a single replica does not count, because
// Kafka also marks it RECOVERING when it re-elects that replica.
func UncleanBefore(p *history.PartitionHistory) bool {
	return p.RecoveringBefore && len(p.Changes[0].Replicas) > 1
}

// Elections counts unclean elections by their outcome.
type Elections struct {
	Known                      int // the elections whose losses a --known file lists
	Elections, Partitions      int
	Yes, Maybe, None, Unknown  int
	Same                       int            // the elections in None that re-elected the last leader
	sameUnknown                int            // those in Unknown that did
	records, unproven          verdict.Totals // what the elections in Yes and in Maybe lost
	onNewDisks                 int            // the elections before which every replica had lost its disk
	RecoveringAlone            int            // partitions that are RECOVERING but have only one replica
	Single                     *history.PartitionHistory
	Selected, RecoveringBefore int
	Ahead                      []*history.PartitionHistory
	Leaderless                 int // partitions without a leader at the end of the metadata
}

// CountElections counts the unclean elections in all partitions of the given histories.
func CountElections(histories []*history.History) (n Elections) {
	for _, h := range histories {
		n.Selected += len(h.Partitions)
		for _, p := range h.Partitions {
			if UncleanBefore(p) {
				n.RecoveringBefore++
			} else if p.RecoveringBefore {
				n.RecoveringAlone++
			}
			if p.Ahead >= 0 {
				n.Ahead = append(n.Ahead, p)
			}
			if p.Topic.RemovedAt < 0 && p.Last().Leader < 0 {
				n.Leaderless++
			}
			if len(p.Unclean) == 0 {
				continue
			}
			n.Partitions++
			n.Single = p
			for _, u := range p.Unclean {
				n.Elections++
				if len(u.Losses) > 0 && u.Losses[0].IsOfAllDisks() {
					n.onNewDisks++
				}
				switch u.Lost {
				case history.LostYes:
					n.Yes++
					n.records.Add(verdict.Total(p.Topic.Name, u.Losses))
				case history.LostMaybe:
					n.Maybe++
					n.unproven.Add(verdict.Total(p.Topic.Name, u.Losses))
				case history.LostKnown:
					n.Known++
				case history.LostNothing:
					n.None++
					if u.SameLeader {
						n.Same++
					}
				default:
					n.Unknown++
					if u.SameLeader {
						n.sameUnknown++
					}
				}
			}
		}
	}
	return n
}

// Extent counts the elections and, among several partitions, those that had one.
func (n *Elections) Extent() string {
	return words.Count(n.Elections, "unclean election", "unclean elections") + words.If(n.Selected > 1, " in "+words.Comma(n.Partitions)+" of "+words.Partitions(n.Selected), "")
}

const sameLeaderAgain = " re-elected the last leader, which loses nothing unless its machine had crashed"

// Outcome says what the unclean elections lost.
func (n *Elections) Outcome() string {
	var parts []string
	add := func(k int, one, many string) {
		if k > 0 {
			parts = append(parts, words.If(n.Elections == 1, "it "+one, words.Count(k, one, many)))
		}
	}
	committed := "records that had been committed"
	if n.records.Partitions > 0 {
		committed = n.records.Phrase()
	}
	add(n.Yes, "lost "+committed, "lost "+committed)
	maybe := "lost " + n.unproven.Phrase()
	if n.unproven.Lost().All() == 0 {
		maybe = "may have lost records"
	}
	add(n.Maybe, maybe, maybe)
	add(n.Known, "has a known or restored loss", "have known or restored losses")
	if n.Unknown > 0 {
		unknown := words.If(n.Elections == 1, "whether it lost anything cannot be determined", "for "+words.Comma(n.Unknown)+" the loss cannot be determined")
		if n.sameUnknown > 0 { // the verdict does not count these as unclean elections
			which := words.If(n.sameUnknown == n.Unknown, words.Plural(n.Unknown, "it", "they"), words.Comma(n.sameUnknown)+" of them")
			unknown += " (" + which + " re-elected the last leader)"
		}
		parts = append(parts, unknown)
	}
	switch {
	case n.Same == n.Elections:
		parts = append(parts, words.Plural(n.Same, "it", "each")+sameLeaderAgain)
	case n.Same > 0:
		add(n.None-n.Same, "lost nothing", "lost nothing")
		parts = append(parts, words.Comma(n.Same)+words.When(n.sameUnknown > 0, " more")+sameLeaderAgain)
	default:
		add(n.None, "lost nothing", "lost nothing")
	}
	return words.List(parts) + n.newDisks()
}

// Loss adds up what the elections lost, or returns "" if no loss of committed records was counted.
func (n *Elections) Loss() string {
	if n.records.Partitions == 0 {
		return ""
	}
	total := n.records
	total.Add(n.unproven)
	total.Committed.AtLeast = total.Committed.AtLeast || n.Unknown > 0
	return total.Phrase() + n.newDisks()
}

func (n *Elections) newDisks() string {
	return words.When(n.onNewDisks > 0, "; in "+words.Partitions(n.onNewDisks)+", every replica had come back on a new disk")
}

// Reach says which period the metadata of the histories covers.
func Reach(histories []*history.History) string {
	var parts []string
	for _, h := range histories {
		if h.State == nil {
			continue
		}
		r := &h.Reach
		w := "without a gap since " + h.State.Source.Position(r.From)
		switch {
		case r.Whole():
			w = "since the cluster began (" + h.State.Source.Position(0) + ")"
		case r.FromMs >= 0:
			w = fmt.Sprintf("since %s (%s)", words.Time(r.FromMs), h.State.Source.Position(r.From))
		}
		if r.ToMs >= 0 {
			w += " until " + words.Time(r.ToMs)
		}
		if h.Cluster.ID != "" && len(histories) > 1 {
			w += " in cluster " + h.Cluster.ID
		}
		parts = lists.AppendNew(parts, w)
	}
	return strings.Join(parts, "; ")
}

// ElectionLevel grades an unclean election by what it lost.
func ElectionLevel(u *history.UncleanElection) Level {
	return max(LevelNote, LevelWarning.When(u.Lost == history.LostUnknown), LevelLoss.When(u.Lost == history.LostYes || u.Lost == history.LostMaybe))
}

// HistoryHeadline sums up the unclean elections in the histories, and says which period they cover.
func HistoryHeadline(histories ...*history.History) (Level, string) {
	n, text := CountElections(histories), "No unclean election."
	if n.Elections > 0 {
		text = n.Extent() + "; " + n.Outcome() + "."
	}
	if n.Leaderless > 0 {
		text += " " + words.Count(n.Leaderless, "partition has", "partitions have") + " no leader at the end."
	}
	if reach := Reach(histories); reach != "" {
		text += " The metadata covers the time " + reach + "."
	}
	if len(n.Ahead) > 0 {
		text += fmt.Sprintf(" The metadata ends before leader epoch %d of %s.", n.Ahead[0].Ahead, n.Ahead[0].Name)
	}
	return max(LevelOK, LevelNote.When(n.Elections+n.Leaderless > 0), LevelWarning.When(n.Unknown > 0), LevelLoss.When(n.Yes+n.Maybe > 0)), text
}
