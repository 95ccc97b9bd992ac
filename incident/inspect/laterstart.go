package inspect

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/finding"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// CompareStarts reports the replicas that begin later than the files explain. It runs after the search for losses, because
// nothing is lost while another replica serves those records.
func CompareStarts(opt *model.Options, p *model.Partition) {
	if p.Ruling.Removed || p.Metadata.Foreign {
		return
	}
	for _, c := range p.ReadableLive() {
		if c.Broker.In(opt.Freed) || hasFaultOfStart(p, c) {
			continue
		}
		offsets, holder := logstart.LaterStartOf(p, c, opt.Recovering)
		if holder == nil {
			continue
		}
		f := logstart.LaterStartFinding(p, c, holder.Broker, offsets)
		if f.Unrepairable {
			c.AtStart = max(c.AtStart, model.KeepsHole)
		}
		p.Findings = append(p.Findings, f)
		p.Divergences = append(p.Divergences, p.OneSided(diff.LogStart, offsets, c, holder, holder))
	}
}

func hasFaultOfStart(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		isOfStart := f.Code == finding.OldestSegmentRemoved || f.Code == finding.EpochFileLacksRemote
		return isOfStart && f.Severity > finding.Note && f.At.Broker == c.Broker.Name
	})
}

// DoubtOldest calls the offsets undetermined that only the epoch file of a replica shows. Its oldest segments were either
// removed by hand, or left out of the copy. The running cluster and the other replicas can show that they had expired.
func DoubtOldest(opt *model.Options, p *model.Partition) {
	if p.Ruling.Removed || p.Metadata.Foreign || (p.Asked != nil && p.Asked.Outcome.HasLeader()) {
		return
	}
	for _, c := range p.ReadableLive() {
		f, found := lists.Find(p.Findings, func(f finding.Finding) bool {
			return f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note && f.At.Broker == c.Broker.Name
		})
		if !found || c.Broker.In(opt.Freed) || !c.Extent().IsListedCurrent || isDeletingOldest(p, c) {
			continue
		}
		hasDeleted := func(other *model.Copy) bool { return other.Extent().Listed.Offset >= f.At.To }
		if !slices.ContainsFunc(p.ReadableLive(), hasDeleted) {
			p.Undetermined = append(p.Undetermined, model.Undetermined{Broker: c.Broker, From: f.At.From, To: f.At.To, Uncopied: true, IsOldest: true,
				Why: "its oldest segments were not copied, or were removed by hand"})
		}
	}
}

// isDeletingOldest reports whether Kafka has renamed the segment before the first one, which it does to delete or replace it.
// The cleaner has put a new segment under that name by the time at which only the .deleted files are left.
func isDeletingOldest(p *model.Partition, c *model.Copy) bool {
	first := c.Log.Segments[0].BaseOffset
	neverDeletes := p.OnlyCompacts() && len(p.PolicyChanges()) == 1 && !c.Activity().IsAssumedToServe()
	return slices.ContainsFunc(c.Log.Partition.Segments, func(s *logdir.Segment) bool {
		isReplaced := neverDeletes && s.Suffix == logdir.Deleted
		return s.Suffix != logdir.NoSuffix && s.BaseOffset < first && !isReplaced
	})
}
