package folder

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/format/incidentdir"
)

// settingsOf returns the settings of all topics and brokers, or nil if there is no state. A deleted topic has its last
// ones, because it may be created again.
func settingsOf(state *clusterstate.State) (list []incidentdir.Settings) {
	if state == nil {
		return nil
	}
	values := map[incidentdir.Owner]map[string]string{{Type: incidentdir.Broker}: {}}
	for id := range state.Brokers {
		values[incidentdir.Owner{Type: incidentdir.Broker, Name: fmt.Sprint(id)}] = map[string]string{}
	}
	for _, t := range state.Topics {
		values[incidentdir.Owner{Type: incidentdir.Topic, Name: t.Name}] = map[string]string{}
	}
	for _, c := range state.Configs {
		own := values[incidentdir.Owner{Type: c.ResourceType, Name: c.ResourceName}]
		topics := state.TopicByName(c.ResourceName)
		switch {
		case own == nil, c.Secret(), zkstate.IsSecret(c.Name):
		case c.Value != nil:
			own[c.Name] = *c.Value
		case len(topics) == 0 || topics[len(topics)-1].RemovedAt != c.Offset:
			delete(own, c.Name)
		}
	}
	for owner, own := range values {
		list = append(list, incidentdir.Settings{Owner: owner, Values: own})
	}
	slices.SortFunc(list, func(a, b incidentdir.Settings) int { return cmp.Or(int(b.Type-a.Type), cmp.Compare(a.Name, b.Name)) })
	return list
}
