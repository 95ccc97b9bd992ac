package verdict

import (
	"slices"

	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Elections relates the unclean elections in the metadata to the losses that the logs show.
type Elections struct {
	// Needed names the partitions whose logs have to be read.
	Needed map[string]bool
	// Others holds the losses that no unclean election accounts for.
	Others []*model.Partition

	histories map[historyKey]*history.PartitionHistory
}

type historyKey struct {
	cluster            *model.Cluster
	topicID, partition string // topicID is "" for a directory without one
}

// NewElections finds the partitions in which an unclean election may have lost records.
func NewElections(histories []*history.History) *Elections {
	e := &Elections{Needed: map[string]bool{}, histories: map[historyKey]*history.PartitionHistory{}}
	for _, h := range histories {
		for _, p := range h.Partitions {
			e.histories[historyKey{h.Cluster, p.TopicID(), p.Name}] = p
			if p.Topic.RemovedAt >= 0 {
				continue
			}
			e.histories[historyKey{h.Cluster, "", p.Name}] = p
			lostDisks := h.DiskLoss(p) != nil && (!h.Windowed() || len(p.Unclean) > 0)
			if lostDisks || slices.ContainsFunc(p.Unclean, func(u history.UncleanElection) bool { return !u.SameLeader }) ||
				slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.Open() }) {
				e.Needed[p.Name] = true
			}
		}
	}
	return e
}

// NeedTruncated adds to Needed the selected partitions that were truncated according to a server
// log. The server log may be the only evidence of such a loss.
func (e *Elections) NeedTruncated(inc *incident.Incident, selects func(topic string, partition int32) bool) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			for _, d := range b.Dirs {
				for _, p := range d.Partitions {
					if selects(p.Topic, p.Partition) && !e.Needed[p.Name()] && inc.CutByServerLog(cl, p.Topic, p.Partition) {
						e.Needed[p.Name()] = true
					}
				}
			}
		}
	}
}

// Add matches the losses of a partition with the elections in its history, and returns the
// partition's status.
func (e *Elections) Add(p *model.Partition) Status {
	status := HotCopyStatus(p)
	h := e.histories[historyKey{p.Cluster, p.TopicID, p.Name}]
	if h != nil {
		h.Join(p)
		for _, u := range h.Unclean {
			status |= StatusOf(u.Lost == history.LostYes || u.Lost == history.LostMaybe,
				u.Lost == history.LostUnknown && (len(u.AskFor) > 0 || Unjudged(p)))
		}
	}
	other := &model.Partition{Name: p.Name, Topic: p.Topic, Number: p.Number, TopicID: p.TopicID, Cluster: p.Cluster, Ruling: p.Ruling}
	other.Losses = lists.Filter(p.Losses, func(l model.Loss) bool { return l.Counts() })
	if h != nil {
		other.Losses = h.Untold(other.Losses)
	}
	if len(other.Losses) > 0 {
		e.Others = append(e.Others, other)
		status |= Problem
	}
	return status
}

// MetadataStatus returns Problem if the metadata log is damaged or has a gap, or if its copies have diverged.
func MetadataStatus(h *history.History) Status {
	if h.State == nil {
		return StatusOf(len(h.Unreadable()) > 0, false)
	}
	problem := h.HasGap()
	for i := range h.Copies {
		c := &h.Copies[i]
		problem = problem || c.Line.ForkAt >= 0 || len(c.Log.Damaged)+c.Log.DamagedDropped > 0
	}
	return StatusOf(problem, false)
}
