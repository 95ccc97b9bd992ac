package files

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/tui/internal/batches"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// epochFile is the screen for leader-epoch-checkpoint. It shows three versions side by side: as the
// file is written, as Kafka loads it, and as kafsck would regenerate it.
type epochFile struct {
	*ui.Table
	w          *state.Session
	p          *incident.Partition
	c          *incident.Copy
	part       *logdir.Partition
	index      int // the partition's index in Session.Refs
	comparison *epochComparison
	unread     error
}

func newEpochFile(w *state.Session, p *incident.Partition, c *incident.Copy, part *logdir.Partition) *epochFile {
	return &epochFile{w: w, p: p, c: c, part: part, index: w.IndexOf(part.Name()), Table: ui.NewTable(epochRows(nil), 1)}
}

// epochComparison is the result of comparing the file with the batches.
type epochComparison struct {
	rows   []epochRow
	absent bool
	bad    string // the reason why Kafka rejects the file; empty if it is valid
	plan   *repair.EpochPlan
	why    string // the reason why the file cannot be regenerated; empty if it can
	lines  []string
}

// epochRow is one leader epoch.
type epochRow struct {
	epoch                        int32
	written, loaded, regenerated epochStart
	batches, source, why         string
	level                        narrate.Level
}

// epochStart is the start offset of an epoch in one version of the file. listed is false if that
// version lacks the epoch.
type epochStart struct {
	offset int64
	listed bool
}

func epochRows(list []epochRow) *ui.Rows {
	start := func(name string, get func(i int) epochStart) ui.Column {
		return ui.NumberColumn(name, ui.Itoa, func(i int) int64 { return get(i).offset }).
			Unless(func(i int) bool { return !get(i).listed }, "-").
			Coloured(func(i int) narrate.Level { return list[i].level.When(get(i) != list[i].written) })
	}
	offsets := ui.TextColumn("batches", 44, func(i int) string { return list[i].batches })
	offsets.Right = true
	return &ui.Rows{Count: len(list), Severity: func(i int) narrate.Level { return list[i].level }, Columns: []ui.Column{
		ui.NumberColumn("epoch", ui.Itoa, func(i int) int32 { return list[i].epoch }),
		offsets,
		start("written", func(i int) epochStart { return list[i].written }),
		start("loaded", func(i int) epochStart { return list[i].loaded }),
		start("regenerated", func(i int) epochStart { return list[i].regenerated }),
		ui.TextColumn("source", 20, func(i int) string { return list[i].source }),
		ui.TextColumn("what", 100, func(i int) string { return list[i].why }).Growing(),
	}}
}

func (s *epochFile) Title() string { return "leader-epoch-checkpoint" }

func (s *epochFile) Command() string {
	return visible.Command("kafsck", "epochs", s.w.Typed(s.part.Dir))
}

func (s *epochFile) Bindings() []ui.Binding {
	return []ui.Binding{
		{Keys: []string{"b"}, Intent: "bytes", Help: "bytes of the file", Hint: "bytes"},
		{Keys: []string{"P"}, Intent: "plan", Help: "what kafsck would write", Hint: "what kafsck would write"},
	}
}

func (s *epochFile) Start() ui.Task {
	if s.p == nil || s.c == nil {
		if s.index < 0 {
			return func(context.Context) any {
				return fmt.Errorf("the leader epochs are unknown because this partition was not analysed")
			}
		}
		return s.w.Analyse(s.index, nil)
	}
	return compareEpochs(s.p, s.c)
}

// compareEpochs returns a task that compares the file with the batches and plans its regeneration.
func compareEpochs(p *incident.Partition, c *incident.Copy) ui.Task {
	return func(ctx context.Context) any {
		ui.Progress(ctx, "comparing epochs", 0, false)
		if c.Err != nil {
			return c.Err
		}
		all := p.Epochs()
		i := slices.IndexFunc(all.Copies, func(e incident.CopyEpochs) bool { return e.Copy == c })
		if i < 0 {
			for _, e := range all.Errors {
				if e.Path == c.Dir {
					return e
				}
			}
			return fmt.Errorf("%s: the broker no longer uses these segments, so no leader-epoch-checkpoint describes them", c.Dir)
		}
		out := &epochComparison{absent: c.Log.Partition.EpochsFile == nil}
		e := &all.Copies[i]
		if e.Malformed != nil {
			out.bad = e.Malformed.String()
		}
		if repair.Regenerates(c) {
			plan, err := repair.PlanEpochs(ctx, p, c, repair.EpochOptions{})
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				out.why = err.Error()
			} else {
				out.plan = plan
			}
		} else {
			out.why = "no broker loads this directory"
		}
		out.buildRows(e)
		return out
	}
}

// buildRows creates one row for each epoch that occurs in the batches, the file or the plan.
func (t *epochComparison) buildRows(e *incident.CopyEpochs) {
	at := func(n int32) *epochRow {
		for i := range t.rows {
			if t.rows[i].epoch == n {
				return &t.rows[i]
			}
		}
		t.rows = append(t.rows, epochRow{epoch: n})
		return &t.rows[len(t.rows)-1]
	}
	for _, r := range e.Ranges {
		if x := at(r.Epoch); r.InBatches {
			if x.batches != "" {
				x.batches += ", "
			}
			x.batches += words.Span(r.From, r.To)
		}
	}
	for _, w := range e.Written {
		if x := at(w.Epoch); !x.written.listed {
			x.written = epochStart{w.StartOffset, true}
		} else { // A duplicate entry gets a row of its own.
			t.rows = append(t.rows, epochRow{epoch: w.Epoch, written: epochStart{w.StartOffset, true}, level: narrate.LevelWarning, why: "the file lists this epoch twice"})
		}
	}
	for _, l := range e.Loaded {
		at(l.Epoch).loaded = epochStart{l.StartOffset, true}
	}
	if t.plan != nil {
		for _, n := range t.plan.Entries {
			x := at(n.Epoch)
			x.regenerated = epochStart{n.StartOffset, true}
			x.source = string(n.Source)
			if n.Broker != nil {
				x.source += " " + n.Broker.Name
			}
		}
		for _, c := range t.plan.Changes() {
			if c.Op != ' ' && c.Why != "" {
				x := at(c.Epoch)
				x.why = c.Why
			}
		}
		for _, u := range t.plan.Unknown {
			t.lines = append(t.lines, "unknown: "+u)
		}
		t.lines = append(t.lines, t.plan.Notes...)
	}
	for i := range t.rows {
		x := &t.rows[i]
		if x.level != narrate.LevelNone {
			continue
		}
		x.level = narrate.LevelOK
		if x.loaded != x.written || t.plan != nil && x.regenerated != x.written {
			x.level = narrate.LevelWarning
		}
	}
	for _, d := range e.Differences {
		l := narrate.LevelWarning
		if d.Legitimate {
			l = narrate.LevelNote
		}
		if d.Epoch < 0 {
			t.lines = append(t.lines, d.Reason)
			continue
		}
		x := at(d.Epoch)
		if x.why == "" || !d.Legitimate {
			x.why = d.Reason
		}
		if d.Legitimate && x.level <= narrate.LevelWarning || x.level < l {
			x.level = l
		}
	}
	slices.SortStableFunc(t.rows, func(a, b epochRow) int {
		return int(a.epoch) - int(b.epoch)
	})
}

func (s *epochFile) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *incident.Partition:
		s.w.Cache(s.index, v)
		for _, c := range v.Copies {
			if c.Log != nil && c.Log.Partition == s.part {
				s.p, s.c = v, c
				return compareEpochs(v, c)
			}
		}
		ctl.Warn("%s is no longer among the replicas of %s", s.part.Dir, v.Name)
	case error:
		s.unread = v
	case *epochComparison:
		s.comparison, s.unread = v, nil
		return s.SetRows(epochRows(v.rows))
	}
	return nil
}

func (s *epochFile) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch in {
	case "bytes":
		if s.part.EpochsFile == nil {
			ctl.Notify("this directory has no leader-epoch-checkpoint")
			return nil
		}
		ctl.Push(NewTextFile(s.w, s.part.EpochsFile))
		return nil
	case "plan":
		if s.comparison == nil || s.comparison.plan == nil {
			ctl.Notify("kafsck cannot regenerate this file")
			return nil
		}
		lines := strings.Split(strings.TrimSuffix(string(s.comparison.plan.Text()), "\n"), "\n")
		lines = append(lines, "", "The browser does not write this file. To write it to another directory, run:", visible.Command("kafsck", "repair", "epochs", s.w.Typed(s.c.Dir), "--out", "DIR"))
		if s.part.LogDir.Archived() {
			lines = append(lines, "Unpack the archive first, and pass the unpacked directory instead.")
		}
		ctl.Show("leader-epoch-checkpoint as regenerated", lines)
		return nil
	case ui.Open:
		r := s.Row()
		if r < 0 || s.c == nil {
			return nil
		}
		x := s.comparison.rows[r]
		for _, g := range batches.LineageOf(batches.LogOf(s.p, s.c)) {
			if g.Epoch == x.epoch {
				ctl.Push(OpenOffset(s.w, s.p, s.c, g.From))
				return nil
			}
		}
		ctl.Notify("no batch of this replica has leader epoch %d", x.epoch)
		return nil
	}
	return s.Table.Handle(in, ctl)
}

func (s *epochFile) View(w, h int, st *ui.Theme) string {
	if s.comparison == nil {
		return st.Loading(s.unread, "comparing the file with the batches", w)
	}
	t := s.comparison
	text := func(l narrate.Level, raw string) []string { return st.Flagged(l, raw, w) }
	lines := []string{st.Dim.Render(ui.Cut(visible.Escape(s.c.Dir+"/leader-epoch-checkpoint  start offset of each epoch: as written, as Kafka loads it, as regenerated"), w))}
	lines = append(lines, st.Unread(s.unread, w)...)
	switch {
	case t.absent:
		lines = append(lines, text(narrate.LevelWarning, "This directory has no leader-epoch-checkpoint.")...)
	case t.bad != "":
		lines = append(lines, text(narrate.LevelDamage, "Kafka refuses the file: "+t.bad)...)
	case t.plan != nil && !t.plan.Changed:
		lines = append(lines, text(narrate.LevelOK, "The file matches the batches: nothing would change.")...)
	case t.plan != nil:
		lines = append(lines, text(narrate.LevelWarning, "Regenerating the file would change the epochs that Kafka loads.")...)
	}
	if t.why != "" {
		lines = append(lines, text(narrate.LevelNote, "not regenerated: "+t.why)...)
	}
	var below []string
	if r := s.Row(); r >= 0 {
		if x := s.comparison.rows[r]; x.why != "" {
			below = append(below, text(x.level, fmt.Sprintf("epoch %d: %s", x.epoch, x.why))...)
		}
	}
	for _, l := range t.lines {
		below = append(below, text(narrate.LevelNote, l)...)
	}
	room := h - len(lines)
	if most := room - 3; len(below) > most {
		below = below[:max(most, 0)]
		if n := len(below); n > 0 {
			below[n-1] = st.Dim.Render("… enlarge the window to see more")
		}
	}
	table := s.ViewTable(w, min(room-len(below), s.Len()+1), st)
	lines = append(lines, table)
	return ui.Stack(lines, below...)
}

func (s *epochFile) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "batch"}} }
