package incident

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// recentDeletion is how long before the end of the metadata a deletion may still be part of an incident.
const recentDeletion = 24 * time.Hour

// VanishedTopic is a topic that was deleted shortly before the inputs were taken, and of which they have no directory.
type VanishedTopic struct {
	Name, ID  string
	DeletedMs int64
}

// VanishedTopics returns those topics, the last deletion first. It leaves out what a closed incident has seen.
func (inc *Incident) VanishedTopics() (list []VanishedTopic) {
	for _, cl := range inc.Clusters {
		deleted := inc.recentlyDeleted(cl)
		if len(deleted) == 0 {
			continue
		}
		present := map[string]bool{} // ids, or else names
		for _, r := range inc.Refs() {
			if r.Cluster == cl && (r.TopicID != "" || r.Removal != "") {
				present[cmp.Or(r.TopicID, r.Topic)] = true
			}
		}
		for _, t := range deleted {
			if !present[t.ID.String()] && !present[t.Name] {
				list = append(list, VanishedTopic{t.Name, t.ID.String(), t.RemovedMs})
			}
		}
	}
	slices.SortFunc(list, func(a, b VanishedTopic) int {
		return cmp.Or(cmp.Compare(b.DeletedMs, a.DeletedMs), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// PositionsDeletedMs returns when __consumer_offsets was last deleted, with the positions of all groups, or 0 if that was
// not recently.
func (inc *Incident) PositionsDeletedMs() (ms int64) {
	for _, t := range inc.With(func(o *Options) { o.Match = nil }).VanishedTopics() {
		if t.Name == offsetsTopic {
			ms = max(ms, t.DeletedMs)
		}
	}
	return ms
}

func (inc *Incident) recentlyDeleted(cl *model.Cluster) (list []*kraft.Topic) {
	if cl.State == nil {
		return nil
	}
	since := max(cl.State.EndTimeMs-recentDeletion.Milliseconds(), inc.opt.Known.PastUntilMs())
	for _, t := range cl.State.Topics {
		if t.RemovedMs > since && inc.inputs().Selects(t.Name, 0) {
			list = append(list, t)
		}
	}
	return list
}

// vanishedNote names the vanished topics, because no partition's result can.
func (inc *Incident) vanishedNote() []logdir.Note {
	const shown = 10
	topics := inc.VanishedTopics()
	if len(topics) == 0 {
		return nil
	}
	var names []string
	for _, t := range topics {
		names = lists.AppendNew(names, strconv.Quote(t.Name))
	}
	text := words.Named("topic", names, shown) + words.Plural(len(names), words.Plural(len(topics), " was deleted at ", " was last deleted at "), " were deleted, the last at ") + words.Time(topics[0].DeletedMs) +
		", and these inputs have none of " + words.Plural(len(names), "its", "their") + " records"
	return []logdir.Note{{Kind: logdir.NoteDeletedTopic, Paths: inc.Case.Inputs, Text: text}}
}
