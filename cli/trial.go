package cli

import (
	"context"
	"slices"
	"time"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/repair"
	"kafsck/repair/plan"
	"kafsck/verdict/starts"
)

// allowTrial lets the steps plan the repair of some logs before they ask for it. The plan is made once, and never written.
// Bundles lack the files for that, and a merge has the plans of its shards.
func (s *session) allowTrial(ctx context.Context) {
	if s.merged != nil || s.scope.Bundles != "" || s.scope.Preliminary {
		return
	}
	var p *plan.Plan
	var tried []string
	s.paths.TryPlan = func(partitions []string) *plan.Plan {
		partitions = slices.Sorted(slices.Values(partitions))
		if slices.Equal(partitions, tried) {
			return p
		}
		tried = partitions
		refs := s.inc.Refs()
		// If this fails, the steps ask for the repair, which then reports the cause.
		p, _ = repair.Build(ctx, s.inc.With(func(o *incident.Options) { o.GivenDisksOnly = true }), repair.BuildOptions{
			Kafsck: version(), Kafka: s.req.KafkaOrLatest(), KafkaNamed: s.req.NamesKafka(), Now: time.Now(),
			Findings: append([]finding.Finding{}, s.findings...), MissingFiles: true, LeavesToStart: starts.IsLeftToStart,
			Partitions: func(i int) bool {
				_, isNamed := slices.BinarySearch(partitions, refs[i].Name)
				return isNamed
			},
		})
		return p
	}
}
