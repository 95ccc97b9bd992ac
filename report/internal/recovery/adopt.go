package recovery

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/broker"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// Placeholders for the folders that the user copies the log directories into.
const (
	oldCopies = "OLD-COPIES"
	newCopies = "NEW-COPIES"
)

// maxTopics is how many topics get a line of their own without --full.
const maxTopics = 8

// maxAssigned is up to how many partitions a command names the replicas.
const maxAssigned = 100

// Replan builds the command that plans an adoption again, on new copies of the log directories.
type Replan struct {
	Adopt []string // the values of --adopt
	// With are the paths that hold the old directories: those of --with, and the PATHs of this run.
	With []string
}

// command has --stopped, because the last of several combined nodes cannot shut down cleanly without its quorum, and
// then looks as if it were running.
func (r *Replan) command(with []string, out string) string {
	parts := []string{"kafsck", "repair", "plan"}
	for _, topic := range r.Adopt {
		parts = append(parts, "--adopt", topic)
	}
	for _, path := range with {
		parts = append(parts, "--with", path)
	}
	return visible.Command(append(parts, "--stopped", "--out", out, newCopies)...)
}

// stopAndCopy is the last step before an adoption is planned.
func stopAndCopy(s *page.Steps) {
	s.Step("Stop all brokers. Dedicated controllers and ZooKeeper may keep running. Copy the log directories of every broker into a new folder, %s.", newCopies)
}

// AdoptionSteps prints what must happen on the cluster before an adoption can be planned.
type AdoptionSteps struct {
	*repair.NotReady
	Replan Replan
}

// Print writes the verdict, the steps, and the command that follows them.
func (t *AdoptionSteps) Print(w io.Writer) error {
	head, with := "the brokers were running, and must be stopped for the adoption", t.Replan.With
	if n := len(t.Create); n > 0 {
		var names []string
		var records int64
		for _, topic := range t.Create {
			names, records = append(names, topic.Name), records+topic.Records
		}
		head = fmt.Sprintf("%s of %s %s can come back at their old offsets, but the %s must be created again first",
			words.Count(records, "record", "records"), words.Plural(n, "topic", "topics"), visible.Escape(words.Few(names, maxTopics)), words.Plural(n, "topic", "topics"))
	}
	var s page.Steps
	switch {
	case t.InUse:
		s.Step("A running broker is about to remove the -delete directories. Delay that now, and then copy the log directories of every broker into a new folder, %s:", oldCopies)
		s.Run(visible.Command(kafkacmd.DelayDeletes(t.Kafka, (24 * time.Hour).Milliseconds())...))
		with = []string{oldCopies}
	case t.Perishable:
		s.Out = page.Wrap("  ", "These inputs must be copies, because a running broker removes -delete directories. If they are not, copy them now, and give the copies to --with.")
	}
	if len(t.Create) > 0 {
		s.Step("Stop the producers and consumers of the %s, because nothing may be written before the adoption. Then, with the brokers running:", words.Plural(len(t.Create), "topic", "topics"))
	}
	for _, topic := range t.Create {
		s.Run(createCommand(t.Kafka, topic))
	}
	s.Out = append(s.Out, creationNotes(t.Create)...)
	stopAndCopy(&s)
	return page.Write(w, slices.Concat(page.Wrap("NOT YET  ", head), []string{""}, s.Out, []string{"Next: " + t.Replan.command(with, "plan.json")}))
}

func createCommand(v broker.Version, t repair.NewTopic) string {
	if t.Assignment != nil && len(t.Assignment) <= maxAssigned {
		return visible.Command(kafkacmd.NewAssignedTopic(v, t.Name, t.Assignment, settingWords(t.Settings)...)...)
	}
	return visible.Command(kafkacmd.NewTopic(v, t.Name, int(t.Partitions), t.ReplicationFactor, settingWords(t.Settings)...)...)
}

func settingWords(list []repair.Setting) (out []string) {
	for _, s := range list {
		out = append(out, s.Name+"="+s.Value)
	}
	return out
}

// creationNotes says how the new topics differ from the old ones.
func creationNotes(topics []repair.NewTopic) []string {
	if len(topics) == 0 {
		return nil
	}
	text := "Retention is off so that the old records stay."
	var former, unknown []string
	var absent []int32
	for _, t := range topics {
		absent = append(absent, t.Absent...)
		if len(t.Retention) > 0 {
			former = append(former, t.Name+" had "+words.List(settingWords(t.Retention)))
		}
		if !t.Known {
			unknown = append(unknown, t.Name)
		}
	}
	if len(former) > 0 {
		text += " Before, " + strings.Join(former, "; ") + "."
	}
	if absent = slices.Compact(slices.Sorted(slices.Values(absent))); len(absent) > 0 {
		text += " The old replicas were also on " + brokerList(absent) + ", which these inputs lack. The next copies must have every broker with a replica, so leave a dead one out of the command."
	}
	if len(unknown) > 0 {
		text += " No metadata among the inputs knows " + words.Few(unknown, examples) + ", so add any other settings, and any partitions and replicas that are on none of these disks."
	}
	return page.Wrap("     ", visible.Escape(text))
}

// adoption is the text of a plan that adopts topics, down to its next command.
func (t *RepairPlan) adoption() (body, next []string) {
	a := t.Plan.Adopted
	var names, warnings, rows []string
	var records int64
	var shifted bool
	for _, topic := range a.Topics {
		names, records, shifted = append(names, topic.Name), records+topic.Records, shifted || topic.Stamp.AddToProducerID != 0
		rows = append(rows, fmt.Sprintf("%s: %s in %s, on %s", topic.Name, words.Count(topic.Records, "record", "records"), words.Count(topic.Partitions, "partition", "partitions"), brokerList(topic.Brokers)))
		if topic.Expiry != nil {
			warnings = append(warnings, page.Wrap("WARNING ", visible.Escape(expiryProse(topic.Name, topic.Expiry)))...)
		}
	}
	body = page.Wrap("PLAN  ", fmt.Sprintf("%s of %s %s come back at their old offsets", words.Count(records, "record", "records"), words.Plural(len(names), "topic", "topics"), visible.Escape(words.Few(names, examples))))
	body = slices.Concat(body, warnings, []string{""}, t.rows("adopted", rows), t.adoptionCautions(),
		page.LabelRow(2, "actions", words.Comma(len(t.Plan.Actions))+" adopt, one for each replica; --full lists them. The batches get leader epoch 0"+
			words.If(shifted, ", and producer ids that the cluster will not hand out again", "")+". Their records do not change"))
	if len(warnings) > 0 {
		return body, t.keepRecordsSteps()
	}
	return body, t.applyNext()
}

// rows lists items under a label, all of them with --full.
func (t *RepairPlan) rows(label string, items []string) []string {
	if t.Paths.Full {
		return page.LabelRows(label, escapeAll(items), len(items), "")
	}
	return page.LabelRows(label, escapeAll(items), maxTopics, "--full")
}

func expiryProse(topic string, e *repair.Expiry) string {
	if e.Offsets == 0 {
		return fmt.Sprintf("%s has %s=%s, but nothing shows that the old topic was compacted. The cleaner would keep only the last record of each key.", topic, e.Setting, e.Value)
	}
	return fmt.Sprintf("Retention would delete %s of %s within a day of the start, because it has %s=%s%s.", words.Count(e.Offsets, "offset", "offsets"), topic, e.Setting, e.Value,
		words.If(e.Assumed, " (Kafka's default, unless the brokers set another)", ""))
}

// adoptionCautions lists what does not come back, and what the inputs cannot show.
func (t *RepairPlan) adoptionCautions() []string {
	a := t.Plan.Adopted
	var empty, leftOut, cautions []string
	for _, topic := range a.Topics {
		if len(topic.Empty) > 0 {
			empty = append(empty, fmt.Sprintf("%s %s of %s: no old directory is among the inputs. If the old topic had fewer partitions, keys now go to other partitions than before",
				words.Plural(len(topic.Empty), "partition", "partitions"), words.List(words.Runs(topic.Empty, "", maxIDs)), topic.Name))
		}
		for _, s := range topic.LeftOut {
			leftOut = append(leftOut, fmt.Sprintf("%s of %s-%d (%s), which only a damaged or diverged copy on broker %d has. kafsck export --deleted --from %[5]d saves them",
				words.Offsets(s.From, s.To), s.Topic, s.Partition, words.Count(s.Records, "record", "records"), s.Broker))
		}
		if topic.RetentionUnknown && topic.Expiry == nil {
			cautions = append(cautions, topic.Name+" has no retention.ms of its own, so the brokers' default applies to the old records. Give --server-properties to check it")
		}
	}
	if a.AssignmentUnknown {
		cautions = append(cautions, "no cluster metadata is among the inputs. Be sure that the new topic has no replica on any other broker, or all adopted records may be truncated")
	}
	if n := len(a.Transactions); n > 0 {
		var ends []string
		for _, end := range []struct {
			by   repair.EndedBy
			text string
		}{{repair.ByPlan, "the plan writes the proved outcome of %d"}, {repair.ByCoordinator, "the coordinator ends %d by itself"}, {repair.ByOperator, "you must abort %d after the start"}} {
			if count := len(transactionsEndedBy(a.Transactions, end.by)); count > 0 {
				ends = append(ends, fmt.Sprintf(end.text, count))
			}
		}
		cautions = append(cautions, words.Count(n, "transaction was", "transactions were")+" open when the topic was set aside: "+words.List(ends))
	}
	return slices.Concat(t.rows("stays empty", empty), t.rows("left out", leftOut), t.rows("caution", cautions))
}

// keepRecordsSteps changes the settings that would delete adopted records. The brokers must run for that.
func (t *RepairPlan) keepRecordsSteps() []string {
	s := page.Steps{Out: page.Wrap("", "To accept that, apply the plan with --confirm adopt. To keep the records, do not apply it:")}
	s.Step("Start the brokers, but no clients, and change the settings:")
	for _, topic := range t.Plan.Adopted.Topics {
		if topic.Expiry != nil {
			settings := []string{"retention.ms=-1", "retention.bytes=-1"}
			if topic.Expiry.Offsets == 0 {
				settings = append(settings, "cleanup.policy=delete")
			}
			s.Run(visible.Command(kafkacmd.SetTopic(releaseOf(t.Plan), topic.Name, settings...)...))
		}
	}
	stopAndCopy(&s)
	return append(s.Out, "Next: "+t.Replan.command(t.Replan.With, words.If(t.Out == "plan.json", "plan2.json", "plan.json")))
}

// applyNext leads from a plan whose actions belong together to its application.
func (t *RepairPlan) applyNext() []string {
	if t.Out == "" {
		return []string{"Next: " + t.Paths.Again("repair", append([]string{"plan", "--out", filepath.Join(t.Paths.OutDir, "plan.json")}, t.Asked...)...)}
	}
	return []string{"Written: " + visible.Escape(t.Out) + ". No log was changed.", "Next: " + t.apply(t.Out)}
}

// afterAdoption lists the steps from an applied adoption to a topic in service.
func (t *Applied) afterAdoption() []string {
	s := t.installSteps()
	s.Step("Start the brokers, in any order, and wait until no partition is under-replicated.")
	abortSteps(s, t.Done.Plan.Adopted.Transactions)
	s.Step("Restart the clients. A consumer group has lost its positions in the old topic, so set them with kafka-consumer-groups.sh --reset-offsets, or auto.offset.reset decides where it reads.")
	s.Step("Turn retention on again once it would delete nothing that you need.")
	return s.Out
}

func brokerList(ids []int32) string {
	return words.Plural(len(ids), "broker ", "brokers ") + words.Few(words.Each(ids), maxIDs)
}

// releaseOf returns the release that a plan was made for.
func releaseOf(p *repair.Plan) broker.Version {
	v, err := broker.ParseVersion(p.Kafka)
	if err != nil {
		return broker.Latest
	}
	return v
}
