package verdict

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
)

func hasDamagedBytes(p *model.Partition, b model.BrokerRef) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.At.Broker == b.Name && check.Has(f.Code, check.DamagedBytes)
	})
}

// addAbsentReplicas notes the replicas that could spare a repair from dropping records.
func (r *Restart) addAbsentReplicas(p *model.Partition) {
	absent := p.AbsentReplicas().NotGiven
	live := p.ReadableLive()
	if len(absent) == 0 || len(live) == 0 {
		return
	}
	if r.AbsentReplicas == nil {
		r.AbsentReplicas = map[string][]int32{}
	}
	r.AbsentReplicas[p.Name] = absent
	isIntact := func(c *model.Copy) bool { return !hasDamagedBytes(p, c.Broker) }
	isPlanned := slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return check.Has(f.Code, check.DamagedBytes) && check.Planned(&f) })
	if isPlanned && !slices.ContainsFunc(live, isIntact) {
		r.Unmended = append(r.Unmended, p.Name)
	}
}
