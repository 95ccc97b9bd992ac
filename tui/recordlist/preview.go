package recordlist

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/records/pattern"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/recordview"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// besideFrom is the width from which the preview can stand beside the list and not below it.
const besideFrom = 140

// ampleList is the number of lines beyond which a list gives up to half of its room to a preview below it.
const ampleList = 18

// preview shows the selected record in full.
type preview struct {
	ui.Scroller
	focused bool
	// wholeScreen hides the list. It is set only while the preview has the focus.
	wholeScreen bool
	loaded      loadedRecord

	// detail is kept between frames, because laying out a large record takes milliseconds.
	detail recordview.Detail
	of     previewKey
	// followsMatch keeps the first match in sight until the user scrolls.
	followsMatch bool
	// tallest is the most lines that a record has had. It only grows, so that the layout does not change with every row.
	tallest int
}

// previewKey is everything that the lines of a preview depend on.
type previewKey struct {
	id     rowID
	record *record.Record
	width  int
	theme  *ui.Theme
	match  *pattern.Pattern
}

// view draws the head lines, the list and the preview. If there are no rows, it shows the message in empty.
func (t *table) view(head []string, empty string, w, h int, st *ui.Theme) string {
	r := t.selected()
	unread := st.Unread(t.unread, w)
	if r != nil && t.preview.wholeScreen {
		lines, _ := t.previewLines(r, w, st)
		return ui.Stack(unread, t.viewPreview(lines, w, h-len(unread), st)...)
	}
	head = append(head, unread...)
	room := h - len(head)
	if r == nil {
		t.Height = room / 2
		return ui.Stack(head, st.Headline(narrate.LevelNone, empty, w, room)...)
	}
	if left := w * 3 / 5; w >= besideFrom && t.suitsBeside(r, w, left, room, st) {
		lines, _ := t.previewLines(r, w-left-3, st)
		return ui.Stack(head, st.Beside(strings.Split(t.ViewTable(left, room, st), "\n"), t.viewPreview(lines, w-left-3, room, st), left, room)...)
	}
	lines, brief := t.previewLines(r, w, st)
	listed := min(t.Len()+1, max(room/2, min(room-room*3/10, ampleList), room-brief-1))
	switch {
	case room < 10 && t.preview.focused:
		listed = 0
	case room < 10:
		listed = room
	case t.preview.focused:
		listed = min(listed, max(4, room-len(lines)-1))
	}
	if listed > 0 {
		head = append(head, ui.Box(strings.Split(t.ViewTable(w, listed, st), "\n"), w, listed)...)
	}
	if listed == room {
		return ui.Stack(head)
	}
	return ui.Stack(head, t.viewPreview(lines, w, room-listed, st)...)
}

// suitsBeside reports whether the preview should stand beside a list of the width left. It should not if it would be nearly
// empty there while the values are cut.
func (t *table) suitsBeside(r *row, w, left, room int, st *ui.Theme) bool {
	p := &t.preview
	if p.tallest > room/2 || t.Fits(left, room) {
		return true
	}
	lines, _ := t.previewLines(r, w, st)
	p.tallest = max(p.tallest, len(lines))
	return p.tallest > room/2
}

// previewLines lays out a row's record. The first brief lines are enough while the list has the focus.
func (t *table) previewLines(r *row, w int, st *ui.Theme) (lines []string, brief int) {
	p := &t.preview
	key := previewKey{r.id(), t.recordOf(r), w, st, t.searchPattern()}
	if key != p.of {
		if key.id != p.of.id {
			p.Top = 0
		}
		p.of = key
		p.detail = recordview.Detail{MatchLine: -1}
		if key.record != nil {
			p.detail = recordview.Of(&r.source.decoder, key.record, w, st, key.match)
		}
		p.followsMatch = p.detail.MatchLine >= 0
	}
	remarks := t.remarks(r, w, st)
	return append(remarks, p.detail.Lines...), len(remarks) + p.detail.Brief
}

// searchPattern returns what the preview marks: the text of this search, or of the one that n follows. It may be nil.
func (t *table) searchPattern() *pattern.Pattern {
	if t.Match() == nil && t.lastSearch != nil {
		return t.lastSearch.Match()
	}
	return t.Match()
}

// viewPreview draws a title and those of the lines that are visible.
func (t *table) viewPreview(lines []string, w, h int, st *ui.Theme) []string {
	p := &t.preview
	room := max(h-1, 0)
	var remarks []string
	if p.followsMatch {
		p.Top = 0
		first := len(lines) - len(p.detail.Lines)
		if line := first + p.detail.MatchLine; line >= room {
			p.Top = line - room/2
			remarks = lines[:min(first, room/2)] // a warning of damage must not scroll away unseen
		}
	}
	from, to := p.Window(len(lines), room)
	hidden := len(lines) - (to - from)
	hint := words.If(hidden > 0, "enter: "+words.Count(hidden, "more line", "more lines"), "")
	title := st.TitledRule(previewTitle(t.selected()), words.If(p.focused, "esc: back to the list", hint), p.focused, w)
	return slices.Concat([]string{title}, remarks, lines[from+len(remarks):to])
}

func previewTitle(r *row) string {
	switch {
	case r.record == nil:
		return r.source.label()
	case len(r.holders) > 1:
		return fmt.Sprintf("offset %d of %s on %s", r.record.Offset, r.source.at.Partition, brokersText(brokersOf(r.holders)))
	}
	return fmt.Sprintf("offset %d of %s", r.record.Offset, r.source.label())
}

// remarks returns what the reader must know before reading a record.
func (t *table) remarks(r *row, w int, st *ui.Theme) (lines []string) {
	say := func(level narrate.Level, text string) { lines = append(lines, st.Flagged(level, text, w)...) }
	switch {
	case r.record == nil:
		say(r.level, words.Capital(r.value)+".")
		return lines
	case r.record.Frame.Kind == segment.Embedded:
		say(r.level, "This batch lies inside other bytes and is not part of the log.")
	case r.level == narrate.LevelDamage:
		say(r.level, "This record is in a damaged batch, so its content may be wrong.")
	}
	switch facts := r.facts(); {
	case r.lost:
		say(narrate.LevelLoss, "The leader lacks this record."+words.When(r.isTruncated(), " This broker has truncated it since."))
	case r.isTruncated():
		say(narrate.LevelWarning, "This broker has truncated this record since.")
	case facts.compacted:
		lines = append(lines, st.Dim.Render(ui.Cut("On the leader, this record was removed by compaction.", w)))
	case facts.NotOnLeader: // It may never have been committed, and the verdict has no such loss so far.
		say(narrate.LevelWarning, "The leader lacks this record.")
	case r.isDeleted():
		say(narrate.LevelWarning, "This record is below the log start, so no consumer gets it.")
	case r.mayBeDeleted():
		say(narrate.LevelWarning, "This record may be below the log start: only leader-epoch-checkpoint shows its deletion.")
	}
	say(narrate.LevelWarning, r.whyHeldBack())
	if outcome := r.outcome(); r.inTransaction() && outcome != "" {
		lines = append(lines, st.Key.Render("transaction: ")+string(outcome))
	}
	switch loaded := t.preview.loaded; {
	case t.recordOf(r) != nil:
	case loaded.id == r.id():
		lines = append(lines, st.Unread(ui.CauseFirst(loaded.err), w)...)
	default:
		lines = append(lines, st.Dim.Render("Reading …"))
	}
	return lines
}

// LeavePane returns from the preview to the list.
func (t *table) LeavePane() bool {
	hadFocus := t.preview.focused
	t.preview.focused = false
	t.preview.wholeScreen = false
	return hadFocus
}

// switchPane moves the focus for tab, and shows the selected record on the whole screen for enter. Either key also leads
// back to the list.
func (t *table) switchPane(in ui.Intent) {
	p := &t.preview
	switch {
	case p.wholeScreen, p.focused && in != ui.Open:
		t.LeavePane()
	case t.selected() != nil:
		p.focused = true
		p.wholeScreen = in == ui.Open
	}
}

// position says how far the preview has scrolled, while it has the focus.
func (p *preview) position() string { return words.When(p.focused, p.Scroller.Position()) }
