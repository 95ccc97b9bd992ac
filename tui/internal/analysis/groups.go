package analysis

import (
	"context"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// groupsScreen lists the positions of consumer groups, those in trouble first.
type groupsScreen struct {
	ui.Split
	w     *state.Session
	index int // the partition whose positions are listed, or -1 for all
	found *groupPositions
	err   error
}

// groupPositions is the answer of kafsck groups.
type groupPositions struct {
	headlines []narrate.GroupHeadline
	list      []groupPosition
	errors    []logdir.PathError
	allAbsent bool
}

type groupPosition struct {
	incident.GroupPosition
	group *incident.GroupView
}

// NewGroups lists the positions of all groups, in one partition or in all.
func NewGroups(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &groupsScreen{w: w, index: r.Partition, Split: ui.Split{Table: ui.NewTable(positionRows(&groupPositions{}), 1)}}
}

func (s *groupsScreen) Title() string   { return "groups" + words.Prefixed(" in ", s.w.NameOf(s.index)) }
func (s *groupsScreen) Command() string { return s.w.PartitionCommand(s.w.NameOf(s.index), "groups") }
func (s *groupsScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"v"}, Intent: "verdict", Help: "the full verdict on the groups", Hint: "verdict"}}
}

func (s *groupsScreen) Hints() []ui.KeyHint {
	return []ui.KeyHint{{Key: "enter", Text: "records"}}
}

func (s *groupsScreen) Start() ui.Task {
	s.found, s.err = nil, nil
	source, filter := s.w.Source, incident.GroupFilter{OffsetsPartition: -1}
	if filter.Partition = source.Selects; s.index >= 0 {
		ref := s.w.Refs[s.index]
		filter.Partition = func(topic string, number int32) bool { return topic == ref.Topic && number == ref.Number }
	}
	return func(ctx context.Context) any {
		progress := ui.Progress(ctx, "checking the groups", 0, true)
		// The groups' commits count even if --topic leaves __consumer_offsets out.
		inc := source.Incident.With(func(o *incident.Options) { o.Progress, o.Match, o.Transactions = progress, nil, true })
		groups := inc.Groups(ctx)
		result := narrate.GroupResult{Groups: groups, Views: groups.Views(filter)}
		found := &groupPositions{errors: slices.Concat(groups.Errors, groups.Shares.Errors)}
		for p := range inc.MeetGroups(ctx, result.Views) {
			found.errors = append(found.errors, p.Errors...)
			if gap, ok := incident.CommitGapIn(p); ok {
				result.Gaps = append(result.Gaps, gap)
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		result.Unread = len(found.errors) > 0
		found.headlines, found.allAbsent = result.Headlines(), result.AllAbsent()
		for _, group := range result.Views {
			for p := range group.Positions() {
				if !p.Deleted {
					found.list = append(found.list, groupPosition{p, group})
				}
			}
		}
		slices.SortStableFunc(found.list, func(a, b groupPosition) int { return int(b.level()) - int(a.level()) })
		return found
	}
}

func (p *groupPosition) level() narrate.Level {
	switch m := &p.Meeting; {
	case m.Harmful():
		return narrate.LevelLoss
	case m.Affected():
		return narrate.LevelWarning
	case m.Kind == incident.InLog:
		return narrate.LevelOK
	}
	return narrate.LevelNote
}

func (p *groupPosition) partition() string { return p.Topic + "-" + ui.Itoa(p.Partition) }

func (s *groupsScreen) Deliver(v any, _ ui.Control) ui.Task {
	switch v := v.(type) {
	case error:
		s.err = v
	case *groupPositions:
		s.found = v
		return s.SetRows(positionRows(v))
	}
	return nil
}

func (s *groupsScreen) selected() *groupPosition {
	if s.found == nil || s.Row() < 0 {
		return nil
	}
	return &s.found.list[s.Row()]
}

// Partition returns the partition of the selected position.
func (s *groupsScreen) Partition() int {
	if p := s.selected(); p != nil {
		return s.w.IndexOf(p.partition())
	}
	return s.index
}

func (s *groupsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch p := s.selected(); {
	case in == "verdict" && s.found != nil:
		var lines []string
		for _, line := range s.found.headlines {
			lines = append(lines, line.Word+": "+line.Text+".", "")
		}
		ctl.Show("Verdict on the groups", lines)
		return nil
	case in != ui.Open || p == nil:
		return s.Split.Handle(in, ctl)
	case s.Partition() < 0:
		ctl.Warn("%s is not among the inputs", p.partition())
		return nil
	default:
		return s.w.OpenLeader(s.Partition(), p.Offset, ctl)
	}
}

func (s *groupsScreen) View(w, h int, st *ui.Theme) string {
	if s.found == nil {
		return st.Loading(s.err, "Checking the groups", w)
	}
	level := narrate.LevelNone
	if len(s.found.list) > 0 {
		level = s.found.list[0].level()
	}
	var head []string
	for i, line := range s.found.headlines {
		head = append(head, st.Headline(level.When(i == 0 && level.Fault()), line.Word+": "+line.Text+".", w, max(h/3-len(head), 1))...)
	}
	head = append(head[:min(len(head), h/2)], st.UnreadPaths(s.found.errors, w)...)
	if len(s.found.list) == 0 {
		return ui.Stack(head)
	}
	return s.ViewSplit(head, s.details, w, h, st)
}

func (s *groupsScreen) details(row int) (d narrate.Lines) {
	p := &s.found.list[row]
	d.At(p.level().When(p.level().Fault()), p.partition(), strings.Join(narrate.PositionNotes(&p.GroupPosition, s.found.allAbsent), ", "))
	for _, sentence := range narrate.ExplainPosition(p.group, &p.GroupPosition) {
		d.Add("", sentence)
	}
	if g := p.group.State; g != nil && g.State != "" {
		d.Add("group", p.Group+" is "+g.State+", with "+words.Count(len(g.Members), "member", "members"))
	}
	d.Add("committed", ui.Clock(p.CommitMs))
	if p.Meeting.Affected() {
		d.Add("next", s.w.Command("groups", "--group", p.Group))
	}
	return d
}

func positionRows(found *groupPositions) *ui.Rows {
	list := found.list
	level := func(i int) narrate.Level { return list[i].level() }
	return &ui.Rows{Count: len(list), Severity: level, Columns: []ui.Column{
		ui.TextColumn("group", 24, func(i int) string { return list[i].Group }),
		ui.TextColumn("partition", 24, func(i int) string { return list[i].partition() }),
		ui.OptionalColumn("offset", ui.Itoa, "?", func(i int) int64 { return list[i].Offset }),
		ui.OptionalColumn("log end", ui.Itoa, "?", func(i int) int64 { return list[i].Meeting.LogEnd }),
		ui.OptionalColumn("lag", ui.Itoa, "-", func(i int) int64 { return list[i].Meeting.Lag }),
		ui.TextColumn("what", 80, func(i int) string {
			return strings.Join(narrate.PositionNotes(&list[i].GroupPosition, found.allAbsent), ", ")
		}).Coloured(level).Growing(),
	}}
}
