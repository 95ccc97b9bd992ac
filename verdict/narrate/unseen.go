package narrate

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/records/receipt"
	"kafsck/verdict"
)

// Unseen says that more may be lost, and why. It returns "" if no files are gone. The text is not escaped.
func Unseen(u verdict.Unseen) string {
	if !u.Any() {
		return ""
	}
	return "More may be lost: no input shows what was only on " + unseenFiles(u) + "."
}

func unseenFiles(u verdict.Unseen) string {
	var parts []string
	if n := len(u.DeadBrokers); n > 0 {
		parts = append(parts, words.Plural(n, "the dead disk of ", "the dead disks of ")+BrokerIDs(u.DeadBrokers))
	}
	if len(u.Topics) > 0 {
		parts = append(parts, "the removed replicas of the deleted "+words.Named("topic", u.Topics, shownTopics))
	}
	return words.List(parts)
}

// NotKnown lists what a closed incident leaves open because of files that are gone, and of groups that may have skipped
// records. hasReceipt means that a restore has named those. Each text follows "not known", and is not escaped.
func NotKnown(u verdict.Unseen, skipping []receipt.Group, hasReceipt bool) (list []string) {
	if u.Any() {
		list = append(list, "whether more is lost, because no evidence shows what was only on "+unseenFiles(u))
	}
	var groups []string
	for _, g := range skipping {
		p := &g.Positions[0]
		groups = append(groups, fmt.Sprintf("%s (%s-%d, %s%s)", g.ID, p.Topic, p.Partition, p.SkippedText(), words.When(len(g.Positions) > 1, ", and other partitions")))
	}
	if len(groups) > 0 {
		list = append(list, "whether records were skipped by "+words.Some(groups, shownTopics)+words.When(hasReceipt, "; the receipt lists all offsets"))
	}
	return list
}

// OnlyOnReplacedDisks names the partitions that have lost all their records with a disk, or returns "". It is not escaped.
func OnlyOnReplacedDisks(disks []model.EmptyDisk) string {
	var names []string
	for _, d := range disks {
		names = append(names, d.OnlyCopies...)
	}
	return words.When(len(names) > 0, "all records of "+words.Some(names, shownTopics)+", whose only copy was on a replaced disk")
}
