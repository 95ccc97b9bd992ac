package narrate

import (
	"kafsck/internal/words"
	"kafsck/verdict"
)

// Known describes the entries of the --known files, under the labels "restored", "at risk" and "known".
func Known(k *verdict.Known) (out Lines) {
	if k.RestoredPartitions > 0 {
		out.Add("restored", words.Count(k.Restored, "lost record", "lost records")+" in "+words.Partitions(k.RestoredPartitions)+", according to "+words.Some(k.Receipts, 3))
	}
	if k.AtRisk.Partitions > 0 {
		out.Add("at risk", k.AtRisk.Phrase()+" in "+words.Partitions(k.AtRisk.Partitions)+", listed by --known but not gone yet")
	}
	var facts []string
	if k.Lost.Partitions > 0 {
		fact := words.Partitions(k.Lost.Partitions) + " lost " + k.Lost.Phrase()
		if k.Lost.Recoverable.Records > 0 {
			fact += " (these copies still hold " + words.Comma(k.Lost.Recoverable.Records) + ")"
		}
		facts = append(facts, fact)
	}
	if k.Undetermined > 0 {
		facts = append(facts, words.Partitions(k.Undetermined)+" undetermined")
	}
	if k.Harmless > 0 {
		facts = append(facts, words.Partitions(k.Harmless)+" in which the unclean election had lost nothing")
	}
	if len(facts) > 0 {
		out.Add("known", words.Join(facts, "; "))
	}
	return out
}

// KnownSentences returns Known as sentences, to be appended to another sentence.
func KnownSentences(k *verdict.Known) (text string) {
	for _, line := range Known(k) {
		text += " " + words.Capital(line.Label) + ": " + line.Text + "."
	}
	return text
}
