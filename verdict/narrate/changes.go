package narrate

import (
	"cmp"
	"fmt"

	"kafsck/incident/model"
	"kafsck/internal/words"
)

var changeNames = map[model.ChangeKind]string{
	model.ChangeGone:          "directory gone",
	model.ChangeOldestGone:    "oldest records gone",
	model.ChangeUnclean:       "unclean election",
	model.ChangeLogStartBack:  "log start went back",
	model.ChangeWatermarkBack: "high watermark went back",
	model.ChangeResent:        "truncated and sent again",
	model.ChangeTopicDeleted:  "topic deleted",
	model.ChangeReassigned:    "reassigned away",
	model.ChangeRemoved:       "deleted or reassigned",
	model.ChangeNew:           "new directory",
	model.ChangeMoved:         "on another disk",
	model.ChangeExpired:       "retention or deletion",
	model.ChangeCleaned:       "compacted",
	model.ChangeEpochs:        "new leader epochs",
}

// ChangeName names a kind of change in a table.
func ChangeName(kind model.ChangeKind) string { return cmp.Or(changeNames[kind], string(kind)) }

// ChangeProse describes a change that is not ordinary.
func ChangeProse(partition string, c model.Change) string {
	who := words.If(c.Brokers[0].Known, Brokers(c.Brokers), "the broker")
	has := who + words.Plural(len(c.Brokers), " has", " have")
	records := words.When(c.IsEstimated, "about ") + words.Records(c.Records) + words.When(c.Aborted > 0, ", of which "+words.Count(c.Aborted, "was", "were")+" aborted")
	const since = " since the copy from before"
	switch c.Kind {
	case model.ChangeGone:
		return fmt.Sprintf("%s no directory for %s any more, and no deletion or reassignment explains that. Before, it had %s", has, partition, records)
	case model.ChangeOldestGone:
		return fmt.Sprintf("the copy of %s from after lacks %s of %s (%s), and the files show no retention or deletion that explains it", who, words.Offsets(c.From, c.To), partition, records)
	case model.ChangeDamaged:
		return fmt.Sprintf("%s of %s on %s has been damaged%s", c.File, partition, who, since)
	case model.ChangeUnclean:
		return fmt.Sprintf("%s has had an unclean election%s. Records that were written after that copy may be lost, although neither copy has them", partition, since)
	case model.ChangeLogStartBack:
		return fmt.Sprintf("the log start of %s on %s has gone back from %d to %d%s, so deleted records are readable again", partition, who, c.To, c.From, since)
	case model.ChangeWatermarkBack:
		return fmt.Sprintf("the high watermark of %s on %s has gone back from %d to %d%s", partition, who, c.To, c.From, since)
	}
	verb := words.If(c.Kind == model.ChangeMissing, "lost", string(c.Kind))
	return fmt.Sprintf("%s %s %s of %s%s: %s", has, verb, words.Offsets(c.From, c.To), partition, since, records)
}
