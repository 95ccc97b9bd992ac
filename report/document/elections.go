package document

import (
	"slices"

	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// otherElections are the unclean elections to which no loss is attributed, as kafsck history judges them.
type otherElections struct {
	undetermined, harmless []verdict.Event
	byTopic                map[string]int // partitions with an undetermined election
	partitions             int            // with an undetermined election
	askFor                 []int32        // brokers that are not among the inputs and could settle the undetermined elections
}

func otherElectionsOf(histories []*history.History, sinceMs int64) (o otherElections) {
	var undetermined, harmless verdict.Events
	o.byTopic = map[string]int{}
	for _, h := range histories {
		for _, p := range h.Partitions {
			if p.Topic.RemovedAt >= 0 {
				continue
			}
			var ask []int32
			for _, u := range p.Unclean {
				c := &p.Changes[u.Index]
				election := &model.Election{Leader: c.Leader, TimeMs: c.TimeMs, FromSnapshot: c.FromSnapshot}
				if slices.ContainsFunc(p.Crashes, func(x model.Crash) bool { return x.Open() && x.Resumed && x.LeaderEpoch == c.LeaderEpoch }) {
					continue // this election only ends a crash that the report already describes
				}
				if sinceMs > 0 && c.TimeMs <= sinceMs {
					continue
				}
				switch u.Lost {
				case history.LostUnknown:
					undetermined.Add(h.Cluster, p.Topic.Name, p.Name, model.CauseUnclean, election)
					ask = append(append(ask, u.AskFor...), p.Changes[len(p.Changes)-1].Leader)
				case history.LostNothing:
					harmless.Add(h.Cluster, p.Topic.Name, p.Name, model.CauseUnclean, election)
				}
			}
			if len(ask) > 0 {
				o.partitions++
				o.byTopic[p.Topic.Name]++
			}
			o.askFor = append(o.askFor, slices.DeleteFunc(ask, func(id int32) bool {
				return id < 0 || h.Cluster.Broker(id) != nil
			})...)
		}
	}
	o.undetermined = undetermined.List()
	o.harmless = harmless.List()
	o.askFor = lists.Distinct(o.askFor)
	return o
}
