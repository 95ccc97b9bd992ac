package loss

import (
	"fmt"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
)

// addLostDisks reports that every replica lost its disk. The crash or election that came with it is not the cause.
func (j *Finder) addLostDisks() {
	p := j.p
	d := p.DiskLoss()
	if d == nil || !p.Ruling.Judged {
		return
	}
	from, isShown := restartOffset(p, d)
	if !isShown {
		return
	}
	p.Crashes = slices.DeleteFunc(p.Crashes, func(c model.Crash) bool { return c.LeaderEpoch == d.NextEpoch })
	isOfDisks := func(l model.Loss) bool {
		wasWrittenLater := len(l.Epochs) > 0 && slices.Min(l.Epochs) > d.Last.LeaderEpoch
		hasOtherElection := l.Election != nil && l.Election.Epoch > d.NextEpoch
		return !wasWrittenLater && !hasOtherElection && !isInLeadingHistory(&l)
	}
	p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool { return isOfDisks(l) && l.To == nil })
	if !slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return isOfDisks(l) && l.Counts() }) {
		added := j.tracesOfDisks(d, from)
		j.addReaders(added, nil)
		p.Losses = append(p.Losses, added...)
		Sort(p.Losses)
	}
	for l := range lists.Pointers(p.Losses) {
		if !isOfDisks(*l) {
			continue
		}
		l.Cause = model.CauseLostDisks
		l.Election = nil
		l.AskFor = nil
		if l.Basis != "trace" {
			continue
		}
		if mayHaveBeenCleaned(p, d) {
			l.Records = nil
		}
		l.DataRecords = l.Records
		l.ToExact = false
	}
}

// restartOffset returns where the log went on after the loss. A new directory id alone is no proof of one, so isShown is
// false unless the logs agree.
func restartOffset(p *model.Partition, d *model.DiskLoss) (offset int64, isShown bool) {
	live := p.ReadableLive()
	if len(live) == 0 {
		return 0, d.AllDead
	}
	c := model.MostRecent(live)
	offset = model.StartOrLogEnd(c, d.Last.LeaderEpoch+1)
	return offset, offset == 0 || (d.CouldFetch && offset > c.Log.LogStartOffset)
}

// tracesOfDisks returns what the checkpoints of a removed directory list, or what the groups had read, or else a loss without an end.
func (j *Finder) tracesOfDisks(d *model.DiskLoss, from int64) []model.Loss {
	p := j.p
	var epochs []int32
	for _, c := range p.Changes {
		if c.Leader >= 0 && c.Offset <= d.Last.Offset {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	epochs = slices.Compact(epochs)
	var furthest placed
	for _, c := range j.PlacedCommits() {
		if c.Epoch <= d.Last.LeaderEpoch && c.Offset > furthest.Offset {
			furthest = c
		}
	}
	listed, file := past.CheckpointedRange(model.LogDirsOf(p.Cluster, d.Last.Replicas), p.Topic, p.Number)
	isListed := d.AllDead && len(p.Live()) == 0 && file != nil
	if isListed && listed.To >= furthest.Offset {
		l := trace(max(from, listed.From), listed.To, model.CauseLostDisks, commitment.Evidence{Kind: commitment.HighWatermarkKind, Says: commitment.Yes, Source: file.Path,
			Claim: fmt.Sprintf("its checkpointed high watermark is %d, so these offsets existed and were committed", listed.To)})
		l.Epochs = append(l.Epochs, epochs...)
		return []model.Loss{l}
	}
	if furthest.Offset > from {
		read := readTraces(p, &furthest, replica.Span{From: from, To: furthest.Offset})
		read[0].Epochs = []int32{furthest.Epoch}
		return read
	}
	if j.wasEmpty(d) {
		return nil
	}
	l := trace(from, from, model.CauseLostDisks, commitment.Evidence{Kind: commitment.LostDisksKind, Says: commitment.Unknown, Source: metadataSource(p, d.Last.Offset),
		Claim: "it was only on the " + words.Plural(len(d.Last.Replicas), "disk", "disks") + " of " + model.BrokerList(d.Last.Replicas)})
	l.To = nil
	l.Records = nil
	l.Epochs = append(l.Epochs, epochs...)
	return []model.Loss{l}
}

// wasEmpty reports whether a complete log of acknowledgements, or the last leader's own log, shows that there was no record.
func (j *Finder) wasEmpty(d *model.DiskLoss) bool {
	if acks := j.inc.Options.Acks; acks != nil && acks.Complete && !j.isInternalTopic() {
		return len(acks.Of(j.p.Name, 0, math.MaxInt64)) == 0
	}
	return slices.ContainsFunc(j.p.Copies, func(c *model.Copy) bool {
		isLastLeader := c.Readable() && c.Broker.Is(d.Last.Leader) && c.Log.LatestEpoch() == d.Last.LeaderEpoch
		return isLastLeader && c.Log.Empty() && c.Log.Partition.LogDir.CleanShutdown
	})
}

// mayHaveBeenCleaned reports whether retention or compaction may have emptied offsets, so that a range gives no count.
func mayHaveBeenCleaned(p *model.Partition, d *model.DiskLoss) bool {
	first := p.Changes[0]
	end := p.Cluster.State.EndTimeMs
	if next, ok := lists.Find(p.Changes, func(c kraft.Change) bool { return c.Offset > d.Last.Offset }); ok {
		end = next.TimeMs
	}
	retention := p.Config().Get(clusterstate.RetentionMs).Int()
	isOld := retention >= 0 && (first.FromSnapshot || end-first.TimeMs > retention)
	return isOld || p.Compacted() || p.Config().Get("retention.bytes").Int() > 0
}
