package analysis

import (
	"context"
	"math"

	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// historyScreen lists a partition's changes in the cluster metadata, newest last.
type historyScreen struct {
	state.PartitionList
	// metadataOnly is set for a partition that has no directory among the inputs. Index is -1 then.
	metadataOnly *partitionHistory
}

// NewHistory lists the leader and ISR changes of a partition.
func NewHistory(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &historyScreen{PartitionList: state.NewPartitionList(w, r.Partition)}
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
	keys := []ui.Binding{ui.Enter("metadata record", "the record of this change")}
	if s.metadataOnly != nil {
		return keys
	}
	return append(keys, s.Links(nil, state.ToLoss, state.ToLeader)...)
}

func (s *historyScreen) Start() ui.Task {
	if s.metadataOnly != nil {
		return s.show(listChanges(*s.metadataOnly).content())
	}
	return s.Load(func(p *model.Partition) ui.Task {
		s.Wait("Reading the cluster metadata")
		inc := s.Session.Source.Incident
		return ui.Then(func(context.Context) (ui.Content, error) { return readHistory(inc, p), nil }, s.show)
	})
}

// show displays the history with the newest change selected.
func (s *historyScreen) show(c ui.Content) ui.Task {
	defer s.MoveTo(math.MaxInt)
	return s.Show(c)
}

// readHistory finds the history of an analysed partition, and joins it with the losses.
func readHistory(inc *incident.Incident, p *model.Partition) ui.Content {
	one := inc.With(func(o *incident.Options) {
		o.Match = func(topic string, number int32) bool { return topic == p.Topic && number == p.Number }
	})
	none := ui.Content{Empty: noMetadata}
	for _, h := range one.Histories(history.HistoryOptions{}) {
		if h.Cluster != p.Cluster || h.State == nil {
			continue
		}
		for _, x := range h.Partitions {
			if t := (partitionHistory{h, x}); t.isOf(p.Cluster, p.Name, p.TopicID) {
				x.Join(p)
				return listChanges(t).content()
			}
		}
		none = ui.Content{Empty: "The cluster metadata among these inputs does not list this partition.", Unread: h.Errors}
	}
	return none
}
