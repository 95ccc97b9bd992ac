package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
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
	evidence  []string   // follows body in the report, where it does not take the room of a screen
	totals    verdict.Totals
	number    int32  // of the partition
	name      string // of the partition, with its topic id if that is needed
	lost      narrate.LossRow
	states    []partitionRow // for the table of --full
	isOneLine bool           // as the only headline, prose is not wrapped, so that the first line has all of it
	crashOnly bool           // the partition is undetermined only because of a crash
	isCounted bool           // the headline of its section says all that a list would
	isOutage  bool           // the note says why clients get nothing
}

func (it *item) word() string {
	return cmp.Or(it.label, words.If(it.class == verdict.OK, noteWord, it.class.Word()))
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
	// required is how many rows of summary are shown however little room there is.
	required int
	// remarks end the section, and are never left out.
	remarks []string
	// class is that of a block which counts partitions, and otherwise OK.
	class verdict.Class
	// isBrief is set if such a block names its items even if there is room for more.
	isBrief bool
}

// add appends a row to the summary, unless text is empty.
func (s *section) add(label, text string) {
	if text != "" {
		s.summary = append(s.summary, labelRow(label, text))
	}
}

// prefer is add for the row that gets room first, after the required ones.
func (s *section) prefer(label, text string) {
	if text != "" {
		s.summary = slices.Insert(s.summary, s.required, labelRow(label, text))
	}
}

// require is add for a row that is never left out.
func (s *section) require(label, text string) {
	if text != "" {
		s.prefer(label, text)
		s.required++
	}
}

// status returns the word that the section begins with.
func (s *section) status() string {
	if s.headline == "" {
		return s.items[0].word()
	}
	return s.word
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
	if s.headline == "" || s.isBrief {
		return slices.Concat(s.head(), slices.Concat(s.folded()...), s.remarks)
	}
	lines := slices.Concat(s.head(), slices.Concat(s.summary...), s.table, s.remarks)
	for it := range lists.Pointers(s.items) {
		if !it.crashOnly { // the question about the crash is all that there is to say
			lines = append(lines, headline(it.word(), it.prose)...)
		}
		lines = append(lines, slices.Concat(it.body...)...)
	}
	return lines
}

// aboveTable is inFull without the items that the table of partitions has, and without the rows that an earlier item has.
func (s *section) aboveTable() []string {
	short := *s
	short.items = nil
	isSaid := map[string]bool{}
	for _, it := range s.items {
		if it.states != nil && s.headline != "" {
			continue
		}
		it.body = lists.Filter(it.body, func(row []string) bool {
			text := strings.Join(row, "\n")
			wasSaid := isSaid[text]
			isSaid[text] = true
			return !wasSaid && it.states == nil
		})
		short.items = append(short.items, it)
	}
	return short.inFull()
}

// folded returns the rows below the headline in a short answer, the most important first. It lists the items if they
// are few, and otherwise counts them by topic.
func (s *section) folded() [][]string {
	rows := slices.Clone(s.summary)
	if s.headline == "" {
		return append(rows, s.items[0].body...)
	}
	listed := lists.Without(s.items, func(it item) bool { return it.crashOnly || it.isCounted })
	if len(listed) == 0 || s.table != nil {
		return rows
	}
	if len(listed) <= page.FewPartitions {
		for _, it := range listed {
			rows = append(rows, labelRow(plain, cmp.Or(it.short, it.prose)))
		}
		return rows
	}
	first := &listed[0]
	example := labelRow("for example", cmp.Or(first.short, first.prose))
	switch s.class {
	case verdict.OK:
	case verdict.Differs, verdict.LosesAnyway:
		return append(rows, example)
	default: // the block names the topics
		return rows
	}
	var topics page.Tallies
	for _, it := range listed {
		topics.Add(cmp.Or(it.topic, "log directories"))
	}
	byTopic := topics.String()
	if first.group != "" {
		byTopic = topics.Of(words.If(first.class == verdict.OK, "note", "finding"), words.If(first.class == verdict.OK, "notes", "findings"))
	}
	if first.class == verdict.Damaged || first.class <= verdict.Warning || first.class == verdict.NotRead {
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
	// offer follows details, because it is about the steps.
	offer []string
	// hasTable is set if the appendix is the table of partitions.
	hasTable bool
}

// lines lays out the sheet. If the details do not fit, the sections keep their headlines and their required
// rows, and fill the remaining lines with the others.
func (s *sheet) lines() []string {
	list := s.steps
	if s.hasWarning && s.paths.TakeSteps == nil {
		list = list.WithoutWarning()
	}
	endWith := func(details []string) []string {
		return append(page.WithSteps(s.paths, slices.Concat(s.bottom, details, s.offer), list), s.referral...)
	}
	all := slices.Clone(s.top)
	for x := range lists.Pointers(s.sections) {
		if s.hasTable {
			all = append(all, x.aboveTable()...)
		} else {
			all = append(all, x.inFull()...)
		}
	}
	end := endWith(nil)
	if s.hasTable || slices.ContainsFunc(s.sections, func(x section) bool { return x.isBrief }) {
		end = endWith(s.details)
	}
	few := !slices.ContainsFunc(s.sections, func(x section) bool { return len(x.items) > page.FewPartitions })
	if page.ShowsDetail(s.paths) || (few && steps.Height(all)+steps.Height(end) <= s.room) {
		return slices.Concat(all, s.appendix, end)
	}
	end = endWith(s.details)
	shown, isWhole := s.fill(s.room - steps.Height(slices.Concat(s.top, end)))
	if !isWhole { // the empty line above the steps matters least
		end = slices.DeleteFunc(end, func(line string) bool { return line == "" })
		shown, _ = s.fill(s.room - steps.Height(slices.Concat(s.top, end)))
	}
	return slices.Concat(s.top, shown, s.appendix, end)
}

// fill lays out the sections in some lines. isWhole reports that all their headlines and required rows have fitted.
func (s *sheet) fill(room int) (lines []string, isWhole bool) {
	count := len(s.sections)
	shown, optional := make([][]string, count), make([][][]string, count)
	isFolded := make([]bool, count)
	left := room
	for i, x := range s.sections {
		rows := x.folded()
		required := x.required
		if i == 0 && len(x.items) == 0 { // no flag but --full would show these rows
			required = len(rows)
		}
		shown[i] = append(x.head(), slices.Concat(rows[:required]...)...)
		optional[i] = rows[required:]
		left -= steps.Height(shown[i]) + steps.Height(x.remarks)
	}
	isWhole = left >= 0
	var folded []string
	for i := count - 1; i >= 0 && left < 0; i-- {
		if s.mayFold(i) {
			left += steps.Height(shown[i]) - model.BoolToInt(folded == nil)
			folded = append(folded, s.sections[i].status())
			isFolded[i] = true
		}
	}
	for hasAdded := true; hasAdded; { // the sections take turns
		hasAdded = false
		for i, rows := range optional {
			if !isFolded[i] && len(rows) > 0 && steps.Height(rows[0]) <= left {
				shown[i] = append(shown[i], rows[0]...)
				left -= steps.Height(rows[0])
				optional[i] = rows[1:]
				hasAdded = true
			}
		}
	}
	for i, x := range s.sections {
		if !isFolded[i] {
			lines = slices.Concat(lines, shown[i], x.table, x.remarks)
		}
	}
	if len(folded) > 0 {
		slices.Reverse(folded)
		lines = append(lines, "… and "+words.Count(len(folded), "more kind of result", "more kinds of results")+": "+words.List(slices.Compact(folded)))
	}
	return lines, isWhole
}

// mayFold reports whether a section may be left out for lack of room. The first never is, and neither is one that has a
// condition, or says what is lost or offline.
func (s *sheet) mayFold(i int) bool {
	x := &s.sections[i]
	isUrgent := x.class >= verdict.LosesAnyway || x.class == verdict.NoLeader
	// A doubt with a condition is always shown, and must not take the place of something worse.
	precedesDoubt := i <= 3 && slices.ContainsFunc(s.sections[i+1:], func(later section) bool { return later.condition != nil })
	isKept := isUrgent || precedesDoubt || x.condition != nil
	return i > 0 && !isKept && x.remarks == nil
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
		items = append(items, item{group: "input " + n.Kind.String(), prose: n.Text, gist: n.Why, isOutage: n.Kind == logdir.NoteNoLeader})
	}
	return items
}
