package zkstate

import (
	"encoding/binary"
	"encoding/json"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// startupRequests is less than the number of requests that a starting broker sends before it registers,
// because it first creates all of Kafka's top-level nodes. A broker that has only lost its session
// registers with one of the first requests of the new session.
const startupRequests = 10

// register applies a node under /brokers/ids. A broker is active for as long as that node exists.
func (r *replayer) register(id int32, w *write) {
	r.noteFormat(w.data)
	if w.created == (Moment{}) {
		return // a broker sets the data after it has created the node, and when it changes its listeners
	}
	if last := r.lastEvent(id); last != nil && last.BrokerEpoch >= w.created.Zxid {
		return
	}
	r.unregister(id, &write{Moment: w.created, fromSnapshot: true}, false) // the end of its last session lies in a gap

	// Kafka's broker epoch is the zxid that created the node. ZooKeeper has no id for a process, so the
	// first epoch of a process stands in for one.
	e := kraft.BrokerEvent{Offset: w.created.Zxid, TimeMs: w.created.TimeMs, FromSnapshot: w.fromSnapshot, Kind: kraft.Registered, BrokerEpoch: w.created.Zxid}
	binary.BigEndian.PutUint64(e.IncarnationID[8:], uint64(e.BrokerEpoch))
	if last := r.lastEvent(id); last != nil {
		e.Offset = max(e.Offset, last.Offset) // a snapshot can contradict the logs
		if !w.fromSnapshot && w.request < startupRequests {
			e.Kind, e.IncarnationID = kraft.Unfenced, last.IncarnationID
		}
	}
	r.addEvent(id, e)
	r.registered[id] = w.session
	r.sessionMs = max(r.sessionMs, int64(r.timeouts[w.session]))
}

// noteFormat records what the data of a broker's node show about its release.
func (r *replayer) noteFormat(data []byte) {
	var node struct{ Version int }
	if json.Unmarshal(data, &node) != nil {
		return
	}
	// Version 5 is written if the inter-broker protocol is 2.7 or later.
	if r.oldRegistration = node.Version < 5; !r.oldRegistration {
		r.atLeast(2, 7)
	}
}

// unregister ends a broker's session. A broker that closes the session itself has shut down in an orderly way.
func (r *replayer) unregister(id int32, w *write, byOwner bool) {
	last := r.lastEvent(id)
	if last == nil || last.Fenced || w.Zxid < last.Offset {
		return
	}
	e := *last
	e.Offset, e.TimeMs, e.FromSnapshot = w.Zxid, w.TimeMs, w.fromSnapshot
	if byOwner {
		e.Kind, e.InControlledShutdown = kraft.ControlledShutdown, true
		r.addEvent(id, e)
	}
	e.Kind, e.Fenced = kraft.Fenced, true
	r.addEvent(id, e)
	delete(r.registered, id)
}

func (r *replayer) lastEvent(id int32) *kraft.BrokerEvent {
	if b := r.State.Brokers[id]; b != nil {
		return lists.LastOrNil(b.Events)
	}
	return nil
}

func (r *replayer) addEvent(id int32, e kraft.BrokerEvent) {
	if r.State.Brokers[id] == nil {
		r.State.Brokers[id] = &kraft.Broker{ID: id}
	}
	r.State.Brokers[id].Events = append(r.State.Brokers[id].Events, e)
}

// addAbsentBrokers records brokers as down if they are assigned replicas but have not been registered
// at any time in the available history.
func (r *replayer) addAbsentBrokers(replicas []int32) {
	for _, id := range replicas {
		if r.State.Brokers[id] == nil && r.State.StartOffset > 0 {
			r.addEvent(id, kraft.BrokerEvent{Offset: r.State.StartOffset - 1, TimeMs: r.State.StartTimeMs, FromSnapshot: true, Kind: kraft.Fenced, Fenced: true, BrokerEpoch: -1})
		}
	}
}

func (r *replayer) setController(w *write) (valid bool) {
	node := struct {
		Version              int
		BrokerID             int32
		KRaftControllerEpoch int32
	}{BrokerID: clusterstate.NoBroker, KRaftControllerEpoch: -1}
	if json.Unmarshal(w.data, &node) != nil || node.BrokerID < 0 {
		return false
	}
	list := &r.State.Controllers
	if n := len(*list); n > 0 && w.Zxid <= (*list)[n-1].Offset {
		return true
	}
	*list = append(*list, clusterstate.Controller{Offset: w.Zxid, TimeMs: w.TimeMs, ID: node.BrokerID})
	r.KRaftInCharge = node.KRaftControllerEpoch >= 0
	// Kafka 3.4 added the KRaft epoch as version 2, and writes it whatever the inter-broker protocol is.
	r.oldController = node.Version < 2
	return true
}
