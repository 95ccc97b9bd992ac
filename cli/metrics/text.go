package metrics

import (
	"bytes"
	"fmt"

	"kafsck/incident/finding"
)

// text builds a metrics file. Every metric is a gauge, and no label comes from the inputs.
type text struct{ bytes.Buffer }

func (t *text) describe(name, help string) {
	fmt.Fprintf(t, "# HELP kafsck_%[1]s %[2]s\n# TYPE kafsck_%[1]s gauge\n", name, help)
}

func (t *text) gauge(name string, value any, help string) {
	t.describe(name, help)
	fmt.Fprintf(t, "kafsck_%s %v\n", name, value)
}

// family begins a metric with one label, and returns the function that adds a sample.
func (t *text) family(name, label, help string) func(labelValue string, value any) {
	t.describe(name, help)
	return func(labelValue string, value any) {
		fmt.Fprintf(t, "kafsck_%s{%s=%q} %v\n", name, label, labelValue, value)
	}
}

func (t *text) results(r *Results) {
	t.gauge("unread_inputs", r.Unread, "Paths, bundles and shards that could not be read or are missing.")
	t.gauge("skipped_segments", r.SkippedSegments, "Segments that collect --since left out.")
	quick := 0
	scope := r.Scope
	if scope.Quick.Used {
		quick = 1
	}
	t.gauge("quick", quick, "1 if the run, or a bundle among its inputs, used --quick.")
	t.gauge("skipped_bytes", scope.Quick.SkippedBytes, "Log bytes that --quick did not read; damage in them goes unseen.")
	t.gauge("absent_brokers", len(scope.Absent), "Brokers that have replicas according to the metadata but are not among the inputs.")
	t.gauge("checked_partitions", scope.Partitions, "Partitions that were checked.")
	t.gauge("verified_bytes", scope.BytesVerified, "Log bytes whose CRC was checked.")
	if v := &r.verdict; r.Compared {
		t.gauge("compared_partitions", scope.Compared, "Partitions of which at least two replicas were read.")
		t.gauge("diverging_partitions", r.diverging, "Partitions whose replicas differ by more than lag or compaction.")
		t.gauge("undetermined_partitions", r.undetermined, "Partitions for which the inputs do not show whether records were lost.")
		if v.Gone.Partitions > 0 || r.undetermined == 0 {
			t.gauge("lost_partitions", v.Gone.Partitions, "Partitions that lost records, including losses of unknown size.")
			lost := t.family("lost_records", "committed", "User records that are gone from the leaders' logs; a lower bound.")
			lost("yes", v.Gone.Committed.Records)
			lost("unknown", v.Gone.Unproven.Records)
			if n := v.Gone.Acknowledged.Records; n > 0 {
				lost("no", n)
			}
		}
		t.gauge("at_risk_records", v.AtRisk.Lost().Records, "User records that a leader's next start deletes.")
		t.gauge("repairable_records", v.Repairable.Lost().Records, "User records that a repair restores from other replicas.")
		if k := &v.Known; k.Any() {
			known := t.family("known_records", "state", "Lost user records that a --known file lists; no other metric counts them.")
			known("restored", k.Restored)
			known("lost", k.Lost.Lost().Records)
		}
	}
	if r.Checked {
		findings := t.family("findings", "severity", "Occurrences of findings, without those that only restate a loss or a divergence.")
		for severity, n := range scope.Findings {
			findings(finding.Severity(severity).String(), n-r.repeats[severity])
		}
	}
	if h := r.History; h != nil {
		t.gauge("unclean_elections", h.Unclean, "Unclean leader elections in the retained metadata log.")
		if ms := r.lastUnclean(); ms > 0 {
			t.gauge("last_unclean_election_timestamp_seconds", ms/1000, "Time of the newest unclean leader election that --known does not list.")
		}
		changes := t.family("isr_changes", "direction", "ISR changes in the retained metadata log.")
		changes("shrink", h.Shrinks)
		changes("expand", h.Expands)
	}
}
