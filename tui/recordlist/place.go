package recordlist

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/logdir/logseek"
	"kafsck/replica"
	"kafsck/segment"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// targetOf returns the target of the first record that has at least the offset and the time of a place.
func targetOf(at state.Place) target {
	t := listStart
	if at.Offset != nil {
		t = offsetTarget(*at.Offset)
	}
	if at.TimeMs != nil {
		t.Target = logseek.Time.At(*at.TimeMs)
	}
	return t
}

// OpenLog opens the records of a log at a place.
func OpenLog(w *state.Session, log *batches.Log, at state.Place, ctl ui.Control) {
	t := targetOf(at)
	list := newReplica(w, batches.RecordsRoute{Log: log, Target: t.Target, Offset: t.offset})
	list.typedOffset = at.Offset != nil
	ctl.Push(list)
}

// OpenTopic opens the records of a topic at a place. A topic with one partition gets the list of that log, with its map.
func OpenTopic(w *state.Session, topic *state.Topic, at state.Place, ctl ui.Control) {
	if len(topic.Partitions) > 1 {
		ctl.Push(NewTopic(w, topic.Name, at))
		return
	}
	subject := &state.Subject{Session: w, Index: topic.Partitions[0]}
	ctl.Run(subject.Load(func(p *model.Partition) ui.Task {
		if c := state.ShownCopy(p); state.CanOpen(c, ctl) {
			OpenLog(w, batches.LogOf(p, c), at, ctl)
		}
		return nil
	}))
}

// PlaceCommand implements ui.Placed. It names the partition if that opens this log, and else the log's own files.
func (t *table) PlaceCommand() string {
	r := t.selected()
	if r == nil || r.record == nil || r.record.Frame.Kind == segment.Embedded {
		return ""
	}
	flags := slices.Concat(t.session.SchemaFlags(), []string{"--offsets", ui.Itoa(r.record.Offset)})
	if slices.ContainsFunc(append([]*source{r.source}, r.holders...), t.opensByName) {
		return t.session.Command("tui", append(flags, t.session.Flags(t.session.ScopeOf(r.source.partition.index))...)...)
	}
	paths := r.source.paths()
	if r.source.state != replica.Live {
		paths = []string{r.file()}
	}
	if r.source.inBundle() || r.source.broker == "-" { // No path leads to just this log.
		return ""
	}
	return visible.Command(append([]string{"kafsck", "tui"}, flags...)...) + " " + t.session.Quoted(paths...)
}

// opensByName reports whether --partition leads to a log.
func (t *table) opensByName(log *source) bool {
	if log.partition == nil || t.session.SingleDirectory() != nil {
		return false
	}
	index := log.partition.index
	summary := t.session.SummaryOf(index)
	hasOwnName := t.session.IndexOf(log.partition.ref.Name) == index && t.session.Flags(t.session.ScopeOf(index)) != nil
	return hasOwnName && summary != nil && summary.Shown.ID == log.id()
}
