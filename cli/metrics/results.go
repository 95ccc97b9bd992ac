package metrics

import (
	"cmp"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/report/page"
	"kafsck/verdict"
)

// Inputs is what is known before any partition is judged.
type Inputs struct {
	History         *History // nil without cluster metadata
	SkippedSegments int      // segments that collect --since left out
}

// Results is what a run found.
type Results struct {
	Inputs
	// Compared and Checked say whether the run compared replicas and looked for findings.
	Compared, Checked bool
	Scope             *page.Scope
	Unread            int

	verdict   verdict.Case
	diverging int
	known     map[Election]bool
	// undetermined counts the partitions whose losses could not be determined. As in kafsck loss,
	// that includes partitions whose leader is not among the inputs.
	undetermined int
	repeats      [finding.Loss + 1]int // findings that only restate a loss or a divergence
}

// Add counts a partition.
func (r *Results) Add(p *model.Partition) {
	r.verdict.Add(p)
	for _, epoch := range p.Known.Elections {
		if r.known == nil {
			r.known = map[Election]bool{}
		}
		r.known[Election{p.TopicID, p.Number, epoch}] = true
	}
	if verdict.Diverges(p) {
		r.diverging++
	}
	if (verdict.Question{LossOnly: true}).Of(p).Status&verdict.Incomplete != 0 {
		r.undetermined++
	}
	for f := range lists.Pointers(p.Findings) {
		if verdict.Repeats(p, f) {
			r.repeats[f.Severity] += f.Count
		}
	}
}

// History totals the counts of kafsck history.
type History struct {
	Unclean, Shrinks, Expands int
	LastUncleanMs             int64 // 0 if there was no unclean election
	// Elections holds the time of each unclean election. It is nil in shards of earlier releases.
	Elections map[Election]int64
}

// Election identifies an election. The topic id also distinguishes clusters.
type Election struct {
	TopicID          string
	Partition, Epoch int32
}

// lastUnclean returns the time of the newest unclean election that no file of --known lists.
func (r *Results) lastUnclean() (ms int64) {
	if r.History.Elections == nil {
		return r.History.LastUncleanMs
	}
	for e, at := range r.History.Elections {
		if !r.known[e] {
			ms = max(ms, at)
		}
	}
	return ms
}

// HistoryOf counts the elections and ISR changes of an incident. It returns nil if the inputs have
// no readable cluster metadata.
func HistoryOf(inc *incident.Incident) *History {
	var total *History
	for _, h := range inc.Histories(history.HistoryOptions{}) {
		if total == nil && h.State != nil {
			total = &History{Elections: map[Election]int64{}}
		}
		for _, p := range h.Partitions {
			total.Unclean += p.Churn.Unclean
			total.Shrinks += p.Churn.Shrinks
			total.Expands += p.Churn.Expands
			for _, u := range p.Unclean {
				c := &p.Changes[u.Index]
				total.LastUncleanMs = max(total.LastUncleanMs, c.TimeMs)
				total.Elections[Election{cmp.Or(p.TopicID(), p.Topic.Name), p.Number, c.LeaderEpoch}] = c.TimeMs
			}
		}
	}
	return total
}
