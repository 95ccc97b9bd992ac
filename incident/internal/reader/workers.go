package reader

import (
	"runtime"

	"kafsck/incident/internal/model"
)

// cores are those that this process may use, whatever GOMAXPROCS becomes later.
var cores = max(runtime.GOMAXPROCS(0), 1)

// Workers is how many logs are read at once.
func Workers(o *model.Options) int {
	if o.Background {
		return max(cores-1, 1)
	}
	return cores
}

// noReadAhead: reading ahead keeps a second core busy for each log.
func noReadAhead(o *model.Options) bool { return o.Background && !CoresToSpare() }

// CoresToSpare reports whether work in the background may read ahead: whether that still leaves a
// core free.
func CoresToSpare() bool { return cores > 2 }

// readSlots bounds how many logs are read at once, whatever the partitions; backgroundSlots
// those of Options.Background.
var (
	readSlots       = make(chan struct{}, cores)
	backgroundSlots = make(chan struct{}, max(cores-1, 1))
)

func slotsOf(inc *model.Inputs) chan struct{} {
	switch {
	case inc.Slots != nil:
		return inc.Slots
	case inc.Options.Background:
		return backgroundSlots
	}
	return readSlots
}

func NewReadSlots(o *model.Options) chan struct{} { return make(chan struct{}, Workers(o)) }
