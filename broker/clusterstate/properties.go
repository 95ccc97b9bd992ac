package clusterstate

import (
	"strings"

	"kafsck/format/serverprops"
)

// Properties are the static settings of one node, from its server.properties.
type Properties struct {
	File   string // the path as the user gave it; may be empty
	Values map[string]string
}

// NodeID returns the node.id or broker.id that the file sets, or NoBroker.
func (p Properties) NodeID() int32 {
	if id, key := serverprops.Settings(p.Values).ID(); key != "" {
		return id
	}
	return NoBroker
}

// IsBroker reports whether the file configures a broker. The file of a broker that uses ZooKeeper
// has no process.roles.
func (p Properties) IsBroker() bool {
	roles := strings.TrimSpace(p.Values["process.roles"])
	return roles == "" || listHas(roles, "broker")
}

// IsController reports whether the file configures a KRaft controller.
func (p Properties) IsController() bool { return listHas(p.Values["process.roles"], "controller") }

// listHas reports whether a comma-separated list contains an item.
func listHas(list, item string) bool {
	for x := range strings.SplitSeq(list, ",") {
		if strings.EqualFold(strings.TrimSpace(x), item) {
			return true
		}
	}
	return false
}
