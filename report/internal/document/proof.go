package document

import (
	"strings"

	"kafsck/incident"
	"kafsck/internal/narrate"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/internal/page"
)

// lossProof returns the evidence that kafsck loss prints, without the terminal's line breaks.
func lossProof(l *incident.Loss) (out narrate.Lines) {
	previous := ""
	for _, line := range page.Narration(0, narrate.LossProof(l, false)) {
		column := min(page.LabelWidth, len(line))
		label, text := strings.TrimSpace(line[:column]), line[column:]
		word, _, _ := strings.Cut(text, " ")
		if label == "" && len(out) > 0 && visible.Width(previous+" "+word) > words.Width() {
			out[len(out)-1].Text += " " + text
		} else {
			out = append(out, narrate.Line{Label: label, Text: text})
		}
		previous = line
	}
	return out
}

// groupEffect returns what the evidence says about a group, after its name and offsets.
func groupEffect(from *int64, g incident.GroupLoss) string {
	g.Group = ""
	lines := lossProof(&incident.Loss{From: from, Groups: []incident.GroupLoss{g}})
	_, effect, _ := strings.Cut(lines[len(lines)-1].Text, ": ")
	return effect
}
