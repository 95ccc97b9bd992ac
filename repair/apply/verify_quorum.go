package apply

import (
	"path"

	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// verifyQuorum reads each restored metadata log back. Kafka would drop the new voters with any damage before them, and
// would take a voter with another directory.id for an observer.
func (x *run) verifyQuorum() error {
	for _, r := range x.l.roots {
		if x.l.plan.Quorum == nil || !x.l.restoresMetadata(r) {
			continue
		}
		if err := x.verifyRestored(r, x.l.plan.Quorum); err != nil {
			return err
		}
	}
	return nil
}

func (x *run) verifyRestored(r *root, want *plan.Quorum) error {
	c, err := x.resultOrInput(r)
	if err != nil {
		return err
	}
	defer c.Close()
	inc := incident.Open(c, incident.Options{})
	if len(inc.Errors) > 0 {
		return inc.Errors[0]
	}
	where := path.Join(r.Name, logdir.MetadataDir)
	if len(inc.Clusters) != 1 || len(inc.Clusters[0].MetadataCopies) != 1 {
		return x.fail(where, "there is no metadata log")
	}
	own := inc.Clusters[0].MetadataCopies[0]
	log := own.Log
	end := want.Offset + int64(len(want.VoterSets))
	switch {
	case len(log.Damaged) > 0:
		return x.fail(where, "%s cannot be read: %s", log.Damaged[0].File, log.Damaged[0].Why)
	case log.EndOffset != end:
		return x.fail(where, "it ends at offset %d, but the plan expects %d", log.EndOffset, end)
	case want.Voters() != nil && !log.EndsWithUnledVoters():
		return x.fail(where, "it does not end with the new voters in a new epoch")
	}
	for _, v := range want.Voters() {
		d := own.Dir.LogDir
		if own.Broker.Is(v.ID) && (!d.HasMeta() || d.Meta.DirectoryID != v.DirectoryID.String()) {
			return x.fail(where, "the new voters have directory.id %s for node %d, but its meta.properties does not", v.DirectoryID, v.ID)
		}
	}
	return nil
}
