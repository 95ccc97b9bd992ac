package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/epochfile"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// epochFile is the screen for leader-epoch-checkpoint. It shows three versions side by side: as the
// file is written, as Kafka loads it, and as kafsck would regenerate it.
type epochFile struct {
	*ui.List
	directory
	plan *epochfile.EpochPlan // nil if the file cannot be regenerated
}

func newEpochFile(d directory) ui.Screen { return &epochFile{List: ui.NewList(1), directory: d} }

// epochComparison is the result of comparing the file with the batches.
type epochComparison struct {
	rows []epochRow
	plan *epochfile.EpochPlan
	// notes appear above the table. remarks belong to no single epoch, so they follow the details of every epoch.
	notes, remarks narrate.Lines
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
		return ui.IntColumn(name, func(i int) int64 { return get(i).offset }).
			Unless(func(i int) bool { return !get(i).listed }, "-").
			Coloured(func(i int) narrate.Level { return list[i].level.When(get(i) != list[i].written) })
	}
	offsets := ui.TextColumn("batches", 44, func(i int) string { return list[i].batches })
	offsets.Right = true
	return &ui.Rows{Count: len(list), Severity: func(i int) narrate.Level { return list[i].level }, Columns: []ui.Column{
		ui.IntColumn("epoch", func(i int) int32 { return list[i].epoch }),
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
		ui.Enter("batch", "the first batch of this epoch"),
		ui.Key("b", "bytes", "bytes of the file", func(ctl ui.Control) {
			if s.part.EpochsFile == nil {
				ctl.Notify("this directory has no leader-epoch-checkpoint")
			} else {
				ctl.Push(NewTextFile(s.w, s.part.EpochsFile))
			}
		}),
		ui.Key("P", "", "what kafsck would write", s.showPlan),
	}
}

func (s *epochFile) showPlan(ctl ui.Control) {
	if s.plan == nil {
		ctl.Notify("kafsck cannot regenerate this file")
		return
	}
	lines := append(strings.Split(string(s.plan.Text()), "\n"), "The browser does not write this file. To write it to another directory, run:",
		visible.Command("kafsck", "repair", "epochs", s.w.Typed(s.c.Dir), "--out", "DIR"))
	if s.part.LogDir.Archived() {
		lines = append(lines, "Unpack the archive first, and pass the unpacked directory instead.")
	}
	ctl.Show("leader-epoch-checkpoint as regenerated", lines)
}

func (s *epochFile) Start() ui.Task {
	s.Wait("Comparing the file with the batches")
	p, c, part := s.p, s.c, s.part
	analyse := func(context.Context) (*model.Partition, error) {
		return nil, errors.New("the leader epochs are unknown because this partition was not analysed")
	}
	if index := s.w.IndexOfDir(part); index >= 0 {
		analyse = s.w.Analyse(index, nil)
	}
	return ui.Then(func(ctx context.Context) (_ *epochComparison, err error) {
		if c == nil {
			if p, err = analyse(ctx); err != nil {
				return nil, err
			}
			if c = state.CopyIn(p, part); c == nil {
				return nil, fmt.Errorf("%s is no longer among the replicas of %s", part.Dir, p.Name)
			}
		}
		return compareEpochs(ctx, p, c)
	}, func(t *epochComparison) ui.Task {
		s.p, s.c, s.plan = p, c, t.plan
		return s.Show(ui.Content{
			Caption: c.Dir + "/leader-epoch-checkpoint  start offset of each epoch: as written, as Kafka loads it, as regenerated",
			Notes:   t.notes, Rows: epochRows(t.rows), Details: t.details,
			Open: func(row int, ctl ui.Control) { s.openEpoch(t.rows[row].epoch, ctl) },
		})
	})
}

func (s *epochFile) openEpoch(n int32, ctl ui.Control) {
	l := batches.LogOf(s.p, s.c)
	if i := slices.IndexFunc(s.c.Log.Lineage, func(r epoch.Range) bool { return r.Epoch == n }); i >= 0 && l != nil {
		ctl.Push(batches.NewBatchAtOffset(s.w, l, s.c.Log.Lineage[i].From))
	} else {
		ctl.Notify("no batch of this replica has leader epoch %d", n)
	}
}

func (t *epochComparison) details(row int) (d narrate.Lines) {
	d.At(t.rows[row].level, "epoch "+ui.Itoa(t.rows[row].epoch), t.rows[row].why)
	return append(d, t.remarks...)
}

// compareEpochs compares the file with the batches and plans its regeneration.
func compareEpochs(ctx context.Context, p *model.Partition, c *model.Copy) (*epochComparison, error) {
	if c.Err != nil {
		return nil, c.Err
	}
	all := p.Epochs()
	i := slices.IndexFunc(all.Copies, func(e model.CopyEpochs) bool { return e.Copy == c })
	if k := slices.IndexFunc(all.Errors, func(e logdir.PathError) bool { return e.Path == c.Dir }); i < 0 && k >= 0 {
		return nil, all.Errors[k]
	} else if i < 0 {
		return nil, fmt.Errorf("%s: the broker no longer uses these segments, so no leader-epoch-checkpoint describes them", c.Dir)
	}
	t, e, why := &epochComparison{}, &all.Copies[i], errors.New("no broker loads this directory")
	if epochfile.Regenerates(c) {
		t.plan, why = repair.PlanEpochs(ctx, p, c, repair.EpochOptions{})
	}
	switch {
	case c.Log.Partition.EpochsFile == nil:
		t.notes.At(narrate.LevelWarning, "", "This directory has no leader-epoch-checkpoint.")
	case e.Malformed != nil:
		t.notes.At(narrate.LevelDamage, "", "Kafka refuses the file: "+e.Malformed.String())
	case why == nil && !t.plan.Changed:
		t.notes.At(narrate.LevelOK, "", "The file matches the batches: nothing would change.")
	case why == nil:
		t.notes.At(narrate.LevelWarning, "", "Regenerating the file would change the epochs that Kafka loads.")
	}
	if why != nil {
		t.plan = nil
		t.notes.At(narrate.LevelNote, "", "not regenerated: "+why.Error())
	}
	t.buildRows(e)
	return t, nil
}

// buildRows creates one row for each epoch that occurs in the batches, the file or the plan.
func (t *epochComparison) buildRows(e *model.CopyEpochs) {
	rowOf := map[int32]int{}
	at := func(n int32) *epochRow {
		if _, exists := rowOf[n]; !exists {
			rowOf[n] = len(t.rows)
			t.rows = append(t.rows, epochRow{epoch: n})
		}
		return &t.rows[rowOf[n]]
	}
	for _, r := range e.Ranges {
		if x := at(r.Epoch); r.InBatches {
			x.batches += words.If(x.batches == "", "", ", ") + words.Span(r.From, r.To)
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
				at(c.Epoch).why = c.Why
			}
		}
		for _, u := range t.plan.Unknown {
			t.remarks.Add("unknown", u)
		}
		for _, note := range t.plan.Notes {
			t.remarks.Add("note", note)
		}
	}
	for i := range t.rows {
		x := &t.rows[i]
		differs := x.loaded != x.written || t.plan != nil && x.regenerated != x.written
		x.level = max(x.level, narrate.LevelOK, narrate.LevelWarning.When(differs))
	}
	for _, d := range e.Differences {
		l := narrate.LevelWarning
		if d.Legitimate {
			l = narrate.LevelNote
		}
		if d.Epoch < 0 {
			t.remarks.Add("note", d.Reason)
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
	lists.SortStableBy(t.rows, func(x epochRow) int32 { return x.epoch })
}
