package exportrun

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/inventory"
)

// topicIDs is --topic-id, which may be repeated.
type topicIDs []string

func (f *topicIDs) Type() string   { return "ID" }
func (f *topicIDs) String() string { return strings.Join(*f, ",") }

func (f *topicIDs) Set(s string) error {
	list := parse.List(s)
	for _, word := range list {
		id, err := wire.ParseUUID(word)
		if err != nil {
			list = nil
			break
		}
		*f = append(*f, id.String())
	}
	if len(list) == 0 {
		return errors.New("want a topic id of 22 characters, as in a partition.metadata file")
	}
	return nil
}

func isDeleted(why model.Removal) bool {
	return why == model.RemovedWithTopic || why == model.RemovedOrMoved
}

// selects reports whether a partition passes the flags that choose among topics.
func (o *Options) selects(r *reader.Ref) bool {
	if o.BelowStart && r.Removal != "" && len(o.TopicIDs) == 0 && !o.Deleted && !o.Stray {
		return false
	}
	return (len(o.TopicIDs) == 0 || slices.Contains(o.TopicIDs, r.TopicID)) && (!o.Deleted || isDeleted(r.Removal)) && (!o.Stray || slices.Contains(r.States, logdir.Stray))
}

// hasBroker applies --broker ID.
func (o *Options) hasBroker(r *reader.Ref) bool {
	return len(o.Brokers) == 0 || slices.ContainsFunc(r.Brokers, func(b model.BrokerRef) bool { return b.In(o.Brokers) })
}

// selectPartitions returns, for each of the incident's Refs, whether it is exported. Of several topics with one
// name it takes the current one, so that no file mixes them.
func (x *Exporter) selectPartitions() ([]bool, error) {
	type name struct {
		cluster *model.Cluster
		topic   string
	}
	refs, o := x.Inc.Refs(), x.o
	keep, current := make([]bool, len(refs)), map[name]map[string]bool{} // by topic id
	var allIDs []string
	for i := range refs {
		r, n := &refs[i], name{refs[i].Cluster, refs[i].Topic}
		if keep[i] = o.selects(r) && (o.Lost || o.hasBroker(r)); keep[i] {
			if current[n] == nil {
				current[n] = map[string]bool{}
			}
			current[n][r.TopicID] = current[n][r.TopicID] || r.Removal == "" && !r.NameTaken && slices.Contains(r.States, logdir.Live)
			allIDs = append(allIDs, r.TopicID)
		}
	}
	for _, id := range o.TopicIDs {
		if !slices.Contains(allIDs, id) {
			return nil, exit.Usagef("--topic-id %s: no selected partition has this topic id", id).Hint("kafsck ls --json shows the ids")
		}
	}
	if o.Deleted && len(allIDs) == 0 {
		return nil, errors.New("--deleted: the selected partitions have no files of a deleted topic")
	}
	if o.Lost || o.Picked != nil { // only a current topic loses records, and the browser has chosen the copies
		return keep, nil
	}
	for i := range refs {
		r := &refs[i]
		ids := current[name{r.Cluster, r.Topic}]
		if !keep[i] || len(ids) == 1 {
			continue
		}
		served := slices.DeleteFunc(slices.Collect(maps.Keys(ids)), func(id string) bool { return !ids[id] })
		switch {
		case len(served) == 1 && len(o.TopicIDs) == 0 && !o.Stray:
			if keep[i] = r.TopicID == served[0]; !keep[i] {
				x.text.PassOver(inventory.OtherTopic{Topic: r.Topic, TopicID: r.TopicID})
			}
		case x.target.dir == nil:
			var list words.Phrases
			for _, id := range lists.SortedKeys(ids) {
				list.Add(cmp.Or(id, "one without an id"))
			}
			return nil, exit.Usagef("%d topics have had the name %s, and one file must not mix them: %s", len(ids), r.Topic, words.List(list)).
				Hint("choose one with --topic-id ID, or give --out DIR/ for a file for each partition")
		}
	}
	return keep, nil
}

// pendingDeletes returns the topics whose directories the next start deletes because ZooKeeper says so, whether
// they are selected or not.
func pendingDeletes(inc *incident.Incident) []string {
	topics := map[string]bool{}
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				for _, p := range d.Partitions {
					if p.State == logdir.Live && cl.DeletionPending(p.Topic) {
						topics[p.Topic] = true
					}
				}
			}
		}
	}
	return lists.SortedKeys(topics)
}
