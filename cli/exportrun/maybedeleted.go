package exportrun

import (
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/records/export"
	"kafsck/replica/visibility"
)

// deletionSigns are those of one partition, in each evidence that an export reads.
type deletionSigns []*incident.DeletionSigns

func (x *Exporter) deletionSigns(p *model.Partition) (list deletionSigns) {
	if _, isInternal := internaltopic.TopicOf(p.Topic); isInternal || !x.o.Lost {
		return nil
	}
	for _, holder := range x.holdersOf(p) {
		list = append(list, incident.DeletionSignsOf(holder))
	}
	return list
}

// cover reports whether kafsck-restore could send a record that a client may have deleted.
func (list deletionSigns) cover(r *export.Record) bool {
	isNeverSent := r.Control || r.State == visibility.Aborted
	if r.Lost == nil || r.Lost.MayBeDeleted() || isNeverSent {
		return false
	}
	isLatestValue := r.Value != nil && r.Lost.Mark.Kind != export.Superseded
	return slices.ContainsFunc(list, func(s *incident.DeletionSigns) bool {
		return s.ByRequest(r.Offset, r.LeaderEpoch) || (isLatestValue && s.ByTombstone(r.Offset, r.LeaderEpoch, r.Timestamp))
	})
}

// heldBack returns a copy of a record with the cause that makes kafsck-restore ask first.
func heldBack(r *export.Record) *export.Record {
	held := *r
	held.Lost = new(*r.Lost)
	held.Lost.Cause = export.CauseMaybeDeleted
	return &held
}
