package verdict

import "kafsck/incident/model"

// Acked counts the records of the acks files by what has become of them.
type Acked struct {
	OnLeader  int `json:"onLeader"`
	Elsewhere int `json:"otherCopy"`
	Removed   int `json:"removed"`
	Gone      int `json:"gone"`
	Unknown   int `json:"unknown"`
}

func (a *Acked) add(p *model.Partition) {
	counts := map[model.AckFate]*int{model.AckOnLeader: &a.OnLeader, model.AckElsewhere: &a.Elsewhere, model.AckRemoved: &a.Removed, model.AckGone: &a.Gone}
	for _, r := range p.Acked {
		if n := counts[r.Fate]; n != nil {
			*n++
		} else {
			a.Unknown++
		}
	}
}

// Unchecked returns how many of so many records are in partitions that were not selected, not given or not read.
func (a *Acked) Unchecked(records int) int {
	return max(0, records-a.OnLeader-a.Elsewhere-a.Removed-a.Gone-a.Unknown)
}
