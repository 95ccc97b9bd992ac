package exportrun

import (
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/records/export"
)

const bundleHint = "for many partitions, run kafsck collect --tails, as the steps say, before the brokers start. " +
	"If it is too late for that, --from BROKER without --lost exports the records that a bundle has"

// collectedPart narrows each source that comes from a bundle to the records that the bundle saved,
// which are the newest. If that leaves records out, it reports everything that the first such log
// lacks.
func (x *Exporter) collectedPart(p *model.Partition, sources []*export.Source) []*export.Source {
	var first *bundle.Missing
	sources = slices.DeleteFunc(sources, func(s *export.Source) bool {
		lack := s.Log.Lacks(s.From, s.To, bundle.Records)
		switch {
		case lack == nil:
			return false
		case first == nil:
			first = lack
		case lack.In == first.In:
			first.From, first.To = min(first.From, lack.From), max(first.To, lack.To)
		}
		x.text.Uncollected = append(x.text.Uncollected, s.At.BrokerName)
		s.From = lack.To
		return s.From >= s.To
	})
	if first != nil {
		x.lacking++
		x.text.LeaveOut(p, first.In.LogDir.Bundle.Name+": "+first.Error())
	}
	return sources
}

// leaveOut reports that a partition is not exported. If a bundle lacks detail for it, the report
// includes the command that collects that detail.
func (x *Exporter) leaveOut(p *model.Partition, why string) {
	if at := slices.IndexFunc(p.Undetermined, func(u model.Undetermined) bool { return u.Collect != "" }); at >= 0 {
		x.lacking++
		why += "; on broker " + p.Undetermined[at].Broker.Name + " run: " + p.Undetermined[at].Collect
	}
	x.text.LeaveOut(p, why)
}
