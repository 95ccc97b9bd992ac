package repair

import (
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// outage returns what the quorum of the only cluster needs, or nil.
func (b *builder) outage() *model.QuorumOutage {
	if len(b.inc.Clusters) != 1 {
		return nil
	}
	return b.inc.Clusters[0].Quorum.Outage
}

// quorumNeedsMore reports whether the voters among the inputs could not elect a leader even with the newest copy.
func (b *builder) quorumNeedsMore() bool {
	o := b.outage()
	return o != nil && (o.NeedsDisks || len(o.Controllers) > 0)
}

// plansQuorum reports whether the plan restores a quorum and does nothing else. What the partitions need depends on the
// restored metadata, and the records in danger have not been kept yet.
func (b *builder) plansQuorum() bool {
	isRestorable := b.outage() != nil && b.outage().Refusal == "" && !b.quorumNeedsMore()
	return len(b.Controllers) > 0 || isRestorable && !b.asksForOthers()
}

func (b *builder) asksForOthers() bool {
	isOtherAction := func(name string) bool { return name != string(plan.RestoreMetadata) }
	return len(b.Truncate)+len(b.Rescan)+len(b.Skip) > 0 || slices.ContainsFunc(b.Only, isOtherAction)
}

// defaultVoters returns the surviving voters at their stored addresses, if the quorum has to learn a new directory.id, and otherwise
// nil. The old id cannot come back instead, because the broker's replicas are assigned to the new one.
func (b *builder) defaultVoters() (voters []plan.Controller) {
	o := b.outage()
	if o == nil || len(o.Replaced) == 0 {
		return nil
	}
	if o.Refusal != "" || b.asksForOthers() {
		return nil
	}
	for _, id := range b.inc.Clusters[0].Quorum.Voters {
		if !slices.Contains(o.Dead, id) {
			voters = append(voters, plan.Controller{ID: id})
		}
	}
	return voters
}

func (b *builder) changesVoters() bool { return b.Plan.Quorum != nil && b.Plan.Quorum.Voters() != nil }

// planQuorum is Build for such a plan.
func (b *builder) planQuorum(findings []finding.Finding) (*plan.Plan, error) {
	if n := len(b.inc.Clusters); n != 1 {
		return nil, assemble.Refusef("the inputs have the nodes of %d clusters. Give those of one cluster, and format a new controller with its cluster id", n)
	}
	cl := b.inc.Clusters[0]
	restore, err := b.chooseRestore(cl)
	if err != nil {
		return nil, err
	}
	b.AddBundles(b.inc.Case)
	b.addFindings(findings)
	newest := &restore.Newest
	q := &plan.Quorum{Source: newest.Source.Dir, Offset: newest.Log.EndOffset, TimeMs: newest.Log.EndTimeMs, Reached: newest.Reached, Epoch: newest.Epoch + 1, Forgotten: restore.Forgotten}
	b.Plan.Quorum = q
	roots, directories := b.restoredRoots(cl, restore)
	if len(b.Controllers) > 0 && cl.Quorum.Dynamic {
		voters, err := assemble.NewVoters(newest.Log, b.Controllers, directories)
		if err != nil {
			return nil, err
		}
		if err := refuseOtherAddresses(cl, voters); err != nil {
			return nil, err
		}
		q.VoterSets = assemble.VoterSets(newest.Log, voters, b.Kafka)
	}
	for i, t := range roots {
		b.restoreNode(t, &restore.Nodes[i])
		q.Actions = append(q.Actions, lists.Last(b.Plan.Actions).ID)
	}
	q.Nodes = b.nodesToStart(cl)
	return b.complete()
}

func (b *builder) wantedIDs() (ids []int32) {
	for _, c := range b.Controllers {
		ids = append(ids, c.ID)
	}
	slices.Sort(ids)
	return ids
}

// chooseRestore returns the restore for the wanted voters, unless it is not safe.
func (b *builder) chooseRestore(cl *model.Cluster) (*quorum.Restore, error) {
	for _, d := range cl.LogDirs() {
		if d.InUse() { // its copy can still change
			return nil, &assemble.Running{Dir: d.Path}
		}
	}
	wanted := b.wantedIDs()
	restore := b.inc.RestoreQuorum(cl, wanted, b.Kafka)
	namesOtherVoters := wanted != nil && (b.Controllers[0].Host != "" || !slices.Equal(wanted, cl.Quorum.Voters))
	switch {
	case len(cl.MetadataCopies) == 0:
		return nil, assemble.Refusef("no node among the inputs has a metadata log to give to the controllers. Add the other nodes. If no copy is left, add --rebuild-metadata")
	case restore.NoCopy:
		return nil, assemble.Refusef("%s. If no node and no backup has a better copy, add --rebuild-metadata", restore.Refusal)
	case restore.Newest.FromSnapshot:
		return nil, assemble.Refusef("the metadata log contradicts its snapshot. Repair that first, without --controller")
	case namesOtherVoters && !cl.Quorum.Dynamic:
		return nil, assemble.Refusef("this quorum is static, so only controller.quorum.voters has its addresses, and its voters must stay %s. Plan without --controller", words.List(words.Each(cl.Quorum.Voters)))
	case restore.Refusal != "":
		return nil, assemble.Refusef("%s", restore.Refusal)
	}
	return restore, nil
}

// refuseOtherAddresses refuses voters whose own server.properties makes them listen elsewhere.
func refuseOtherAddresses(cl *model.Cluster, voters []plan.Voter) error {
	for _, v := range voters {
		var endpoints []batch.Endpoint
		for _, e := range v.Endpoints {
			endpoints = append(endpoints, batch.Endpoint(e))
		}
		if configured := quorum.OtherAddress(cl, v.ID, endpoints); configured != "" {
			return assemble.Refusef("the server.properties of voter %d has %s, but --controller gives it another address. Correct one of them", v.ID, configured)
		}
	}
	return nil
}

// restoredRoots adds the wanted voters that have no directory yet to the nodes of a restore. It returns the root of each
// node, and the directory.id of each wanted voter.
func (b *builder) restoredRoots(cl *model.Cluster, restore *quorum.Restore) (roots []*assemble.Target, directories map[int32]wire.UUID) {
	directories = map[int32]wire.UUID{}
	for r := range lists.Pointers(restore.Nodes) {
		roots = append(roots, b.ByDir[r.Target.Path])
		if len(b.Controllers) == 0 || !cl.Quorum.Dynamic {
			continue
		}
		id, err := wire.ParseUUID(r.Target.Meta.DirectoryID)
		if err != nil {
			id = assemble.NewID()
		}
		r.DirectoryID = id
		directories[r.Target.Broker.ID] = id
	}
	for _, c := range b.Controllers {
		if cl.Broker(c.ID) != nil {
			continue
		}
		r := restore.Newest
		root := b.NewControllerRoot(c.ID, r.Source.LogDir)
		r.Target = root.Dir
		r.DirectoryID = assemble.NewID()
		r.Why = fmt.Sprintf("controller %d has no directory among the inputs", c.ID)
		directories[c.ID] = r.DirectoryID
		restore.Nodes = append(restore.Nodes, r)
		roots = append(roots, root)
	}
	return roots, directories
}

// nodesToStart returns the voters and brokers that have a directory once the plan is applied.
func (b *builder) nodesToStart(cl *model.Cluster) []int32 {
	nodes := b.wantedIDs()
	for _, node := range cl.Brokers {
		staysVoter := len(b.Controllers) == 0 && slices.Contains(cl.Quorum.Voters, node.ID)
		if node.IDKnown && (staysVoter || !cl.IsDedicatedController(node)) {
			nodes = append(nodes, node.ID)
		}
	}
	return lists.Distinct(nodes)
}
