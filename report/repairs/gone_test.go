package repairs

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict/planverdict"
)

func TestProvedAndPossibleLossesAreNamedApart(t *testing.T) {
	const (
		gap      = "create 1 ; replica 1 e0:0..3 e0:7..10 ; "
		lost     = "Lost, and in no copy among these inputs: "
		possibly = "Possibly lost, and in no copy among these inputs: "
	)
	scenario.Rules[string]{
		{"An intact log has no such line", "create 1 ; replica 1 e0:0..10 ; hw 10",
			""},
		{"Offsets below the high watermark are lost", gap + "hw 10",
			lost + "4 committed records, at offsets 3–6 of t-0."},
		{"Offsets above it are possibly lost", gap + "hw 3",
			possibly + "4 records that may have been committed, at offsets 3–6 of t-0."},
		{"A proved loss does not make a possible one certain", gap + "hw 4",
			lost + "1 committed record, at offset 3 of t-0. " + possibly + "3 records that may have been committed, at offsets 4–6 of t-0."},
	}.Check(t, incident.Options{}, func(p *model.Partition) string {
		var cost planverdict.RepairCost
		cost.Add(p)
		return strings.Join(strings.Fields(strings.Join(alreadyLost(&cost), " ")), " ")
	})
}
