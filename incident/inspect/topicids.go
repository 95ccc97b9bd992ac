package inspect

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
)

const (
	// The behaviour is that of UnifiedLog.assignTopicId.
	copiedIDKafka = "Loads the log by its directory name. A log with the wrong topic id then cannot become leader or follower (InconsistentTopicIdException)."
	copiedIDNext  = "Find out which topic the records belong to (kafsck dump --records). Then correct the wrong topic id in the copy that you will start. " +
		"Another broker's replica of the same partition has the right id."
)

// maxNames bounds the directories that one finding names.
const maxNames = 5

// copiedIDs finds topic ids that several topics share. checkDirectories handles ids that are in the
// metadata.
func copiedIDs(inc *model.Inputs, cl *model.Cluster) (out []finding.Finding) {
	var byID lists.Groups[wire.UUID, *logdir.Partition]
	for p := range cl.AllPartitions() {
		switch {
		case !p.HasTopicID || p.TopicCut || p.State != logdir.Live && p.State != logdir.Future:
			continue
		case !inc.Selects(p.Topic, p.Partition), p.IsLoose(): // a person has named a loose log
			continue
		case cl.State != nil && cl.State.Topics[p.TopicID] != nil:
			continue
		}
		byID.Add(p.TopicID, p)
	}
	for id, list := range byID.All {
		var names []string
		for _, p := range list {
			names = lists.AppendNew(names, p.Topic)
		}
		if len(names) < 2 {
			continue
		}
		slices.Sort(names)
		reported := lists.Head(names, maxNames)
		text := words.Some(names, maxNames)
		odd := lists.Last(list)
		f := finding.Finding{Code: finding.TopicIDMismatch, Severity: finding.Damage, Count: 1, Kafka: copiedIDKafka, Next: copiedIDNext,
			At:      check.Subject{Partition: odd.Name(), TopicID: id.String(), Broker: cl.BrokerRefs[odd.LogDir.Broker].Name}.At(odd.MetaFile.Path),
			Summary: fmt.Sprintf("directories of %d topics share a topic id, %s (%s): partition.metadata was copied or edited", len(names), id, text)}
		for _, name := range reported {
			dirs := lists.Filter(list, func(p *logdir.Partition) bool { return p.Topic == name })
			e := finding.About(dirs[0].MetaFile.Path, ": topic_id %s", id)
			if len(dirs) > 1 {
				e.Claim += fmt.Sprintf(" (%d directories of %s)", len(dirs), name)
			}
			f.Evidence = append(f.Evidence, e)
		}
		out = append(out, f)
	}
	return out
}
