package report

import (
	"slices"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Escape makes text safe for a terminal: see visible.Escape.
func Escape(s string) string { return visible.Escape(s) }

// ShellWord quotes a word for a shell: see visible.Word.
func ShellWord(s string) string { return visible.Word(s) }

// Command joins words to a command line that can be pasted into a shell.
func Command(parts ...string) string { return visible.Command(parts...) }

// Duration formats a time rounded to two units: "12 d 3 h", "5 h 50 min", "42 s".
func Duration(seconds float64) string { return words.Duration(seconds) }

// Matters reports whether a divergence is more than a normal state of a healthy cluster, or of
// disks copied one after the other.
func Matters(d *incident.Divergence) bool { return verdict.Matters(d) }

// AllLose reports whether there is no leader and every replica among the inputs would lose records.
func AllLose(x *incident.Partition) bool { return verdict.AllLose(x) }

// EligibleElsewhere returns the brokers that may be elected cleanly but are not among the inputs.
func EligibleElsewhere(x *incident.Partition) []int32 { return verdict.EligibleElsewhere(x) }

// Takes reports whether loading a log at a start cuts it.
func Takes(sp *broker.StartedPartition) bool { return verdict.LoadCuts(sp) }

// TakesValue reports whether a start removes data from a partition directory, or leads to a loss
// once the broker follows or a leader is elected.
func TakesValue(ps *incident.PartitionStart) bool {
	return (verdict.DirectoryEffects(ps) &^ verdict.StartFails).Findings()
}

// LostRecords reports whether an unclean election of the history lost records, or may have.
func LostRecords(p *incident.PartitionHistory) bool {
	return slices.ContainsFunc(p.Unclean, func(u incident.UncleanElection) bool {
		return slices.ContainsFunc(u.Losses, func(l incident.Loss) bool { return l.Counts() })
	})
}
