package narrate

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// PartitionHeadline says whether a partition has lost records, and who leads it and why. The text is not escaped.
func PartitionHeadline(p *model.Partition) (Level, string) {
	l, text := classHeadline(p)
	switch crash := p.PendingCrash(); {
	case crash != nil && !crash.Single:
		text += " There is no leader: " + MayLead(crash) + "."
	case p.Ruling.Leader == nil && p.Ruling.Grounds != "":
		text += " The metadata shows no leader " + p.Ruling.Grounds + "."
	case p.Ruling.Leader == nil:
		text += " No leader: " + p.Ruling.Why + "."
	case p.Ruling.Guess && p.Ruling.Grounds != "":
		text += fmt.Sprintf(" %s is guessed to lead %s.", words.Capital(p.Ruling.Leader.Label()), p.Ruling.GuessGrounds("lowest id"))
	default:
		text += fmt.Sprintf(" Broker %s leads: %s.", p.Ruling.Leader.Name, p.Ruling.Why)
	}
	return l, text + words.When(p.Assumed, " The logs are assumed to be copies of one partition.")
}

func classHeadline(p *model.Partition) (Level, string) {
	var v verdict.Case
	class := v.Add(p).Class
	text := class.Word() + ": "
	switch {
	case class >= verdict.Repairable:
		var parts []string
		for _, part := range verdict.Parts(p) {
			ranges := CountedRanges(part.Losses)
			parts = append(parts, part.Class.Word()+": "+part.Totals.Phrase()+": "+ranges.Where()+heldAndApart(part.Totals))
		}
		text = strings.Join(parts, ". ")
	case class == verdict.NotRead:
		text += p.Errors[0].Path + "; this answer is incomplete"
	case class == verdict.Undetermined && v.OnlyCrashed():
		text += CrashOfPartition(p.OpenCrash())
	case class == verdict.Undetermined && (!p.Ruling.Judged || len(p.Undetermined) == 0):
		text = class.Word() + " whether anything is lost: " + verdict.WhyUndetermined(p)
	case class == verdict.Undetermined:
		text += UndeterminedProse(p.Undetermined[0])
	case class == verdict.NoLeader || class == verdict.LosesAnyway:
		text += "nothing is lost yet" + words.When(verdict.NeedsUncleanElection(p), ", but only an unclean election gives it a leader")
		for _, c := range p.Candidates {
			text += fmt.Sprintf("; if %s leads: %s", c.Leader.Label(), CandidateLoses(p.Topic, c.Losses))
		}
	case class == verdict.Differs:
		text += "the replicas differ, but no committed record is lost"
	case class != verdict.OK:
		text += v.Headline(class)
	case p.Stall != nil:
		return LevelWarning, blockedWord + ": " + stallSentence(v.Stalls) + "."
	default:
		text = v.HeadlineWord(class) + ": " + v.Headline(class)
	}
	if class < verdict.Repairable && v.Uncommitted.Ranges > 0 {
		text += "; the leader's log lacks " + v.Uncommitted.Phrase("uncommitted ")
	}
	return ClassLevel(class), text + "." + KnownSentences(&v.Known)
}

// CandidateLoses counts what electing a replica loses: "100 committed records lost".
func CandidateLoses(topic string, list []model.Loss) string {
	t := verdict.Total(topic, list)
	switch {
	case t.Partitions == 0:
		return "nothing lost"
	case t.Unproven.Ranges > 0:
		return "loses " + t.Phrase()
	}
	return t.Phrase() + " lost"
}

// Headline is one result of a verdict. The text, JSON, the report and the browser all begin with the first one.
type Headline struct {
	Class      verdict.Class
	Level      Level
	Word, Text string
	// Deleted marks the headline about deleted topics. Its class is OK, because a deletion is no fault.
	Deleted bool
	// Closing marks the headline of the closing check.
	Closing bool
	// BeforeRepair marks the headline about the loss that only the evidence from before a repair shows.
	BeforeRepair bool
	// Stall marks the headline about consumers that wait. Its class is OK, because a rolling restart can cause it.
	Stall bool
	// StartWarning marks DO NOT START above an all-clear. Its class is Undetermined, and Text continues the sentence of Word.
	StartWarning bool
}

// HeadlineOf returns the headline of one class.
func HeadlineOf(v *verdict.Case, k verdict.Class) Headline {
	h := Headline{Class: k, Level: ClassLevel(k), Word: v.HeadlineWord(k), Text: v.Headline(k)}
	if k == verdict.OK && v.Asked.Survey != nil {
		h.Word, h.Text = askedHeadline(v)
	}
	if k == verdict.OK && (v.NotCompared() || v.Known.AtRisk.Partitions > 0) {
		h.Level = LevelWarning
	} else if k == verdict.OK && v.Quick.Used {
		h.Level = LevelNone
	}
	return h
}

// Headlines returns the headlines of a verdict, the most urgent first. There is at least one.
func Headlines(v *verdict.Case) (list []Headline) {
	deleted := WayBack{Remains: &v.Remains}.DeletedSentence()
	for _, k := range v.Headlines() {
		// "Nothing is lost" must not stand above records that Kafka is about to remove.
		if k != verdict.OK || deleted == "" || v.NotCompared() {
			list = append(list, HeadlineOf(v, k))
		}
	}
	if v.IsDone() && !slices.ContainsFunc(list, func(h Headline) bool { return h.Class == verdict.OK }) {
		list = slices.Insert(list, 0, HeadlineOf(v, verdict.OK))
	}
	if deleted != "" {
		list = append(list, Headline{Level: LevelWarning, Word: "DELETED", Text: deleted, Deleted: true})
	}
	if len(v.Stalls) > 0 && v.Class() <= verdict.Warning {
		list = slices.Insert(list, 0, Headline{Level: LevelWarning, Word: blockedWord, Text: stallSentence(v.Stalls), Stall: true})
	}
	return withStartWarning(v, withClosing(v, withLossBeforeRepair(v, list)))
}

func withStartWarning(v *verdict.Case, list []Headline) []Headline {
	w, isAnswer := v.StartWarning()
	if !isAnswer || list[0].Class > verdict.Warning {
		return list
	}
	return slices.Insert(list, 0, Headline{Class: verdict.Undetermined, Level: LevelWarning, Word: w.Word, Text: w.Text, StartWarning: true})
}

// withLossBeforeRepair keeps a loss in the headlines after a repair has lowered the high watermark that showed it.
func withLossBeforeRepair(v *verdict.Case, list []Headline) []Headline {
	if len(v.BeforeRepair) == 0 {
		return list
	}
	var ranges []string
	for _, x := range v.BeforeRepair {
		ranges = append(ranges, words.Offsets(x.From, x.To)+" of "+x.Partition)
	}
	h := Headline{Class: verdict.Lost, Level: ClassLevel(verdict.Lost), Word: v.Word(verdict.Lost), BeforeRepair: true,
		Text: "the evidence from before the repair shows that committed records are lost: " + words.Some(ranges, 3)}
	list = slices.DeleteFunc(list, func(h Headline) bool { return h.Class == verdict.OK && !h.Deleted && !h.Stall })
	urgent := lists.Filter(list, func(h Headline) bool { return h.Class >= verdict.Damaged })
	return slices.Insert(list, len(urgent), h)
}

const blockedWord = "BLOCKED"

// stallSentence says which consumers wait, and for which brokers.
func stallSentence(stalls []*model.Stall) string {
	var places []string
	var lagging []int32
	for _, s := range stalls {
		places = append(places, fmt.Sprintf("%s at offset %d", s.Partition, s.HighWatermark))
		lagging = lists.AppendNew(lagging, s.OutOfSync...)
	}
	return "consumers wait in " + words.Some(places, 3) + ": fewer replicas than min.insync.replicas are in sync. " +
		words.Capital(BrokerIDs(lists.Distinct(lagging))) + words.Plural(len(lagging), " has", " have") + " to run and catch up"
}

// Sentence returns the headline with its status word and the brokers that hold the records, without a full stop.
func (h Headline) Sentence(v *verdict.Case) string {
	if h.StartWarning {
		return h.Word + " " + h.Text
	}
	if h.Class >= verdict.Repairable && !h.Closing && !h.BeforeRepair {
		return h.Word + ": " + h.Text + heldAndApart(*v.Totals(h.Class))
	}
	return h.Word + ": " + h.Text
}

// heldAndApart says which brokers still have the lost records, and mentions further losses that the headline does not
// count.
func heldAndApart(t verdict.Totals) string {
	holders := Brokers(t.Holders)
	text := "; no copy here holds them"
	if t.HoldsAll() {
		text = "; still on " + holders
	} else if len(t.Holders) > 0 {
		text = "; some still on " + holders
	}
	return text + words.Prefixed("; plus ", t.Apart())
}

// SideText describes what one side of a divergence holds.
func SideText(x *diff.Side) string {
	if x.From >= x.To {
		return "nothing"
	}
	text := words.Offsets(x.From, x.To)
	return text + words.Prefixed(" of epoch ", words.Join(x.Epochs[:min(len(x.Epochs), 4)], ", ")) + words.If(len(x.Epochs) > 4, ", …", "")
}
