package command

import (
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// shownPositions is how many partitions are listed for each group.
const shownPositions = 4

// positionRows has a row for each partition in which something has happened to a group, the most important first.
func (s *session) positionRows(positions []receipt.Position) (rows []string) {
	const uneventful = 4
	rank := func(p receipt.Position) int {
		return slices.Index([]bool{len(p.MayHaveSkipped) > 0, p.Change != nil, p.Before != p.After, p.Restored != nil, true}, true)
	}
	positions = lists.Filter(positions, func(p receipt.Position) bool { return rank(p) != uneventful })
	lists.SortStableBy(positions, rank)
	for _, p := range lists.Head(positions, shownPositions) {
		rows = append(rows, fmt.Sprintf("%s-%d: %s", p.Topic, p.Partition, p))
	}
	if more := len(positions) - shownPositions; more > 0 {
		rows = append(rows, "and "+words.Count(more, "more partition", "more partitions")+words.When(s.execute, "; the receipt lists all"))
	}
	return rows
}
