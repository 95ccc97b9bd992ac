package diagnosis

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// lag is the number of records that a replica or a broker has not fetched.
type lag struct {
	name        string
	records     int64
	isEstimated bool
}

func (l lag) count() string { return words.When(l.isEstimated, "up to ") + words.Records(l.records) }

// lagOf returns the zero value unless a divergence is a lag that was counted.
func lagOf(d *model.Divergence) lag {
	if d.Kind != diff.Behind || d.Count == nil {
		return lag{}
	}
	longer := 0
	if d.Count.Records[1] > d.Count.Records[0] {
		longer = 1
	}
	return lag{sideName([2]*model.Copy{d.A, d.B}, 1-longer), d.Count.Records[longer], d.Count.Estimated}
}

// isPlainLag reports whether nothing more has to be said about a lag.
func isPlainLag(d *model.Divergence) bool {
	isRebuilt := verdict.IsRebuilt(d.A, d.B) || verdict.IsRebuilt(d.B, d.A)
	return d.Fork == nil && !isRebuilt && d.A.IsRelatedTo(d.B)
}

// lagSums adds up the lag of each broker.
type lagSums map[string]lag

// add adds a partition. Without a leader, a replica is compared with several others, and only its greatest lag counts.
func (sums lagSums) add(x *model.Partition) {
	greatest := map[string]lag{}
	for d := range lists.Pointers(x.Divergences) {
		if l := lagOf(d); l.records > greatest[l.name].records {
			greatest[l.name] = l
		}
	}
	for name, l := range greatest {
		before := sums[name]
		sums[name] = lag{name, verdict.Sum(before.records, l.records), before.isEstimated || l.isEstimated}
	}
}

// sentence names the brokers that lag most.
func (sums lagSums) sentence() string {
	const named = 5
	names := lists.SortedKeys(sums)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(sums[b].records, sums[a].records) })
	var parts []string
	for _, name := range names {
		parts = append(parts, sums[name].count()+" on "+name)
	}
	return "That lag adds up to " + words.Few(parts, named) + "."
}
