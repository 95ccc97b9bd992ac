package tui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/logdir"
)

// startScreen lists what the next start of every broker does: a row for the broker, then
// one for each partition directory; below the actions on the selected one. Nothing is
// performed.
type startScreen struct {
	*split
	w      *session
	only   string // partition, "" all
	starts *predictedStarts
	list   []startRow
	// analysed are the partitions that were judged with the starts, by name and topic id:
	// they know what is lost by them.
	analysed  map[string]*incident.Partition
	analysing string // being judged
	err       error
	release   broker.Version // that it was predicted for, as world.kafka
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

// newStarts predicts the next start of every broker, for one partition or for all.
func newStarts(w *session, r screenRoute) screen {
	return &startScreen{w: w, only: w.nameOf(r.partition), split: &split{table: newTable(startRows(w, nil), 2)}}
}

// partition is the index of the partition that the screen is about, of the first one
// where it is about all.
func (s *startScreen) partition() int {
	if r := s.row(); s.only == "" && r >= 0 {
		if x := s.list[r]; x.part != nil {
			return max(s.w.indexOf(x.part.Partition.Name()), 0)
		}
	}
	return max(s.w.indexOf(s.only), 0)
}

func (s *startScreen) title() string { return "next start" + s.w.releaseCrumb() }

func (s *startScreen) command() string {
	return s.w.partitionCommand(s.only, "predict", s.w.releaseFlag("start", "--all")...)
}

func (s *startScreen) bindings() []binding {
	return []binding{{keys: []string{"c"}, intent: "segments", help: "segments of this directory", hint: "segments"}}
}

func (s *startScreen) start() task {
	s.err = nil
	s.starts, s.analysed, s.analysing = nil, map[string]*incident.Partition{}, ""
	s.release = s.w.kafka
	release, given := s.w.release()
	inc, total := s.w.source.Incident, s.w.source.Bytes
	return func(ctx context.Context) any {
		add := progress(ctx, "predicting starts", total, true)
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

// refresh predicts again for another release.
func (s *startScreen) refresh(ctl control) task {
	if s.release == s.w.kafka {
		return nil
	}
	ctl.restart()
	return s.start()
}

func (s *startScreen) deliver(v any, ctl control) task {
	switch v := v.(type) {
	case *predictedStarts:
		s.starts, s.list = v, startRowsOf(v, s.only)
		ctl.run(s.setRows(startRows(s.w, s.list)))
		if s.only != "" {
			s.selectRow(slices.IndexFunc(s.list, func(x startRow) bool { return x.part != nil }))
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
func (s *startScreen) analysePartition(name string) task {
	i := s.w.indexOf(name)
	if i < 0 || s.analysing != "" {
		return nil
	}
	s.analysing = name
	starts := s.starts.Starts
	return s.w.analyse(i, func(o *incident.Options) { o.Starts, o.Compare = starts, true })
}

func (s *startScreen) handle(in intent, ctl control) task {
	if s.starts == nil {
		return nil
	}
	r := s.row()
	switch in {
	case open, "segments":
		if r < 0 {
			return nil
		}
		x := s.list[r]
		if x.part == nil {
			ctl.notify("a partition directory below it can be opened")
			return nil
		}
		p := s.analysed[x.key()]
		if p == nil {
			return s.analysePartition(x.part.Partition.Name())
		}
		for _, c := range p.Copies {
			if c.Log != nil && c.Log.Partition == x.part.Partition {
				ctl.open(segmentsRoute{partition: p, copy: c})
				return nil
			}
		}
		ctl.warn("this directory could not be read")
		return nil
	}
	return s.split.handle(in, ctl)
}

func (s *startScreen) view(w, h int, st *theme) string {
	if s.starts == nil {
		return st.loading(s.err, "Predicting what each broker does at its next start", w)
	}
	l, text := s.verdict()
	details := func(i int) detailLines { return s.list[i].details(s.analysed[s.list[i].key()], s.analysing) }
	return s.viewSplit(st.headline(l, text, w, h/3), details, w, h, st)
}

// verdict is all starts in a sentence or two.
func (s *startScreen) verdict() (level, string) {
	tally := &s.starts.tally
	var sentences []string
	for _, e := range (tally.Effects &^ verdict.StartUnread).Each() {
		var names []string
		for _, b := range tally.Brokers[e] {
			names = append(names, b.Name)
		}
		sentences = append(sentences, fmt.Sprintf("%s: broker %s: %s.", e.Word(), some(names, 6), e.Meaning()))
	}
	effects := tally.Effects
	if unread := s.starts.unread; len(unread) > 0 || effects&verdict.StartUnread != 0 {
		effects |= verdict.StartUnread
		sentences = append(sentences, "NOT READ: "+verdict.StartUnread.Meaning()+".")
		if len(unread) > 0 {
			sentences = append(sentences, unread[0].Error()+".")
		}
	}
	l, text := startLevel(effects), cmp.Or(strings.Join(sentences, " "), "OK: every broker starts, and nothing of value is deleted or cut.")
	release := broker.Latest
	if len(s.starts.Brokers) > 0 {
		release = s.starts.Brokers[0].Version
	}
	text += fmt.Sprintf(" Predicted for Kafka %s.", release)
	if s.analysing != "" {
		text += " Judging what is lost by it …"
	}
	return l, text
}

// some joins the first n of a list and says how many more there are.
func some(list []string, n int) string {
	if len(list) <= n {
		return strings.Join(list, ", ")
	}
	return strings.Join(list[:n], ", ") + fmt.Sprintf(" and %d more", len(list)-n)
}

func (s *startScreen) hints() []keyHint { return []keyHint{{"enter", "segments"}} }
