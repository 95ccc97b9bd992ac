package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/change"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// changeList gathers what has changed between the copies from before and after.
type changeList struct {
	compared int
	rows     []changeRow
	ordinary change.Sums
	dropped  verdict.Totals
	// unusual counts the rows that are not ordinary.
	unusual int
	// needsExport is set if the leader may lack some of the dropped records.
	needsExport bool
	// hasFollower is set if a changed copy from after is known not to lead. It cannot stand in for the leader's log then.
	hasFollower bool
}

type changeRow struct {
	name, partition string
	*model.ChangeRow
}

// withoutEarlier returns a partition with only the differences between its replicas.
func withoutEarlier(x *model.Partition) *model.Partition {
	current := *x
	current.Divergences = lists.Without(x.Divergences, func(d model.Divergence) bool { return d.B.IsEarlier })
	return &current
}

func (t *changeList) add(name string, x *model.Partition) {
	r := x.Changed
	if r == nil {
		return
	}
	if t.compared++; len(r.Changes) == 0 {
		return
	}
	if t.ordinary == nil {
		t.ordinary = change.Sums{}
	}
	t.ordinary.Add(r)
	t.dropped.Add(verdict.Total(x.Topic, r.Dropped))
	t.unusual += model.BoolToInt(!r.IsOrdinary())
	t.rows = append(t.rows, changeRow{name, x.Name, &model.ChangeRow{Changes: r.Changes, IsInternal: r.IsInternal}})
	t.needsExport = t.needsExport || slices.ContainsFunc(r.Changes, func(c model.Change) bool {
		isOnLeader := x.Ruling.Leader != nil && slices.Contains(c.StillOn, *x.Ruling.Leader)
		return c.Kind.Drops() && !isOnLeader
	})
	t.hasFollower = t.hasFollower || slices.ContainsFunc(x.ReadableLive(), x.IsKnownNotToLead)
}

// placeIn adds the changes to the answer. isClear says that the answer has no other headline, and claim limits an OK.
func (t *changeList) placeIn(s *sheet, claim func(string) (word, text string), isClear bool) {
	slices.SortStableFunc(t.rows, func(a, b changeRow) int { return change.Compare(a.ChangeRow, b.ChangeRow) })
	body := slices.Concat(t.table(s.paths), t.sums(s.paths))
	if earlier := s.paths.Moments.Earlier; len(earlier) > 0 {
		body = append(body, page.Wrap("", "The files show that "+words.Some(earlier, page.FewPartitions)+words.Plural(len(earlier), " is", " are")+" from before.")...)
	}
	switch {
	case t.unusual > 0:
		s.top = slices.Concat(headline(verdict.Differs.Word(), t.unusualHeadline()), t.totals(), body)
	case isClear:
		s.top = append(page.AllClear(claim(t.ordinaryHeadline())), body...)
	default:
		s.bottom = slices.Concat(s.bottom, headline("note", t.ordinaryHeadline()), body)
	}
	if t.unusual > page.FewPartitions {
		s.room = page.ScreenLines
	}
	if t.needsExport {
		s.referral = runbook.ReferralToExport(page.Commands(s.paths), s.referral, words.When(!t.hasFollower, s.paths.Moments.OnlyLater))
	}
}

func (t *changeList) ordinaryHeadline() string {
	if len(t.rows) == 0 {
		return "nothing has changed in the records and leader epochs between before and after, in " + words.Partitions(t.compared)
	}
	return fmt.Sprintf("only ordinary changes between before and after, in %s of %s", words.Comma(len(t.rows)), words.Partitions(t.compared))
}

func (t *changeList) unusualHeadline() string {
	if t.unusual == 1 {
		return narrate.ChangeProse(t.rows[0].name, change.Worst(t.rows[0].ChangeRow))
	}
	var kinds page.Tallies
	for _, r := range t.rows[:t.unusual] {
		kinds.Add(narrate.ChangeName(r.Changes[0].Kind))
	}
	return fmt.Sprintf("%s of %s had more than ordinary changes between before and after: %s", words.Comma(t.unusual), words.Partitions(t.compared), kinds)
}

func (t *changeList) totals() []string {
	if t.dropped.Partitions == 0 {
		return nil
	}
	lines := labelRow("dropped", t.dropped.Phrase()+words.When(!t.needsExport, ". The leaders still have them"))
	if apart := t.dropped.Apart(); apart != "" {
		lines = append(lines, labelRow("plus", apart)...)
	}
	return lines
}

// listsAll reports whether each change has a line. Otherwise a partition has one line, for its worst change.
func (t *changeList) listsAll(paths *page.Paths) bool {
	return page.ShowsDetail(paths) || len(t.rows) == 1
}

func (t *changeList) table(paths *page.Paths) []string {
	rows := t.rows
	if !t.listsAll(paths) && !paths.ByPartition {
		rows = lists.Head(rows, min(t.unusual, page.MaxListed))
	}
	if len(rows) == 0 {
		return nil
	}
	table := page.Table{Header: []string{"PARTITION", "BROKERS", "CHANGE", "OFFSETS", ">RECORDS", ""}, Wrap: true}
	for _, r := range rows {
		if !t.listsAll(paths) {
			worst := change.Worst(r.ChangeRow)
			table.Add(changeCells(r.name, worst, commitRemark(r.Changes, worst))...)
			continue
		}
		for i, c := range r.Changes {
			table.Add(changeCells(words.When(i == 0, r.name), c, commitRemark(r.Changes[i:i+1], c))...)
		}
	}
	lines := table.Lines(tableIndent)
	if more := t.unusual - len(rows); more > 0 {
		lines = append(lines, tableIndent+"… and "+words.Count(more, "more partition", "more partitions"))
	}
	return lines
}

func changeCells(name string, c model.Change, committed string) []string {
	var brokers []string
	for _, b := range c.Brokers {
		brokers = append(brokers, words.If(b.Known, b.Name, "-"))
	}
	offsets := words.When(c.From < c.To, words.Span(c.From, c.To))
	records := words.When(c.From < c.To, words.When(c.IsEstimated, "~")+words.Comma(c.Records-c.Aborted))
	remark := committed + words.When(len(c.StillOn) > 0, "; still on "+narrate.Brokers(c.StillOn))
	switch c.Kind {
	case model.ChangeWatermarkBack, model.ChangeLogStartBack:
		offsets, records = fmt.Sprintf("%d to %d", c.To, c.From), ""
	case model.ChangeMoved:
		remark = "from " + c.OldDisk + " to " + c.NewDisk
	case model.ChangeEpochs, model.ChangeUnclean:
		remark = someEpochs(c.Epochs)
	case model.ChangeDamaged, model.ChangeRepaired:
		remark = c.File
	case model.ChangeCleaned:
		records = words.If(c.IsEstimated, "?", records)
	}
	return []string{name, strings.Join(brokers, ", "), narrate.ChangeName(c.Kind), offsets, records, remark}
}

// commitRemark says whether the dropped records of some changes, which are joined in sum, had been committed.
func commitRemark(changes []model.Change, sum model.Change) string {
	if !sum.Kind.Drops() {
		return ""
	}
	var grades []commitment.Grade
	var committed int64
	for _, c := range changes {
		if c.Kind.Drops() && c.IsOrdinary == sum.IsOrdinary {
			grades = lists.AppendNew(grades, c.Committed)
			committed += int64(model.BoolToInt(c.Committed == commitment.Yes)) * (c.Records - c.Aborted)
		}
	}
	switch {
	case len(grades) > 1 && committed < sum.Records-sum.Aborted:
		return words.Comma(committed) + " proved committed"
	case slices.Contains(grades, commitment.Yes):
		return "committed"
	case grades[0] == commitment.No:
		return words.If(sum.IsOrdinary, "never committed", "not committed")
	}
	return "perhaps committed"
}

// sums adds up the ordinary changes, unless the table has them all.
func (t *changeList) sums(paths *page.Paths) []string {
	if t.listsAll(paths) || len(t.rows) == 0 {
		return nil
	}
	table := page.Table{Header: []string{"ORDINARY CHANGE", ">PARTITIONS", ">RECORDS"}}
	for _, kind := range model.ChangeKinds {
		if s := t.ordinary[kind]; s.Partitions > 0 {
			name := narrate.ChangeName(kind) + words.When(kind.Drops(), ", never committed")
			table.Add(name, words.Comma(s.Partitions), words.When(s.Records > 0, words.When(s.IsEstimated, "~")+words.Comma(s.Records)))
		}
	}
	hint := "Every change: add --full, or --partition " + visible.Word(t.rows[0].partition)
	if len(table.Rows) == 0 {
		return []string{hint}
	}
	return append(table.Lines(tableIndent), hint)
}
