package rebuild

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// remnant is a copy of the cluster's state among the inputs.
type remnant struct {
	*clusterstate.State
	log *kraft.Log // nil if the state is ZooKeeper's
	// intact is the newest undamaged copy, or nil. State may be newer, and damaged.
	intact *clusterstate.State
}

// remnants lists the copies of the cluster's state found in the PATHs and in the earlier copies.
func (b *planner) remnants() (out []remnant, err error) {
	for _, inc := range []*incident.Incident{b.inc, b.opt.Earlier} {
		if inc == nil {
			continue
		}
		for _, cl := range inc.Clusters {
			if cl.ID != b.ID && cl.ID != "" {
				continue
			}
			r := remnant{cl.State, cl.Metadata, inc.IntactState(cl)}
			if r.State == nil { // a snapshot without a log still has the settings
				for _, c := range cl.MetadataCopies {
					if len(c.Log.Topics) > 0 && (r.log == nil || c.Log.EndOffset > r.log.EndOffset) {
						r.State, r.log = clusterstate.FromKRaft(c.Log, c.Dir.Dir), c.Log
					}
				}
			}
			for _, c := range cl.MetadataCopies {
				b.Offset, b.Epoch = max(b.Offset, c.Log.EndOffset), max(b.Epoch, c.Log.RaftEpoch)
				if q := c.Dir.QuorumState; q != nil && q.Malformed == nil {
					b.Epoch = max(b.Epoch, q.LeaderEpoch)
				}
			}
			if r.State != nil {
				out = append(out, r)
			}
		}
	}
	// The earlier copies may contain ZooKeeper's data without any broker directory.
	if earlier := b.opt.Earlier; earlier != nil && !slices.ContainsFunc(earlier.Clusters, (*model.Cluster).StateFromZooKeeper) {
		state, err := earlier.StateInZooKeeper(b.Cluster)
		if state == nil {
			return out, err
		}
		if out = append(out, remnant{State: state}); len(state.Gaps) == 0 {
			out[len(out)-1].intact = state
		}
	}
	return out, nil
}

// lookUp returns a state's entry for a topic on disk, or nil. It matches by name if there are no topic ids.
func lookUp(s *clusterstate.State, t *diskTopic) *kraft.Topic {
	for _, known := range slices.Backward(s.TopicByName(t.name)) {
		if known.ID == t.id || known.RemovedAt < 0 && (t.id.IsZero() || clusterstate.IsStandIn(known.ID)) {
			return known
		}
	}
	return nil
}

// neverKnew reports whether a state has its entire history and that history never mentions the topic.
func neverKnew(s *clusterstate.State, t *diskTopic) bool {
	return s.StartOffset == 0 && len(s.Gaps) == 0 && lookUp(s, t) == nil
}

// outdated reports whether the disks show a topic, a partition or an election that a state lacks.
func outdated(s *clusterstate.State, topics []*diskTopic) bool {
	for _, t := range topics {
		known := lookUp(s, t)
		if known == nil {
			if t.liveBytes > 0 || t.strayBytes > 0 && neverKnew(s, t) {
				return true
			}
			continue
		}
		for number, d := range t.partitions {
			if last := s.Last(known.ID, number); known.RemovedAt < 0 && (last == nil || last.LeaderEpoch < d.epoch) {
				return true
			}
		}
	}
	return false
}

// refuseIfIntact refuses to replace metadata that is still usable, because rebuilt metadata always has less
// information.
func refuseIfIntact(remnants []remnant, topics []*diskTopic) error {
	for _, r := range remnants {
		switch {
		case r.intact == nil || outdated(r.intact, topics):
		case r.log == nil:
			return assemble.Refusef("%s is intact and knows every partition on these disks, so nothing has to be rebuilt. Start ZooKeeper on that data", r.intact.Source.Name)
		default:
			return assemble.Refusef("%s is intact and knows every partition on these disks, so nothing has to be rebuilt. If the controllers have lost their copies, "+
				"run kafsck repair plan without --rebuild-metadata on all nodes; it restores them from that one, with all settings and ACLs", r.intact.Source.Name)
		}
	}
	return nil
}

// chooseOlder returns the remnant that lists the most topics with records, or nil if no remnant lists any. The metadata
// of a reformatted controller lists none. If no topic has records any more, the empty ones count.
func chooseOlder(remnants []remnant, topics []*diskTopic) (best *remnant) {
	most := 0
	hasRecords := func(t *diskTopic) bool { return t.liveBytes+t.strayBytes > 0 }
	allEmpty := !slices.ContainsFunc(topics, hasRecords)
	for i := range remnants {
		r, known := &remnants[i], 0
		for _, t := range topics {
			if (allEmpty || hasRecords(t)) && lookUp(r.State, t) != nil {
				known++
			}
		}
		if known > most || known == most && best != nil && r.EndTimeMs > best.EndTimeMs {
			best, most = r, known
		}
	}
	return best
}

// takeOverOlder copies everything that is not specific to a topic from the older metadata, and lists what is still
// missing.
func (b *planner) takeOverOlder() {
	r, older := b.Rebuilt, b.older
	if older == nil || older.log == nil || len(older.Gaps) > 0 { // a gap may hide the removal of an ACL
		r.NotRebuilt = append(r.NotRebuilt, plan.NoACLs)
	} else {
		for _, a := range slices.SortedFunc(maps.Values(older.log.ACLs), func(a, b kraft.ACL) int { return cmp.Compare(a.ID.String(), b.ID.String()) }) {
			r.ACLs = append(r.ACLs, plan.ACL(a))
		}
	}
	r.NotRebuilt = append(r.NotRebuilt, plan.NoCredentials, plan.NoQuotas)
	if slices.ContainsFunc(r.Topics, func(t plan.RebuiltTopic) bool { return t.Chosen }) {
		r.NotRebuilt = append(r.NotRebuilt, plan.NoTopicSettings)
	}
	if older == nil {
		r.NotRebuilt = append(r.NotRebuilt, plan.NoBrokerSettings)
		return
	}
	r.Older, r.NotRebuilt = &plan.OlderMetadata{Source: older.Source.Name, TimeMs: older.EndTimeMs}, append(r.NotRebuilt, plan.NoLaterChanges)
	for _, c := range b.olderSettings {
		if c.ResourceType != kraft.ResourceTopic && !c.Secret() {
			r.Settings = append(r.Settings, plan.OtherSetting{ResourceType: c.ResourceType, Resource: c.ResourceName, Name: c.Name, Value: *c.Value})
		}
	}
}

// isMasked reports whether the value of a setting was masked in a bundle.
func isMasked(c kraft.ConfigChange) bool {
	return c.Value != nil && *c.Value != "" && strings.Trim(*c.Value, "*") == "" && !strings.HasSuffix(c.Name, ".throttled.replicas")
}
