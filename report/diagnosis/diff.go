package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// meaning says what a divergence means for its two brokers.
func meaning(d *model.Divergence) string {
	copies, sides := OrderSides(d)
	a, b := sideName(copies, 0), sideName(copies, 1)
	lacks, has := b, a // lacks is the side without records in the range
	if sides[0].From == sides[0].To && sides[1].From < sides[1].To {
		lacks, has = a, b
	}
	fault := "both brokers"
	if d.Bad >= 0 {
		fault = sideName([2]*model.Copy{d.A, d.B}, d.Bad)
	}
	var s string
	switch d.Kind {
	case diff.Behind:
		s = lacks + " has not fetched these yet, which is normal"
		if d.Fork != nil {
			s = fmt.Sprintf("%s lacks these, and the leader epochs diverge at offset %d", lacks, d.Fork.Offset)
		} else if verdict.IsRebuilt(d.A, d.B) || verdict.IsRebuilt(d.B, d.A) {
			s = lacks + " has not fetched these, and retention has removed some of them since"
		}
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
		s = a + " and " + b + " have different batches in the same leader epoch, which Kafka does not notice"
	case diff.MissingRange:
		s = "missing on " + fault
	case diff.LogStart:
		s = fault + " begins after these, and the others delete them once it leads"
	case diff.Damaged:
		s = "damaged on " + fault
	case diff.RecordLoss:
		s = missingKeys(d) + " missing on " + fault + ", and " + words.Plural(d.To-d.From, "disappears", "disappear") + " if that broker leads"
	case diff.MissedTombstone, diff.MissedMarker:
		s = d.Missed.Summary()
	case diff.Compaction:
		s = a + " and " + b + " were compacted at different times, which is normal"
	}
	if !d.A.IsRelatedTo(d.B) {
		s = a + " and " + b + " have no batch in common, so they may be different partitions"
	}
	if d.EqualFrom != nil {
		s += fmt.Sprintf("; equal again from offset %d", *d.EqualFrom)
	}
	return s
}

// missingKeys returns the subject and verb of a sentence about keys that a replica lacks.
func missingKeys(d *model.Divergence) string {
	switch {
	case d.Key == "":
		return words.Plural(d.To-d.From, "the latest value of a key is", "the latest values of keys are")
	case d.To-d.From > 1:
		return fmt.Sprintf("key %q and %s are", d.Key, words.Count(d.To-d.From-1, "other key", "other keys"))
	}
	return fmt.Sprintf("key %q is", d.Key)
}

// sideName names one of two compared copies. It adds the state or the directory if the broker does not identify it.
func sideName(copies [2]*model.Copy, i int) string {
	name := visible.Escape(copies[i].Broker.Label())
	switch c := copies[i]; {
	case hasSameName(copies[0], copies[1]):
		name += " (" + visible.Escape(c.Dir) + ")"
	case copies[0].Moment() != copies[1].Moment():
		name += words.Prefixed(" ", c.Moment())
	case c.Requested:
		name += " (" + string(c.State) + ")"
	}
	return name
}

func hasSameName(a, b *model.Copy) bool {
	return a.Broker == b.Broker && a.State == b.State && a.Moment() == b.Moment()
}

func held(s diff.Side) string {
	return words.If(s.From < s.To, words.Epochs(s.Epochs), "nothing")
}

// Diff gathers the comparison of all partitions.
type Diff struct {
	// OnTerminal wraps the headline, of which a pipe gets all in the first line.
	OnTerminal bool
	Paths      *page.Paths
	Scope      *page.Scope
	Width      int  // of the chart of epochs, in columns
	ASCII      bool // draw the chart without line-drawing characters
	// Records adds the records at which the replicas differ, unless it is nil.
	Records *DiffRecords

	// items are the partitions that differ, have uneven replicas or cannot be compared.
	items   []item
	normal  []normalRange
	lags    lagSums // of normal
	alone   []string
	agree   []string
	verdict verdict.Case
	// healthy counts the partitions of normal by their reasons, and kinds those that differ by what is wrong. Each
	// partition counts once, so that the numbers add up.
	healthy, kinds page.Tallies
	chart          soleChart
	forks          []forkRow
	// lost describes the losses of the first item. It is shown if that is the only one.
	lost narrate.Lines
	// lag counts the normal differences of the last such partition. mayNotLag is set if a shorter log may be the leader's.
	lag       string
	mayNotLag bool
	changes   changeList
}

// normalRange is a difference that healthy replicas have.
type normalRange struct {
	text string
	lag  lag
}

// Add adds one partition. Only the text to print is kept.
func (t *Diff) Add(x *model.Partition) {
	before := len(t.items)
	t.changes.add(page.PartitionLabel(t.Paths, x), x)
	t.classify(withoutEarlier(x))
	t.chart.add(x, len(t.items) > before || !x.Changed.IsOrdinary(), t.Width, t.ASCII)
	if before == 0 && len(t.items) == 1 {
		for _, part := range verdict.Parts(x) {
			t.lost.Add(strings.ToLower(part.Class.Word()), part.Totals.Phrase())
			t.lost = append(t.lost, narrate.CommitProof(part.Losses)...)
		}
	}
}

func (t *Diff) classify(x *model.Partition) {
	name := page.PartitionLabel(t.Paths, x)
	compared := t.verdict.Seen.By[verdict.Compared]
	t.verdict.Add(x)
	live := lists.Without(x.Copies, func(c *model.Copy) bool { return !c.IsCompared() || c.Err != nil || c.IsEarlier })
	lacksDetail := slices.ContainsFunc(x.Undetermined, func(u model.Undetermined) bool { return u.Collect != "" })
	it := item{topic: x.Topic, partition: x.Name, totals: verdict.Total(x.Topic, x.Losses)}
	failure, hasFailure := lists.Find(x.Findings, func(f finding.Finding) bool { return f.Code == finding.PartitionMarkedFailed })
	switch {
	case verdict.Diverges(x):
		it.class, it.prose = verdict.Differs, differenceHeadline(x, name)
		it.isOneLine = !t.OnTerminal
		kinds := strings.Join(differenceKinds(x), " + ")
		it.short = name + ": " + kinds
		t.kinds.Add(kinds)
		fork := forkRow{partition: name, problem: kinds}
		for d := range lists.Pointers(x.Divergences) {
			if verdict.Matters(d) {
				fork.offsets = append(fork.offsets, d.Start())
			}
		}
		t.forks = append(t.forks, fork)
	case len(x.Errors) > 0:
		it.class, it.prose = verdict.NotRead, name+" could not be read entirely"
	case !x.Ruling.Judged || lacksDetail:
		it.class, it.prose = verdict.Undetermined, name+" cannot be compared"
		it.short = name + ": " + whyUncompared(x)
	case verdict.DifferOrLagTooFar(x): // the replicas are uneven after a crash
		it.class, it.label, it.prose = verdict.Warning, "UNEVEN", name+": "+logEnds(live)
		t.items = append(t.items, it)
		return
	case hasFailure: // that lag is not normal
		it.class, it.prose = verdict.Warning, "broker "+failure.At.Broker+": "+failure.Summary
		t.items = append(t.items, it)
		return
	case len(x.Divergences) == 0 && len(live) < 2 && x.Changed != nil:
		return
	case len(x.Divergences) == 0 && len(live) < 2:
		t.alone = append(t.alone, name+words.If(len(x.Copies) == 0, ": no replica is left", oneReplica))
		return
	case len(x.Divergences) == 0 && t.verdict.Seen.By[verdict.Compared] == compared && x.Removal == "":
		return // the coverage says why
	case len(x.Divergences) == 0:
		t.agree = append(t.agree, fmt.Sprintf("%s: %s agree, %s", name, words.Count(len(live), "replica", "replicas"), extent(live)))
		return
	default:
		var reasons []string
		var ranges []normalRange // without a leader, a replica may lag behind several others
		for i := range x.Divergences {
			d := &x.Divergences[i]
			reasons = append(reasons, normalReason(d))
			text := meaning(d)
			if l := lagOf(d); t.OnTerminal && l.records > 0 && isPlainLag(d) {
				text = l.name + " has not fetched these yet" // with its count, the line still fits
			}
			if d.Kind == diff.Behind && hasUnknownLeader(x) && !d.B.Requested {
				t.mayNotLag = true
				text = lagWithoutLeader(d)
			}
			ranges = append(ranges, normalRange{fmt.Sprintf("%s, %s: %s", name, words.Offsets(d.From, d.To), text), lagOf(d)})
		}
		t.normal = append(t.normal, lists.WithoutRepeats(ranges)...)
		if t.lags == nil {
			t.lags = lagSums{}
		}
		t.lags.add(x)
		t.lag = lagClause(x)
		t.healthy.Add(strings.Join(lists.Distinct(reasons), " + "))
		return
	}
	it.row("leader", narrate.RulingProse(x))
	if !x.Ruling.Judged || lacksDetail {
		it.row("undetermined", whyUncompared(x))
	}
	for _, e := range unreadItems(x.Errors) {
		it.row("not read", e.prose)
	}
	t.compare(&it, x)
	t.items = append(t.items, it)
}

func whyUncompared(x *model.Partition) string {
	if !x.Ruling.Judged {
		return x.Ruling.Reason
	}
	return x.Undetermined[0].Why
}

// compare adds each divergence of a partition to its item, with what either side holds.
func (t *Diff) compare(it *item, x *model.Partition) {
	var pair [2]*model.Copy
	counts := map[[2]*model.Copy]string{}
	if totals := pairTotals(x); len(totals) > 1 { // the headline has only one of them
		for _, total := range totals {
			counts[total.copies] = words.When(total.sum() > 0, "; "+total.counts(false))
		}
	}
	for i := range x.Divergences {
		d := &x.Divergences[i]
		copies, sides := OrderSides(d)
		if copies != pair {
			pair = copies
			it.row("compared", sideName(copies, 0)+" with "+sideName(copies, 1)+": "+prefix(d)+counts[[2]*model.Copy{d.A, d.B}])
		}
		it.row(string(d.Kind), words.Offsets(d.Start(), d.To)+": "+meaning(d))
		if d.Missed != nil {
			it.rows(narrate.MissedRows(d.Missed))
			continue
		}
		if d.Kind == diff.RecordLoss && !page.ShowsDetail(t.Paths) {
			continue // the row above says it all
		}
		rows := page.Table{Header: []string{"", "", "", ""}}
		for i, c := range copies {
			has := sides[i].From < sides[i].To
			rows.Add(c.Broker.Label(), words.If(has, words.Span(sides[i].From, sides[i].To), "nothing"), words.If(has, held(sides[i]), ""), words.When(c.Dir != c.Broker.Name, c.Dir))
		}
		it.body = append(it.body, rows.Lines(page.BodyPad+strings.Repeat(" ", page.LabelWidth)))
	}
}

// differenceNames are the kinds of divergence in plain words.
var differenceNames = map[diff.Kind]string{
	diff.EpochFork: "diverged", diff.ContentFork: "different records", diff.SameEpochConflict: "diverged within an epoch",
	diff.Behind: "diverged", diff.LeaderBehind: "leader is shorter", diff.MissingRange: "records missing", diff.RecordLoss: "keys missing",
	diff.MissedTombstone: "tombstone missed", diff.MissedMarker: "marker missed", diff.LogStart: "different starts",
}

// normalReason says why a difference is harmless.
func normalReason(d *model.Divergence) string {
	switch {
	case d.CopiedLater:
		return "copied at different times"
	case d.Kind == diff.Compaction:
		return "compacted at different times"
	}
	return "follower lag"
}

// logEnds lists where the replicas end.
func logEnds(replicas []*model.Copy) string {
	var ends []string
	for _, c := range replicas {
		ends = append(ends, fmt.Sprintf("%d on %s", c.Log.LogEndOffset, c.Broker.Label()))
	}
	return "the log ends at offset " + words.List(ends)
}

// differenceKinds names what is wrong with the replicas of a partition.
func differenceKinds(x *model.Partition) (kinds []string) {
	for i := range x.Divergences {
		if d := &x.Divergences[i]; verdict.Matters(d) {
			kinds = append(kinds, cmp.Or(differenceNames[d.Kind], string(d.Kind)))
		}
	}
	return lists.Distinct(kinds)
}

// prefix says up to which offset two replicas are identical.
func prefix(d *model.Divergence) string {
	start := max(d.A.Log.LogStartOffset, d.B.Log.LogStartOffset)
	end := min(d.CommonEnd, d.Start())
	if end <= start {
		return "they differ from the first offset"
	}
	return "identical at " + words.Offsets(start, end)
}

// extent returns the offsets that all of the replicas have.
func extent(live []*model.Copy) string {
	from, to := live[0].Log.LogStartOffset, live[0].Log.LogEndOffset
	for _, c := range live {
		from, to = max(from, c.Log.LogStartOffset), min(to, c.Log.LogEndOffset)
	}
	if from >= to {
		return "no records to compare"
	}
	return "offsets " + words.Span(from, to)
}

// Print writes the comparison: the partitions that differ, the worst first, then the others and the scope.
func (t *Diff) Print(w io.Writer) error {
	s := &sheet{paths: t.Paths, room: roomFor(len(t.items)), referral: page.Referral(t.Paths, t.Scope, "diff")}
	slices.SortStableFunc(t.items, func(a, b item) int { return cmp.Or(cmp.Compare(b.class, a.class), verdict.Compare(b.totals, a.totals)) })
	if len(t.items) == 1 {
		t.items[0].rows(t.lost)
	}
	for _, k := range []verdict.Class{verdict.Differs, verdict.Warning, verdict.Undetermined, verdict.NotRead} {
		items := lists.Without(t.items, func(it item) bool { return it.class != k })
		if len(items) == 1 && k != verdict.Warning && k != verdict.NotRead {
			s.sections = append(s.sections, section{items: items})
		} else if len(items) > 0 || k == verdict.NotRead && t.Scope.Errors > 0 {
			s.sections = append(s.sections, t.section(k, items))
		}
	}
	s.bottom = page.TornHeadline(&t.verdict)
	isClear := len(s.sections)+len(s.bottom) == 0
	if t.changes.compared > 0 {
		t.changes.placeIn(s, page.Covered(t.Scope).Claim, isClear)
	} else if isClear {
		s.top = t.allClear()
	}
	limit := page.MaxListed
	if page.ShowsDetail(t.Paths) {
		limit = math.MaxInt
	} else if len(t.items) > page.FewPartitions || t.changes.compared > 0 {
		limit = 0
	}
	s.bottom = slices.Concat(s.bottom, t.others(limit), t.lossPointer(), page.RebuildLines(t.Scope), t.remarks())
	if len(t.items) > 0 {
		s.details = page.UnfoldHint(t.Paths, t.items[0].partition, "diff")
	}
	t.chart.placeIn(s)
	s.appendix = t.Records.text()
	return page.Write(w, s.lines())
}

// remarks says what was checked, and what limits the answer. For one partition without metadata, which is the same in
// every run on copied logs, that takes one line.
func (t *Diff) remarks() []string {
	s := *t.Scope
	hasOtherLimit := s.Metadata.Unusable || s.Metadata.SnapshotOnly || s.BytesVerified < s.Bytes
	isRoutine := s.Partitions == 1 && s.WithoutMetadata == 1 && !hasOtherLimit
	checked := page.ScopeProse(&s)
	if isRoutine && !t.Paths.Full {
		logs := words.If(len(s.Assumptions) > 0, words.Quantity(s.Replicas, "log")+" assumed to be copies", words.Quantity(s.Replicas, "replica"))
		checked = fmt.Sprintf("Checked: %s, %s; without cluster metadata a loss may go unnoticed%s", logs, words.Batches(s.Batches), page.ManifestClause(&s))
		s.WithoutMetadata = 0
		s.Assumptions = nil
	}
	return append(page.LimitLines(&s), strings.Split(page.ScopeLine(&s, checked), "\n")...)
}

// lossPointer states the losses that the text has not shown. Replicas agree again once lost records are truncated, and
// that must not read as if nothing was lost.
func (t *Diff) lossPointer() []string {
	isShown := len(t.items) == 1 && len(t.lost) > 0 && t.verdict.Gone.Partitions <= 1
	isInChanges := t.verdict.Gone.Lost().All() > 0 && t.verdict.Gone.Lost().All() <= t.changes.dropped.Lost().All()
	if isShown || isInChanges {
		return nil
	}
	return lossPointer(&t.verdict)
}

func lossPointer(c *verdict.Case) []string {
	if c.Class() == verdict.MaybeLost {
		return page.Wrap("", "Records may have been lost in "+words.Partitions(c.Gone.Partitions)+". kafsck loss shows the evidence.")
	}
	return page.LossPointer(c)
}

// section puts the items of a class under one headline.
func (t *Diff) section(k verdict.Class, items []item) section {
	s, partitions := section{word: k.Word(), items: items}, words.Partitions(len(items))
	switch k {
	case verdict.Differs:
		s.headline = fmt.Sprintf("the replicas differ in %s of %s", words.Comma(len(items)), words.Partitions(t.Scope.Partitions))
		if t.Paths.ByPartition {
			s.table = forkTable(t.forks)
		} else if len(items) > page.FewPartitions {
			s.summary = [][]string{labelRow("how", t.kinds.String())}
		}
	case verdict.Warning:
		s.word, s.headline = "UNEVEN", "a crash has left replicas of different lengths in "+partitions
	case verdict.Undetermined:
		s.headline, s.summary = partitions+" cannot be compared", [][]string{labelRow("for example", items[0].short)}
	default:
		s.headline = words.Count(t.Scope.Errors, "path", "paths") + " could not be read, so this answer is incomplete"
	}
	return s
}

func (t *Diff) allClear() []string {
	covered := page.Covered(t.Scope)
	if covered.Seen.Paired == 0 && !covered.NotCompared() {
		return page.Wrap("", "Nothing to compare: these inputs have only one replica of each partition.")
	}
	if t.Scope.Partitions == 1 && t.lag != "" && !t.Scope.Known.Any() {
		return page.AllClear(covered.ClaimOfReplicas("no fork: " + t.lag + ", and otherwise the replicas agree"))
	}
	apart := words.If(t.Scope.Known.Any(), ", apart from what --known lists", words.When(len(t.normal) > 0, ", apart from normal differences"))
	return page.AllClear(covered.ClaimOfReplicas("the replicas agree" + apart))
}

// others lists the partitions without a problem, or only counts them if there are more than limit.
func (t *Diff) others(limit int) []string {
	var out page.Lines
	add := func(each []string, total string) {
		if len(each) > limit {
			each = []string{total}
		}
		for _, s := range each {
			out.Wrap("", s)
		}
	}
	if len(t.normal)+len(t.agree)+len(t.alone) > limit {
		limit = 0 // partitions listed by name would stand out next to others that are only counted
	}
	isInHeadline := t.Scope.Partitions == 1 && len(t.normal) == 1
	var normal []string
	for _, r := range t.normal {
		normal = append(normal, r.text+words.When(r.lag.records > 0 && !isInHeadline, " ("+r.lag.count()+")"))
	}
	add(normal, words.Count(t.healthy.Sum(), "partition has", "partitions have")+" only normal differences: "+t.healthy.String()+".")
	needsSum := t.healthy.Sum() > 1 || len(normal) > limit
	if needsSum && len(t.lags) > 0 {
		out.Wrap("", t.lags.sentence())
	}
	if t.mayNotLag && len(t.items) == 0 {
		out.Wrap("", words.When(len(t.normal) > limit, lagPremise)+leaderHint)
	}
	if len(t.agree) < t.Scope.Partitions || len(t.agree) <= limit { // otherwise the headline says it
		add(t.agree, "The replicas agree in "+words.Partitions(len(t.agree))+".")
	}
	add(t.alone, words.Partitions(len(t.alone))+oneReplica)
	out.Add(page.LeftoverHint(t.Scope, "diff", t.Paths.Typed)...)
	return out
}

const oneReplica = ": one replica only, nothing to compare"

// OrderSides returns the sides of a divergence in the order in which they are shown: an earlier copy or the leader first, otherwise
// the longer log, otherwise the lower broker id.
func OrderSides(d *model.Divergence) ([2]*model.Copy, [2]diff.Side) {
	copies, sides := [2]*model.Copy{d.A, d.B}, d.Sides
	endA, endB := d.A.Log.LogEndOffset, d.B.Log.LogEndOffset
	if d.B.IsEarlier {
		return [2]*model.Copy{d.B, d.A}, [2]diff.Side{sides[1], sides[0]}
	}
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
func brokerLess(a, b model.BrokerRef) bool {
	if a.Known != b.Known {
		return a.Known
	}
	if a.Known {
		return a.ID < b.ID
	}
	return a.Name < b.Name
}
