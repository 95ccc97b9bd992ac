package reader

import (
	"kafsck/incident/model"
	"kafsck/internal/budget"
)

// Workers is how many logs are read at once.
func Workers(o *model.Options) int {
	if o.Background {
		return max(budget.Jobs()-1, 1)
	}
	return budget.Jobs()
}

// noReadAhead reports whether reading ahead has to be turned off, because it keeps a second core busy for each log.
func noReadAhead(o *model.Options) bool { return o.Background && !CoresToSpare() }

// CoresToSpare reports whether background work can read ahead and still leave a core free.
func CoresToSpare() bool { return budget.Jobs() > 2 }

func NewReadSlots(o *model.Options) chan struct{} { return make(chan struct{}, Workers(o)) }
