package inventory

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// SavedAll reports whether the output has every lost record that a copy among the inputs holds.
// A partition without a leader has lost nothing yet, so leaving it out does not count.
func (e *Export) SavedAll() bool {
	t := &e.totals
	return e.Lost && !e.Redacted && !e.Partial && e.Unread == 0 && t.found.TornCopies == 0 && len(t.leftOut) == t.leaderless &&
		t.written.Lost().All() > 0 && !slices.ContainsFunc(e.List, func(p *ExportedPartition) bool { return p.SkippedN > 0 })
}

// savedHeadline is the first line of an export of which SavedAll holds.
func (e *Export) savedHeadline(what string) string {
	if e.noCopy() > 0 || len(e.totals.found.Advice.AskFor) > 0 {
		return "SAVED  " + what + ": all that these inputs can recover"
	}
	return "SAVED  " + what + words.If(e.Scope.Quick.SkippedLogs > 0, ": all that this quick run found", ": all that were lost")
}

// AddExposed records an aborted transaction that began in the offsets [from, to) before a fork,
// and whose ABORT marker is lost.
func (e *Export) AddExposed(partition string, producerID, from, to int64) {
	e.exposed = append(e.exposed, fmt.Sprintf("%s (producer %d, %s)", visible.Escape(partition), producerID, words.Offsets(from, to)))
}

func (e *Export) exposedWarning() []string {
	if len(e.exposed) == 0 {
		return nil
	}
	limit := page.ShownNames
	if e.Full {
		limit = len(e.exposed)
	}
	return page.Wrap("WARNING ", "ABORT markers are lost. If the producer's next marker is a COMMIT, read_committed consumers will see aborted records in "+
		words.Some(e.exposed, limit)+". A restore cannot undo that, so notify the owners of the data.")
}

// nextSteps ends the summary of lost records that were written to a file.
func (e *Export) nextSteps(records int64) []string {
	if e.Redacted || e.Out == "" || records == 0 {
		return nil
	}
	if !e.Lost {
		return e.removedSteps()
	}
	out := []string{""}
	if e.CSV && e.Paths != nil {
		out = append(out, page.Wrap("", "Records cannot be restored from a CSV file. Export them as JSON Lines too, before you start a stopped broker.")...)
		return append(out, page.NextSteps(e.Paths.Again("export", "--lost", "--out", "lost.jsonl"))...)
	}
	if w := e.totals.found.Advice.Wait; w.Forbids() {
		w.MayBeDown = nil
		return append(out, page.WaitSteps(w, nil)...)
	}
	if found := &e.totals.found; len(found.Advice.ExtendFirst) > 0 && e.Paths != nil && found.Gone.Recoverable.All() == 0 {
		out = append(out, page.Wrap("", "Do not start the brokers yet. Extending the replicas keeps these records at their offsets, and needs no restore.")...)
		return append(out, page.NextSteps(e.Paths.Again("repair", "plan", "--out", "plan.json"))...)
	}
	return slices.Concat(out, page.Wrap("", e.startStep()+e.pendingDeletions()), page.NextSteps(e.restoreCommand()))
}

func (e *Export) restoreCommand() string {
	file := e.Out
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	return visible.Command("kafsck-restore", file, "--bootstrap-server", "HOST:9092")
}

// pendingDeletions warns that a start also carries out the deletions that ZooKeeper has queued.
func (e *Export) pendingDeletions() string {
	if len(e.PendingDeletes) == 0 {
		return ""
	}
	n := len(e.PendingDeletes)
	text := " A start also deletes " + words.Plural(n, "topic ", "topics ") + words.Some(e.PendingDeletes, page.ShownNames) + ", which " + words.Plural(n, "is", "are") +
		" marked for deletion in ZooKeeper and not in this export."
	return text + " If those records are needed, save them first with kafsck export --deleted."
}

// startStep says whether the brokers that hold lost records may start, which deletes those records.
func (e *Export) startStep() string {
	advice := e.totals.found.Advice
	stopped := "the stopped brokers"
	if len(advice.KeepStopped) > 0 {
		stopped = narrate.Brokers(advice.KeepStopped)
	}
	switch {
	case !e.SavedAll():
		return "Keep " + stopped + " stopped, or keep copies of the disks: they may hold lost records that this export lacks."
	case len(advice.AskFor) > 0:
		return "Before you start " + narrate.BrokerIDs(advice.AskFor) + ", copy " + words.Plural(len(advice.AskFor), "its disk", "their disks") +
			" and export again with the copy: it may hold more of the lost records."
	case e.Selected:
		return "Only the selected partitions were exported. Start " + stopped + " once the lost records of all others are saved too."
	case slices.Contains(e.totals.found.Classes(), verdict.NoLeader):
		return "Start the stopped brokers. Do not force an unclean election in the partitions without a leader."
	}
	return "Start the stopped brokers."
}
