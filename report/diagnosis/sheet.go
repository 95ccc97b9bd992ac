package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// item is one statement about a partition or an input. It holds only text, so that its partition can be freed.
type item struct {
	class     verdict.Class // OK for a note
	label     string        // replaces the status word of the class
	group     string        // findings and notes of one class and group share a section
	topic     string
	partition string
	prose     string
	short     string     // replaces prose in a list below the headline of a section
	gist      string     // the main fact of body, for layouts that omit body
	body      [][]string // the rows of detail, each laid out in one or more lines
	totals    verdict.Totals
	number    int32  // of the partition
	name      string // of the partition, with its topic id if that is needed
	lost      narrate.LossRow
	isOneLine bool // as the only headline, prose is not wrapped, so that the first line has all of it
	crashOnly bool // the partition is undetermined only because of a crash
	isOutage  bool // the note says why clients get nothing
}

func (it *item) word() string {
	return cmp.Or(it.label, words.If(it.class == verdict.OK, "note", it.class.Word()))
}

// row adds a labelled row to the body.
func (it *item) row(label, text string) { it.body = append(it.body, labelRow(label, text)) }

func (it *item) rows(lines narrate.Lines) {
	for _, l := range lines {
		it.row(l.Label, l.Text)
	}
}

func headline(word, text string) []string { return steps.Wrap(fmt.Sprintf("%-6s ", word), text) }

func labelRow(label, text string) []string {
	if label == plain {
		return steps.Wrap(page.BodyPad, text)
	}
	return steps.Wrap(fmt.Sprintf("%s%-*s ", page.BodyPad, page.LabelWidth-1, label), text)
}

// plain is the label of a row that needs no column for one.
const plain = "-"

// section holds the items that share a headline. A section without a headline has a single item, which supplies the
// headline.
type section struct {
	word, headline string
	// condition says what would settle a doubt. It follows the headline, however little room there is.
	condition []string
	// summary holds the rows that apply to all items, the most important first.
	summary [][]string
	items   []item
	// table has a row for each item. It is never shortened.
	table []string
	// namesTopics is set if the first row of summary names the worst topics.
	namesTopics bool
}

// status returns the word that the section begins with.
func (s *section) status() string {
	if s.headline == "" {
		return s.items[0].word()
	}
	return s.word
}

// isSecondary reports whether the headline is enough while a worse section comes first. The same steps follow either way.
func (s *section) isSecondary() bool {
	return len(s.items) > page.FewPartitions && (s.items[0].class == verdict.Undetermined || s.items[0].class == verdict.NoLeader)
}

func (s *section) head() []string {
	if s.headline == "" && s.items[0].isOneLine {
		return []string{s.status() + " " + visible.Escape(s.items[0].prose)}
	}
	if s.headline == "" {
		return append(headline(s.status(), s.items[0].prose), s.condition...)
	}
	return append(headline(s.status(), s.headline), s.condition...)
}

// inFull shows every item with its details.
func (s *section) inFull() []string {
	if s.headline == "" {
		return slices.Concat(s.head(), slices.Concat(s.items[0].body...))
	}
	lines := slices.Concat(s.head(), slices.Concat(s.summary...), s.table)
	for i := range s.items {
		it := &s.items[i]
		if it.crashOnly {
			lines = append(lines, labelRow("partition", it.short)...)
		} else {
			lines = append(lines, headline(it.word(), it.prose)...)
		}
		lines = append(lines, slices.Concat(it.body...)...)
	}
	return lines
}

// folded returns the rows below the headline in a short answer, the most important first. It lists the items if they
// are few, and otherwise counts them by topic.
func (s *section) folded() [][]string {
	if s.headline == "" {
		return s.items[0].body
	}
	rows := slices.Clone(s.summary)
	if len(s.items) == 0 || s.table != nil {
		return rows
	}
	var topics page.Tallies
	for _, it := range s.items {
		topics.Add(cmp.Or(it.topic, "log directories"))
	}
	if len(s.items) <= page.FewPartitions && !s.items[0].crashOnly {
		for _, it := range s.items {
			rows = append(rows, labelRow(plain, cmp.Or(it.short, it.prose)))
		}
		return rows
	}
	first := &s.items[0]
	byTopic := topics.String()
	if first.group != "" {
		byTopic = topics.Of(words.If(first.class == verdict.OK, "note", "finding"), words.If(first.class == verdict.OK, "notes", "findings"))
	}
	example := labelRow("for example", cmp.Or(first.short, first.prose))
	switch {
	case first.class >= verdict.Repairable: // the summary counts their records by topic
		return rows
	case first.class == verdict.Undetermined: // the summary has the example
		return append(rows, labelRow("topics", byTopic))
	case first.class == verdict.Damaged || first.class <= verdict.Warning || first.class == verdict.NotRead:
		return append(rows, example, labelRow("topics", byTopic))
	}
	return append(rows, labelRow("topics", byTopic), example)
}

// sheet is the output of a verb: the findings, their limitations, and the next steps.
type sheet struct {
	paths    *page.Paths
	top      []string
	sections []section
	// appendix follows the sections, and takes none of their room.
	appendix []string
	bottom   []string
	steps    steps.List
	// hasWarning is set if top begins with the warning against a start.
	hasWarning bool
	// referral takes the place of the steps in the answer to a question.
	referral []string
	// room is the number of lines that the answer may take unless details were asked for.
	room int
	// details is the line that says how to see what was left out.
	details []string
}

// lines lays out the sheet. If the details do not fit, every section keeps its headline, and the sections take turns
// filling the remaining lines with their rows.
func (s *sheet) lines() []string {
	list := s.steps
	if s.hasWarning && s.paths.TakeSteps == nil {
		list = list.WithoutWarning()
	}
	end := append(page.WithSteps(s.paths, s.bottom, list), s.referral...)
	all := slices.Clone(s.top)
	for i := range s.sections {
		all = append(all, s.sections[i].inFull()...)
	}
	few := !slices.ContainsFunc(s.sections, func(x section) bool { return len(x.items) > page.FewPartitions })
	if page.ShowsDetail(s.paths) || (few && steps.Height(all)+steps.Height(end) <= s.room) {
		return slices.Concat(all, s.appendix, end)
	}
	left := s.room - steps.Height(slices.Concat(s.top, s.details, end))
	var shown [][]string
	var rows [][][]string
	var tables [][]string
	for i := range s.sections {
		head := s.sections[i].head()
		rest := len(s.sections) - i
		if s.mayFold(i) && len(head)+min(rest-1, 1) > left {
			var names []string
			var lines []string
			for _, x := range s.sections[i:] {
				if x.condition != nil {
					lines = append(lines, x.head()...)
				} else {
					names = append(names, x.status())
				}
			}
			if len(names) > 0 {
				lines = append(lines, "… and "+words.Count(len(names), "more kind of result", "more kinds of results")+": "+words.List(slices.Compact(names)))
			}
			shown = append(shown, lines)
			rows = append(rows, nil)
			left -= len(lines)
			break
		}
		tables = append(tables, s.sections[i].table)
		folded := s.sections[i].folded()
		if i == 0 && len(s.sections[i].items) == 0 { // no flag but --full would show these rows
			head = append(head, slices.Concat(folded...)...)
			folded = nil
		} else if i == 0 && s.sections[i].namesTopics { // however long the steps are
			head = append(head, folded[0]...)
			folded = folded[1:]
		} else if i > 0 && s.sections[i].isSecondary() {
			folded = nil
		}
		shown, rows, left = append(shown, head), append(rows, folded), left-len(head)
	}
	for more := true; more; {
		more = false
		for i := range shown {
			if len(rows[i]) > 0 && steps.Height(rows[i][0]) <= left {
				shown[i], left, more = append(shown[i], rows[i][0]...), left-steps.Height(rows[i][0]), true
				rows[i] = rows[i][1:]
			}
		}
	}
	for i, table := range tables {
		shown[i] = append(shown[i], table...)
	}
	if left < 0 { // the empty line above the steps matters least
		end = slices.DeleteFunc(end, func(line string) bool { return line == "" })
	}
	return slices.Concat(s.top, slices.Concat(shown...), s.appendix, s.details, end)
}

// mayFold reports whether the headline of a section may be left out for lack of room. Records that are at risk or lost
// never are. Their two sections come first, or after that of the closing check.
func (s *sheet) mayFold(i int) bool {
	items := s.sections[i].items
	countsLosses := i <= 2 && len(items) > 0 && items[0].class >= verdict.AtRisk
	// A doubt with a condition is always shown, and must not take the place of something worse.
	precedesDoubt := i <= 2 && slices.ContainsFunc(s.sections[i+1:], func(x section) bool { return x.condition != nil })
	return i > 0 && !countsLosses && !precedesDoubt
}

// grouped returns a section for each group of findings or notes, in the order of their first items.
func grouped(items []item) (sections []section) {
	index := map[string]int{}
	for _, it := range items {
		key := fmt.Sprint(it.class, it.group)
		if _, ok := index[key]; !ok {
			index[key], sections = len(sections), append(sections, section{word: it.word()})
		}
		s := &sections[index[key]]
		if s.items = append(s.items, it); len(s.items) > 1 {
			s.headline = words.Comma(len(s.items)) + words.If(it.class == verdict.OK, " notes of one kind", " findings ("+it.group+")")
		}
	}
	return sections
}

// roomFor returns the line limit for a verb that has details about this many partitions. If they are few, the details
// may exceed one screen.
func roomFor(partitions int) int {
	if partitions > page.FewPartitions {
		return page.ScreenLines
	}
	return page.LongestText
}

// unreadItems returns an item for each path that could not be read.
func unreadItems(list []logdir.PathError) (items []item) {
	for _, e := range list {
		items = append(items, item{class: verdict.NotRead, prose: e.Error()})
	}
	return items
}

// noteItems returns an item for each note about the inputs.
func noteItems(notes []logdir.Note) (items []item) {
	locked := lists.Filter(notes, func(n logdir.Note) bool { return n.Kind == logdir.NoteLive })
	if len(locked) > 1 {
		items = append(items, item{group: "input " + logdir.NoteLive.String(), prose: words.Comma(len(locked)) + " log directories are in use by running nodes, so files may change"})
	}
	for _, n := range notes {
		if len(locked) > 0 && n.Kind == logdir.NoteChanged {
			continue // the files of a running broker always grow
		}
		if len(locked) > 1 && n.Kind == logdir.NoteLive {
			continue
		}
		if n.Kind == logdir.NoteAssumed {
			continue // every verb prints it with what was checked
		}
		items = append(items, item{group: "input " + n.Kind.String(), prose: n.Text, isOutage: n.Kind == logdir.NoteNoLeader})
	}
	return items
}
