package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/format/serverprops"
	"kafsck/incident/model"
)

// address compares where a dynamic quorum calls a voter with where its configuration makes it listen.
type address struct {
	// wanted equals stored unless the voter has moved. It is zero if the new address is not known.
	stored, wanted serverprops.Listener
	configured     bool // the voter's own server.properties has the listener
}

func (a address) hasMoved() bool { return a.stored != a.wanted }

// addressesOf returns the address of each voter of a dynamic quorum.
func addressesOf(cl *model.Cluster) map[int32]address {
	addresses := map[int32]address{}
	var servers []string
	for _, id := range model.VoterIDs(cl) {
		stored := storedListeners(cl, id)
		if len(stored) == 0 {
			continue
		}
		f := settingsFor(cl, id)
		a := compareListener(stored, f)
		if a.hasMoved() && slices.Contains(f.QuorumServers(), a.wanted.Address()) {
			servers = f.QuorumServers()
		}
		addresses[id] = a
	}
	// The file of a voter that has moved also lists where the others are, but not which is which.
	for id, a := range addresses {
		if !a.configured && len(servers) >= len(addresses) && !slices.Contains(servers, a.stored.Address()) {
			addresses[id] = address{stored: a.stored}
		}
	}
	return addresses
}

func storedListeners(cl *model.Cluster, id int32) []serverprops.Listener {
	if len(cl.MetadataCopies) == 0 {
		return nil
	}
	newest := slices.MaxFunc(cl.MetadataCopies, func(a, b model.MetadataDir) int { return compareMetadata(a.Log, b.Log) })
	return listenersOf(newest.Log.Endpoints[id])
}

func listenersOf(endpoints []batch.Endpoint) (list []serverprops.Listener) {
	for _, e := range endpoints {
		list = append(list, serverprops.Listener(e))
	}
	return list
}

// settingsFor returns the only server.properties with a node's id, or nil. The node need not be among the inputs.
func settingsFor(cl *model.Cluster, id int32) (own serverprops.Settings) {
	for _, f := range cl.Properties {
		if f.NodeID() != id {
			continue
		}
		if own != nil {
			return nil
		}
		own = f.Values
	}
	return own
}

func compareListener(stored []serverprops.Listener, f serverprops.Settings) address {
	wanted, ok := f.ControllerListener()
	if !ok {
		return address{stored: stored[0], wanted: stored[0]}
	}
	at := slices.IndexFunc(stored, func(l serverprops.Listener) bool { return l.Name == wanted.Name })
	a := address{stored: stored[max(at, 0)], wanted: wanted, configured: true}
	if wanted.Host == "" || isSameHost(wanted.Host, a.stored.Host) {
		a.wanted.Host = a.stored.Host
	}
	return a
}

// OtherAddress returns the listener in a voter's server.properties if that is not among some endpoints, or else "".
func OtherAddress(cl *model.Cluster, id int32, endpoints []batch.Endpoint) string {
	if len(endpoints) == 0 {
		return ""
	}
	a := compareListener(listenersOf(endpoints), settingsFor(cl, id))
	if !a.hasMoved() {
		return ""
	}
	return a.wanted.Name + "://" + a.wanted.Address()
}

func isSameHost(a, b string) bool {
	loopback := []string{"localhost", "127.0.0.1"}
	return strings.EqualFold(a, b) || slices.Contains(loopback, a) && slices.Contains(loopback, b)
}

// canElect reports whether some voter gets a majority from those that it reaches at their stored addresses. Kafka then
// corrects the other addresses by itself. A voter refuses a candidate whose log is older than its own.
func canElect(cl *model.Cluster, addresses map[int32]address) bool {
	dead := deadVoters(cl)
	isNewer := func(voter, candidate int32) bool {
		a := ownCopy(cl, cl.Broker(voter))
		b := ownCopy(cl, cl.Broker(candidate))
		return a != nil && b != nil && newerMetadata(a.Log, b.Log)
	}
	for candidate := range addresses {
		votes := 0
		for voter, a := range addresses {
			answers := !a.hasMoved() && !slices.Contains(dead, voter)
			if voter == candidate || answers && !isNewer(voter, candidate) {
				votes++
			}
		}
		if votes > len(addresses)/2 && !slices.Contains(dead, candidate) {
			return true
		}
	}
	return false
}

// describeMove says how new addresses keep a quorum from electing a leader. It returns "" if they do not.
func describeMove(cl *model.Cluster) string {
	addresses := addressesOf(cl)
	if canElect(cl, addresses) {
		return ""
	}
	for _, id := range model.VoterIDs(cl) {
		if a := addresses[id]; a.configured && a.hasMoved() {
			return fmt.Sprintf("the voters call each other at their old addresses, and elect no leader unless those still work: voter %d is configured for %s://%s, but the metadata have %s://%s",
				id, a.wanted.Name, a.wanted.Address(), a.stored.Name, a.stored.Address())
		}
	}
	return ""
}

// controllerFlag returns the value of --controller for a voter, with a placeholder if its address is not known.
func controllerFlag(cl *model.Cluster, id int32, a address) string {
	place := "HOST:PORT"
	if a.wanted.Port != 0 {
		place = a.wanted.Address()
	}
	name := cmp.Or(a.wanted.Name, a.stored.Name)
	if name != a.stored.Name || len(storedListeners(cl, id)) > 1 {
		place = name + "://" + place
	}
	return fmt.Sprint(id, "@", place)
}

// rebuildFlags returns the value of --controller for each voter whose address is known. New metadata take nothing from the
// old ones, so it always names the listener.
func rebuildFlags(cl *model.Cluster) map[int32]string {
	flags := map[int32]string{}
	for id, a := range addressesOf(cl) {
		if a.wanted.Port != 0 && a.wanted.Host != "" && !serverprops.IsWildcard(a.wanted.Host) {
			flags[id] = fmt.Sprint(id, "@", a.wanted.Name, "://", a.wanted.Address())
		}
	}
	return flags
}
