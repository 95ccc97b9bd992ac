package narrate

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// WayBack describes which of the records that Kafka has removed can still be saved.
type WayBack struct {
	*verdict.Remains
	// All is set if every topic should be listed.
	All bool
}

const (
	// namedTopics is how many topics a sentence names.
	namedTopics = 3
	tableTopics = 10
	// firstTaskMs is how long a broker waits after its start before it removes any directory.
	firstTaskMs = 30_000
)

func remainingRecords(t verdict.TopicRemains) string {
	return words.If(t.Estimated, "up to ", "") + words.Records(t.Records)
}

func topicNames(list []verdict.TopicRemains) string {
	var names []string
	for _, t := range list {
		names = lists.AppendNew(names, t.Topic)
	}
	return words.Some(names, namedTopics)
}

func millis(ms int64) string { return words.Duration(float64(ms) / 1000) }

// DeletedSentence names the deleted topics whose files remain, or returns "".
func (w WayBack) DeletedSentence() string {
	list := w.Deleted()
	if len(list) == 0 {
		return ""
	}
	n := 1 // only for singular or plural; one topic may have been deleted several times
	if slices.ContainsFunc(list, func(t verdict.TopicRemains) bool { return t.Topic != list[0].Topic }) {
		n = len(list)
	}
	topics := words.Plural(n, "topic ", "topics ") + topicNames(list)
	what := topics + words.Plural(n, " was", " were") + " deleted"
	switch sum := verdict.SumRemains(list); {
	case slices.ContainsFunc(list, func(t verdict.TopicRemains) bool { return t.Why == model.RemovedOrMoved }):
		what += ", or moved to brokers that are not among these inputs"
	case sum.Pending:
		what = topics + words.Plural(n, " is", " are") + " being deleted"
	}
	return what + "; " + remainingRecords(verdict.SumRemains(list)) + " can still be saved"
}

// StraySentence names the topics in -stray directories that no finding reports, or returns "".
func (w WayBack) StraySentence() string {
	list := slices.DeleteFunc(w.Topics(model.RemovedAsStray), func(t verdict.TopicRemains) bool { return t.Reported })
	if len(list) == 0 {
		return ""
	}
	return "-stray directories have " + remainingRecords(verdict.SumRemains(list)) + " of " + topicNames(list) +
		". These inputs do not show whether " + words.Plural(len(list), "that topic was", "those topics were") + " deleted"
}

// RetentionSentence says what retention has just removed, or returns "".
func (w WayBack) RetentionSentence() string {
	list := w.Topics(model.RemovedByRetention)
	if len(list) == 0 {
		return ""
	}
	sum := verdict.SumRemains(list)
	// A segment's timer is set when it is renamed, so a delay that was raised later does not apply to it.
	return "Retention removed " + remainingRecords(sum) + " of " + topicNames(list) + ". The files go within " + millis(sum.DelayMs) +
		words.If(sum.DelayAssumed, " (the default)", "") + ", or at a restart."
}

// Lifetime says how long the files of deleted topics last.
func (w WayBack) Lifetime() string {
	list := w.Deleted()
	sum := verdict.SumRemains(list)
	if !sum.Queued {
		return "No broker removes these files by itself."
	}
	afterStart := millis(max(sum.DelayMs, firstTaskMs))
	text := words.If(sum.DelayAssumed, "Unless log.segment.delete.delay.ms is set, a", "A") + " running broker removes the files " + millis(sum.DelayMs) + " after the deletion"
	var first int64
	for _, t := range list {
		if at := t.KeptUntilMs(); at > 0 && (first == 0 || at < first) {
			first = at
		}
	}
	if first > 0 {
		text += " (" + words.If(len(list) > 1, "from ", "at ") + words.Time(first) + ")"
	}
	text += ", and a stopped one " + afterStart + " after its next start. "
	return text + words.If(sum.InBundle, "A bundle is not a copy of them.", "A copy that you have made is safe.")
}

// Table lists the deleted topics.
func (w WayBack) Table(indent int) (b Blocks) {
	t := Table{Header: []string{"TOPIC", ">RECORDS", ">PARTITIONS", "TOPIC ID", "DELETED"}, Limit: tableTopics, More: "… and %s more; --full lists them"}
	if w.All {
		t.Limit = NoLimit
	}
	for _, x := range w.Deleted() {
		deleted := "?"
		if x.DeletedMs > 0 {
			deleted = words.Time(x.DeletedMs)
		}
		t.Add(visible.Clip(x.Topic, 40), words.Comma(x.Records), words.Comma(x.Partitions), x.TopicID, deleted)
	}
	b.Table(indent, t)
	return b
}

// UncleanedWarning is shown after the metadata has been rebuilt. On disk, a topic can be recognised as compacted only
// if the log cleaner has worked on it.
const UncleanedWarning = "A compacted topic that was never cleaned gets cleanup.policy=delete. Correct that before you give it any retention"
