package analysis

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// historyScreen lists what the cluster metadata record of a partition, newest below.
type historyScreen struct {
	state.Subject
	ui.Split
	found *changeList
	none  string // why there is no history
	// metadataOnly is a partition that the metadata know and that has no directory among the
	// inputs; about.index is -1 then.
	metadataOnly *partitionHistory
}

// changeList is delivered: the history of one partition.
type changeList struct {
	h            *incident.History
	x            *incident.PartitionHistory
	descriptions []string // of each change
	unclean      map[int]int
	// enables are, by index of the change, the unclean elections (indexes of Unclean) that
	// the change made possible: the broker elected later left the ISR with it.
	enables map[int][]int
}

// NewHistory lists the leader and ISR changes of a partition.
func NewHistory(w *state.Session, r state.ScreenRoute) ui.Screen {
	return newHistoryOf(w, r.Partition, nil)
}

// newHistoryOf takes either the index of a partition, or -1 and one that only the metadata knows.
func newHistoryOf(w *state.Session, index int, alone *partitionHistory) ui.Screen {
	empty := historyRows(&changeList{x: &incident.PartitionHistory{}})
	return &historyScreen{Subject: state.Subject{Session: w, Index: index}, Split: ui.Split{Table: ui.NewTable(empty, 1)}, metadataOnly: alone}
}

func (s *historyScreen) Title() string {
	if s.metadataOnly != nil {
		return "history of " + s.metadataOnly.x.Name
	}
	return "history"
}

func (s *historyScreen) Command() string {
	if s.metadataOnly != nil {
		return s.Session.Command("history", "--limit", "0", "--partition", s.metadataOnly.x.Name)
	}
	return s.CommandFor("history", "--limit", "0")
}

func (s *historyScreen) Bindings() []ui.Binding {
	if s.metadataOnly != nil {
		return nil
	}
	return s.Links(nil, state.ToLoss, state.ToLeader)
}

func (s *historyScreen) Start() ui.Task {
	s.found, s.none = nil, ""
	if t := s.metadataOnly; t != nil {
		return func(context.Context) any { return listChanges(t.h, t.x) }
	}
	w := s.Load()
	if s.Result != nil {
		return s.readHistory()
	}
	return w
}

// readHistory reads the history of the analysed partition.
func (s *historyScreen) readHistory() ui.Task {
	s.Err = nil
	p, inc := s.Result, s.Session.Source.Incident
	return func(ctx context.Context) any {
		one := inc.With(func(o *incident.Options) {
			o.Match = func(topic string, number int32) bool { return topic == p.Topic && number == p.Number }
		})
		none := "No copy of the cluster metadata is among these inputs."
		for _, h := range one.Histories(incident.HistoryOptions{}) {
			if h.Cluster != p.Cluster || h.State == nil {
				continue
			}
			none = "The cluster metadata among these inputs does not list this partition."
			for _, x := range h.Partitions {
				if x.Name != p.Name || (p.TopicID == "" || x.TopicID() != p.TopicID) && (p.TopicID != "" && x.TopicID() != "" || x.Topic.RemovedAt >= 0) {
					continue
				}
				x.Join(p)
				return listChanges(h, x)
			}
			for _, e := range h.Errors {
				none += " Not read: " + e.Error()
			}
		}
		return noHistory(none)
	}
}

// noHistory says why there is none.
type noHistory string

func listChanges(h *incident.History, x *incident.PartitionHistory) *changeList {
	f := &changeList{h: h, x: x, unclean: map[int]int{}, enables: map[int][]int{}}
	for i := range x.Changes {
		f.descriptions = append(f.descriptions, h.Happened(x, i))
	}
	for k := range x.Unclean {
		u := &x.Unclean[k]
		f.unclean[u.Index] = k
		if u.SameLeader {
			continue
		}
		// Find the change that removed the elected broker from the ISR.
		elected := x.Changes[u.Index].Leader
		for i := u.Index - 1; i > 0; i-- {
			if !slices.Contains(x.Changes[i].ISR, elected) && slices.Contains(x.Changes[i-1].ISR, elected) {
				f.enables[i] = append(f.enables[i], k)
				break
			}
		}
	}
	return f
}

func (s *historyScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *incident.Partition:
		s.Accept(v)
		return s.readHistory()
	case *changeList:
		s.found = v
		w := s.SetRows(historyRows(v))
		s.MoveTo(s.Len() - 1)
		return w
	case noHistory:
		s.none = string(v)
	case error:
		if s.found == nil {
			s.Err = v
		}
	case state.OffsetRoute:
		ctl.Open(v)
	}
	return nil
}

func (s *historyScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in == ui.Open && s.Row() >= 0 && s.found != nil { // nil while it is read again
		return s.openRecord(&s.found.x.Changes[s.Row()], ctl)
	}
	return s.Split.Handle(in, ctl)
}

// openRecord shows the metadata record of a change, in the newest copy that has it.
func (s *historyScreen) openRecord(c *kraft.Change, ctl ui.Control) ui.Task {
	if c.FromSnapshot {
		ctl.Notify("this state comes from a snapshot, so there is no record to show")
		return nil
	}
	var dirs []*logdir.Partition
	var brokers []incident.BrokerRef
	for _, m := range s.found.h.Copies {
		for _, b := range s.found.h.Cluster.Brokers {
			for _, d := range b.Dirs {
				if d.Metadata != nil && d.Metadata.Dir == m.Dir {
					dirs, brokers = append(dirs, d.Metadata), append(brokers, m.Broker)
				}
			}
		}
	}
	at, cluster := c.Offset, s.found.h.Cluster
	return func(ctx context.Context) any {
		var failed error
		for i, dir := range dirs {
			add := ui.Progress(ctx, "reading "+dir.Dir, state.LogBytes(dir), true)
			views, err := replica.View(dir)
			if err != nil {
				failed = err
				continue
			}
			log, err := replica.Read(ctx, views[0], replica.Options{Progress: add, NoReadAhead: !incident.CoresToSpare()})
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				failed = err
				continue
			}
			if at < log.LogStartOffset || at >= log.LogEndOffset {
				continue
			}
			p := &incident.Partition{Name: dir.Name(), Topic: dir.Topic, Number: dir.Partition, Cluster: cluster}
			p.Ruling.Policy = "delete"
			copy := &incident.Copy{Broker: brokers[i], State: replica.Live, Dir: dir.Dir, Log: log}
			p.Copies = []*incident.Copy{copy}
			return state.OffsetRoute{Partition: p, Copy: copy, Offset: at, Records: true}
		}
		if failed != nil {
			return failed
		}
		return fmt.Errorf("no segment of the metadata log among these inputs holds offset %d", at)
	}
}

func (s *historyScreen) View(w, h int, st *ui.Theme) string {
	switch {
	case s.none != "":
		return strings.Join(ui.Wrap(visible.Escape(s.none), w), "\n")
	case s.Result == nil && s.metadataOnly == nil:
		return s.Waiting(w, st)
	case s.found == nil:
		return st.Loading(s.Err, "Reading the cluster metadata", w)
	}
	l, text := s.verdict()
	return s.ViewSplit(append(st.Headline(l, text, w, h/3), st.UnreadPaths(s.found.h.Errors, w)...), s.details, w, h, st)
}

// verdict gives the final state of the partition and sums up its elections.
func (s *historyScreen) verdict() (narrate.Level, string) {
	one, last := *s.found.h, s.found.x.Last()
	one.Partitions = []*incident.PartitionHistory{s.found.x}
	l, text := narrate.HistoryHeadline(&one)
	leader := words.If(last.Leader < 0, "nobody", "broker "+ui.Itoa(last.Leader))
	return l, fmt.Sprintf("At the end %s leads, in epoch %d with ISR %s. %s", leader, last.LeaderEpoch, idsText(last.ISR), text)
}

func (s *historyScreen) details(i int) (d narrate.Lines) {
	f := s.found
	c := &f.x.Changes[i]
	l := f.severity(i)
	d.At(l, "change", f.descriptions[i])
	for _, k := range f.enables[i] {
		u := &f.x.Unclean[k]
		e := &f.x.Changes[u.Index]
		d.At(narrate.LevelWarning, "led to loss", fmt.Sprintf("Broker %d left the ISR here and missed the later records. The unclean election for epoch %d (%s) made it the leader anyway.", e.Leader, e.LeaderEpoch, f.x.Numbering.Position(e.Offset)))
	}
	if k, ok := f.unclean[i]; ok {
		u := &f.x.Unclean[k]
		d = append(d, narrate.UncleanElection(f.x, u)...)
	}
	when := ui.Clock(c.TimeMs) + " by the controller's clock"
	if c.FromSnapshot {
		when = "at or before " + when + " (from a snapshot)"
	}
	d.Add("when", when+"; "+f.x.Numbering.Position(c.Offset)+words.If(c.RaftEpoch < 0, "", fmt.Sprintf(", raft epoch %d", c.RaftEpoch)))
	leader := "nobody"
	if c.Leader >= 0 {
		leader = "broker " + ui.Itoa(c.Leader)
	}
	d.Add("state", fmt.Sprintf("leader %s, epoch %d, partition epoch %d; ISR %s, ELR %s, last known ELR %s, replicas %s", leader, c.LeaderEpoch, c.PartitionEpoch, idsText(c.ISR), idsText(c.ELR), idsText(c.LastKnownELR), idsText(c.Replicas)))
	if setting := f.h.TopicConfig(f.x.Topic.Name, c.Offset).OnBroker(c.Leader).Get(clusterstate.MinISR); setting.Dynamic() {
		d.Add("", fmt.Sprintf("min.insync.replicas %d (%s)", setting.Int(), setting.From()))
	}
	if c.Recovering {
		d.Add("", "The leader is still recovering from an unclean election.")
	}
	if c.Uncertain {
		d.At(narrate.LevelWarning, "", "An earlier part of the metadata log is missing or damaged, so these values may be wrong.")
	}
	return d
}

func (s *historyScreen) Hints() []ui.KeyHint {
	return []ui.KeyHint{{Key: "enter", Text: "metadata record"}}
}

// idsText joins broker ids.
func idsText(list []int32) string { return "[" + words.Join(list, ", ") + "]" }
