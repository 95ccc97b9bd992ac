package quorum

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// AddConsequences adds the predicted start of each node to a cluster's findings. It also replaces the advice to fetch
// the metadata again if no node could supply them.
func AddConsequences(inc *model.Inputs, cl *model.Cluster, list []finding.Finding) []finding.Finding {
	lost, voters := Lost(inc, cl), model.VoterIDs(cl)
	for _, b := range cl.Brokers {
		name := cl.BrokerRefs[b].Name
		reported := slices.ContainsFunc(list, func(f finding.Finding) bool { return f.At.Broker == name && reportsMetadataLoss(&f) })
		s, ok := metadataAfterStart(inc, cl, b)
		isOnlyVoter := b.IDKnown && slices.Equal(voters, []int32{b.ID})
		_, fatal := lost.of(b)
		if s.other != nil {
			list = append(list, otherHistory(cl, lost, s.other))
			continue
		}
		if ok && s.dir != nil && !reported && (s.lacksEnd() || s.lost() && (fatal || b.HasPartitions())) {
			summary := "the metadata log is empty"
			if s.fetched && awaitsFirstElection(cl) {
				summary = "a repair has given other nodes the new voters, but not this one: its patch was not applied, or it was copied before that"
			} else if s.fetched {
				summary = "this metadata log ends earlier than the brokers' copies of it. It was truncated or restored from a backup, or this node was copied before the brokers"
			} else if s.end < s.reached {
				summary = "the metadata log lacks " + words.Offsets(s.end, s.reached) + ", although other files in its directory show that the log once had those records; segments were removed, truncated or not copied"
			} else if s.noSegments {
				summary = "only snapshots of the metadata log are left: its segments were removed or not copied"
			} else if s.cut {
				summary = "the metadata log was cut before the creation of some partitions on this node"
			}
			list = append(list, finding.Finding{Code: finding.MetadataLogDamaged, Severity: finding.Warning, Count: 1, At: check.Subject{Broker: name}.At(s.dir.Dir), Summary: summary, Next: check.Next(finding.MetadataLogDamaged)})
		}
		if fatal && s.dir == nil && !reported { // only server.properties shows that the node is a voter
			list = append(list, finding.Finding{Code: finding.VoterLostState, Count: 1, At: check.Subject{Broker: name}.At(b.Dirs[0].Path)})
		}
		for f := range lists.Pointers(list) {
			switch {
			case f.At.Broker != name:
			case f.Code == finding.BootstrapCheckpointDamaged:
				f.Unrepairable = s.end == 0
			case f.Code == finding.QuorumState && f.Severity >= finding.Damage && isOnlyVoter:
				f.Unrepairable = false
				f.Next = "This node is the only voter, so it does not need to remember its vote. kafsck repair plan writes a new file."
			case f.Code == finding.QuorumState && f.Severity >= finding.Damage && fatal:
				f.Next = "Do not remove this file, because the other voters are no majority. The verdict on all nodes leads to the plan for the quorum."
			case fatal && (reportsMetadataLoss(f) || s.unusable.why != "" && check.Has(f.Code, check.MetadataSnapshot)):
				lost.explain(cl, b, f)
				if slices.ContainsFunc(Restores(inc), func(r MetadataRestore) bool { return r.Target.Broker == b && r.Refusal == "" }) {
					f.ByHand = f.Next
					f.Next += " kafsck repair plan restores this node from the newest intact files."
					if cl.IsAlone() {
						f.ByHand = ""
						f.Next = "Run kafsck repair on the node's log directories. It moves the unusable metadata files into a backup, and the node starts from the others."
					}
				}
			case f.Code == finding.MetadataLogDiverges && lost != nil && !fatal:
				f.Next = "Do not remove this copy of the metadata: the voters have lost theirs, so it cannot be fetched again. " +
					"Stop all nodes, and save every __cluster_metadata-0. kafsck repair plan shows whether the voters can be restored."
			case f.Code == finding.VoterDirectoryMismatch && !fatal && unknownVoterDirectory(inc, cl, b).certain:
				f.Next = fmt.Sprintf("Voters cannot be added or removed while the quorum has no leader. If this is the voter's own metadata directory, set directory.id=%s in its meta.properties.%s",
					voterDirectory(cl.Metadata, b.ID), words.When(cl.Quorum.Outage != nil, " Otherwise the verdict on all nodes leads to the plan for the quorum."))
			case isOnlyVoter && check.Has(f.Code, check.MetadataFile) && f.Severity >= finding.Damage:
				f.Next = "This is the only voter, so it cannot fetch the metadata again. Never remove its __cluster_metadata-0, and save a copy before any start. " +
					"You can move a damaged snapshot away if an older one is intact and the log continues from there. " + lastCopies(cl, nil, b)
			}
		}
		if fatal && s.end == 0 { // the new directory.id is only a further sign of the new disk
			list = slices.DeleteFunc(list, func(f finding.Finding) bool { return f.At.Broker == name && f.Code == finding.VoterDirectoryMismatch })
		}
	}
	if f := lostQuorum(cl); f != nil {
		list = append(list, *f)
	}
	return list
}

// otherHistory reports a node whose metadata log is not of the true history. lost may be nil.
func otherHistory(cl *model.Cluster, lost *Loss, c *model.MetadataDir) finding.Finding {
	f := finding.Finding{Code: finding.VoterLostState, Severity: finding.Loss, Count: 1, At: check.Subject{Broker: c.Broker.Name}.At(c.Dir.Dir),
		Summary: describeOtherHistory(c),
		Kafka:   "Nodes that follow this quorum truncate their metadata logs, and rename their partitions to -stray.",
		Next:    "Do not start this node, and stop it if it runs. "}
	isVoter := slices.Contains(model.VoterIDs(cl), c.Broker.ID)
	if !isVoter {
		f.Code = finding.MetadataLogDiverges
		f.Severity = finding.Damage
	}
	switch {
	case lost != nil:
		f.Next += "Do not remove the metadata of any other node. " + lastCopies(cl, lost, c.Dir.LogDir.Broker) + " kafsck repair plan shows whether the voters can be restored."
	case !isVoter:
		f.Next += "Move its __cluster_metadata-0 away, and configure it for the quorum of " + nodeList(model.VoterIDs(cl)) + ". Voters cannot be added by formatting new controllers and listing them."
	case isDynamic(cl):
		f.Next += "Move its __cluster_metadata-0 and the meta.properties beside it away, and format it with the same cluster id and --no-initial-controllers. " +
			"Start it once the other voters have a leader. Then run kafka-metadata-quorum.sh remove-controller with its old directory.id, and add-controller."
	default:
		f.Next += "Move its __cluster_metadata-0 away, and check its controller.quorum.voters. Start it once the other voters have a leader."
	}
	return f
}

// lostQuorum reports voters that cannot elect a leader although no file of theirs is at fault. It returns nil if they can.
func lostQuorum(cl *model.Cluster) *finding.Finding {
	outage := cl.Quorum.Outage
	if outage == nil {
		return nil
	}
	var without words.Phrases
	if len(outage.Dead) > 0 {
		without.Add("the dead " + voterList(outage.Dead))
	}
	if n := len(outage.Replaced); n > 0 {
		without.Add(voterList(outage.Replaced) + ", which " + words.Plural(n, "has", "have") + " a new directory.id and cannot vote")
	}
	summary := cmp.Or(describeMove(cl), words.Prefixed("the metadata quorum has no majority without ", words.List(without)))
	if summary == "" {
		return nil
	}
	return &finding.Finding{Code: finding.QuorumLost, Severity: finding.Damage, Count: 1, At: check.Subject{}.At(""), Summary: summary, Next: check.Next(finding.QuorumLost)}
}

func voterList(ids []int32) string {
	return words.Plural(len(ids), "voter ", "voters ") + words.List(words.Each(ids))
}

func reportsMetadataLoss(f *finding.Finding) bool {
	return f.Code == finding.MetadataLogDamaged || f.Code == finding.VoterLostState
}

// explain adds the consequence for the entire cluster to a finding about a voter's metadata.
func (q *Loss) explain(cl *model.Cluster, b *logdir.Broker, f *finding.Finding) {
	f.Severity = max(f.Severity, finding.Warning)
	f.Next = "Save every __cluster_metadata-0 before you start any node. " + lastCopies(cl, q, b)
	if q.Nodes[b].dir == nil {
		f.Summary = q.Describe(b)
		f.Next = words.If(q.Nodes[b].allGiven, "", "If metadata.log.dir names another disk, add it to the inputs. ") + f.Next
	} else {
		f.Summary += "; " + q.Describe(b)
	}
	if !q.Nodes[b].lost() {
		return
	}
	strays := q.strays(cl)
	if q.resumes(cl) {
		f.Kafka = "Starts from the newest snapshot. It keeps the topics, and forgets the changes after that snapshot."
		f.Next = "Look for a backup of the removed files, and put them back. If there is none, keep a copy of the directory and accept the loss: the node can start from its snapshot."
		return
	}
	f.Kafka = "Starts without the lost metadata. Brokers rename the directories of topics that the metadata no longer has to -stray; before 3.6.1 they delete them."
	if len(strays) > 0 {
		f.Severity = max(f.Severity, finding.Damage)
		names := words.Some(lists.SortedKeys(strays), 3)
		f.Summary += words.If(cl.DeletesStrays(), "; a start deletes "+names, "; a start renames "+names+" to -stray")
	}
}

// strays returns the names of the partitions that the quorum no longer knows after its start.
func (q *Loss) strays(cl *model.Cluster) map[string]bool {
	strays := map[string]bool{}
	for p := range cl.ListedPartitions() {
		if p.State == logdir.Live && q.Forgets(cl, p) {
			strays[p.Name()] = true
		}
	}
	return strays
}

// resumes reports whether a cluster's only node has lost its metadata segments, and has a snapshot that knows all of its
// partitions.
func (q *Loss) resumes(cl *model.Cluster) bool {
	snapshotOnly := cl.Metadata == nil && q.ForgetsFrom > 0
	return snapshotOnly && cl.IsAlone() && cl.Brokers[0].HasPartitions() && len(q.strays(cl)) == 0
}

// lastCopies says where the metadata survive, apart from node b and the voters of q, which may be nil.
func lastCopies(cl *model.Cluster, q *Loss, b *logdir.Broker) string {
	var dirs []string
	for _, c := range cl.MetadataCopies {
		owner := c.Dir.LogDir.Broker
		if owner != b && (q == nil || q.Nodes[owner].dir == nil) && c.Log.EndOffset > 0 && len(c.Log.Damaged) == 0 {
			dirs = append(dirs, c.Dir.Dir)
		}
	}
	if len(dirs) == 0 {
		return "There is no other voter to fetch from and no other copy among the inputs. Look for a copy on the brokers and in backups. " +
			"If there is none, kafsck repair plan --rebuild-metadata writes new metadata from the partitions."
	}
	return "The copies in " + words.Some(dirs, 3) + " may be the last ones."
}

// SplitClusterFindings reports the smaller side of a cluster whose nodes name two cluster ids.
func SplitClusterFindings(inc *model.Inputs) (out []finding.Finding) {
	for _, cl := range inc.Clusters {
		var fact, next string
		if twin := twinCluster(inc, cl); twin != nil && cmp.Or(cmp.Compare(len(cl.Brokers), len(twin.Brokers)), cmp.Compare(cl.ID, twin.ID)) <= 0 {
			fact = "holds the metadata records of cluster " + twin.ID
			next = "These nodes are one cluster, and a meta.properties is wrong. Find out which cluster id is the original, and correct the file that has the other id. " +
				"Do not format the node."
		} else if former := formerCluster(inc, cl); twin == nil && former != nil {
			fact = "is a voter of cluster " + former.ID + " and has none of its metadata"
			next = "Save every __cluster_metadata-0 before you start any node. kafsck does not restore metadata into a different cluster. " +
				"Empty this node's directory, format it with cluster id " + former.ID + ", and run kafsck repair plan on all nodes before it starts."
		} else {
			continue
		}
		for _, b := range cl.Brokers {
			name := cl.BrokerRefs[b].Name
			out = append(out, finding.Finding{Code: finding.ClusterIDMismatch, Severity: finding.Damage, Count: 1, At: check.Subject{Broker: name}.At(path.Join(b.Dirs[0].Path, "meta.properties")),
				Summary: fmt.Sprintf("node %s has cluster.id %s, but %s", name, cl.ID, fact),
				Kafka:   "Controllers reject nodes with another cluster id (INCONSISTENT_CLUSTER_ID).",
				Next:    next})
		}
	}
	return out
}
