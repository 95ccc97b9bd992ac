package narrate

import (
	"path/filepath"
	"slices"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

// WayBack words what can still be saved of records that Kafka has removed.
type WayBack struct {
	*verdict.Remains
	// Command returns a command of kafsck over the same inputs.
	Command func(verb string, extra ...string) string
	// OutDir is where the commands write.
	OutDir string
	// All lists every topic.
	All bool
}

const (
	// namedTopics is how many topics a sentence names, and how many get commands of their own.
	namedTopics = 3
	tableTopics = 10
	oneDayMs    = 24 * 60 * 60 * 1000
	// firstTaskMs is how long a broker waits after its start before it removes any directory.
	firstTaskMs = 30_000
	bodyIndent  = 7
)

// These label the commands that are alternatives to the export of -stray directories.
const (
	AdoptInstead   = "Or, to keep the offsets: "
	RebuildInstead = "Or, with all nodes stopped, to get back all topics and the groups' offsets too: "
)

// usersTopics leaves out Kafka's own topics, which cannot be adopted.
func usersTopics(list []verdict.TopicRemains) []verdict.TopicRemains {
	return slices.DeleteFunc(slices.Clone(list), func(t verdict.TopicRemains) bool { return verdict.IsInternal(t.Topic) })
}

const (
	byExport   = "Way back with new offsets"
	exportStep = "To get the records back at new offsets, export them; the export prints the kafsck-restore command:"
)

// step appends the text before some commands. Only a layout with headings shows the title.
func (b *Blocks) step(title, text string) {
	*b = append(*b, Block{Kind: TextBlock, Indent: bodyIndent, Label: title, Text: text})
}

func remainingRecords(t verdict.TopicRemains) string {
	return words.If(t.Estimated, "up to ", "") + words.Count(t.Records, "record", "records")
}

func topicNames(list []verdict.TopicRemains) string {
	var names []string
	for _, t := range list {
		if !slices.Contains(names, t.Topic) {
			names = append(names, t.Topic)
		}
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
	n := 1 // of names; a topic may have been deleted several times
	if slices.ContainsFunc(list, func(t verdict.TopicRemains) bool { return t.Topic != list[0].Topic }) {
		n = len(list)
	}
	what := words.Plural(n, "topic ", "topics ") + topicNames(list) + words.Plural(n, " was", " were") + " deleted"
	switch sum := verdict.SumRemains(list); {
	case slices.ContainsFunc(list, func(t verdict.TopicRemains) bool { return t.Why == incident.RemovedOrMoved }):
		what += ", or moved to brokers that are not among these inputs"
	case sum.Pending:
		what = words.Plural(n, "topic ", "topics ") + topicNames(list) + words.Plural(n, " is", " are") + " being deleted"
	}
	return what + "; " + remainingRecords(verdict.SumRemains(list)) + " can still be saved"
}

// StraySentence names the topics in -stray directories that no finding reports, or returns "".
func (w WayBack) StraySentence() string {
	list := slices.DeleteFunc(w.Topics(incident.RemovedAsStray), func(t verdict.TopicRemains) bool { return t.Reported })
	if len(list) == 0 {
		return ""
	}
	return "-stray directories have " + remainingRecords(verdict.SumRemains(list)) + " of " + topicNames(list) +
		". These inputs do not show whether " + words.Plural(len(list), "that topic was", "those topics were") + " deleted"
}

// RetentionSentence says what retention has just removed, or returns "".
func (w WayBack) RetentionSentence() string {
	list := w.Topics(incident.RemovedByRetention)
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

// DeletedSteps says how to keep the files of deleted topics, and gives both ways back.
func (w WayBack) DeletedSteps() (b Blocks) {
	list := w.Deleted()
	if len(list) == 0 {
		return nil
	}
	if sum := verdict.SumRemains(list); sum.Queued && sum.DelayMs >= oneDayMs {
		b.step("If it was a mistake", "If that was a mistake, copy the files before then.")
	} else if sum.Queued {
		b.step("If it was a mistake", "If that was a mistake, copy the files before you start a stopped broker. On running brokers, raise the delay now, and set it back afterwards:")
		b.Command(bodyIndent+2, "", visible.Command(kafkacmd.DelayDeletes(w.Release, oneDayMs)...))
	}
	b.step(byExport, exportStep)
	if len(list) > namedTopics {
		b.Command(bodyIndent+2, "", w.export(list, "deleted"+string(filepath.Separator), "--deleted"))
	}
	for i := 0; i < len(list) && len(list) <= namedTopics; i++ {
		t, name := list[i], list[i].Topic
		flags := []string{"--topic", t.Topic}
		if twice := w.sharesName(t); twice || t.NameTaken && t.TopicID != "" {
			flags, name = append(flags, "--topic-id", t.TopicID), name+words.If(twice, "."+t.TopicID, "")
		} else if t.NameTaken {
			flags = append(flags, "--deleted")
		}
		b.Command(bodyIndent+2, "", w.export(list[i:i+1], name+".jsonl", flags...))
	}
	return append(b, w.adoptSteps(list)...)
}

// StraySteps gives both ways back for topics in -stray directories.
func (w WayBack) StraySteps() (b Blocks) {
	list := w.Topics(incident.RemovedAsStray)
	if len(list) == 0 {
		return nil
	}
	b.step(byExport, "Brokers never remove -stray directories. "+exportStep)
	b.Command(bodyIndent+2, "", w.ExportStrays())
	return append(b, w.adoptSteps(list)...)
}

// ExportStrays returns the command that saves the records of all -stray directories.
func (w WayBack) ExportStrays() string {
	return w.export(w.Topics(incident.RemovedAsStray), "stray"+string(filepath.Separator), "--stray")
}

// ExportRetention returns the command that saves the records that retention removed.
func (w WayBack) ExportRetention() string {
	list, flags := w.Topics(incident.RemovedByRetention), []string{"--below-log-start"}
	if len(list) == 1 {
		flags = append(flags, "--topic", list[0].Topic)
	}
	return w.export(list, "removed.jsonl", flags...)
}

func (w WayBack) export(list []verdict.TopicRemains, out string, flags ...string) string {
	if verdict.SumRemains(list).InBundle {
		return visible.Command(slices.Concat([]string{"kafsck", "export"}, flags, []string{"--out", out})...) + " LOGDIR...  # on the brokers; the bundles lack the records"
	}
	return w.Command("export", append(flags, "--out", filepath.Join(w.OutDir, filepath.Base(out))+words.If(out != filepath.Clean(out), string(filepath.Separator), ""))...)
}

func (w WayBack) adoptSteps(list []verdict.TopicRemains) (b Blocks) {
	if list = usersTopics(list); len(list) == 0 {
		return nil
	}
	b.step("Way back with the old offsets", "Or put the directories back, which keeps the offsets"+words.If(len(list) > namedTopics, "; add --adopt for each further topic:", ":"))
	for i, t := range list {
		if i == 0 || len(list) <= namedTopics {
			b.Command(bodyIndent+2, "", w.adopt(t))
		}
	}
	return b
}

func (w WayBack) adopt(t verdict.TopicRemains) string {
	return w.Command("repair", "plan", "--adopt", t.Topic+words.If(w.sharesName(t), "@"+t.TopicID, ""), "--out", filepath.Join(w.OutDir, "plan.json"))
}

// sharesName reports whether only its id tells a topic from another that was removed.
func (w WayBack) sharesName(t verdict.TopicRemains) bool {
	return t.TopicID != "" && slices.ContainsFunc(w.Topics(), func(o verdict.TopicRemains) bool {
		return o.Topic == t.Topic && o.TopicID != t.TopicID && o.Why != incident.RemovedByRetention
	})
}

// TopicBlocks is the verdict's section on deleted topics and -stray directories.
func (w WayBack) TopicBlocks() (b Blocks) {
	if list := w.Deleted(); len(list) > 0 {
		b.Headline("note", "%s", w.DeletedSentence())
		if len(list) > 1 {
			b.Table(bodyIndent, w.table(list))
		}
		b.Text(bodyIndent, "%s", w.Lifetime())
		b = append(b, w.DeletedSteps()...)
	}
	if sentence := w.StraySentence(); sentence != "" {
		b.Headline("note", "%s", sentence)
		b = append(b, w.StraySteps()...)
	}
	return b
}

// AdoptStrays gives the other ways back for the topics of the finding topics-set-aside, whose export is the next command.
func (w WayBack) AdoptStrays() (b Blocks) {
	list := usersTopics(w.Topics(incident.RemovedAsStray))
	if len(list) > 0 && w.StraySentence() == "" {
		b.Command(0, AdoptInstead, w.adopt(list[0])+words.If(len(list) > 1, "  # add --adopt for each further topic", ""))
	}
	if len(w.Controllers) > 0 {
		b.Command(0, RebuildInstead, w.Command("repair", "plan", "--rebuild-metadata", "--controller", words.Join(w.Controllers, ","), "--out", filepath.Join(w.OutDir, "plan.json")))
	}
	return b
}

// RetentionBlocks is the verdict's remark on what retention has just removed.
func (w WayBack) RetentionBlocks() (b Blocks) {
	if sentence := w.RetentionSentence(); sentence != "" {
		b.Text(0, "%s", sentence)
		b.Command(2, "If that was a mistake: ", w.ExportRetention())
	}
	return b
}

func (w WayBack) table(list []verdict.TopicRemains) Table {
	t := Table{Header: []string{"TOPIC", ">RECORDS", ">PARTITIONS", "TOPIC ID", "DELETED"}, Limit: tableTopics, More: "… and %s more; --full lists them"}
	if w.All {
		t.Limit = NoLimit
	}
	for _, x := range list {
		deleted := "?"
		if x.DeletedMs > 0 {
			deleted = words.Time(x.DeletedMs)
		}
		t.Add(visible.Clip(x.Topic, 40), words.Comma(x.Records), words.Comma(x.Partitions), x.TopicID, deleted)
	}
	return t
}
