package page

import (
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
)

// Wait returns the missing disks that may decide what is lost.
func (s *Scope) Wait() verdict.Wait { return s.wait.Given(s.HotCopies, s.Controllers > 0) }

// WaitSteps returns the last lines of an answer that depends on a missing disk. The commands in first are
// useful even without that disk. The lines in extend say how to extend the other replicas after a crash, in
// case the disk is dead.
func WaitSteps(w verdict.Wait, extend []string, first ...string) []string {
	var laidOut narrate.Blocks
	laidOut.Verbatim(extend...)
	return terminal.Render(WaitBlocks(w, laidOut, first...))
}

// WaitBlocks is WaitSteps before it is laid out.
func WaitBlocks(w verdict.Wait, extend narrate.Blocks, first ...string) (out narrate.Blocks) {
	var keep, add []string
	w.Add(verdict.Wait{Disks: w.Holders, KeepStopped: w.Holders})
	switch {
	case len(w.Disks) == 0:
	case len(w.Unidentified) > 0: // the advice for a dead disk would discard one that is here
		n := len(w.Unidentified)
		out.Text(0, "No meta.properties gives the id of %s. %s may be the missing %s.", Brokers(w.Unidentified), words.Plural(n, "It", "They"), Brokers(w.Disks))
		add = append(add, "--broker ID=PATH for "+narrate.Brokers(w.Unidentified))
	default:
		out = ifDead(w, extend)
		add = append(add, "the log directories of "+narrate.Brokers(w.Disks))
	}
	if w.Forbids() {
		keep = append(keep, "keep "+narrate.Brokers(w.KeepStopped)+" stopped")
	}
	if w.Leaderless {
		keep = append(keep, "do not elect a leader yet")
	}
	if n := len(w.MayBeDown); n > 0 {
		down := narrate.Brokers(w.MayBeDown) + words.Plural(n, " is", " are") + " down"
		out.Text(0, "If %s, this is a crash and not a hot copy. Starting may then truncate records that another replica still has. "+
			"If %s, run this again with --stopped.", down, words.If(w.ZooKeeper, "all brokers are down", "the controllers are down too"))
		keep = append(keep, "if "+down+", keep "+words.Plural(n, "it", "them")+" stopped")
		add = append(add, w.Evidence())
	}
	next := NextBlocks(first...)
	out = append(out, next...)
	out.Headline(words.If(len(next) == 0, "Next:", "Then:"), "%s", words.Join(append(keep, words.If(w.HasZooKeeper && len(add) == 1, "take ", "add ")+words.List(add)+" and run this again"+
		words.If(w.HasZooKeeper && len(w.MayBeDown) > 0, ", with --stopped if all brokers are down", "")), "; "))
	return out
}

// ifDead says why the missing disks matter, and how to go on if they are dead. A broker with an empty disk starts
// last: Kafka could elect it as the last known leader, and all other replicas would then be truncated.
func ifDead(w verdict.Wait, extend narrate.Blocks) (out narrate.Blocks) {
	n, missing := len(w.Disks), Brokers(w.Disks)
	why := "Only " + missing + " can be elected cleanly in some partitions. An unclean election would lose an unknown number of records. If " +
		UncleanEnable + " is true, starting another replica triggers one."
	if w.Forbids() {
		why = "Without " + words.Plural(n, "the disk of ", "the disks of ") + missing + ", kafsck cannot predict what a start would truncate. A start may delete the last copy of some records."
	}
	dead := words.Plural(n, "If that disk is dead", "If those disks are dead") + ": keep these copies, " + words.If(len(extend) > 0, "extend the replicas as below, ", "") +
		"start the other brokers, and force an unclean election where no leader is elected. Only then start " + missing + " with " + words.Plural(n, "an empty disk.", "empty disks.")
	out.Text(0, "%s", why)
	out.Text(0, "%s", dead)
	return append(out, extend...)
}

// Indented lays out the commands that are not empty, one on a line.
func Indented(commands ...string) []string { return terminal.Render(indentedBlocks(commands...)) }

func indentedBlocks(commands ...string) (out narrate.Blocks) {
	for _, c := range commands {
		if c != "" {
			out.Command(2, "", c)
		}
	}
	return out
}
