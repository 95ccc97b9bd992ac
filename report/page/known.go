package page

import (
	"strings"

	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// KnownLines shows what the --known files list, under the status words RESTORED and KNOWN.
func KnownLines(k *verdict.Known) (out []string) {
	for _, line := range narrate.Known(k) {
		out = append(out, Headline(strings.ToUpper(line.Label), line.Text)...)
	}
	return out
}

// SaveKnownLines warns that a start would truncate records that --known lists and that were never restored.
func SaveKnownLines(k *verdict.Known) []string {
	if k.Lost.Recoverable.Records == 0 {
		return nil
	}
	return Wrap("SAVE FIRST ", "the copies of "+Brokers(k.Lost.Holders)+" still hold "+k.Lost.Recoverable.Phrase("")+
		" that --known lists as lost and that were never restored. Starting a broker can truncate them. kafsck export --lost without --known saves them.")
}
