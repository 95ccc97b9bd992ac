package incident

import "kafsck/incident/model"

// The values of Crash.SettledBy that rest on a setting of the topic.
const (
	SettledByMinISR = model.SettledByMinISR
	SettledByFlush  = model.SettledByFlush
)
