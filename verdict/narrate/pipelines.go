package narrate

import (
	"fmt"

	"kafsck/broker/groupreset"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// PipelineSentence names the topics of a group that commits inside transactions. It is "" for other groups, and not escaped.
func PipelineSentence(v *topics.GroupView) string {
	if p := v.Pipeline; p != nil {
		return "It commits inside transactions: it reads " + words.Some(p.Inputs, 5) + words.Prefixed(" and writes ", words.Some(p.Outputs, 5)) + "."
	}
	return ""
}

// pipelines says what a loss does to the output of the pipelines.
func (t *GroupResult) pipelines() (out []GroupHeadline) {
	for _, v := range t.Views {
		if h, ok := PipelineHeadline(v.Pipeline); ok {
			out = append(out, h)
		}
	}
	return out
}

// PipelineHeadline says what a loss does to the output of a pipeline, if anything. p may be nil.
func PipelineHeadline(p *groupreset.Pipeline) (h GroupHeadline, ok bool) {
	if p == nil {
		return h, false
	}
	outputs, twice := words.Some(p.Outputs, 3), "up to "+words.Records(p.Duplicates)+" twice"
	if p.Doubt != nil {
		twice += ", as far as the disks show"
	}
	switch {
	case p.Undecided:
		return GroupHeadline{"UNDETERMINED", "whether the output of " + p.Group + " still matches its offsets, because the files lack its transactions from the time of the loss"}, true
	case len(p.Rewinds) > 0:
		return GroupHeadline{"SKIPS", fmt.Sprintf("%s has committed offsets whose output in %s is lost. After its reset it writes that output again, and %s",
			p.Group, outputs, words.If(p.Duplicates > 0, twice, "the disks show no record that it writes twice"))}, true
	case p.Doubt != nil && p.Duplicates == 0:
		return GroupHeadline{"UNDETERMINED", p.Group + " can have gaps or duplicates in " + outputs + ", because its input, output or commits are partly on no disk"}, true
	}
	return GroupHeadline{"REPEATS", fmt.Sprintf("%s has lost commits whose output in %s survived, so it writes %s", p.Group, outputs, twice)}, p.Duplicates > 0
}

// Doubt words what a restore has left open about a pipeline. It is not escaped.
func Doubt(d receipt.Doubt) string {
	return "whether the output of " + d.Group + words.Prefixed(" in ", words.Some(d.Outputs, 3)) + " has gaps or duplicates for what it read " + d.Period() +
		"; if its owner finds gaps, the receipt has the offsets for a rerun"
}

// PartialHeadline counts the committed transactions that are visible only in part, and those that may be.
func PartialHeadline(list []txns.PartialTransaction) string {
	proven := 0
	for _, t := range list {
		if t.Proven {
			proven++
		}
	}
	const unless = " visible only in part, unless the lost records have been restored since"
	const why = ": logs may have lost their end at that time, and no file shows what was there"
	if proven == 0 {
		return words.Count(len(list), "committed transaction", "committed transactions") + " may be visible only in part" + why
	}
	return "at least " + words.Count(proven, "committed transaction is", "committed transactions are") + unless +
		words.If(proven < len(list), ". "+words.Comma(len(list)-proven)+" more may be"+why, "")
}

// PartialTransaction says which records of a transaction consumers get, and which they do not. It is not escaped.
func PartialTransaction(t *txns.PartialTransaction) string {
	var there, gone, perhaps []string
	for _, p := range t.Parts {
		add := func(list *[]string, n int64, state string) {
			if n > 0 {
				*list = append(*list, fmt.Sprintf("%s of %s at %s%s", words.Records(n), p.Partition, words.Offsets(p.From, p.To), state))
			}
		}
		add(&there, p.Visible, "")
		add(&there, p.Open, " (still without a marker)")
		add(&gone, p.Aborted, " (aborted later)")
		add(&gone, p.Saved, " (in another copy)")
		if p.Missing {
			gone = append(gone, "its records in "+p.Partition+" (on no disk)")
		}
		if p.MayLack {
			perhaps = append(perhaps, p.Partition)
		}
	}
	lacks := "lacks " + words.Some(gone, 5)
	if !t.Proven {
		lacks = "it may have had more at the end of " + words.Some(perhaps, 5)
	}
	return fmt.Sprintf("%sproducer %d, epoch %d, committed at %s: the log has %s, but %s",
		words.If(t.TransactionalID == "", "", t.TransactionalID+", "), t.ProducerID, t.ProducerEpoch, words.Time(t.TimeMs), words.Some(there, 5), lacks)
}
