// Package planverdict judges the plans of repair and salvage. It is separate from package verdict, which does not
// depend on the planners.
package planverdict

import (
	"slices"

	"kafsck/repair/carve"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

// SalvageStatus is Problem if the result lacks batches, revives deleted keys or changes the outcome of a transaction.
func SalvageStatus(s *plan.Salvaged) verdict.Status {
	gaps, _ := s.Gaps()
	return verdict.StatusOf(gaps > 0 || s.Apart() ||
		slices.ContainsFunc(s.Partitions, func(p plan.SalvagedPartition) bool { return p.Root < 0 || p.Revives || p.TransactionCount > 0 }), false)
}

// CarvingStatus is Problem if a scan found no log, or anything missing, damaged or doubtful. It is
// Incomplete if part of the file was not searched.
func CarvingStatus(c *carve.Carving) verdict.Status {
	doubtful := slices.ContainsFunc(c.Logs, func(l carve.CarvedLog) bool { return len(l.Holes)+len(l.Doubts) > 0 })
	return verdict.StatusOf(len(c.Logs) == 0 || c.Embedded+c.Lone+c.Loose+c.Amid+c.Damaged > 0 || doubtful,
		c.Stats.Unread+c.Stats.Untested+c.Unsorted > 0 || len(c.KnownErrors) > 0)
}
