package known

import (
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
)

// Without removes the listed losses from what one replica has truncated.
func Without(list *knownfile.List, p *model.Partition, losses []model.Loss) []model.Loss {
	return matcherOf(list, p).without(losses)
}
