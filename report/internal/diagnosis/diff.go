package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/replica"
	"kafsck/report/internal/page"
)

// meaning says what a divergence means for its two brokers.
func meaning(d *incident.Divergence) string {
	copies, sides := OrderSides(d)
	a, b := sideName(copies, 0), sideName(copies, 1)
	lacks, has := b, a // lacks is the side without records in the range
	if sides[0].From == sides[0].To && sides[1].From < sides[1].To {
		lacks, has = a, b
	}
	fault := "both brokers"
	if d.Bad >= 0 {
		fault = sideName([2]*incident.Copy{d.A, d.B}, d.Bad)
	}
	var s string
	switch d.Kind {
	case diff.Behind:
		s = lacks + " has not fetched these yet, which is normal"
	case diff.LeaderBehind:
		s = "the leader, " + lacks + ", lacks records that " + has + " has"
		if d.CopiedLater {
			s = has + "'s disk was copied later than that of " + lacks + ", which explains the difference"
		}
	case diff.EpochFork:
		s = fmt.Sprintf("written under different leaders: %s on %s, %s on %s", held(sides[0]), a, held(sides[1]), b)
	case diff.ContentFork:
		s = a + " and " + b + " hold different records, and the leader epochs do not explain why"
	case diff.SameEpochConflict:
		s = a + " and " + b + " have different batches in the same leader epoch, which Kafka never allows"
	case diff.MissingRange:
		s = "missing on " + fault
	case diff.Damaged:
		s = "damaged on " + fault
	case diff.RecordLoss:
		s = missingKeys(d) + " missing on " + fault + ", and " + words.Plural(d.To-d.From, "disappears", "disappear") + " if that broker leads"
	case diff.Compaction:
		s = a + " and " + b + " were compacted at different times, which is normal"
	}
	if d.EqualFrom != nil {
		s += fmt.Sprintf("; equal again from offset %d", *d.EqualFrom)
	}
	return s
}

// missingKeys returns the subject and verb of a sentence about keys that a replica lacks.
func missingKeys(d *incident.Divergence) string {
	switch {
	case d.Key == "":
		return words.Plural(d.To-d.From, "the latest value of a key is", "the latest values of keys are")
	case d.To-d.From > 1:
		return fmt.Sprintf("key %q and %s are", d.Key, words.Count(d.To-d.From-1, "other key", "other keys"))
	}
	return fmt.Sprintf("key %q is", d.Key)
}

// sideName names one of two compared copies. It adds the directory if both are on the same broker.
func sideName(copies [2]*incident.Copy, i int) string {
	name := "broker " + visible.Escape(copies[i].Broker.Name)
	if copies[0].Broker == copies[1].Broker {
		name += " (" + visible.Escape(copies[i].Dir) + ")"
	}
	return name
}

func held(s diff.Side) string {
	if s.From >= s.To {
		return "nothing"
	}
	return words.Epochs(s.Epochs)
}

// Diff gathers the comparison of all partitions.
type Diff struct {
	Paths *page.Paths
	Scope *page.Scope

	blocks  []string
	differ  int
	uneven  int      // partitions whose replicas differ only in how much a crash has left of them
	normal  []string // differences that healthy replicas have
	alone   []string
	agree   []string
	unknown int
	verdict verdict.Case
	topics  page.TopicTable
	healthy page.Tallies // the reasons for the differences in normal
}

// Add adds one partition. Only its text is kept.
func (t *Diff) Add(x *incident.Partition) {
	name := page.PartitionLabel(t.Paths, x)
	t.verdict.Add(x)
	var live []*incident.Copy
	for _, c := range x.Copies {
		if c.State == replica.Live && c.Err == nil {
			live = append(live, c)
		}
	}
	lacksDetail := slices.ContainsFunc(x.Undetermined, func(u incident.Undetermined) bool { return u.Collect != "" })
	if !x.Ruling.Judged && !lacksDetail {
		t.unknown++
	}
	settled := x.Ruling.Judged && len(x.Errors) == 0 && !lacksDetail
	if len(x.Divergences) == 0 && settled {
		switch {
		case len(live) < 2:
			t.alone = append(t.alone, name+oneReplica)
		default:
			t.agree = append(t.agree, fmt.Sprintf("%s: %s agree, %s", name, words.Count(len(live), "replica", "replicas"), extent(live)))
		}
		return
	}
	var lines []string
	say := func(more ...string) { lines = append(lines, more...) }
	matters := verdict.Diverges(x)
	if !matters && settled && slices.ContainsFunc(x.Divergences, func(d incident.Divergence) bool { return verdict.Matters(&d) }) {
		t.uneven++ // after a crash of all in-sync replicas
		t.topics.Add(x.Topic, x.Name, "different lengths")
		t.blocks = append(t.blocks, strings.Join(page.Wrap("", name+": "+logEnds(live)), "\n"))
		return
	}
	if !matters && settled {
		for i := range x.Divergences {
			d := &x.Divergences[i]
			t.healthy.Add(normalReason(d))
			t.normal = append(t.normal, fmt.Sprintf("%s, %s: %s", name, words.Offsets(d.From, d.To), meaning(d)))
		}
		return
	}
	t.topics.Add(x.Topic, x.Name, differenceKinds(x)...)
	if matters {
		t.differ++
		say(name + " differs")
	} else {
		say(name)
	}
	say(page.LabelRow(2, "leader", narrate.RulingProse(x))...)
	if !x.Ruling.Judged {
		say(page.LabelRow(2, "undetermined", visible.Escape(x.Ruling.Reason))...)
	} else if lacksDetail {
		say(page.LabelRow(2, "undetermined", visible.Escape(x.Undetermined[0].Why))...)
	}
	for _, e := range x.Errors {
		say(page.LabelRow(2, "not read", visible.Escape(e.Path)+": "+visible.Escape(e.Err.Error()))...)
	}
	var pair [2]*incident.Copy
	for i := range x.Divergences {
		d := &x.Divergences[i]
		copies, sides := OrderSides(d)
		if copies != pair {
			pair = copies
			say(page.LabelRow(2, "compared", sideName(copies, 0)+" with "+sideName(copies, 1)+": "+prefix(d))...)
		}
		say(page.LabelRow(2, string(d.Kind), words.Offsets(d.From, d.To)+": "+meaning(d))...)
		if d.Kind == diff.RecordLoss && !page.ShowsDetail(t.Paths) {
			continue // the row above says it all
		}
		rows := page.Table{Header: []string{"", "", "", ""}}
		for i, c := range copies {
			what := words.Span(sides[i].From, sides[i].To)
			if sides[i].From >= sides[i].To {
				what = "nothing"
			}
			rows.Add("broker "+visible.Escape(c.Broker.Name), what, held(sides[i]), visible.Escape(c.Dir))
			if sides[i].From >= sides[i].To {
				rows.Rows[i][2] = ""
			}
		}
		say(rows.Lines(strings.Repeat(" ", 2+page.LabelWidth))...)
	}
	t.blocks = append(t.blocks, strings.Join(lines, "\n"))
}

// differenceNames are the kinds of divergence in plain words.
var differenceNames = map[diff.Kind]string{
	diff.EpochFork: "diverged", diff.ContentFork: "diverged", diff.SameEpochConflict: "diverged within an epoch",
	diff.LeaderBehind: "leader is shorter", diff.MissingRange: "records missing", diff.RecordLoss: "keys missing",
}

// normalReason says why a difference is harmless.
func normalReason(d *incident.Divergence) string {
	switch {
	case d.CopiedLater:
		return "copied at different times"
	case d.Kind == diff.Compaction:
		return "compacted at different times"
	}
	return "follower lag"
}

// logEnds lists where the replicas end.
func logEnds(replicas []*incident.Copy) string {
	var ends []string
	for _, c := range replicas {
		ends = append(ends, fmt.Sprintf("%d on broker %s", c.Log.LogEndOffset, c.Broker.Name))
	}
	return "the log ends at offset " + words.List(ends)
}

// differenceKinds names what is wrong with the replicas of a partition.
func differenceKinds(x *incident.Partition) []string {
	var kinds []string
	for i := range x.Divergences {
		if d := &x.Divergences[i]; verdict.Matters(d) {
			kinds = append(kinds, cmp.Or(differenceNames[d.Kind], string(d.Kind)))
		}
	}
	if len(x.Errors) > 0 {
		return append(kinds, "not read")
	}
	if !x.Ruling.Judged {
		return append(kinds, "leader's log missing")
	}
	return kinds
}

// prefix says up to which offset two replicas are identical.
func prefix(d *incident.Divergence) string {
	start := max(d.A.Log.LogStartOffset, d.B.Log.LogStartOffset)
	if d.CommonEnd <= start {
		return "they differ from the first offset"
	}
	return "identical at " + words.Offsets(start, d.CommonEnd)
}

// extent returns the offsets that all of the replicas have.
func extent(live []*incident.Copy) string {
	from, to := live[0].Log.LogStartOffset, live[0].Log.LogEndOffset
	for _, c := range live {
		from, to = max(from, c.Log.LogStartOffset), min(to, c.Log.LogEndOffset)
	}
	if from >= to {
		return "no records to compare"
	}
	return "offsets " + words.Span(from, to)
}

// Print writes the comparison: the verdict, the partitions that differ, those
// that do not, the scope.
func (t *Diff) Print(w io.Writer) error {
	var out []string
	say := func(word, format string, args ...any) {
		out = append(out, page.Wrap(word, fmt.Sprintf(format, args...))...)
	}
	switch n := t.Scope.Partitions; {
	case t.differ > 0:
		say("DIFFER ", "the replicas differ in %s of %s", words.Comma(t.differ), words.Count(n, "partition", "partitions"))
	case t.uneven+t.unknown+t.Scope.Errors+t.verdict.TornCopies > 0:
	case t.Scope.Known.Any():
		out = append(out, page.AllClear(t.Scope, "OK     ", "the replicas agree, apart from what --known lists")...)
	case t.Scope.Compared == 0:
		say("", "Nothing to compare: these inputs have only one replica of each partition.")
	case len(t.normal) > 0:
		out = append(out, page.AllClear(t.Scope, "OK     ", "the replicas agree, apart from normal differences")...)
	default:
		out = append(out, page.AllClear(t.Scope, "OK     ", "the replicas agree")...)
	}
	if t.uneven > 0 {
		say("UNEVEN ", "a crash has left replicas of different lengths in %s", words.Count(t.uneven, "partition", "partitions"))
	}
	if t.unknown > 0 {
		say("UNDETERMINED ", "%s cannot be compared, because the leader's log is missing", words.Count(t.unknown, "partition", "partitions"))
	}
	if t.Scope.Errors > 0 {
		say("NOT READ ", "%s could not be read, so this answer is incomplete", words.Count(t.Scope.Errors, "path", "paths"))
	}
	out = append(out, page.TornHeadline(&t.verdict)...)
	bottom := slices.Concat([]string{""}, page.LimitLines(t.Scope), []string{page.CheckedLine(t.Scope)})
	next := page.StepLines(t.Paths, t.Scope, "diff")
	text := slices.Concat(out, t.details(), bottom, next)
	if page.ShouldFold(t.Paths, len(t.blocks)+len(t.normal), text) {
		text = slices.Concat(out, t.summary(), bottom, page.UnfoldHint(t.Paths, t.topics.Example(), "diff"), next)
	}
	return page.Write(w, text)
}

// details shows every partition that differs, then one line for each of the others.
func (t *Diff) details() []string {
	var out []string
	for _, b := range t.blocks {
		out = append(out, "", b)
	}
	if len(t.agree)+len(t.alone)+len(t.normal) > 0 {
		out = append(out, "")
	}
	limit := page.MaxListed
	if page.ShowsDetail(t.Paths) {
		limit = math.MaxInt
	}
	return append(out, t.others(limit)...)
}

func (t *Diff) summary() []string {
	out := t.topics.Lines("DIFFERENCE")
	return page.Paragraphs(out, append(t.others(0), page.LossPointer(&t.verdict)...))
}

// others lists the partitions without a problem, or counts them where there are more than limit.
func (t *Diff) others(limit int) []string {
	var out []string
	add := func(each []string, total string) {
		if len(each) > limit {
			each = []string{total}
		}
		for _, s := range each {
			out = append(out, page.Wrap("", s)...)
		}
	}
	add(t.normal, words.Count(len(t.normal), "difference is", "differences are")+" normal: "+t.healthy.String())
	if len(t.normal) > limit {
		limit = 0 // single partitions would look special next to a count
	}
	add(t.agree, "The replicas agree in "+words.Count(len(t.agree), "partition", "partitions")+".")
	add(t.alone, words.Count(len(t.alone), "partition", "partitions")+oneReplica)
	return out
}

const oneReplica = ": one replica only, nothing to compare"

// OrderSides returns the sides of a divergence in the order in which they are shown: the leader first, otherwise
// the longer log, otherwise the lower broker id.
func OrderSides(d *incident.Divergence) ([2]*incident.Copy, [2]diff.Side) {
	copies, sides := [2]*incident.Copy{d.A, d.B}, d.Sides
	endA, endB := d.A.Log.LogEndOffset, d.B.Log.LogEndOffset
	if d.Ruled {
		return copies, sides
	}
	if endB > endA || endA == endB && brokerLess(d.B.Broker, d.A.Broker) {
		copies[0], copies[1] = copies[1], copies[0]
		sides[0], sides[1] = sides[1], sides[0]
	}
	return copies, sides
}

// brokerLess orders brokers: known ids first, ascending, then names.
func brokerLess(a, b incident.BrokerRef) bool {
	if a.Known != b.Known {
		return a.Known
	}
	if a.Known {
		return a.ID < b.ID
	}
	return a.Name < b.Name
}
