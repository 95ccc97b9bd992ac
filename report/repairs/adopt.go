package repairs

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

// maxTopics is how many topics get a line of their own without --full.
const maxTopics = 8

// Replan builds the command that plans an adoption again, on new copies of the log directories.
type Replan struct {
	Adopt []string // the values of --adopt
	// With are the paths that hold the old directories: those of --with, and the PATHs of this run.
	With []string
	// Bundles is set if the inputs are bundles.
	Bundles bool
}

// AdoptionSteps prints what must happen on the cluster before an adoption can be planned.
type AdoptionSteps struct {
	*adopt.NotReady
	Replan Replan
	// Paths builds follow-up commands. It may be nil.
	Paths *page.Paths
}

// Steps returns them.
func (t *AdoptionSteps) Steps() steps.List {
	commands := page.Commands(t.Paths)
	return runbook.Secured(runbook.BeforeAdoption(t.NotReady, &commands, runbook.Replan(t.Replan)), commands.CommandConfig)
}

// Print writes the verdict and the steps.
func (t *AdoptionSteps) Print(w io.Writer) error {
	head := "the brokers were running, and must be stopped for the adoption"
	if n := len(t.Create); n > 0 {
		var names []string
		var records int64
		for _, topic := range t.Create {
			names, records = append(names, topic.Name), records+topic.Records
		}
		head = fmt.Sprintf("%s of %s %s can come back at their old offsets, but the %s must be created again first",
			words.Records(records), words.Plural(n, "topic", "topics"), words.Few(names, maxTopics), words.Plural(n, "topic", "topics"))
	}
	out := page.Wrap("NOT YET  ", head)
	if t.Perishable && !t.InUse {
		out = append(out, page.Wrap("  ", "These inputs must be copies, because a running broker removes -delete directories. If they are not, copy them now, and give the copies to --with.")...)
	}
	return page.Write(w, t.Steps().After(slices.Concat(out, creationNotes(t.Create)), true))
}

// creationNotes says how the new topics differ from the old ones.
func creationNotes(topics []adopt.NewTopic) []string {
	if len(topics) == 0 {
		return nil
	}
	text := "Retention is off so that the old records stay."
	var former, unknown words.Phrases
	var absent []int32
	for _, t := range topics {
		absent = append(absent, t.Absent...)
		if len(t.Retention) > 0 {
			former.Add(t.Name + " had " + words.List(runbook.SettingWords(t.Retention)))
		}
		if !t.Known {
			unknown.Add(t.Name)
		}
	}
	if len(former) > 0 {
		text += " Before, " + strings.Join(former, "; ") + "."
	}
	if absent = lists.Distinct(absent); len(absent) > 0 {
		text += " The old replicas were also on " + brokerList(absent) + ", which these inputs lack. The next copies must have every broker with a replica, so leave a dead one out of the command."
	}
	if len(unknown) > 0 {
		text += " No metadata among the inputs knows " + words.Few(unknown, examples) + ", so add any other settings, and any partitions and replicas that are on none of these disks."
	}
	return page.Wrap("  ", text)
}

// adoption returns the text of a plan that adopts topics.
func (t *RepairPlan) adoption() (body page.Lines) {
	a := t.Plan.Adopted
	var names, warnings, rows page.Lines
	var records int64
	var shifted bool
	for _, topic := range a.Topics {
		names, records, shifted = append(names, topic.Name), records+topic.Records, shifted || topic.Stamp.AddToProducerID != 0
		rows.Add(fmt.Sprintf("%s: %s in %s, on %s", topic.Name, words.Records(topic.Records), words.Partitions(topic.Partitions), brokerList(topic.Brokers)))
		if topic.Expiry != nil {
			warnings.Wrap("WARNING ", expiryProse(topic.Name, topic.Expiry))
		}
	}
	body = page.Wrap("PLAN  ", fmt.Sprintf("%s of %s %s come back at their old offsets", words.Records(records), words.Plural(len(names), "topic", "topics"), words.Few(names, examples)))
	body = slices.Concat(body, warnings, []string{""}, t.rows("adopted", rows), t.adoptionCautions(),
		page.LabelRow(2, "actions", words.Comma(len(t.Plan.Actions))+" adopt, one for each replica; --full lists them. The batches get leader epoch 0"+
			words.When(shifted, ", and producer ids that the cluster will not hand out again")+". Their records do not change"))
	return body
}

// rows lists items under a label, all of them with --full.
func (t *RepairPlan) rows(label string, items []string) []string {
	limit := maxTopics
	if t.Paths.Full {
		limit = len(items)
	}
	return page.LabelRows(label, items, limit, "--full")
}

func expiryProse(topic string, e *plan.Expiry) string {
	if e.Offsets == 0 {
		return fmt.Sprintf("%s has %s=%s, but nothing shows that the old topic was compacted. The cleaner would keep only the last record of each key.", topic, e.Setting, e.Value)
	}
	return fmt.Sprintf("Retention would delete %s of %s within a day of the start, because it has %s=%s%s.", words.Quantity(e.Offsets, "offset"), topic, e.Setting, e.Value,
		words.When(e.Assumed, " (Kafka's default, unless the brokers set another)"))
}

// adoptionCautions lists what an adoption does not restore, and what the inputs cannot show.
func (t *RepairPlan) adoptionCautions() []string {
	a := t.Plan.Adopted
	var empty, leftOut, cautions words.Phrases
	for _, topic := range a.Topics {
		if len(topic.Empty) > 0 {
			empty.Addf("%s %s of %s: no old directory is among the inputs. If the old topic had fewer partitions, keys now go to other partitions than before",
				words.Plural(len(topic.Empty), "partition", "partitions"), words.List(words.Runs(topic.Empty, "", maxIDs)), topic.Name)
		}
		for _, s := range topic.LeftOut {
			leftOut.Addf("%s of %s-%d (%s), which only a damaged or diverged copy on broker %d has. kafsck export --deleted --from %[5]d saves them",
				words.Offsets(s.From, s.To), s.Topic, s.Partition, words.Records(s.Records), s.Broker)
		}
		if topic.RetentionUnknown && topic.Expiry == nil {
			cautions.Add(topic.Name + " has no retention.ms of its own, so the brokers' default applies to the old records. Give --server-properties to check it")
		}
	}
	if a.AssignmentUnknown {
		cautions.Add("no cluster metadata is among the inputs. Be sure that the new topic has no replica on any other broker, or all adopted records may be truncated")
	}
	if n := len(a.Transactions); n > 0 {
		var ends words.Phrases
		for _, end := range []struct {
			by   plan.EndedBy
			text string
		}{{plan.ByPlan, "the plan writes the proved outcome of %d"}, {plan.ByCoordinator, "the coordinator ends %d by itself"}, {plan.ByOperator, "you must abort %d after the start"}} {
			if count := len(transactionsEndedBy(a.Transactions, end.by)); count > 0 {
				ends.Addf(end.text, count)
			}
		}
		cautions.Add(words.Count(n, "transaction was", "transactions were") + " open when the topic was set aside: " + words.List(ends))
	}
	return slices.Concat(t.rows("stays empty", empty), t.rows("left out", leftOut), t.rows("caution", cautions))
}

func brokerList(ids []int32) string {
	return words.Plural(len(ids), "broker ", "brokers ") + words.Few(words.Each(ids), maxIDs)
}
