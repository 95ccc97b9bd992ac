package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/verdict/closing"
)

// Prior is what the evidence of an incident shows of earlier ones. No other total of the incident includes it.
type Prior struct {
	// Closed are the losses that closed incidents account for, and Gone the others that no evidence has.
	Closed, Gone Totals
	// Fates are those of the other records.
	Fates Fates
	// Undetermined counts the partitions that an earlier crash may have shortened.
	Undetermined int
	// Deleted are the topics of which no evidence has a record.
	Deleted []string
}

// Prior returns the losses before the incident. check may be nil.
func (x *Permanent) Prior(check *closing.Result) Prior {
	prior := Prior{Closed: x.Past}
	for _, own := range x.partitions {
		prior.Gone.Add(Total(own.topic, x.goneOf(own, true)))
		if slices.ContainsFunc(own.origins, func(o origin) bool { return o.loss == nil && x.Onset.Follows(o.overMs) }) {
			prior.Undetermined++
		}
	}
	if check != nil {
		prior.Fates = check.PriorFates
		prior.Deleted = check.PriorVanished
	}
	return prior
}

// Since returns a partition without the losses and crashes of earlier incidents.
func Since(onset model.Onset, p *model.Partition) *model.Partition {
	own := *p
	own.Losses = lists.Without(p.Losses, func(l model.Loss) bool { return onset.Follows(p.LossOverMs(&l)) })
	own.Crashes = lists.Without(p.Crashes, func(c model.Crash) bool { return onset.Follows(p.CrashOverMs(&c)) })
	own.Facts = nil
	own.Facts = FactsOf(&own)
	return &own
}

// faultTimes splits the lost records of a verdict by when their partition was in sync again.
type faultTimes struct {
	onset  model.Onset
	byOver map[int64]Totals
}

func (t *faultTimes) add(p *model.Partition, l model.Loss) {
	if t.byOver == nil {
		t.byOver = map[int64]Totals{}
	}
	ms := p.LossOverMs(&l)
	sum := t.byOver[ms]
	sum.Add(Total(p.Topic, []model.Loss{l}))
	t.byOver[ms] = sum
}

// GoneBefore returns the part of Gone that was lost before the newest fault, and when that fault began.
func (c *Case) GoneBefore() (sum Totals, onsetMs int64) {
	for ms, t := range c.faults.byOver {
		if c.faults.onset.Follows(ms) {
			sum.Add(t)
		}
	}
	return sum, int64(c.faults.onset)
}
