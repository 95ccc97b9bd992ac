package quorum

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/format/serverprops"
	"kafsck/incident/agreement"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Starter predicts the starts of a cluster's nodes. It adds to the model of a broker what only the
// content of the metadata and the other nodes show.
type Starter struct {
	inc  *model.Inputs
	cl   *model.Cluster
	lost *Loss
	// AnyRelease skips the check that the release can run the directories.
	AnyRelease bool
	// ReleaseNamed is set if the user has named the release.
	ReleaseNamed bool

	overruled string // see overruledVoter
	refused   map[broker.Version]obstacle
}

// NewStarter examines the quorum of a cluster.
func NewStarter(inc *model.Inputs, cl *model.Cluster) *Starter {
	return &Starter{inc: inc, cl: cl, lost: Lost(inc, cl), ReleaseNamed: cl.NamedRelease != broker.Version{},
		overruled: overruledVoter(inc, cl), refused: map[broker.Version]obstacle{}}
}

// Start predicts the start of a node. Failed reads are in its Errors; the error is that of the context.
func (st *Starter) Start(ctx context.Context, ref model.BrokerRef, node *logdir.Broker, opt broker.StartOptions) (*model.BrokerStart, error) {
	cl, lost := st.cl, st.lost
	s := &model.BrokerStart{Broker: ref, Cluster: cl, MetadataAbsent: metadataAbsent(cl, node)}
	worst := st.worstObstacle(node, opt.Version)
	if worst.certain {
		opt.RefusedFile, opt.Refusal, opt.RefusedLate = worst.file, worst.why, worst.late
	}
	assigned := cl.Metadata != nil && ref.Known
	if s.Asked = assigned || lost != nil && lost.ForgetsFrom >= 0; s.Asked {
		id, belongs := ref.ID, NewMembership(st.inc, cl)
		if d, owner := RegisteredOwner(cl, node); d != nil && !worst.late && rivalFor(cl, node, owner) == nil {
			id = owner // the prediction is for the start after the id is corrected
		}
		opt.Membership = func(p *logdir.Partition) broker.Membership {
			switch {
			case lost.Forgets(cl, p):
				return broker.TopicGone
			case assigned:
				return belongs.Of(id, p)
			}
			return broker.MemberUnknown
		}
	}
	if lost != nil && !lost.resumes(cl) {
		if state, ok := lost.Nodes[node]; ok && state.lost() {
			s.MetadataLoss = lost.Describe(node)
		}
	}
	if node.HasMetadataLog() {
		s.MetadataLoss = cmp.Or(st.overruled, s.MetadataLoss)
	}
	if other := cl.OtherHistoryOf(node); other != nil {
		s.MetadataLoss = cmp.Or(s.MetadataLoss, "node "+ref.Name+" must not start, because "+describeOtherHistory(other))
	}
	if agreement.OverwritesZooKeeper(cl, node) {
		s.MetadataLoss = "ZooKeeper still has /migration from an earlier attempt, so controller " + ref.Name + " would skip the copy and overwrite ZooKeeper with its own metadata"
		s.Advice = check.Next(finding.ZooKeeperMigrationLeft)
	}
	var err error
	if s.Started, err = broker.Start(ctx, node, opt); err != nil {
		return nil, err
	}
	s.Errors = append(s.Errors, UnusedSettings(cl, node)...)
	s.Settings = checkedSettings(cl, node)
	st.addCautions(s)
	if !s.Stops() {
		s.DoubtFile, s.Doubt = worst.file, worst.why
	}
	s.Refetches = slices.Contains(cl.Refetching, ref)
	s.QuorumUnknown = s.Refetches && lost == nil && worst.why == "" && !s.Stops() && !hasIntactMajority(cl) && node.HasMetadataLog()
	if s.Doubt != "" || worst.certain && s.Why == worst.why {
		s.Advice, s.OldestRelease = worst.advice, worst.oldest
	}
	return s, nil
}

// Suspects reports whether the metadata or the configuration speak against the start of a node.
func (st *Starter) Suspects(node *logdir.Broker, v broker.Version) bool {
	return st.worstObstacle(node, v).why != ""
}

// worstObstacle returns the first certain obstacle, or else the first of any kind.
func (st *Starter) worstObstacle(node *logdir.Broker, v broker.Version) (worst obstacle) {
	cl := st.cl
	all := settingsObstacles(cl, node, v)
	if !st.AnyRelease {
		all = append(all, refusedProperties(cl, node, v, st.ReleaseNamed), releaseObstacle(cl, node, v), st.refusedSettings(node, v), remoteStorageOff(cl, node, v))
	}
	for _, d := range node.Dirs {
		if len(cl.Bootstraps[d].Damage) > 0 && d.Metadata != nil {
			all = append(all, obstacle{file: d.Bootstrap.Path, why: "it is damaged, and Kafka reads it at every start, even if the metadata log is intact", certain: surelyUnusable(d.Bootstrap, false)})
		}
	}
	if file, why := agreement.OtherClusterID(cl, node); file != "" {
		all = append(all, obstacle{file: file, why: why, certain: true, advice: check.Next(finding.ZooKeeperClusterID)})
	}
	all = append(all, zooKeeperObstacle(cl, node))
	state, ok := metadataAfterStart(st.inc, cl, node)
	all = append(all, state.unusable)
	if ok && state.dir != nil && state.end == 0 && len(model.VoterIDs(cl)) == 0 && !neverStarted(cl) && !beginsMigration(cl, node) {
		all = append(all, obstacle{file: state.dir.Dir, why: "the metadata log is empty. If this node is the only voter, the node either fails to start or renames every partition to -stray"})
	}
	if f, file := settingsOf(cl, node); metadataAbsent(cl, node) && f.HasRole(serverprops.Controller) && len(f.Voters()) == 0 && allDirsGiven(cl, node) {
		all = append(all, obstacle{file: file, why: "it makes this node a controller, but none of its directories has a metadata log. If the node is the only voter, it either never comes up or renames every partition to -stray",
			advice: "Copy the directories before any start, and look for __cluster_metadata-0 on the other nodes and in backups. If there is none, use kafsck repair plan --rebuild-metadata."})
	}
	if st.lost == nil && state.dir != nil {
		all = append(all, electionObstacle(st.inc, cl, node, state.dir))
	}
	for _, o := range append(all, identityObstacles(st.inc, cl, node)...) {
		if worst.why == "" || o.certain && (!worst.certain || worst.late && !o.late) {
			worst = o
		}
	}
	return worst
}

// refusedSettings judges the stored settings once for all brokers. A controller does not read them.
func (st *Starter) refusedSettings(node *logdir.Broker, v broker.Version) obstacle {
	if !node.HasPartitions() && (st.cl.State == nil || st.cl.State.Brokers[node.ID] == nil) {
		return obstacle{}
	}
	if _, judged := st.refused[v]; !judged {
		st.refused[v] = refusedSettings(st.cl, v, st.ReleaseNamed)
	}
	return st.refused[v]
}

// zooKeeperObstacle finds a start that may do harm because of what ZooKeeper lacks, or what is not known of it.
func zooKeeperObstacle(cl *model.Cluster, node *logdir.Broker) obstacle {
	switch {
	case cl.EmptyZooKeeper != nil && cl.UsesZooKeeper():
		return obstacle{file: cl.EmptyZooKeeper.Member.Dirs[0], advice: check.Next(finding.ZooKeeperClusterID),
			why: "it has none of Kafka's nodes, so a node that starts with this ZooKeeper knows no topics"}
	case cl.ZooKeeperWithoutLogs != "" && cl.ZooKeeper == nil && cl.UsesZooKeeper():
		return obstacle{file: cl.ZooKeeperWithoutLogs, advice: "Add the version-2 directory of ZooKeeper's dataLogDir.",
			why: "its snapshots have none of Kafka's nodes, and its transaction logs were not given"}
	case cl.ZooKeeper == nil && beginsMigration(cl, node):
		_, file := settingsOf(cl, node)
		return obstacle{file: file, advice: "Add ZooKeeper's version-2 directory, or check with zookeeper-shell.sh that there is no node /migration.",
			why: "it begins a migration, which erases the topics in ZooKeeper if an earlier attempt has left /migration there"}
	}
	return obstacle{}
}

// beginsMigration reports whether a node is a controller that is to copy the metadata from ZooKeeper.
func beginsMigration(cl *model.Cluster, node *logdir.Broker) bool {
	f, _ := settingsOf(cl, node)
	return cl.UsesZooKeeper() && f.HasRole(serverprops.Controller) && strings.EqualFold(f.Get("zookeeper.metadata.migration.enable"), "true")
}

// MarkBlocked marks the cluster's nodes that would start, but have no intact quorum or ZooKeeper to join.
func (st *Starter) MarkBlocked(starts []*model.BrokerStart) {
	var down []*logdir.Broker
	var sound []*model.BrokerStart
	cl := st.cl
	cause := describeMove(cl)
	if f := lostQuorum(cl); f != nil {
		cause = f.Summary
	}
	for _, s := range starts {
		isVoter := s.Cluster == cl && slices.ContainsFunc(cl.Quorum.Voters, s.Broker.Is)
		hasOwnFault := s.Stops() || s.Doubt != ""
		if isVoter && cause != "" && !hasOwnFault {
			s.Doubt = cause
			s.DoubtFile = s.Started.Broker.Dirs[0].Path
		}
		switch {
		case s.Cluster != cl:
		case s.Stops() || s.Doubt != "" || s.MetadataLoss != "":
			down = append(down, s.Started.Broker)
		default:
			sound = append(sound, s)
		}
	}
	blocked := cause != "" || !keepsMajority(model.VoterIDs(cl), down)
	for _, s := range sound {
		if len(cl.ZooKeeperDown) > 0 && (s.ZooKeeper || model.FormattedForZooKeeper(s.Started.Broker) || beginsMigration(cl, s.Started.Broker)) {
			s.BlockedBy = &cl.ZooKeeperDown[0]
		}
		s.Blocked = blocked && !s.ZooKeeper || s.BlockedBy != nil
	}
}

// metadataAbsent reports whether a KRaft node with partitions is given without any metadata log.
func metadataAbsent(cl *model.Cluster, node *logdir.Broker) bool {
	return len(cl.MetadataCopies) == 0 && slices.ContainsFunc(node.Dirs, func(d *logdir.LogDir) bool {
		// Since 4.4 no bootstrap.checkpoint is written, so only meta.properties shows KRaft.
		usesKRaft := d.Bootstrap != nil || formattedForKRaft(d)
		return usesKRaft && d.Metadata == nil && !d.Partial && len(d.Partitions) > 0
	})
}

// KnowsAllTopics reports whether a topic that the metadata among the inputs lack is unknown to the
// quorum too: every voter is there, and every node was stopped and has its metadata log.
func KnowsAllTopics(inc *model.Inputs, cl *model.Cluster) bool {
	voters := model.VoterIDs(cl)
	return cl.Metadata != nil && len(cl.Metadata.Damaged) == 0 && hasWholeState(cl.Metadata) && len(voters) > 0 && !model.LacksAnyOf(cl, voters) &&
		!slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return cl.Disks[b].Metadata == nil || inc.CopiedRunning(cl.BrokerRefs[b]) })
}

// Membership asks the metadata which directories belong on a broker.
type Membership struct {
	inc      *model.Inputs
	cl       *model.Cluster
	complete bool
}

// NewMembership examines how far the metadata of a cluster can be trusted.
func NewMembership(inc *model.Inputs, cl *model.Cluster) Membership {
	return Membership{inc, cl, KnowsAllTopics(inc, cl)}
}

// Of judges one directory of a broker. Unless the metadata are complete, a topic that they do not know may
// have been created since. That is ruled out if the stopped broker's own copy has another topic of that name.
func (q Membership) Of(id int32, p *logdir.Partition) broker.Membership {
	cl := q.cl
	m, node := cl.Metadata, p.LogDir.Broker
	if m == nil || !p.HasTopicID {
		return broker.MemberUnknown
	}
	switch t := m.Topics[p.TopicID]; {
	case t == nil && !q.complete:
		own := cl.Disks[node].Metadata
		if own == nil || len(own.Damaged)+len(own.Gaps) > 0 || q.inc.CopiedRunning(cl.BrokerRefs[node]) ||
			!slices.ContainsFunc(cl.State.TopicByName(p.Topic), func(t *kraft.Topic) bool { return t.RemovedAt < 0 && t.CreatedAt < own.EndOffset }) {
			return broker.MemberUnknown
		}
		return broker.TopicGone
	case t == nil || t.RemovedAt >= 0:
		return broker.TopicGone
	}
	part := m.Partitions[partitionID(p)]
	if part == nil || len(part.Changes) == 0 {
		return broker.MemberUnknown
	}
	if last := lists.Last(part.Changes); last.Members != nil && !slices.Contains(last.Replicas, id) {
		return broker.Unassigned
	}
	return broker.Member
}

// DescribeAbsence says what to do if the controllers' metadata are gone, where the inputs look like a
// whole stopped cluster without them. It returns "" for all other inputs.
func DescribeAbsence(inc *model.Inputs, cl *model.Cluster) string {
	if anyCopiedRunning(inc, cl) {
		return ""
	}
	if slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return metadataAbsent(cl, b) }) {
		return "If every node has lost __cluster_metadata-0, do not start any, because a start renames all partitions to -stray. kafsck repair plan --rebuild-metadata writes new metadata."
	}
	q := &cl.Quorum
	if len(q.Unseen) == 0 || len(q.Unseen) < len(q.Voters) {
		return ""
	}
	return fmt.Sprintf("No controller (%s) is among the inputs. If the controllers have lost their metadata, the brokers have the last copies. "+
		"In that case do not start any node, and get the steps with --dead %s.", nodeList(q.Unseen), words.Join(q.Unseen, ","))
}
