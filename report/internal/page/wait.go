package page

import (
	"slices"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
)

// Wait returns the missing disks that may decide what is lost.
func (s *Scope) Wait() verdict.Wait { return s.wait.Given(s.HotCopies, s.Controllers > 0) }

// WaitSteps ends an answer for which a disk is missing. first are commands that are of use without that
// disk. extend are the lines that extend the other replicas after a crash, in case the disk is dead.
func WaitSteps(w verdict.Wait, extend []string, first ...string) (out []string) {
	var keep, add []string
	w.Add(verdict.Wait{Disks: w.Holders, KeepStopped: w.Holders})
	if len(w.Disks) > 0 {
		out = ifDead(w, extend)
		add = append(add, "the log directories of "+Brokers(w.Disks))
	}
	if w.Forbids() {
		keep = append(keep, "keep "+Brokers(w.KeepStopped)+" stopped")
	}
	if w.Leaderless {
		keep = append(keep, "elect nobody yet")
	}
	if n := len(w.MayBeDown); n > 0 {
		down := Brokers(w.MayBeDown) + words.Plural(n, " is", " are") + " down"
		out = append(out, Wrap("", "If "+down+", this is a crash and not a hot copy, and a start can truncate records that another replica still has. "+
			"Where the controllers are down too, run this again with --stopped.")...)
		keep = append(keep, "if "+down+", keep "+words.Plural(n, "it", "them")+" stopped")
		add = append(add, "a controller's __cluster_metadata-0")
	}
	last := ""
	for _, s := range keep {
		last += s + "; "
	}
	next := NextSteps(first...)
	return slices.Concat(out, next, Wrap(words.If(len(next) == 0, "Next: ", "Then: "), last+"add "+words.List(add)+" and run this again"))
}

// ifDead says why the disks matter, and how to go on without them. An empty replica that Kafka elects
// as the last known leader would truncate all others, so its broker starts last.
func ifDead(w verdict.Wait, extend []string) []string {
	n, missing := len(w.Disks), Brokers(w.Disks)
	why := "Only " + missing + " can be elected cleanly in some partitions. An unclean election loses an unknown number of records; with " +
		UncleanEnable + ", starting another replica causes one."
	if w.Forbids() {
		why = "Without " + words.Plural(n, "the disk of ", "the disks of ") + missing + " it is not known what a start would truncate, and that may be the last copy of records."
	}
	dead := words.Plural(n, "If that disk is dead", "If those disks are dead") + ": keep these copies, " + words.If(len(extend) > 0, "extend the replicas as below, ", "") +
		"start the other brokers, and force an unclean election where no leader is elected. Only then start " + missing + " with " + words.Plural(n, "an empty disk.", "empty disks.")
	return slices.Concat(Wrap("", why), Wrap("", dead), extend)
}

// Indented lays out the commands that are not empty, one on a line.
func Indented(commands ...string) (out []string) {
	for _, c := range commands {
		if c != "" {
			out = append(out, "  "+c)
		}
	}
	return out
}
