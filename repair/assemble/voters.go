package assemble

import (
	"slices"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// NewVoters returns the voters that the user has named.
func NewVoters(log *kraft.Log, wanted []plan.Controller, directories map[int32]wire.UUID) (voters []plan.Voter, err error) {
	for _, c := range wanted {
		endpoints, err := newEndpoints(log, c)
		if err != nil {
			return nil, err
		}
		voters = append(voters, plan.Voter{ID: c.ID, DirectoryID: directories[c.ID], Endpoints: endpoints})
		name := voters[0].Endpoints[0].Name
		if !slices.ContainsFunc(endpoints, func(e plan.Endpoint) bool { return e.Name == name }) {
			return nil, Refusef("voter %d would have no listener %s, as voter %d has. Give all voters the first of controller.listener.names", c.ID, name, voters[0].ID)
		}
	}
	return voters, nil
}

// newEndpoints returns the listener that the user has named, and then the voter's other ones. Kafka corrects those once the
// quorum has a leader.
func newEndpoints(log *kraft.Log, c plan.Controller) ([]plan.Endpoint, error) {
	stored := storedEndpoints(log, c.ID)
	switch names := listenerNames(log); {
	case c.Host == "" && len(stored) == 0:
		return nil, Refusef("the metadata have no address of node %d. Give --controller %[1]d@HOST:PORT", c.ID)
	case c.Host == "":
		return stored, nil
	case c.Listener != "":
	case len(names) == 1:
		c.Listener = names[0]
	default:
		return nil, Refusef("the voters have the listeners %s. Give the first of controller.listener.names, as in --controller %d@LISTENER://HOST:PORT", words.List(names), c.ID)
	}
	others := slices.DeleteFunc(stored, func(e plan.Endpoint) bool { return e.Name == c.Listener })
	return slices.Insert(others, 0, plan.Endpoint{Name: c.Listener, Host: c.Host, Port: c.Port}), nil
}

func storedEndpoints(log *kraft.Log, id int32) (list []plan.Endpoint) {
	for _, e := range log.Endpoints[id] {
		list = append(list, plan.Endpoint(e))
	}
	return list
}

func listenerNames(log *kraft.Log) (names []string) {
	for _, v := range log.Voters {
		for _, e := range log.Endpoints[v.ID] {
			names = append(names, e.Name)
		}
	}
	return lists.Distinct(names)
}

// VoterSets returns the records that lead from the voters of a log to the wanted ones. Kafka 3.9.0 refuses a record that
// adds or removes more than one voter (VoterSetHistory.addAt), and no file tells it from 3.9.1.
func VoterSets(log *kraft.Log, wanted []plan.Voter, release broker.Version) (sets []plan.VoterSet) {
	last := plan.VoterSet{Voters: wanted}
	if !release.Before(4, 0) {
		return []plan.VoterSet{last}
	}
	var current []plan.Voter
	for _, v := range log.Voters {
		current = append(current, plan.Voter{ID: v.ID, DirectoryID: v.DirectoryID, Endpoints: storedEndpoints(log, v.ID)})
	}
	replace := func(id int32, with ...plan.Voter) {
		current = append(slices.DeleteFunc(slices.Clone(current), func(v plan.Voter) bool { return v.ID == id }), with...)
		sets = append(sets, plan.VoterSet{Voters: current})
	}
	for _, v := range wanted {
		if !slices.Contains(log.Voters, kraft.Voter{ID: v.ID, DirectoryID: v.DirectoryID}) {
			replace(v.ID, v)
		}
	}
	for _, old := range log.Voters {
		if !slices.ContainsFunc(wanted, func(v plan.Voter) bool { return v.ID == old.ID }) {
			replace(old.ID)
		}
	}
	return append(sets[:max(len(sets)-1, 0)], last) // it has the members of the set that it replaces, and the new addresses
}
