package folder

import (
	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// nodeOf returns the node of some inputs that has an id, or nil.
func nodeOf(inc *incident.Incident, id int32) *logdir.Broker {
	found, _ := lists.Find(inc.Case.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
	return found
}
