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
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/logdir"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// startScreen lists what the next start of every broker does: a row for the broker, then
// one for each partition directory; below the actions on the selected one. Nothing is
// performed.
type startScreen struct {
	*ui.Split
	w      *state.Session
	only   string // partition, "" all
	starts *predictedStarts
	list   []startRow
	// analysed holds the partitions that were analysed with the starts, by name and topic id.
	analysed  map[string]*incident.Partition
	analysing string // being analysed
	err       error
	release   broker.Version // of the prediction shown
}

// predictedStarts are the starts of all brokers with their verdict.
type predictedStarts struct {
	*incident.Starts
	tally   verdict.StartTally
	effects map[*broker.StartedPartition]verdict.StartEffects
	unread  []logdir.PathError
}

// analyseStarts compares the replicas of one partition, or of all if only is empty: whether a start
// is safe depends on what the other replicas hold.
func analyseStarts(ctx context.Context, inc *incident.Incident, starts *incident.Starts, only string) *predictedStarts {
	out := &predictedStarts{Starts: starts, effects: map[*broker.StartedPartition]verdict.StartEffects{}}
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
			out.effects[ps.StartedPartition] = verdict.DirectoryEffects(ps)
		}
	}
	return out
}

// NewStarts predicts the next start of every broker, for one partition or for all.
func NewStarts(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &startScreen{w: w, only: w.NameOf(r.Partition), Split: &ui.Split{Table: ui.NewTable(startRows(w, nil), 2)}}
}

// Partition is the index of the partition that the screen is about, of the first one
// where it is about all.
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

func (s *startScreen) Bindings() []ui.Binding {
	return []ui.Binding{{Keys: []string{"c"}, Intent: "segments", Help: "segments of this directory", Hint: "segments"}}
}

func (s *startScreen) Start() ui.Task {
	s.err = nil
	s.starts, s.analysed, s.analysing = nil, map[string]*incident.Partition{}, ""
	s.release = s.w.Kafka
	release, given := s.w.Release()
	inc, total := s.w.Source.Incident, s.w.Source.Bytes
	return func(ctx context.Context) any {
		add := ui.Progress(ctx, "predicting starts", total, true)
		opt := broker.StartOptions{Version: release, NowMs: time.Now().UnixMilli(), Progress: add}
		starts, err := inc.With(func(*incident.Options) {}).Start(ctx, incident.StartOptions{StartOptions: opt, VersionGiven: given})
		if err != nil {
			return err
		}
		judged := analyseStarts(ctx, inc, starts, s.only)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return judged
	}
}

// Refresh predicts again for another release.
func (s *startScreen) Refresh(ctl ui.Control) ui.Task {
	if s.release == s.w.Kafka {
		return nil
	}
	ctl.Restart()
	return s.Start()
}

func (s *startScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *predictedStarts:
		s.starts, s.list = v, startRowsOf(v, s.only)
		ctl.Run(s.SetRows(startRows(s.w, s.list)))
		if s.only != "" {
			s.SelectRow(slices.IndexFunc(s.list, func(x startRow) bool { return x.part != nil }))
			return s.analysePartition(s.only)
		}
	case *incident.Partition:
		s.analysed[v.Name+" "+v.TopicID] = v
		s.analysing = ""
	case error:
		s.analysing, s.err = "", v
	}
	return nil
}

// analysePartition asks what is lost by the starts of a partition.
func (s *startScreen) analysePartition(name string) ui.Task {
	i := s.w.IndexOf(name)
	if i < 0 || s.analysing != "" {
		return nil
	}
	s.analysing = name
	starts := s.starts.Starts
	return s.w.Analyse(i, func(o *incident.Options) { o.Starts, o.Compare = starts, true })
}

func (s *startScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if s.starts == nil {
		return nil
	}
	r := s.Row()
	switch in {
	case ui.Open, "segments":
		if r < 0 {
			return nil
		}
		x := s.list[r]
		if x.part == nil {
			ctl.Notify("this row is a broker; select one of the partitions below it")
			return nil
		}
		p := s.analysed[x.key()]
		if p == nil {
			return s.analysePartition(x.part.Partition.Name())
		}
		for _, c := range p.Copies {
			if c.Log != nil && c.Log.Partition == x.part.Partition {
				ctl.Open(state.SegmentsRoute{Partition: p, Copy: c})
				return nil
			}
		}
		ctl.Warn("this directory could not be read")
		return nil
	}
	return s.Split.Handle(in, ctl)
}

func (s *startScreen) View(w, h int, st *ui.Theme) string {
	if s.starts == nil {
		return st.Loading(s.err, "Predicting what each broker does at its next start", w)
	}
	l, text := s.verdict()
	details := func(i int) narrate.Lines { return s.list[i].details(s.analysed[s.list[i].key()], s.analysing) }
	return s.ViewSplit(st.Headline(l, text, w, h/3), details, w, h, st)
}

// verdict is all starts in a sentence or two.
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
	text += fmt.Sprintf(" Predicted for Kafka %s.", release)
	if s.analysing != "" {
		text += " Analysing what the start loses …"
	}
	return l, text
}

func (s *startScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "segments"}} }
