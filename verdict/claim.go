package verdict

import (
	"strings"

	"kafsck/internal/words"
)

// This file limits what a result without a fault may claim. Every verb takes that headline from here.

// NotComparedWord takes the place of OK if the inputs cannot show the fault that was asked about.
const NotComparedWord = "NOT COMPARED"

const asFarAsShown = " as far as these inputs show"

// openComparisons has the name in JSON and the reason of each comparison that leaves the question open.
var openComparisons = [comparisons]struct{ name, reason string }{
	OneReplica:     {"one-replica", "only one replica among these inputs"},
	NoSegments:     {"no-segments", "a replica without its .log files"},
	NoCommonOffset: {"no-common-offset", "copies without a common offset"},
	NoCommonBatch:  {"no-common-batch", "copies without a common batch, which may be of different partitions"},
}

// Uncompared counts the partitions whose replicas could not be compared, by the name of the reason.
func (v *Coverage) Uncompared() map[string]int {
	counts := map[string]int{}
	for k := OneReplica; k < comparisons; k++ {
		if n := v.Seen.By[k]; n > 0 {
			counts[openComparisons[k].name] = n
		}
	}
	return counts
}

// WhyNotCompared is Uncompared in words. It is "" if everything was compared.
func (v *Coverage) WhyNotCompared() string {
	var reasons []string
	for k := OneReplica; k < comparisons; k++ {
		if n := v.Seen.By[k]; n > 0 {
			reasons = append(reasons, words.Partitions(n)+" had "+openComparisons[k].reason)
		}
	}
	return strings.Join(reasons, "; ")
}

// NotCompared reports whether there are replicas to compare, and none was.
func (v *Coverage) NotCompared() bool {
	return v.LacksReplicas() || (v.Seen.By[Compared] == 0 && len(v.Uncompared()) > 0)
}

// LacksReplicas reports whether nothing was compared because the other brokers are not among the inputs.
func (v *Coverage) LacksReplicas() bool {
	s := &v.Seen
	isUnpaired := s.Paired == 0 && s.Partitions > s.Removed
	mayHaveOthers := len(s.Absent) > 0 || s.WithoutMetadata
	return v.History != nil || (isUnpaired && mayHaveOthers)
}

// MayLackInputs reports whether the selected partitions may have logs that were not read. Without metadata, nothing
// shows that a broker is absent.
func (v *Coverage) MayLackInputs() bool {
	hasOnlyZooKeeper := v.History != nil && v.History.ZooKeeperOnly
	lacksBrokers := len(v.Seen.Absent) > 0 || v.Seen.WithoutMetadata || hasOnlyZooKeeper
	lacksLogs := v.Seen.InPart+v.Omitted.Absent > 0 || v.Omitted.Prestart
	return lacksBrokers || lacksLogs
}

// Claim limits a statement that the logs have no fault of some kind.
func (v *Coverage) Claim(statement string) (word, text string) {
	return v.Quick.Word(OK.Word()), v.ofWhatWasRead(statement + words.When(v.MayLackInputs(), asFarAsShown))
}

// ClaimOfReplicas limits a statement that only a comparison of replicas can support.
func (v *Coverage) ClaimOfReplicas(statement string) (word, text string) {
	if v.NotCompared() {
		return NotComparedWord, words.If(v.History != nil, "these inputs have only cluster metadata", v.WhyNotCompared())
	}
	word, text = v.Claim(statement)
	return word, text + v.exceptions()
}

// ClaimOfElections returns the headline of a history that shows no unclean election. reach is the time that the
// metadata cover.
func (v *Coverage) ClaimOfElections(partitions int, reach string) (word, text string) {
	none := "no unclean election in " + words.Partitions(partitions)
	covered := ". The metadata covers the time " + reach
	switch p := v.Period; {
	case p == nil:
		return v.Quick.Word(OK.Word()), none + ", " + reach + v.selection()
	case !p.IsCovered:
		return NotComparedWord, "the metadata show nothing of the selected period, " + p.String() + covered
	case p.UncleanOutside > 0:
		return "UNCLEAN", "elections happened, but not in the selected period, " + p.String() + covered
	default:
		return v.Quick.Word(OK.Word()), none + " in the selected period, " + p.String() + covered
	}
}

// String gives the period in UTC, and counts what it leaves out.
func (p *Period) String() string {
	text := strings.TrimSpace(words.When(p.FromMs > 0, "from "+words.Time(p.FromMs)) + words.When(p.ToMs > 0, " until "+words.Time(p.ToMs)))
	return text + " (UTC)" + words.When(p.UncleanOutside > 0, "; "+words.Count(p.UncleanOutside, "unclean election is", "unclean elections are")+" outside it")
}

func (v *Coverage) ofWhatWasRead(text string) string { return v.Quick.Limit(text) + v.selection() }

func (v *Coverage) selection() string {
	return words.When(v.Omitted.Filtered, " (selected partitions only)")
}

func (v *Coverage) exceptions() string {
	why := v.WhyNotCompared()
	return words.When(why != "", " ("+why+")")
}

// Remarks names what was not read and may need attention, in sentences that are not escaped.
func (v *Coverage) Remarks() (sentences []string) {
	if names := v.Omitted.Leaderless; len(names) > 0 && v.History == nil {
		sentences = append(sentences, "No leader, and no replica among these inputs: "+words.Some(names, 3)+".")
	}
	if n := v.Omitted.Absent; v.Omitted.Filtered && n > len(v.Omitted.Leaderless) {
		sentences = append(sentences, words.Count(n, "selected partition has", "selected partitions have")+" no replica among these inputs.")
	}
	if n := v.Seen.By[NoSegments]; n > 0 {
		sentences = append(sentences, "In "+words.Partitions(n)+", a replica has no .log file. If those files were just not copied, add them before you act on this answer.")
	}
	if v.Omitted.Prestart {
		sentences = append(sentences, "The files of kafsck prestart beside these folders were not read. To include their records, give the log directories.")
	}
	return sentences
}

// UnverifiedKeys names the partitions in which a replica may lack the latest value of a key, or is "".
func (v *Coverage) UnverifiedKeys() string {
	names := v.Seen.KeysUncompared
	return words.When(len(names) > 0, "that each replica of "+words.Some(names, 3)+" has the latest value of every key; bundles without --quick would show it")
}
