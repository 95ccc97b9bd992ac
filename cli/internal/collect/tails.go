package collect

import (
	"kafsck/incident"
	"kafsck/internal/answer/tails"
	"kafsck/internal/base/spans"
	"kafsck/internal/files/bundle"
	"kafsck/replica"
)

// TailRequests returns requests for the records that the replicas of a crashed partition need from
// each other. It also requests any batch headers and record hashes that the verdict lacks, so that
// one more run of collect is enough.
func TailRequests(p *incident.Partition) (list []Request) {
	for _, u := range p.Undetermined {
		for _, detail := range []bundle.Detail{bundle.Batches, bundle.Hashes} {
			if u.Detail == detail.String() {
				list = append(list, Request{bundle.Range{Partition: p.Name, From: u.From, To: u.To, Detail: detail}, u.Broker.Name})
			}
		}
	}
	x := tails.Of(p)
	if x == nil {
		return list
	}
	for _, c := range p.Live() {
		var wanted [bundle.Records + 1][]replica.Span // merged for each level of detail, because several replicas usually need the same tail
		for _, r := range x.Requests() {
			if r.Source.Broker == c.Broker {
				wanted[r.Detail] = append(wanted[r.Detail], replica.Span{From: r.From, To: r.To})
			}
		}
		for detail, ranges := range wanted {
			for _, s := range spans.Merge(ranges) {
				list = append(list, Request{bundle.Range{Partition: p.Name, From: s.From, To: s.To, Detail: bundle.Detail(detail)}, c.Broker.Name})
			}
		}
	}
	return list
}
