package page

import (
	"strings"

	"kafsck/internal/narrate"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
)

// KnownLines shows what the files of --known list, under the words RESTORED and KNOWN.
func KnownLines(k *verdict.Known) (out []string) {
	for _, line := range narrate.Known(k) {
		out = append(out, Headline(strings.ToUpper(line.Label), visible.Escape(line.Text))...)
	}
	return out
}
