package analysis

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/incident/topics"
	"kafsck/internal/words"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// groupsScreen lists the positions of consumer groups, those in trouble first.
type groupsScreen struct {
	*ui.List
	w     *state.Session
	index int // the partition whose positions are listed, or -1 for all
	list  []groupPosition
}

type groupPosition struct {
	topics.GroupPosition
	group *topics.GroupView
	notes string
}

// NewGroups lists the positions of all groups, in one partition or in all.
func NewGroups(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &groupsScreen{w: w, index: r.Partition, List: ui.NewList(1)}
}

func (s *groupsScreen) Title() string   { return "groups" + words.Prefixed(" in ", s.w.NameOf(s.index)) }
func (s *groupsScreen) Command() string { return s.w.PartitionCommand(s.w.NameOf(s.index), "groups") }
func (s *groupsScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Enter("records", "the records at this position"),
		ui.Key("V", "summary", "the full verdict on the groups", func(ctl ui.Control) { ctl.Show("Verdict on the groups", ui.Paragraphs(s.Content.Headlines)) }),
	}
}

func (s *groupsScreen) Start() ui.Task {
	s.Wait("Checking the groups")
	source, filter := s.w.Source, topics.GroupFilter{OffsetsPartition: -1}
	if filter.Partition = source.Selects; s.index >= 0 {
		ref := s.w.Refs[s.index]
		filter.Partition = func(topic string, number int32) bool { return topic == ref.Topic && number == ref.Number }
	}
	var list []groupPosition
	read := func(ctx context.Context) (c ui.Content, _ error) {
		progress := ui.Progress(ctx, "checking the groups", 0, true)
		// The groups' commits count even if --topic leaves __consumer_offsets out.
		inc := source.Incident.With(func(o *incident.Options) { o.Progress, o.Match, o.Transactions = progress, nil, true })
		groups := inc.QueryGroups(ctx, topics.GroupQuery{Follows: func(string) bool { return true }})
		result := narrate.GroupResult{Groups: groups, Views: groups.Views(filter), DeletedMs: inc.PositionsDeletedMs(), Coverage: verdict.CoverageOf(source.Incident)}
		c.Unread = slices.Concat(groups.Errors, groups.Shares.Errors)
		for p := range inc.MeetGroups(ctx, result.Views) {
			c.Unread = append(c.Unread, p.Errors...)
			if gap, ok := incident.CommitGapIn(p); ok {
				result.Gaps = append(result.Gaps, gap)
			}
		}
		result.Unread = len(c.Unread) > 0
		list = positionsOf(&result)
		for _, h := range result.Headlines() {
			c.Headlines.Add("", h.Word+": "+h.Text+".")
		}
		if len(list) > 0 && len(c.Headlines) > 0 {
			c.Headlines[0].Level = list[0].level().When(list[0].level().Fault())
		}
		c.Rows, c.Details, c.Open = positionRows(list), s.details, s.openRecords
		return c, nil
	}
	return ui.Then(read, func(c ui.Content) ui.Task {
		s.list = list
		return s.Show(c)
	})
}

// positionsOf lists the positions that still exist, the worst first.
func positionsOf(result *narrate.GroupResult) (list []groupPosition) {
	allAbsent := result.AllAbsent()
	for _, group := range result.Views {
		for p := range group.Positions() {
			if !p.Deleted {
				list = append(list, groupPosition{p, group, strings.Join(narrate.PositionNotes(&p, allAbsent), ", ")})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b groupPosition) int { return cmp.Compare(b.level(), a.level()) })
	return list
}

func (p *groupPosition) level() narrate.Level {
	switch m := &p.Meeting; {
	case m.Harmful():
		return narrate.LevelLoss
	case m.Affected(), p.Movements.Has(topics.Jumped), p.Movements.Has(topics.MayHaveJumped):
		return narrate.LevelWarning
	case m.Kind == topics.InLog:
		return narrate.LevelOK
	}
	return narrate.LevelNote
}

func (p *groupPosition) partition() string { return p.Topic + "-" + ui.Itoa(p.Partition) }

// Partition returns the partition of the selected position.
func (s *groupsScreen) Partition() int {
	if row := s.Row(); row >= 0 {
		return s.w.IndexOf(s.list[row].partition())
	}
	return s.index
}

func (s *groupsScreen) openRecords(row int, ctl ui.Control) {
	if index := s.Partition(); index >= 0 {
		s.w.OpenLeader(index, s.list[row].Offset, ctl)
	} else {
		ctl.Warn("%s is not among the inputs", s.list[row].partition())
	}
}

func (s *groupsScreen) details(row int) (d narrate.Lines) {
	p := &s.list[row]
	d.At(p.level().When(p.level().Fault()), p.partition(), p.notes)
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

func positionRows(list []groupPosition) *ui.Rows {
	level := func(i int) narrate.Level { return list[i].level() }
	return &ui.Rows{Count: len(list), Severity: level, Columns: []ui.Column{
		ui.TextColumn("group", 24, func(i int) string { return list[i].Group }),
		ui.TextColumn("partition", 24, func(i int) string { return list[i].partition() }),
		ui.OptionalColumn("offset", ui.Itoa, "?", func(i int) int64 { return list[i].Offset }),
		ui.OptionalColumn("log end", ui.Itoa, "?", func(i int) int64 { return list[i].Meeting.LogEnd }),
		ui.OptionalColumn("lag", ui.Itoa, "-", func(i int) int64 { return list[i].Meeting.Lag }),
		ui.TextColumn("what", 80, func(i int) string { return list[i].notes }).Coloured(level).Growing(),
	}}
}
