package narrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

const (
	notClosed = "NOT CLOSED"
	// shownTopics is how many topics a row of the closing check names.
	shownTopics = 4
)

// withClosing adds to the headlines of a verdict what the closing check has found. An incident that is not closed gets
// no OK.
func withClosing(v *verdict.Case, list []Headline) []Headline {
	x := v.Closing
	if x == nil {
		return list
	}
	r := x.Check
	accounted := words.If(x.Partial, "the records of the selected partitions are accounted for", "every record of the first evidence is accounted for")
	h := Headline{Class: verdict.Undetermined, Word: notClosed, Closing: true}
	faults := slices.DeleteFunc(slices.Clone(list), func(h Headline) bool { return h.Class == verdict.OK && (r != nil || !h.Deleted) })
	switch {
	case x.Outdated, r != nil && r.IsPremature():
		h.Text = "these inputs are from before the restore, and do not show its result"
		if x.Outdated {
			faults = nil // the recovery has dealt with them since
		}
	case r == nil && len(faults) > 0, r == nil && !x.Open:
		return list
	case r == nil:
		h.Text = "steps are left, although these inputs show no fault"
	case r.Fails():
		h.Class = verdict.Lost
		h.Text = missingSentence(r)
	case len(r.Open) > 0:
		h.Text = words.Count(len(r.Open), "transaction", "transactions") + " from before the recovery still " + words.Plural(len(r.Open), "blocks", "block") + " read_committed consumers"
	case r.Incomplete():
		h.Text = "the first evidence could not be compared for " + words.Count(len(r.Unchecked)+len(r.Errors), "partition or file", "partitions or files")
	case len(r.Revived) > 0:
		h.Class = verdict.Differs
		h.Text = revivedSentence(r)
	case len(r.Unsaved) > 0:
		h.Text = "no export has " + words.Records(closing.RecordsIn(r.Unsaved)) + " that consumers do not get, and whose abort or deletion no file proves"
	case v.Gone.Partitions > 0 || v.Crashes.Open():
		h.Text = accounted + ", but these inputs show a later fault"
	case len(v.Restart.Blocked) > 0:
		h.Text = accounted + ", but " + words.Plural(len(v.Restart.Blocked), "a transactional producer", "transactional producers") + " cannot commit"
	case x.Open || v.Class() > verdict.Warning:
		h.Text = accounted + ", but " + words.If(len(faults) > 0, "something else is wrong", "steps are left")
	default:
		h.Class = verdict.OK
		h.Word = words.If(x.Closed, "CLOSED", v.Word(verdict.OK))
		h.Text = accounted + words.If(len(r.Unverified)+len(v.Seen.KeysUncompared) > 0, ", but not all are verified", ", and no damage was found")
		if x.LostNothing() && len(v.Seen.KeysUncompared) == 0 {
			h.Text = "nothing is lost" + words.When(Prior(x.Permanent.Prior(r)) != "", " in this incident") + ": " + h.Text
		}
		if len(x.Permanent.Doubts())+len(x.Permanent.SkippingGroups()) > 0 {
			h.Text = accounted + ", but the output of an application can have gaps or duplicates"
		}
		if len(r.Undone) > 0 {
			h.Text = accounted + ", but deleted records are readable again"
		}
		h.Text += words.Prefixed(". It is not verified ", v.UnverifiedKeys())
	}
	if x.Partial && r != nil {
		h.Text += "; the other partitions were not checked"
	}
	h.Level = ClassLevel(h.Class)
	return append([]Headline{h}, faults...)
}

func missingSentence(r *closing.Result) string {
	var parts []string
	if n := r.Fates[closing.Missing]; n > 0 {
		unsearched := slices.ContainsFunc(r.Gaps, func(g closing.Gap) bool { return g.Unsearched })
		parts = append(parts, words.Count(n, "record", "records")+" of the first evidence "+words.Plural(n, "is", "are")+words.If(unsearched, " not accounted for", " missing"))
	}
	if n := len(r.NotBack); n > 0 {
		parts = append(parts, words.Plural(n, "topic ", "topics ")+words.Some(r.NotBack, shownTopics)+words.Plural(n, " is", " are")+" not back")
	}
	return strings.Join(parts, ", and ")
}

func missingOffsets(x *verdict.Closing) string {
	var list []string
	for _, g := range x.Check.Gaps {
		list = append(list, words.Span(g.From, g.To)+" of "+g.Partition.Name)
	}
	return words.Some(list, shownTopics)
}

func missingCauses(x *verdict.Closing) string {
	var list []string
	for g := range lists.Pointers(x.Check.Gaps) {
		if l := x.CauseOf(g); l != nil {
			list = append(list, cmp.Or(Causes[l.Cause], l.Cause)+electedAt(l))
		}
	}
	return strings.Join(words.First(lists.WithoutRepeats(list), shownTopics), "; ")
}

// ClosingLines returns the rows below the headline of the closing check.
func ClosingLines(x *verdict.Closing, withOffsets bool) (out Lines) {
	r := x.Check
	if r == nil || r.IsPremature() {
		return nil
	}
	missing := r.Topics()
	var topics, fates []string
	for _, topic := range slices.SortedFunc(maps.Keys(missing), func(a, b string) int { return cmp.Or(cmp.Compare(missing[b], missing[a]), cmp.Compare(a, b)) }) {
		topics = append(topics, topic+": "+words.Count(missing[topic], "record", "records"))
	}
	for _, fate := range slices.Sorted(maps.Keys(r.Fates)) {
		if n := r.Fates[fate]; fate != closing.Missing && n > 0 {
			fates = append(fates, words.Comma(n)+" "+string(fate))
		}
	}
	add := func(label, text string) {
		if text != "" {
			out.Add(label, text)
		}
	}
	add("topics", strings.Join(words.First(topics, shownTopics), "; "))
	if withOffsets {
		add("offsets", missingOffsets(x))
		add("cause", missingCauses(x))
	}
	for _, text := range Unverified(r.Unverified) {
		add("not verified", text)
	}
	for _, d := range x.Permanent.Doubts() {
		add("not known", Doubt(d))
	}
	add("not compared", words.Some(r.Unchecked, shownTopics))
	add("differ", conflicts(x.Permanent.Conflicts))
	add("lost for good", OnlyOnReplacedDisks(x.Permanent.NewDisks))
	where := x.Permanent.Whereabouts("")
	if gone := x.Permanent.Totals(); IsCertain(gone) {
		add("lost for good", gone.Phrase()+": "+Whereabouts(where)+words.When(x.Permanent.Traceless(), "; others may have left no trace"))
	} else if gone.Partitions > 0 || x.Permanent.Traceless() {
		add("not known", "whether records are lost that "+words.If(slices.Equal(where, []verdict.Whereabouts{verdict.OnNoDisk}), "no disk had", "no evidence has"))
	}
	add("will skip", stranded(r.Stranded))
	add("readable", Undone(r.Undone))
	add("not known", UnprovedTransactions(r.Unproved))
	add("undetermined", StayedUndetermined(x.Permanent.Undetermined()))
	add("transactions", PartlyVisible(x.Permanent.Partial()))
	for _, text := range NotKnown(x.Permanent.Unseen, x.Permanent.SkippingGroups(), len(r.Skipping) == 0) {
		add("not known", text)
	}
	add("not known", words.When(x.Permanent.HidesElections, HiddenElection))
	if len(r.Vanished) > 0 {
		add("deleted", words.Named("topic", r.Vanished, shownTopics)+", whose records no evidence has")
	}
	add("records", strings.Join(fates, ", "))
	add("earlier", Prior(x.Permanent.Prior(r)))
	add("prestart", prestartFiles(x))
	add("from now on", words.If(x.Closed, "kafsck report on this folder writes the postmortem, and --known with it keeps these losses out of later runs", ""))
	return out
}

func revivedSentence(r *closing.Result) string {
	var names []string
	var holders []model.BrokerRef
	for _, x := range r.Revived {
		names = lists.AppendNew(names, x.Partition)
		for _, on := range x.Holders {
			holders = verdict.Union(holders, on.Broker)
		}
	}
	return fmt.Sprintf("%s of %s that the earlier evidence shows as probably deleted %s on %s",
		words.Count(r.RevivedKeys(), "key", "keys"), words.Some(names, shownTopics), words.If(r.RevivedKeys() == 1, "has a value", "have values"), Brokers(holders))
}

func stranded(list []closing.StrandedGroup) string {
	var places []string
	for _, s := range list {
		places = append(places, "group "+s.Group+" in "+s.Partition)
	}
	return words.When(len(list) > 0, words.Some(places, shownTopics)+": the committed offset is beyond the log end")
}

// UnprovedTransactions says which commits are not known, or returns "".
func UnprovedTransactions(list []closing.OpenTransaction) string {
	var places []string
	for _, t := range list {
		places = append(places, fmt.Sprintf("offset %d of %s-%d", t.First, t.Topic, t.Partition))
	}
	return words.When(len(list) > 0, "whether the "+words.Plural(len(list), "transaction", "transactions")+" at "+words.Some(places, shownTopics)+
		" had committed. Consumers do not get those records, unless you send them from an export")
}

// Undone names the deleted records that leaders serve again, or returns "".
func Undone(list []closing.UndoneDeletion) string {
	var places []string
	for _, x := range list {
		places = append(places, fmt.Sprintf("%s of %s-%d on broker %d", words.Offsets(x.From, x.To), x.Topic, x.Partition, x.Broker))
	}
	return words.When(len(places) > 0, words.Some(places, shownTopics)+", which a client had deleted")
}

func conflicts(list []verdict.Conflict) string {
	var places []string
	for _, c := range list {
		places = append(places, words.Offsets(c.From, c.To)+" of "+c.Partition)
	}
	if len(places) == 0 {
		return ""
	}
	return "the replicas at " + words.Some(places, shownTopics) + ", until compaction removes those records; later values have replaced them"
}

// prestartFiles says when the files of kafsck prestart are no longer needed. It names each, because a later start adds
// one that this incident has not seen.
func prestartFiles(x *verdict.Closing) string {
	names, unread := x.Permanent.PrestartFiles()
	isComplete := x.Check.Passes() && !x.Partial
	switch {
	case len(names)+len(unread) == 0:
		return ""
	case len(names) == 0:
		return "keep " + words.List(unread) + " on the brokers, because this check has not read all records there"
	case isComplete && (x.Closed || !x.Open):
		return "it is now safe to delete " + words.List(names) + " on the brokers; keep any other such file"
	}
	return "keep the files prestart-*.kafsck on the brokers until the incident is closed"
}

// HiddenElection is what stays unknown about applications if the metadata were lost.
const HiddenElection = "whether applications have processed records twice after an election that only the missing metadata showed"

// IsCertain reports whether some records are known to be missing, as opposed to an event that may have lost some.
func IsCertain(t verdict.Totals) bool { return t.Committed.Ranges > 0 || t.Lost().Records > 0 }

// doubtTexts have a place for the number of records and their topics.
var doubtTexts = map[closing.Doubt]string{
	closing.UnprovedCommit:   "%s that were not restored, because no file shows whether their transaction was committed",
	closing.UnprovedDeletion: "%s that only some replicas had; no file shows whether they were deleted or lost",
	closing.RemoteOutcome:    "%s in the remote tier whose transaction has lost its marker; only a read_committed consumer shows whether they are readable",
	closing.NotReproduced:    "%s that an application was expected to write again; no such output was seen",
	closing.ApplicationState: "the state of the application that lost %s",
	closing.OnlyInReceipt:    "%s that only a receipt shows as restored; copies of the logs would prove it",
	closing.InOtherTopic:     "%s that a receipt shows as restored to another topic",
	closing.NoNewerValue:     "%s that the restore left out for newer values, which these inputs do not show",
	closing.ExpiredSince:     "%s that a receipt shows as restored, at offsets that have expired since",
}

// Unverified describes what the closing check has not seen, the most serious first.
func Unverified(doubts map[closing.Doubt]map[string]int64) (list []string) {
	for _, doubt := range closing.Doubts {
		topics := doubts[doubt]
		if n := verdict.Sum(slices.Collect(maps.Values(topics))...); n > 0 {
			list = append(list, fmt.Sprintf(doubtTexts[doubt], words.Records(n)+" of "+words.Some(slices.Sorted(maps.Keys(topics)), shownTopics)))
		}
	}
	return list
}
