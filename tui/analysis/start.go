package analysis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/logdir"
	"kafsck/tui/files"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// startScreen lists what the next start of every broker would do. Each broker has a row, followed by one for each
// partition directory. The actions on the selected row appear below the list. None of them is performed.
type startScreen struct {
	*ui.List
	w      *state.Session
	only   string // the one partition to list, or ""
	starts *predictedStarts
	list   []startRow
}

// predictedStarts are the starts of all brokers with their verdict.
type predictedStarts struct {
	*model.Starts
	tally   verdict.StartTally
	effects map[*broker.StartedPartition]verdict.StartEffects
	unread  []logdir.PathError
	// analysed holds only the partitions that the user asked about, because all partitions would not fit in memory.
	analysed map[*broker.StartedPartition]*model.Partition
}

// analyseStarts compares the replicas of one partition, or of all if only is empty: whether a start
// is safe depends on what the other replicas hold.
func analyseStarts(ctx context.Context, inc *incident.Incident, starts *model.Starts, only string) *predictedStarts {
	out := &predictedStarts{Starts: starts, effects: map[*broker.StartedPartition]verdict.StartEffects{}, analysed: map[*broker.StartedPartition]*model.Partition{}}
	for _, b := range starts.Brokers {
		out.tally.AddNode(b)
		out.unread = append(out.unread, b.Errors...)
	}
	for p := range inc.With(func(o *incident.Options) {
		o.Starts, o.Compare, o.Progress = starts, true, nil
		if only != "" {
			o.Match = func(topic string, n int32) bool { return fmt.Sprintf("%s-%d", topic, n) == only }
		}
	}).Partitions(ctx) {
		out.tally.Add(p)
		out.unread = append(out.unread, p.Errors...)
		for _, ps := range p.Starts {
			if out.effects[ps.StartedPartition] = verdict.DirectoryEffects(ps); only != "" {
				out.analysed[ps.StartedPartition] = p
			}
		}
	}
	return out
}

// NewStarts predicts the next start of every broker, for one partition or for all.
func NewStarts(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &startScreen{w: w, only: w.NameOf(r.Partition), List: ui.NewList(2)}
}

// Partition returns the index of the screen's partition. If the screen shows all partitions, it returns the selected
// one, or else the first.
func (s *startScreen) Partition() int {
	if r := s.Row(); s.only == "" && r >= 0 {
		if x := s.list[r]; x.part != nil {
			return max(s.w.IndexOf(x.part.Partition.Name()), 0)
		}
	}
	return max(s.w.IndexOf(s.only), 0)
}

// Name returns the one partition that the screen is about, or "".
func (s *startScreen) Name() string { return s.only }

func (s *startScreen) Title() string { return "next start" + s.w.ReleaseCrumb() }

func (s *startScreen) Command() string {
	return s.w.PartitionCommand(s.only, "predict", s.w.ReleaseFlag("start", "--all")...)
}

func (s *startScreen) Predicts() {}

func (s *startScreen) Bindings() []ui.Binding {
	open := ui.Enter("segments", "segments of this directory")
	open.Keys = append(open.Keys, "c")
	return []ui.Binding{open}
}

func (s *startScreen) Start() ui.Task {
	s.Wait("Predicting what each broker does at its next start")
	release, given := s.w.Release()
	inc, total := s.w.Source.Incident, s.w.Source.Bytes
	return ui.Then(func(ctx context.Context) (*predictedStarts, error) {
		opt := broker.StartOptions{Version: release, NowMs: time.Now().UnixMilli(), Progress: ui.Progress(ctx, "predicting starts", total, true)}
		takeDate := func(o *incident.Options) { opt.NowMs = cmp.Or(o.RetentionAtMs, opt.NowMs) } // as in the verdict
		starts, err := inc.With(takeDate).Start(ctx, predict.StartOptions{StartOptions: opt, VersionGiven: given})
		if err != nil {
			return nil, err
		}
		return analyseStarts(ctx, inc, starts, s.only), nil
	}, s.show)
}

func (s *startScreen) show(starts *predictedStarts) ui.Task {
	s.starts, s.list = starts, startRowsOf(starts, s.only)
	c := ui.Content{Rows: startRows(s.w, s.list), Open: s.openRow}
	c.Details = func(row int) narrate.Lines { return s.list[row].details(starts.analysed[s.list[row].part]) }
	level, headline := s.verdict()
	c.Headlines.At(level, "", headline)
	task := s.Show(c)
	if s.only != "" {
		s.SelectRow(slices.IndexFunc(s.list, func(x startRow) bool { return x.part != nil }))
	}
	return task
}

// openRow adds the losses from the start to a directory's details. If the details already show them, it opens the
// segments.
func (s *startScreen) openRow(row int, ctl ui.Control) {
	x, starts := s.list[row], s.starts.Starts
	if x.part == nil {
		ctl.Notify("this row is a broker; select one of the partitions below it")
		return
	}
	switch p, index := s.starts.analysed[x.part], s.w.IndexOfDir(x.part.Partition); {
	case p != nil:
		files.OpenCopy(s.w, p, state.CopyIn(p, x.part.Partition), ctl)
	case index >= 0:
		ctl.Run(ui.Then(s.w.Analyse(index, func(o *incident.Options) { o.Starts, o.Compare = starts, true }), func(p *model.Partition) ui.Task {
			s.starts.analysed[x.part] = p
			return nil
		}))
	}
}

// verdict summarises all starts in a sentence or two.
func (s *startScreen) verdict() (narrate.Level, string) {
	tally := &s.starts.tally
	var sentences []string
	for _, e := range (tally.Effects &^ verdict.StartUnread).Each() {
		sentences = append(sentences, e.Word()+": "+narrate.Brokers(tally.Brokers[e])+": "+e.Meaning()+".")
	}
	effects := tally.Effects
	if unread := s.starts.unread; len(unread) > 0 || effects&verdict.StartUnread != 0 {
		effects |= verdict.StartUnread
		sentences = append(sentences, "NOT READ: "+verdict.StartUnread.Meaning()+".")
		if len(unread) > 0 {
			sentences = append(sentences, unread[0].Error()+".")
		}
	}
	l, text := startLevel(effects), cmp.Or(strings.Join(sentences, " "), "OK: every broker starts, and no needed record is deleted or truncated.")
	for _, condition := range []string{narrate.StartCondition(s.starts.Brokers), narrate.DirsCondition(s.starts.Brokers)} {
		if condition != "" {
			l, text = max(l, narrate.LevelWarning), text+" ONLY IF "+condition
		}
	}
	release := broker.Latest
	if len(s.starts.Brokers) > 0 {
		release = s.starts.Brokers[0].Version
	}
	return l, text + fmt.Sprintf(" Predicted for Kafka %s.", release)
}
