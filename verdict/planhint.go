package verdict

import (
	"path"
	"slices"
	"strings"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/replica/anomaly"
)

// PlanHint determines from findings whether a repair plan or a salvage is worth suggesting.
type PlanHint struct {
	Planned bool                // a plan may have an action
	Logs    bool                // an action may change or move a segment
	Damaged bool                // a segment has damaged bytes, which an action drops unless another replica has them
	Records bool                // an action needs --level records
	Salvage bool                // several replicas of a partition are damaged, which calls for a salvage
	Listed  bool                // a finding is a gap that an earlier salvage listed
	Skips   bool                // a damaged .index entry may have made consumers skip records
	damaged map[string][]string // the damaged brokers, by partition
}

func concernsSegments(f *finding.Finding) bool {
	inSegment := strings.Contains(path.Base(f.At.File), ".log")
	return inSegment || check.Has(f.Code, check.LogEdit|check.ShortLog) || f.Code == finding.DuplicatePartitionDirs
}

// Add notes what a plan could do about one finding.
func (h *PlanHint) Add(f *finding.Finding) {
	if f.Listed {
		h.Listed = true
		return
	}
	if !check.Planned(f) {
		return
	}
	h.Planned = true
	h.Skips = h.Skips || anomaly.Kind(f.Code).MisleadsFetch()
	h.Logs = h.Logs || concernsSegments(f)
	h.Damaged = h.Damaged || check.Has(f.Code, check.DamagedBytes)
	h.Records = h.Records || f.Code == finding.InnerRecordInvalid
	if f.Severity < finding.Damage || f.At.Partition == "" || !check.Has(f.Code, check.LocalDamage) {
		return
	}
	if h.damaged == nil {
		h.damaged = map[string][]string{}
	}
	key := f.At.TopicID + "/" + f.At.Partition
	if !slices.Contains(h.damaged[key], f.At.Broker) {
		h.damaged[key] = append(h.damaged[key], f.At.Broker)
		h.Salvage = h.Salvage || len(h.damaged[key]) > 1
	}
}
