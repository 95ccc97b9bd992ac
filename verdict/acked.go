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
	for _, r := range p.Acked {
		switch r.Fate {
		case model.AckOnLeader:
			a.OnLeader++
		case model.AckElsewhere:
			a.Elsewhere++
		case model.AckRemoved:
			a.Removed++
		case model.AckGone:
			a.Gone++
		default:
			a.Unknown++
		}
	}
}

// Unchecked returns how many of so many records are in partitions that were not selected, not given or not read.
func (a *Acked) Unchecked(records int) int {
	return max(0, records-a.OnLeader-a.Elsewhere-a.Removed-a.Gone-a.Unknown)
}
