package narrate

import (
	"fmt"
	"strings"

	"kafsck/internal/words"
	"kafsck/verdict"
)

// whereaboutsTexts have a place for "them" or "some".
var whereaboutsTexts = map[verdict.Whereabouts]string{
	verdict.OnNoDisk:           "no disk had %s",
	verdict.LeftOutByPrestart:  "a disk had %s until its broker's start, but the limits of kafsck prestart left them out",
	verdict.TruncatedAtStart:   "a broker truncated %s at its start, and no file of kafsck prestart has them",
	verdict.TruncatedRunning:   "the former leader truncated %s without a restart",
	verdict.WhereaboutsUnknown: "it is not known whether a disk had %s until a truncation",
}

// Whereabouts says why no file has some lost records.
func Whereabouts(list []verdict.Whereabouts) string {
	var parts []string
	for _, w := range list {
		parts = append(parts, fmt.Sprintf(whereaboutsTexts[w], words.Plural(len(list), "them", "some")))
	}
	return strings.Join(parts, "; ")
}

// Prior describes the losses before an incident in one line, or returns "". It is not escaped.
func Prior(p verdict.Prior) string {
	var parts []string
	add := func(holds bool, text string) {
		if holds {
			parts = append(parts, text)
		}
	}
	add(IsCertain(p.Closed), p.Closed.Lost().Phrase("")+" of closed incidents")
	add(p.Fates.Restored() > 0, words.Records(p.Fates.Restored())+" restored")
	add(p.Fates.GivenUp() > 0, words.Records(p.Fates.GivenUp())+" given up")
	add(p.Fates.Declined() > 0, words.Records(p.Fates.Declined())+" left out by the restore")
	add(IsCertain(p.Gone), p.Gone.Phrase()+" lost for good")
	undetermined := p.Undetermined
	if !IsCertain(p.Gone) {
		undetermined = max(undetermined, p.Gone.Partitions)
	}
	add(undetermined > 0, "a possible loss in "+words.Partitions(undetermined))
	add(len(p.Deleted) > 0, "the deleted "+words.Named("topic", p.Deleted, shownTopics)+", whose records no evidence has")
	return words.Prefixed("from before this incident, and not counted in it: ", strings.Join(parts, "; "))
}
