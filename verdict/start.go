package verdict

import (
	"cmp"
	"slices"

	"kafsck/broker"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/replica"
)

// StartEffects is the set of harmful things that a start does. Empty means that it is safe.
type StartEffects uint32

// The effects, worst first.
const (
	StartFails         StartEffects = 1 << iota // the node stops, or a log directory goes offline
	StartMayFail                                // the node reads damaged or contradictory metadata, with an unknown result
	StartBlocked                                // too few voters start for a quorum
	StartForgets                                // the quorum comes up without some of the metadata that it had before
	StartOutdated                               // ZooKeeper is older than the disks, so leader epochs go backwards
	StartTruncates                              // the broker becomes a follower and drops records that the leader lacks
	StartDeletesStrays                          // an old release deletes a directory that later ones rename to -stray
	StartDeletes                                // the start deletes files with records that the leader lacks
	StartCuts                                   // the start truncates a log
	StartHides                                  // records stay in the files beyond the new log end
	StartExpires                                // a segment is dated 1970, so retention can delete it
	StartEmpties                                // the configured retention deletes all records of a log
	StartStrays                                 // a directory is renamed to -stray
	StartUnserved                               // the start creates an empty log, while the records are only in a -stray directory
	StartDeletesTopic                           // the topic is marked for deletion in ZooKeeper
	StartIgnores                                // ZooKeeper does not match a directory, so the broker keeps it without serving it
	StartElects                                 // there is no leader, and the order of the starts decides what is lost
	StartUnread                                 // a file that affects the start could not be read
	StartUndetermined                           // a hot copy does not show where a log really ends
	StartPassedOver                             // the leader was elected uncleanly and is not among the inputs, so this replica may be truncated
	StartStale                                  // the metadata is too old to name the leader, so the truncation is a guess
	StartMixesClusters                          // the broker serves a log that another cluster has written

	// StartDisagrees are the effects of a difference between ZooKeeper and the disks.
	StartDisagrees = StartOutdated | StartDeletesTopic | StartIgnores

	startUnknown = StartStale | StartUnread | StartUndetermined | StartPassedOver
)

// Findings reports whether the effects set the Problem bit of the exit code.
func (e StartEffects) Findings() bool { return e&^startUnknown != 0 }

// Incomplete reports whether the effects leave the prediction incomplete, which the exit code then
// shows.
func (e StartEffects) Incomplete() bool { return e&startUnknown != 0 }

// Each lists the single effects, worst first.
func (e StartEffects) Each() (out []StartEffects) {
	for ; e != 0; e &= e - 1 {
		out = append(out, e&-e)
	}
	return out
}

var startWords = map[StartEffects][2]string{
	0:                  {"OK", "the start loses no record"},
	StartFails:         {"FAILS", "the start fails, or a log directory goes offline"},
	StartMayFail:       {"MAY FAIL", "the node may stop, hang or come up with wrong metadata. Repair it before you start it"},
	StartBlocked:       {"BLOCKED", "the start needs a majority of the controllers, or of ZooKeeper's servers, and too few of them can start"},
	StartStale:         {"WARNING", "the cluster metadata is incomplete or older than these logs, so the leaders are guesses. Add a controller's metadata directory, or the current version-2 directory if the cluster uses ZooKeeper"},
	StartForgets:       {"DO NOT START", "the cluster would forget topics and rename their partition directories to -stray, or before Kafka 3.6.1 delete them. First save every __cluster_metadata-0: the copies on the brokers may be the last ones"},
	StartTruncates:     {"KEEP STOPPED", "starting truncates records that the leader lacks"},
	StartDeletesStrays: {"DELETES", "the start deletes directories that the cluster metadata does not assign to the broker. Copy them first"},
	StartDeletes:       {"DELETES", "starting deletes segments with records that the leader lacks"},
	StartCuts:          {"CUTS", "starting truncates a log"},
	StartHides:         {"HIDES", "after the start, records beyond the new log end are no longer served"},
	StartExpires:       {"EXPIRES", "a .timeindex ends in zeros, so Kafka dates its segment to 1970 and retention can delete it. Repair it first"},
	StartEmpties:       {"EXPIRES", "all records are beyond the configured retention, which deletes them soon after the start. To keep them, raise the retention first"},
	StartStrays:        {"STRAY", "the start renames directories to -stray and no longer serves them"},
	StartUnserved:      {"STRAY", "the start creates an empty log, and the records stay in a -stray directory that no broker serves. Run kafsck check first"},
	StartOutdated:      {"DO NOT START", "ZooKeeper's data is older than the logs. If it is only an old copy, take a new one. If ZooKeeper really has this state, a replica that lacks records can be elected, and followers can stop replicating"},
	StartDeletesTopic:  {"DELETES", "the topic is marked for deletion in ZooKeeper, so the broker deletes its directories after the start. If that was a mistake, copy them first"},
	StartIgnores:       {"NOT SERVED", "the broker keeps these directories but does not serve them, because ZooKeeper lacks their topic or has another topic id or broker id"},
	StartElects:        {"WAIT", "there is no leader, and the order in which the brokers start can decide what is lost"},
	StartUnread:        {"NOT READ", "some files could not be read, so the prediction is incomplete"},
	StartUndetermined:  {"UNDETERMINED", "a log lacks records. They may be lost, newer than the copy, or on a replica that was not read"},
	StartMixesClusters: {"DO NOT START", "a log has producer ids or leader epochs of another cluster, so Kafka can acknowledge new records without storing them"},
	StartPassedOver:    {"KEEP STOPPED", "another broker was elected uncleanly, so starting may truncate the last copy of some records. Add the leader's disk"},
}

// Word returns the headline word of the worst effect.
func (e StartEffects) Word() string { return startWords[e&-e][0] }

// Meaning returns the sentence that follows Word in a headline.
func (e StartEffects) Meaning() string { return startWords[e&-e][1] }

func (e StartEffects) when(applies bool) StartEffects {
	if applies {
		return e
	}
	return 0
}

// NotChecked lists things that can prevent a node from starting but that no prediction checks.
var NotChecked = []string{"listeners", "security", "other lines of server.properties", "plugins", "memory", "the network"}

// BlockedReason says why a node whose start is blocked cannot join its cluster.
func BlockedReason(b *model.BrokerStart) string {
	if b.BlockedBy == nil {
		return StartBlocked.Meaning()
	}
	return b.BlockedBy.At.File + ": " + b.BlockedBy.Summary
}

// NodeEffects judges the part of a start that belongs to no partition.
func NodeEffects(b *model.BrokerStart) StartEffects {
	e := StartFails.when(b.Outcome != broker.OK) | StartForgets.when(b.MetadataLoss != "") | StartUnread.when(len(b.Errors) > 0) |
		StartMayFail.when(b.Doubt != "") | StartBlocked.when(b.Blocked) | StartStale.when(b.QuorumUnknown)
	for _, d := range b.Dirs {
		e |= StartCuts.when(d.Metadata != nil && d.Metadata.Loaded != nil && LoadCuts(d.Metadata))
	}
	return e
}

// DirectoryEffects judges the start of one partition directory.
func DirectoryEffects(ps *model.PartitionStart) StartEffects {
	if ps.Loaded == nil {
		return StartUnread
	}
	cuts := slices.ContainsFunc(ps.Actions, func(x broker.Action) bool { return ShortensLog(ps, x) && ActionMatters(ps, x) })
	truncates := ps.Follows != nil && slices.ContainsFunc(ps.Follows.Lost, func(g model.GoneRecords) bool { return g.Counts() })
	if ps.DeletesStray() {
		return StartDeletesStrays
	}
	undated := len(ps.Undated) > 0 && !ps.CopiedRunning
	return StartFails.when(ps.Loaded.Outcome == broker.DirOffline || ps.Loaded.Outcome == broker.BrokerAborts) |
		StartTruncates.when(truncates) | StartDeletes.when(len(ps.Gone) > 0) | StartCuts.when(cuts) |
		StartHides.when(ps.Hidden.From < ps.Hidden.To) | StartExpires.when(undated) | StartEmpties.when(ps.Expiry.Configured() && !undated) |
		StartStrays.when(ps.Stray != "") | StartElects.when(ps.Unled) |
		StartOutdated.when(ps.Disagreement.Outdated()) | StartDeletesTopic.when(ps.Disagreement.Deletes()) | StartIgnores.when(ps.Disagreement.Unserved())
}

// StartFault says why a node should not be started, judging by its own files alone. It returns "" if there is no
// reason.
func StartFault(b *model.BrokerStart) string {
	if b.Outcome != broker.OK {
		return b.Reason()
	}
	if b.Doubt != "" {
		return b.DoubtFile + ": " + b.Doubt
	}
	for _, d := range b.Dirs {
		for _, sp := range d.Partitions {
			if sp.Stray != "" && !sp.Partition.HasTopicID {
				return sp.Partition.Dir + " would be renamed to -stray: " + sp.Stray
			}
		}
	}
	return b.MetadataLoss
}

// FailingStarts returns the nodes that have a StartFault. starts may be nil.
func FailingStarts(starts *model.Starts) []*model.BrokerStart {
	if starts == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(starts.Brokers), func(b *model.BrokerStart) bool { return StartFault(b) == "" })
}

// RemovedTotals counts the records that starts remove from one partition, in the same way as Total counts losses.
// Each list belongs to one replica. A record that several replicas lose counts once.
func RemovedTotals(topic string, replicas ...[]model.GoneRecords) Totals {
	var losses []model.Loss
	most := map[*model.Loss]int64{}
	for _, gone := range replicas {
		own := map[*model.Loss]int64{}
		for _, g := range gone {
			if g.Of == nil {
				losses = append(losses, model.Loss{Records: &g.Records, Committed: g.Committed})
				continue
			}
			own[g.Of] += g.Records
			most[g.Of] = max(most[g.Of], own[g.Of])
		}
	}
	for l, n := range most {
		part := l.AsHeld()
		if whole := cmp.Or(l.DataRecords, l.Records); whole == nil || n < *whole {
			part.Records, part.DataRecords, part.AbortedRecords = &n, &n, 0
		}
		losses = append(losses, part)
	}
	return Total(topic, losses)
}

// StartTally adds up the starts of some partitions.
type StartTally struct {
	Effects StartEffects
	// Partitions counts the partitions with each effect, and Brokers lists the brokers with each effect.
	Partitions map[StartEffects]int
	Brokers    map[StartEffects][]model.BrokerRef
	// Removed counts the records that the brokers remove when they start or when they then follow a
	// leader. Each record counts once. Reported is what kafsck loss reports before any start.
	Removed, Reported Totals
	// StrayRecords counts the records in the directories that a start deletes as strays. Only one replica of each
	// partition is counted.
	StrayRecords int64
	// Expiring adds up the logs that retention empties after the start. ExpiringByDefault adds up the logs
	// that it empties only if Kafka's default retention applies, because no input gives their setting.
	Expiring, ExpiringByDefault Expiring
	// ExtendFirst has the same meaning as Advice.ExtendFirst.
	ExtendFirst []model.BrokerRef
}

func (t *StartTally) note(b model.BrokerRef, effects StartEffects) StartEffects {
	if t.Brokers == nil {
		t.Partitions, t.Brokers = map[StartEffects]int{}, map[StartEffects][]model.BrokerRef{}
	}
	t.Effects |= effects
	for _, e := range effects.Each() {
		t.Brokers[e] = Union(t.Brokers[e], b)
	}
	return effects
}

// onlyInStray reports whether c is a -stray directory with records that no replica has, on a broker that has no
// other replica of the partition.
func onlyInStray(p *model.Partition, c *model.Copy) bool {
	return c.State == replica.Stray && !slices.ContainsFunc(p.Live(), func(o *model.Copy) bool { return o.Broker == c.Broker }) &&
		slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
			return f.Code == finding.LeftoverDirectory && f.Severity == finding.Loss && f.At.File == c.Dir
		})
}

// AddNode adds the effects that belong to a node rather than a partition, and returns them.
func (t *StartTally) AddNode(b *model.BrokerStart) StartEffects {
	return t.note(b.Broker, NodeEffects(b))
}

// Add adds a partition and returns the effects on all its directories.
func (t *StartTally) Add(p *model.Partition) (effects StartEffects) {
	var removed [][]model.GoneRecords
	fullestStray := &model.PartitionStart{}
	stale := slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.MetadataStale && f.Severity >= finding.Warning })
	for _, ps := range p.Starts {
		comesUp := ps.Outcome == broker.OK && ps.Start.Doubt == "" && ps.Start.MetadataLoss == ""
		mixesClusters := !p.Metadata.Foreign && slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
			return f.WarnsOfOtherCluster() && f.At.Broker == ps.Start.Broker.Name
		})
		effects |= t.note(ps.Start.Broker, DirectoryEffects(ps)|StartStale.when(stale && comesUp)|StartMixesClusters.when(mixesClusters))
		gone := ps.Gone
		if ps.Follows != nil {
			gone = slices.Concat(gone, ps.Follows.Lost)
		}
		switch {
		case ps.StrayRecords > fullestStray.StrayRecords:
			fullestStray = ps
		case ps.RemovedAt < 0 && !ps.DeletesStray():
			removed = append(removed, gone)
		}
	}
	if t.StrayRecords += fullestStray.StrayRecords; fullestStray.RemovedAt < 0 {
		removed = append(removed, fullestStray.Gone)
	}
	t.Expiring.add(p, false)
	t.ExpiringByDefault.add(p, true)
	for _, c := range p.Copies {
		effects |= t.note(c.Broker, StartUnread.when(c.Err != nil)|StartUnserved.when(onlyInStray(p, c)))
	}
	for _, b := range PassedOver(p) {
		effects |= t.note(b, StartPassedOver)
	}
	for _, u := range p.Undetermined {
		effects |= t.note(u.Broker, StartUndetermined)
	}
	for _, e := range effects.Each() {
		t.Partitions[e]++
	}
	t.Removed.Add(RemovedTotals(p.Topic, removed...))
	t.Reported.Add(Total(p.Topic, p.LostSoFar()))
	if p.NeedsExtension() {
		t.ExtendFirst = Union(t.ExtendFirst, Advise(p).ExtendFirst...)
	}
	return effects
}
