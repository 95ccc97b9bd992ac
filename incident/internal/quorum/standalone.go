package quorum

import (
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/kraft"
	"kafsck/logdir"
)

// beganOwnQuorum reports whether a copy of the metadata is that of a node that was formatted with --standalone, although
// its cluster has other voters. An old copy of the cluster's first voter has a directory.id that the quorum knows.
func beganOwnQuorum(cl *model.Cluster, c model.MetadataDir) bool {
	if soleVoter(c.Log) != c.Broker.ID || len(c.Log.Topics) > 0 {
		return false
	}
	return slices.ContainsFunc(cl.MetadataCopies, func(o model.MetadataDir) bool {
		hasOthers := slices.ContainsFunc(o.Log.Voters, func(v kraft.Voter) bool { return v.ID != c.Broker.ID })
		return hasOthers && len(o.Log.Topics) > 0 && !slices.Contains(o.Log.Voters, c.Log.Voters[0])
	})
}

// ownQuorum says why such a node must not start. It returns "" for any other node.
func ownQuorum(cl *model.Cluster, b *logdir.Broker) string {
	if !slices.ContainsFunc(cl.MetadataCopies, func(c model.MetadataDir) bool { return c.Dir.LogDir.Broker == b && beganOwnQuorum(cl, c) }) {
		return ""
	}
	return "node " + b.String() + " was formatted with --standalone, so it starts as the leader of an empty quorum of its own"
}

// blameOwnQuorum replaces the findings about the metadata of such a node by their one cause.
func blameOwnQuorum(cl *model.Cluster, b *logdir.Broker, list []finding.Finding) []finding.Finding {
	why := ownQuorum(cl, b)
	if why == "" {
		return list
	}
	effects := []finding.Code{finding.VoterLostState, finding.VoterDirectoryMismatch, finding.QuorumLeaderConflict, finding.MetadataLogDiverges, finding.MetadataLogDamaged}
	list = slices.DeleteFunc(list, func(f finding.Finding) bool { return f.At.Broker == b.String() && slices.Contains(effects, f.Code) })
	return append(list, finding.Finding{Code: finding.VoterLostState, Severity: finding.Loss, Count: 1, At: check.Subject{Broker: b.String()}.At(b.Dirs[0].Path), Summary: why,
		Kafka: "Elects itself, knows no topics, and renames its partitions to -stray. Brokers that reach it can do the same.",
		Next: "Do not start this node, and stop it if it runs. Move its __cluster_metadata-0 and the meta.properties beside it away, and format it with the same cluster id and --no-initial-controllers. " +
			"Start it once the other voters have a leader. Then run kafka-metadata-quorum.sh remove-controller with its old directory.id, and add-controller."})
}
