package narrate

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/words"
)

// Nodes is like Brokers, but names those of the nodes that are dedicated controllers as such.
func Nodes(nodes, controllers []model.BrokerRef) string {
	var brokers []model.BrokerRef
	var names []string
	for _, n := range nodes {
		if slices.Contains(controllers, n) {
			names = append(names, n.Name)
		} else {
			brokers = append(brokers, n)
		}
	}
	if len(names) == 0 {
		return Brokers(brokers)
	}
	named := words.Plural(len(names), "controller ", "controllers ") + words.List(names)
	if len(brokers) > 0 {
		named += " and " + Brokers(brokers)
	}
	return named
}
