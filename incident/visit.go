package incident

import "kafsck/incident/model"

// Visit is a broker on which collect --tails has something to fetch.
type Visit = model.Visit
