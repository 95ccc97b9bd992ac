package document

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/narrate"
)

// answer is one of the questions on the first screen.
type answer struct {
	Question string
	Text     []string   // the first is the short answer
	Steps    steps.List // shown at the end of the report
}

const (
	whatHappened           = "What happened"
	whatWasLost            = "What was lost"
	whatCanBeRecovered     = "What can be recovered"
	whatWasRestored        = "What was restored, and when"
	whatWouldHavePrevented = "What would have prevented the loss"

	shownCauses    = 3
	uncleanMeaning = "In an unclean election, a broker with outdated data takes over, and newer records disappear."
)

func (d *Document) answers() []answer {
	list := []answer{
		{Question: whatHappened, Text: d.happened()},
		{Question: whatWasLost, Text: d.lostAndKnown()},
	}
	if text := d.transactions(); len(text) > 0 {
		list = append(list, answer{Question: "What became of transactions", Text: text})
	}
	if d.topics.Outage.Partitions > 0 {
		list = append(list, answer{Question: "What is unavailable", Text: d.unavailable()})
	}
	list = append(list, answer{Question: whatCanBeRecovered, Text: d.recoverable()})
	return append(list, answer{"What to do", d.advice(), d.view.Steps})
}

func sentence(s string) string { return words.Capital(s) + "." }

// openings keep a sentence from beginning with a name, whose case must not change.
var openings = map[verdict.Class]string{
	verdict.Undetermined: "cannot determine ", verdict.NotRead: "could not read ",
	verdict.NoLeader: "partition ", verdict.LosesAnyway: "partition ",
	verdict.Damaged: "damage: ", verdict.Warning: "warning: ",
}

func (d *Document) happened() (text []string) {
	v := &d.view
	events := v.Verdict.Events()
	for _, e := range v.Verdict.Crashes.List() {
		if e.Open > 0 && !ledToElection(&e, events) {
			text = append(text, sentence(narrate.CrashHappened(&e))+words.If(e.MaybeRestored, "", " No in-sync replica of "+words.Partitions(e.Partitions)+" stayed up."))
		}
	}
	for _, e := range events {
		text = append(text, causeAmong(events, &e))
	}
	// If an election has an unknown outcome, it is the event to report. The statements would only repeat it for each
	// partition.
	openElection := v.Verdict.Class() == verdict.Undetermined && len(d.others.undetermined) > 0
	for _, s := range v.Statements {
		if len(events) == 0 && !openElection && s.Class == v.Verdict.Class() && s.Class != verdict.OK {
			text = append(text, sentence(openings[s.Class]+s.Text)+words.If(s.Gist == "", "", " "+sentence(s.Gist)))
		}
	}
	told := verdict.IndexEvents(events)
	for i, e := range slices.Concat(d.others.undetermined, d.others.harmless) {
		if !told.Overlaps(e) {
			text = append(text, cause(&e)+words.If(i < len(d.others.undetermined), " These inputs do not show what it lost.", " No loss is known from it."))
		}
	}
	if more := len(text) - shownCauses; more > 0 {
		text = append(text[:shownCauses], "And "+words.Comma(more)+" more; see below.")
	}
	if mayHaveLostMore(v.Verdict) {
		text = append(text, narrate.CrashRisk)
	}
	if d.others.partitions > 0 || v.Verdict.LostByUncleanElection() {
		text = append(text, uncleanMeaning)
	}
	if text = append(text, v.Removed...); len(text) == 0 && v.Verdict.NotCompared() {
		return []string{"Not known.", words.If(v.Verdict.LacksReplicas(), "These inputs lack the other replicas", "The replicas could not be compared") + ", so they cannot show a loss."}
	} else if len(text) == 0 {
		return []string{words.If(v.Selection == "", "These inputs", "The selected partitions") + " show no " + words.If(v.Verdict.Known.Any(), "new ", "") + "incident.",
			"The report covers " + words.Partitions(d.Triage.Scope.Partitions) + "."}
	}
	return text
}

// ledToElection reports whether an unclean election followed a crash. The story of that election begins with the crash.
func ledToElection(crash *verdict.CrashEvent, events []verdict.Event) bool {
	return slices.ContainsFunc(events, func(e verdict.Event) bool {
		return e.Cause == model.CauseUnclean && (e.ToMs < 0 || crash.FromMs <= e.ToMs)
	})
}

func cause(e *verdict.Event) string {
	if e.IsUncleanElection() {
		return narrate.ElectionStory(e)
	}
	if e.Leader >= 0 {
		return sentence(narrate.EventProse(e))
	}
	return "Records went missing in " + words.Partitions(e.Partitions) + ". " +
		sentence(words.If(e.Cause == model.CauseUnknown, "the cause is ", "")+cmp.Or(narrate.Causes[e.Cause], e.Cause))
}

// causeAmong adds what an event has cost, unless it is the only one.
func causeAmong(events []verdict.Event, e *verdict.Event) string {
	return cause(e) + words.When(len(events) > 1, " "+sentence(narrate.Cost(e)))
}

// lostAndKnown describes the new losses, followed by those that the --known files list.
func (d *Document) lostAndKnown() (text []string) {
	known := &d.view.Verdict.Known
	if !known.Any() || !known.Present && d.view.Verdict.Missing().Partitions > 0 {
		return d.lost()
	}
	if text = []string{"Nothing new."}; d.view.Verdict.Class() > verdict.Warning || d.others.partitions > 0 {
		text = d.lost()
	}
	for _, line := range narrate.Known(known) {
		text = append(text, words.Capital(line.Label)+": "+line.Text+".")
	}
	return text
}

func (d *Document) lost() []string {
	v := d.view.Verdict
	unavoidable := "even the best choice of a leader among these replicas loses " + d.view.Unavoidable.Phrase()
	switch {
	case v.Gone.Partitions > 0 && d.view.Unavoidable.Partitions > 0:
		return append(d.gone(), "Where there is no leader, "+unavoidable+".")
	case v.Gone.Partitions > 0 && mayHaveLostMore(v):
		return append(d.gone(), "The crash may have lost more.")
	case v.Gone.Partitions > 0:
		return d.gone()
	case len(d.check().Gaps) > 0 && !d.check().IsPremature():
		return []string{"The cluster lacks " + words.Records(d.check().Fates[closing.Missing]) + " of the earlier evidence."}
	case v.Crashes.Open():
		return []string{"Not known.", "The crash may have lost records without leaving a trace."}
	case d.view.Unavoidable.Partitions > 0:
		return []string{"Nothing yet, but " + unavoidable + "."}
	case d.others.partitions > 0:
		return []string{"Not known.", "An unclean election may have lost records in " + words.Partitions(d.others.partitions) + "."}
	case v.Status()&verdict.Incomplete != 0 || v.NotCompared():
		return []string{"Not known.", "No loss was found, but the answer is incomplete: see what could not be determined."}
	case v.Class() > verdict.Warning:
		return []string{"Nothing is known to be gone yet.", "That can change unless the problems above are resolved."}
	case len(d.view.Limits) > 0:
		return []string{"Nothing, as far as this report shows.", d.view.Limits[0]}
	}
	return []string{"Nothing."}
}

// gone describes the records that are gone: where, and when they were written.
func (d *Document) gone() []string {
	return append(lossesByTopic(d.view.Verdict.Topics(), d.view.Verdict.Gone), whenWritten(d.view.Verdict)...)
}

// whenWritten says when the lost records were written. Those that no copy has get a span of their own, because only
// they have to be replayed.
func whenWritten(v *verdict.Case) (text []string) {
	all := v.Gone.HoldsAll()
	if span := narrate.Span(v.Times.Held); span != "" {
		text = append(text, words.If(all, "The records", "Those that a disk still has")+" were written during "+span+".")
	}
	if span := narrate.Span(v.Times.Replay()); span != "" && (!all || mayHaveLostMore(v)) {
		text = append(text, words.If(all, "Any others", words.If(len(text) > 0, "The others", "The records"))+" were written during "+span+".")
	}
	return text
}

// topicSet is some topics with the sum of their losses.
type topicSet struct {
	names []string
	verdict.Totals
}

// lossesByTopic returns one sentence for each of three sets of topics: those that lost a known number of user records,
// those that certainly lost something else, and those that may have lost something.
func lossesByTopic(topics []verdict.Topic, all verdict.Totals) (text []string) {
	var counted, certain, possible topicSet
	for _, t := range topics {
		set := &possible
		switch {
		case t.Lost().Records > 0:
			set = &counted
		case verdict.IsInternal(t.Name) && all.Lost().Records > 0:
			continue // the table of topics lists internal topics
		case t.HasProvedLoss():
			set = &certain
		}
		set.names = append(set.names, t.Name)
		set.Add(t.Totals)
	}
	for _, set := range []*topicSet{&counted, &certain} {
		if len(set.names) > 0 {
			text = append(text, sentence(words.If(len(text) > 0, "also ", "")+lostPhrase(set.Totals)+", in "+topicList(set.names)))
		}
	}
	if len(possible.names) > 0 {
		text = append(text, sentence(topicList(possible.names)+" may have lost "+possible.Lost().Phrase("")))
	}
	return text
}

// readers names the consumer groups that had read lost records, or returns "".
func readers(v *verdict.Case) string {
	var groups []string
	for _, e := range v.Events() {
		groups = append(groups, e.Groups...)
	}
	return words.If(len(groups) == 0, "", words.Named("consumer group", lists.Distinct(groups), page.ShownNames))
}

// check returns the result of the closing check, which is empty if none was made.
func (d *Document) check() *closing.Result {
	if x := d.view.Verdict.Closing; x != nil && x.Check != nil {
		return x.Check
	}
	return &closing.Result{}
}

// recoverable says what can be recovered. The newest inputs do not show what only earlier evidence has.
func (d *Document) recoverable() (text []string) {
	switch r := d.check(); {
	case r.IsPremature():
		text = []string{"Not known.", "These inputs are from before the restore, and do not show its result."}
	case len(r.Gaps) > 0:
		text = []string{"The earlier evidence shows " + words.Records(r.Fates[closing.Missing]) + " that the cluster lacks.", "The steps at the end say whether and how they can be restored."}
	case r.Fails():
		text = []string{"The cluster still lacks " + topicList(r.NotBack) + "."}
	case r.Incomplete():
		text = []string{"Not known.", "The comparison with the first evidence is incomplete."}
	case r.Fates[closing.Accepted] > 0:
		text = []string{"The operator gave up " + words.Records(r.Fates[closing.Accepted]) + " of the earlier evidence."}
	}
	if text == nil || d.view.Verdict.Missing().Partitions > 0 {
		text = append(text, d.recoverableFromInputs()...)
	}
	return text
}

func (d *Document) recoverableFromInputs() []string {
	v := d.view.Verdict
	missing := v.Missing()
	switch {
	case missing.Partitions > 0:
	case d.view.Unavoidable.Partitions > 0:
		return []string{"Records that an election drops can be exported from a copy that was saved before the election."}
	case d.others.partitions > 0 || v.Crashes.Open() || v.NotCompared():
		return []string{"Not known."}
	case len(v.Remains.Deleted())+len(v.Remains.Topics(model.RemovedAsStray)) > 0:
		return []string{"The records of the deleted or -stray topics, for as long as their files or a copy of them exist."}
	case v.Known.RestoredPartitions > 0:
		return []string{words.Count(v.Known.Restored, "record has", "records have") + " been restored.", "Nothing else is known to need recovery."}
	default:
		return []string{words.If(v.Class() <= verdict.Warning, "Nothing needs to be recovered.", "No records are known to need recovery.")}
	}
	var text []string
	if v.AtRisk.Partitions > 0 && v.Gone.Partitions > 0 { // the headline counts records at risk separately from lost records
		missing = v.Gone
		missing.Add(v.Repairable)
		text = []string{"All that is at risk can still be saved: " + v.AtRisk.Phrase() + ".", "Of the lost records: " + narrate.RecoverableProse(missing) + "."}
	} else {
		text = []string{sentence(narrate.RecoverableProse(missing))}
	}
	if v.Gone.Recoverable.Ranges > 0 {
		text = append(text, "Export them, then send them with kafsck-restore.")
	}
	if !missing.HoldsAll() && len(v.Advice.AskFor) == 0 {
		text = append(text, "What no broker holds can only come from a backup, or from the applications that sent or read it.")
	}
	return text
}

// advice says what to do in addition to the operator's steps.
func (d *Document) advice() (text []string) {
	v := &d.view
	if ids := d.others.askFor; len(ids) > 0 && !v.Steps.Has(steps.AddInput) {
		text = append(text, "To find out what the unclean election lost, add the disks of "+page.BrokerIDs(ids)+" and write the report again.")
	}
	if groups := readers(v.Verdict); groups != "" {
		text = append(text, "Tell the owners of "+groups+" that they processed records which Kafka has lost"+
			words.If(v.Verdict.Gone.Recoverable.Ranges > 0, ", and may get them twice after a restore.", "."))
	}
	if evidence := d.missingEvidence(); evidence != "" {
		text = append(text, "For a better count, write the report again with "+evidence+".")
	}
	switch {
	case len(v.Steps) > 0:
		return append(text, words.If(v.Steps[0].Kind == steps.KeepStopped, v.Steps[0].Text+" ", "")+"The cluster's operator takes the steps at the end.")
	case len(text) > 0:
		return text
	case v.Verdict.Class() == verdict.OK && d.others.partitions == 0:
		return []string{"Nothing."}
	}
	return []string{"Resolve the problems listed below, and write the report again."}
}

// missingEvidence names the missing inputs that could show how much an election lost.
func (d *Document) missingEvidence() string {
	if !slices.ContainsFunc(d.view.Verdict.Events(), func(e verdict.Event) bool { return e.Leader >= 0 && e.Totals.Lost().AtLeast }) {
		return ""
	}
	var list []string
	if !d.Triage.Paths.ServerLogs {
		list = append(list, "the brokers' text logs (--server-log)")
	}
	if !d.Acks {
		list = append(list, "the producers' acknowledgements (--acks)")
	}
	return words.Join(list, " or ")
}
