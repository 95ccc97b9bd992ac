package timeline

import (
	"slices"

	"kafsck/internal/lists"
)

// importance decides which rows of a long table are shown.
type importance int

const (
	setup importance = iota // the creation of the cluster and its topics
	routine
	notable
	important
	essential // a crash or an unclean election, which is shown whatever the limit
)

// firstRows is how many of the oldest rows a long table prefers. Of its other rows, it prefers the newest.
const firstRows = 4

// shownRows picks the most important of n rows. A limit of 0 means none.
func shownRows(n, limit int, rank func(int) importance) (rows []int) {
	for i := range min(n, firstRows, limit/2) {
		rows = append(rows, i)
	}
	for oldest, i := len(rows), n-1; i >= oldest; i-- {
		rows = append(rows, i)
	}
	lists.SortStableBy(rows, func(i int) importance { return -rank(i) })
	shown := min(limit, n)
	for shown < n && (limit == 0 || rank(rows[shown]) == essential) {
		shown++
	}
	rows = rows[:shown]
	slices.Sort(rows)
	return rows
}
