package topics

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
)

// largeInProbes is the size of a replica, in probes of a quick read, from which an internal topic is worth
// skipping. It is 512 KiB by default. The quick read skips a part of so large a log too, and reports that part as
// not read.
const largeInProbes = 256

// Skips reports whether a quick run should judge a partition without asking an internal topic for evidence.
// That evidence can reveal a loss that left no other trace, but decoding it takes time in proportion to the
// topic's size. So a large topic is decoded only for partitions to which something has happened.
func (t *Source) Skips(topic internaltopic.Topic, p *model.Partition) bool {
	opt := t.Inputs.Options
	if opt.Acks != nil {
		return false
	}
	if topic == internaltopic.ConsumerOffsets && opt.OffsetsPartitions != nil {
		return !showsIncident(p)
	}
	isQuiet := opt.Quick && (isUneventful(p) || (opt.QuickTrustsQuietLogs && !showsIncident(p)))
	return isQuiet && t.largestReplica(topic) > largeInProbes*cmp.Or(opt.QuickProbeBytes, replica.DefaultProbeBytes)
}

// largestReplica returns the size in bytes of the largest directory of an internal topic.
func (t *Source) largestReplica(topic internaltopic.Topic) int64 {
	t.Cache.sizesOnce.Do(func() {
		t.Cache.largest = map[internaltopic.Topic]int64{}
		for dir := range t.Inputs.Case.AllPartitions() {
			// A bundle already holds the decoded records, so there is little to save.
			if of, internal := internaltopic.TopicOf(dir.Topic); internal && dir.Collected == nil && dir.State == logdir.Live {
				t.Cache.largest[of] = max(t.Cache.largest[of], dir.LogBytes())
			}
		}
	})
	return t.Cache.largest[topic]
}

// isUneventful reports whether neither the cluster state nor the replicas give a reason to look for a loss.
func isUneventful(p *model.Partition) bool {
	leaderIsCertain := p.Ruling.LeaderCopy != nil && p.Ruling.Judged && p.Ruling.Basis == model.LeaderByMetadata && !p.Stale
	return leaderIsCertain && len(p.ServerLines) == 0 && !showsIncident(p)
}

// showsIncident reports whether something has happened to a partition that can lose records.
func showsIncident(p *model.Partition) bool {
	leader := p.Ruling.LeaderCopy
	if len(p.Crashes)+len(p.Losses)+len(p.Undetermined) > 0 {
		return true
	}
	mayBeUnclean := slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean || c.Recovering || c.Uncertain })
	hidesElections := (len(p.Changes) == 0 || p.Stale) && p.LatestEpoch() > 0
	diverges := slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return d.Kind != diff.Behind && d.Kind != diff.Compaction })
	// A checkpoint above the leader's log end shows that the log was once longer. In a hot copy it only
	// shows that the files were copied at different moments.
	wasLonger := leader != nil && !leader.Hot() && slices.ContainsFunc(p.Copies, func(c *model.Copy) bool {
		return !c.Readable() || c.Log.HighWatermark != nil && *c.Log.HighWatermark > leader.Log.LogEndOffset
	})
	return mayBeUnclean || hidesElections || diverges || wasLonger
}
