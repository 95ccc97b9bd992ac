package narrate

import (
	"cmp"
	"fmt"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/verdict/absence"
)

// Absence says why a copy has no record at some offsets. The reason is a phrase that follows them, and the evidence is
// whole sentences or empty. Neither is escaped.
func Absence(c *absence.Copy, cause absence.Cause) (reason, evidence string) {
	switch cause.Reason {
	case absence.BelowLogStart:
		onDisk := words.When(cause.StillOnDisk, " Consumers do not get these records, but the files still have them: kafsck export --below-log-start saves them.")
		return fmt.Sprint("below the log start, ", c.LogStart), whyDeleted(c, cause.Deletion) + onDisk
	case absence.Remote:
		return "in the remote tier", fmt.Sprintf("The log starts at %d, and its local segments at %d. The remote storage was not checked.", c.LogStart, c.Log.LogStartOffset)
	case absence.Compacted:
		if cause.StillOnDisk {
			return "being removed by compaction", "A .log file still has these records, but the cleaner's output, which replaces that file, does not."
		}
		return "removed by compaction", whyCompacted(c)
	case absence.Marker:
		return "taken by a transaction marker", "Consumers never get a marker."
	case absence.Lost:
		if c.IsAlone() {
			return "lost from this copy", "No other replica was read, and one may have the records. " + whyLost(cause.Loss)
		}
		return words.If(cause.Loss.Committed == commitment.Yes, "lost", "lost, but not proved to have been committed"), whyLost(cause.Loss)
	case absence.Damaged:
		return "damaged in this copy", whyDamaged(cause)
	case absence.OtherCopy:
		holder := ReplicaName(cause.Holder.Broker.Name, cause.Holder.State)
		return "not in this copy, but within the log of " + holder, "Its files are in " + cause.Holder.Dir + "."
	case absence.NotWritten:
		return fmt.Sprint("not yet written; the next offset of this log is ", c.Log.LogEndOffset),
			words.When(c.IsAlone(), "Only this copy was read. The other replicas and the cluster metadata would show whether the log was ever longer.")
	}
	return "not known", whyUnknown(c, cause)
}

// shownSettings is how many changes of a setting an answer lists.
const shownSettings = 4

func whyDeleted(c *absence.Copy, d *model.Deletion) string {
	if d != nil {
		what := words.If(d.From < 0, fmt.Sprint("all that were left below ", d.To), words.Offsets(d.From, d.To))
		return fmt.Sprintf("Kafka deleted %s %s%s (%s).", what, d.Why(), words.Prefixed(", ", words.Period(d.FirstMs, d.LastMs)), d.Line.Source())
	}
	text := "Retention and kafka-delete-records.sh raise the log start. " +
		words.If(len(c.ServerLines) > 0, "These server logs do not show which did, or when.", "--server-log FILE shows which did, and when.")
	changes := c.RetentionChanges()
	var list []string
	for _, change := range changes[max(len(changes)-shownSettings, 0):] {
		list = append(list, settingChange(&change))
	}
	if len(list) > 0 {
		text += " In the metadata, " + words.List(list) + "."
	}
	return text
}

func settingChange(c *kraft.ConfigChange) string {
	when := words.Prefixed(words.If(c.FromSnapshot, " by ", " at "), words.TimeOr(c.TimeMs, ""))
	if c.Value == nil {
		return c.Name + " was removed" + when
	}
	return c.Name + " was set to " + *c.Value + when
}

func whyCompacted(c *absence.Copy) string {
	text := "The cleaner removes a record once its key has a newer one, and also old tombstones, aborted records and every record without a key."
	if change := c.CompactedSince(); change != nil {
		text += " In the metadata, " + settingChange(change) + "."
	}
	return text
}

func whyDamaged(cause absence.Cause) string {
	switch {
	case cause.Loss != nil:
		return "The next start deletes these records, because the cleaner's output lacks them. kafsck loss shows the evidence."
	case cause.StillOnDisk:
		return "A batch claims these offsets, but its neighbours show that its base offset is damaged."
	}
	return "kafsck loss says whether another copy has the records."
}

func whyLost(l *model.Loss) string {
	// One log is judged as if it led, whichever broker does.
	ofAnyLog := map[string]string{model.CauseDamage: "the batches at these offsets are damaged", model.CauseMissingRange: "the log has a gap there"}
	text := "The cause: " + cmp.Or(ofAnyLog[l.Cause], Causes[l.Cause], l.Cause) + electedAt(l) + "."
	if len(l.HeldBy) > 0 {
		text += " The records are still on " + Brokers(l.HeldBy) + "."
	}
	return text + " kafsck loss shows the evidence."
}

func electedAt(l *model.Loss) string {
	if e := l.Election; e != nil && e.TimeMs > 0 {
		return words.If(e.FromSnapshot, ", by ", ", at ") + words.Time(e.TimeMs)
	}
	return ""
}

func whyUnknown(c *absence.Copy, cause absence.Cause) string {
	ends := fmt.Sprintf("The next offset of this log is %d", c.Log.LogEndOffset)
	switch cause.Doubt {
	case absence.NotCleanedYet:
		return "The topic is compacted, but the cleaner's checkpoint is below these offsets. kafsck loss compares the replicas."
	case absence.MaybeRemote:
		return fmt.Sprintf("The segments begin at %d. Earlier ones were deleted or moved to a remote tier, and only the cluster metadata show which.", c.Log.LogStartOffset)
	case absence.LeaderAbsent:
		return ends + ", but the leader may have more: " + c.Ruling.Reason + "."
	case absence.MaybeLost:
		if l := cause.Loss; l != nil && l.Cause == model.CauseUnclean {
			return ends + ", but more may have been lost in an unclean election" + electedAt(l) + ". kafsck loss shows the evidence."
		}
		return ends + ", but it may have been longer. kafsck loss says whether records are lost."
	}
	return "These offsets are missing inside the log, and nothing shows that the topic is compacted. kafsck loss says whether records are lost."
}

// Reused says that offsets had the records of a loss before their present ones. It follows the offsets, and is not escaped.
func Reused(l *model.Loss) string {
	return "reused; what was written there before is lost" + words.When(l.Committed != commitment.Yes, ", but not proved to have been committed") + ". " + whyLost(l)
}
