package earlier

import (
	"slices"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident/model"
	"kafsck/internal/exit"
)

// CheckAcceptedTopics refuses an --accept-loss that matches no topic of any evidence.
func (e *Evidence) CheckAcceptedTopics() error {
	for _, x := range e.Request.Stated {
		isStored := e.Request.Folder != nil && slices.Contains(e.Request.Folder.Supplied, x)
		if x.Flag == statement.AcceptLoss && !isStored && !e.hasTopic(x.Value) {
			return exit.Usagef("--accept-loss %q matches no topic of the evidence", x.Value).Hint("without this flag, the verdict names the topics that lack records")
		}
	}
	return nil
}

func (e *Evidence) hasTopic(pattern string) bool {
	patterns := input.Patterns{pattern}
	for _, c := range e.allCases() {
		for p := range c.AllPartitions() {
			if patterns.Match(p.Topic) {
				return true
			}
		}
	}
	return slices.ContainsFunc(e.Newest.Clusters, func(cl *model.Cluster) bool {
		return cl.State != nil && len(cl.State.TopicByName(pattern)) > 0
	})
}
