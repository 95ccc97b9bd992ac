package topics

import (
	"kafsck/format/internaltopic"
	"kafsck/internal/lists"
)

// groupFold is the state of one group, record by record.
type groupFold struct {
	out     GroupState
	members map[string]*memberFold // of a KIP-848 group, and share and streams groups
	classic []GroupMember
	// joinedMs is when the group last got a member while it had none, or 0.
	joinedMs int64
}

// memberFold is a member's state, joined from records with different keys.
type memberFold struct {
	GroupMember
	known bool // the record with the member's metadata was found
}

// state applies a record that is not a committed offset.
func (c *groupCollector) state(r *internalRecord) {
	if r.Err != nil || r.GroupKind() == "" {
		return
	}
	id := r.GroupID()
	f := c.states[id]
	if f == nil {
		f = &groupFold{out: GroupState{Cluster: c.p.Cluster, Group: id, Partition: c.p.Number, Epoch: -1, TargetEpoch: -1, StateMs: -1}, members: map[string]*memberFold{}}
		c.states[id] = f
	}
	wasEmpty := f.out.Kind != "" && f.isEmpty()
	if kind := r.GroupKind(); kind != f.out.Kind {
		// A group that changes its protocol writes tombstones for the old one, before or after the new records. They
		// say nothing about the new protocol.
		if f.out.Kind != "" && r.Tombstone {
			return
		}
		f.reset(kind)
	}
	f.out.At = r.ref(c.p, c.ic)
	if g, ok := r.GroupMetadata(); ok {
		f.classicState(&g)
	} else if e, ok := r.GroupEpoch(); ok {
		f.epoch(&e)
	} else if m, ok := r.Member(); ok {
		f.member(&m)
	}
	if wasEmpty && !f.isEmpty() {
		f.joinedMs = r.timeMs
	}
}

func (f *groupFold) isEmpty() bool { return len(f.classic)+len(f.members) == 0 }

func (f *groupFold) reset(kind internaltopic.GroupKind) {
	o := &f.out
	o.Kind, o.Epoch, o.TargetEpoch, o.StateMs, o.ProtocolType, o.Protocol = kind, -1, -1, -1, "", ""
	o.State = ""
	f.classic, f.members = nil, map[string]*memberFold{}
}

func (f *groupFold) classicState(g *internaltopic.GroupMetadata) {
	f.reset(internaltopic.ClassicGroup)
	o := &f.out
	if g.Deleted {
		o.State = "Dead"
		return
	}
	o.Epoch, o.StateMs, o.ProtocolType, o.Protocol = g.Generation, g.StateMs, g.ProtocolType, g.Protocol
	o.State = "Empty"
	for i := range g.Members {
		// Written when all members have their assignment (GroupMetadataManager.storeGroup).
		o.State = "Stable"
		m := &g.Members[i]
		f.classic = append(f.classic, GroupMember{ID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, ClientHost: m.ClientHost,
			Topics: m.Topics, Epoch: g.Generation, Leader: m.MemberID == g.Leader, Assigned: m.Assigned})
	}
}

func (f *groupFold) epoch(e *internaltopic.GroupEpoch) {
	out := &f.out
	switch {
	case e.Deleted && e.Target:
		out.TargetEpoch = -1
	case e.Deleted:
		f.reset(e.Kind)
		out.State = "Dead"
	case e.Target:
		out.TargetEpoch = e.Epoch
	default:
		out.Epoch = e.Epoch
		out.State = ""
	}
}

func (f *groupFold) member(m *internaltopic.Member) {
	got := f.members[m.MemberID]
	if m.Deleted {
		if got != nil && m.Part == internaltopic.MemberMetadata {
			delete(f.members, m.MemberID)
		}
		return
	}
	if got == nil {
		got = &memberFold{GroupMember: GroupMember{ID: m.MemberID, Epoch: -1}}
		f.members[m.MemberID] = got
	}
	switch m.Part {
	case internaltopic.MemberMetadata:
		got.known = true
		got.InstanceID, got.ClientID, got.ClientHost, got.Topics, got.Regex = m.InstanceID, m.ClientID, m.ClientHost, m.Topics, m.Regex
	case internaltopic.MemberCurrent:
		got.Epoch, got.State, got.Assigned = m.Epoch, m.State, m.Assigned
	}
}

// finish gives the state its name, by the rules of ConsumerGroup.maybeUpdateGroupState and
// ShareGroup.maybeUpdateGroupState.
func (f *groupFold) finish() *GroupState {
	o := &f.out
	if o.Kind == internaltopic.ClassicGroup {
		o.Members = f.classic
		return o
	}
	settled := true
	for _, id := range lists.SortedKeys(f.members) {
		m := f.members[id]
		if !m.known {
			continue // these records remain of a member that has left
		}
		o.Members = append(o.Members, m.GroupMember)
		settled = settled && m.Epoch == o.TargetEpoch && m.State == 0
	}
	switch {
	case o.State == "Dead":
	case len(o.Members) == 0:
		o.State = "Empty"
	case o.Kind == internaltopic.ShareGroup:
		o.State = "Stable"
	case o.Epoch > o.TargetEpoch:
		o.State = "Assigning"
	case !settled:
		o.State = "Reconciling"
	default:
		o.State = "Stable"
	}
	return o
}

// AllPositions are the newest commits of all groups, as of AsOf and by the authoritative copies, by
// cluster, group, topic and partition. Deleted ones are among them.
func (g *Groups) AllPositions() []Commit {
	s := g.store
	out := make([]Commit, 0, len(s.positions))
	for _, r := range s.positions {
		out = append(out, s.commit(r))
	}
	return out
}

// PendingCommits returns the commits in transactions that have no marker as of AsOf, from the authoritative copies.
// They are not positions yet. Until the marker arrives, a consumer that asks for the group's offset has to wait
// (UNSTABLE_OFFSET_COMMIT).
func (g *Groups) PendingCommits() (out []Commit) {
	for p := range lists.Pointers(g.store.pending) {
		c := g.store.commit(p)
		c.Pending = true
		out = append(out, c)
	}
	return out
}

// CommitCount is how many commit records are kept, over all copies.
func (g *Groups) CommitCount() int { return g.store.count }
