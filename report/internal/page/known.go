package page

import (
	"fmt"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
)

// KnownLines shows what the files of --known list, under the words RESTORED and KNOWN.
func KnownLines(k *verdict.Known) (out []string) {
	for _, line := range narrate.Known(k) {
		out = append(out, Headline(strings.ToUpper(line.Label), visible.Escape(line.Text))...)
	}
	return out
}

// AcceptSteps returns the commands that record a past crash as known, for when there is no further evidence.
func AcceptSteps(p *Paths) (out narrate.Blocks) {
	list, file := p.Again("loss", "--json"), "known.jsonl"
	for n := 2; strings.Contains(list, file); n++ { // do not redirect into a file that the command also reads
		file = fmt.Sprintf("known-%d.jsonl", n)
	}
	out.Text(0, "If you have no such evidence, record the crash as known, so that it is not reported again.")
	return append(out, NextBlocks(list+" > "+file, p.Again("", "--known", file))...)
}

// SaveKnownLines warns that a start would truncate records that --known lists and that were never restored.
func SaveKnownLines(k *verdict.Known) []string {
	if k.Lost.Recoverable.Records == 0 {
		return nil
	}
	return Wrap("SAVE FIRST ", "the copies of "+Brokers(k.Lost.Holders)+" still hold "+k.Lost.Recoverable.Phrase("")+
		" that --known lists as lost and that were never restored. Starting a broker can truncate them. Before any step below, run kafsck export --lost without --known.")
}
