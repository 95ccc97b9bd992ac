package tui

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair"
)

// epochFile shows leader-epoch-checkpoint three times: as it was written, as Kafka holds
// it after loading it, and as kafsck would write it anew. What differs is marked.
type epochFile struct {
	*table
	w          *session
	p          *incident.Partition
	c          *incident.Copy
	part       *logdir.Partition
	index      int // of world.refs
	comparison *epochComparison
	unread     error
}

func newEpochFile(w *session, p *incident.Partition, c *incident.Copy, part *logdir.Partition) *epochFile {
	return &epochFile{w: w, p: p, c: c, part: part, index: w.indexOf(part.Name()), table: newTable(epochRows(nil), 1)}
}

// epochComparison is what was found out about the file.
type epochComparison struct {
	rows   []epochRow
	absent bool
	bad    string // why Kafka refuses the file
	plan   *repair.EpochPlan
	why    string // why there is no plan
	lines  []string
}

// epochRow is one leader epoch.
type epochRow struct {
	epoch                        int32
	written, loaded, regenerated epochStart
	batches, source, why         string
	level                        level
}

// epochStart is the start offset that one version of the file gives an epoch, if it lists it.
type epochStart struct {
	offset int64
	listed bool
}

func epochRows(list []epochRow) *rows {
	start := func(name string, get func(i int) epochStart) column {
		return numberColumn(name, itoa, func(i int) int64 { return get(i).offset }).
			unless(func(i int) bool { return !get(i).listed }, "-").
			coloured(func(i int) level { return list[i].level.when(get(i) != list[i].written) })
	}
	offsets := textColumn("batches", 44, func(i int) string { return list[i].batches })
	offsets.right = true
	return &rows{count: len(list), severity: func(i int) level { return list[i].level }, columns: []column{
		numberColumn("epoch", itoa, func(i int) int32 { return list[i].epoch }),
		offsets,
		start("written", func(i int) epochStart { return list[i].written }),
		start("loaded", func(i int) epochStart { return list[i].loaded }),
		start("regenerated", func(i int) epochStart { return list[i].regenerated }),
		textColumn("source", 20, func(i int) string { return list[i].source }),
		textColumn("what", 100, func(i int) string { return list[i].why }).growing(),
	}}
}

func (s *epochFile) title() string { return "leader-epoch-checkpoint" }

func (s *epochFile) command() string {
	return visible.Command("kafsck", "epochs", s.w.typed(s.part.Dir))
}

func (s *epochFile) bindings() []binding {
	return []binding{
		{keys: []string{"b"}, intent: "bytes", help: "bytes of the file", hint: "bytes"},
		{keys: []string{"P"}, intent: "plan", help: "the file that kafsck would write", hint: "what kafsck would write"},
	}
}

func (s *epochFile) start() task {
	if s.p == nil || s.c == nil {
		if s.index < 0 {
			return func(context.Context) any {
				return fmt.Errorf("this partition is not judged: its epochs are not known")
			}
		}
		return s.w.analyse(s.index, nil)
	}
	return compareEpochs(s.p, s.c)
}

// compareEpochs is work that compares the file with the batches and plans it anew.
func compareEpochs(p *incident.Partition, c *incident.Copy) task {
	return func(ctx context.Context) any {
		progress(ctx, "comparing epochs", 0, false)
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
			return fmt.Errorf("%s: files that were set aside have no leader-epoch-checkpoint of their own", c.Dir)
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
			out.why = "no broker uses the file of this directory"
		}
		out.buildRows(e)
		return out
	}
}

// buildRows makes the rows.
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
		} else { // twice: on a row of its own
			t.rows = append(t.rows, epochRow{epoch: w.Epoch, written: epochStart{w.StartOffset, true}, level: levelWarning, why: "a second line for this epoch"})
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
			t.lines = append(t.lines, "not known: "+u)
		}
		t.lines = append(t.lines, t.plan.Notes...)
	}
	for i := range t.rows {
		x := &t.rows[i]
		if x.level != levelNone {
			continue
		}
		x.level = levelOK
		if x.loaded != x.written || t.plan != nil && x.regenerated != x.written {
			x.level = levelWarning
		}
	}
	for _, d := range e.Differences {
		l := levelWarning
		if d.Legitimate {
			l = levelNote
		}
		if d.Epoch < 0 {
			t.lines = append(t.lines, d.Reason)
			continue
		}
		x := at(d.Epoch)
		if x.why == "" || !d.Legitimate {
			x.why = d.Reason
		}
		if d.Legitimate && x.level <= levelWarning || x.level < l {
			x.level = l
		}
	}
	slices.SortStableFunc(t.rows, func(a, b epochRow) int {
		return int(a.epoch) - int(b.epoch)
	})
}

func (s *epochFile) deliver(v any, ctl control) task {
	switch v := v.(type) {
	case *incident.Partition:
		s.w.cache(s.index, v)
		for _, c := range v.Copies {
			if c.Log != nil && c.Log.Partition == s.part {
				s.p, s.c = v, c
				return compareEpochs(v, c)
			}
		}
		ctl.warn("%s is not a copy of %s any more", s.part.Dir, v.Name)
	case error:
		s.unread = v
	case *epochComparison:
		s.comparison, s.unread = v, nil
		return s.setRows(epochRows(v.rows))
	}
	return nil
}

func (s *epochFile) handle(in intent, ctl control) task {
	switch in {
	case "bytes":
		if s.part.EpochsFile == nil {
			ctl.notify("there is no such file in this directory")
			return nil
		}
		ctl.push(newTextFile(s.w, s.part.EpochsFile))
		return nil
	case "plan":
		if s.comparison == nil || s.comparison.plan == nil {
			ctl.notify("there is no plan for this file")
			return nil
		}
		lines := strings.Split(strings.TrimSuffix(string(s.comparison.plan.Text()), "\n"), "\n")
		lines = append(lines, "", "Nothing is written from here. The command that writes it elsewhere:", visible.Command("kafsck", "repair", "epochs", s.w.typed(s.c.Dir), "--out", "DIR"))
		if s.part.LogDir.Archived() {
			lines = append(lines, "Unpack the archive first, and give the unpacked directory instead.")
		}
		ctl.show("leader-epoch-checkpoint as regenerated", lines)
		return nil
	case open:
		r := s.row()
		if r < 0 || s.c == nil {
			return nil
		}
		x := s.comparison.rows[r]
		for _, g := range lineageOf(logOf(s.p, s.c)) {
			if g.Epoch == x.epoch {
				ctl.push(openOffset(s.w, s.p, s.c, g.From))
				return nil
			}
		}
		ctl.notify("no batch of this copy has leader epoch %d", x.epoch)
		return nil
	}
	return s.table.handle(in, ctl)
}

func (s *epochFile) view(w, h int, st *theme) string {
	if s.comparison == nil {
		return st.loading(s.unread, "comparing the file with the batches", w)
	}
	t := s.comparison
	text := func(l level, raw string) []string { return st.flagged(l, raw, w) }
	lines := []string{st.dim.Render(cut(visible.Escape(s.c.Dir+"/leader-epoch-checkpoint  start offset of each epoch: as written, as Kafka loads it, as regenerated"), w))}
	lines = append(lines, st.unread(s.unread, w)...)
	switch {
	case t.absent:
		lines = append(lines, text(levelWarning, "There is no such file.")...)
	case t.bad != "":
		lines = append(lines, text(levelDamage, "Kafka refuses the file: "+t.bad)...)
	case t.plan != nil && !t.plan.Changed:
		lines = append(lines, text(levelOK, "The file says what the batches say: nothing would change.")...)
	case t.plan != nil:
		lines = append(lines, text(levelWarning, "Regenerated, Kafka would hold other epochs than with the file as it is.")...)
	}
	if t.why != "" {
		lines = append(lines, text(levelNote, "not regenerated: "+t.why)...)
	}
	var below []string
	if r := s.row(); r >= 0 {
		if x := s.comparison.rows[r]; x.why != "" {
			below = append(below, text(x.level, fmt.Sprintf("epoch %d: %s", x.epoch, x.why))...)
		}
	}
	for _, l := range t.lines {
		below = append(below, text(levelNote, l)...)
	}
	room := h - len(lines)
	if most := room - 3; len(below) > most {
		below = below[:max(most, 0)]
		if n := len(below); n > 0 {
			below[n-1] = st.dim.Render("… R, or a larger window, shows more")
		}
	}
	table := s.viewTable(w, min(room-len(below), s.len()+1), st)
	lines = append(lines, table)
	return stack(lines, below...)
}

func (s *epochFile) hints() []keyHint { return []keyHint{{"enter", "batch"}} }
