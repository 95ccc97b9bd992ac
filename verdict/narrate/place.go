package narrate

import (
	"slices"
	"strconv"

	"kafsck/incident/model"
	"kafsck/internal/words"
)

// Place names a partition, a node, or a partition on a node. A copy without a broker id has only its folder's name.
func Place(partition, broker string, controllers []model.BrokerRef) string {
	if _, err := strconv.Atoi(broker); err != nil {
		return partition + words.Prefixed(words.If(partition == "", "", " in "), broker)
	}
	isController := slices.ContainsFunc(controllers, func(c model.BrokerRef) bool { return c.Name == broker })
	return partition + words.When(partition != "", " on ") + words.If(isController, "controller ", "broker ") + broker
}
