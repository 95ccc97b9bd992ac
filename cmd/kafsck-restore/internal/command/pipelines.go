package command

import (
	"fmt"

	"kafsck/cmd/kafsck-restore/internal/restore"
	"kafsck/internal/base/words"
)

const duplicatesFlag = "--duplicates"

// pipelineState says what is left to a pipeline and what it writes twice.
func (s *session) pipelineState(p *restore.Pipeline) (text string) {
	twice := p.Twice
	held := words.Some(p.Held, 5) + words.Plural(len(p.Held), " is", " are") + " held back"
	switch {
	case len(p.Held) > 0 && p.Undecided:
		return " The files do not show which records it has processed, so " + held + "."
	case len(p.Held) > 0 && p.ReadSince > 0:
		return " Some of its output is on no disk, and it has read on since. " +
			"Either it goes back and processes " + atMost(p.ReadSince+p.AtStake+p.Twice) + " twice, and more for as long as it runs, or that output stays missing."
	case len(p.Held) > 0:
		text = fmt.Sprintf(" %s: either up to %s of its output are written twice, or %s stay out.", held, records(p.AtStake+p.Twice), records(p.Declined))
		return text + words.If(p.Running, " If it has only just resumed, a later run may see that it writes the lost output again, and need no choice.", "")
	case s.duplicates == restore.AllowDuplicates:
		twice += p.AtStake
	case p.Declined > 0:
		text = " " + words.Count(p.Declined, "record is", "records are") + " left out to avoid duplicates; only the export has them."
	}
	if p.Reproduced > 0 {
		text += " " + words.Count(p.Reproduced, "record", "records") + " of its output " + words.Plural(p.Reproduced, "is", "are") + " not sent, because it writes them again from its input."
	}
	if twice > 0 {
		text += " Up to " + records(twice) + " of its output will exist twice."
	}
	if p.ReadSince > 0 && s.duplicates == restore.AllowDuplicates {
		text += " It has read on since the export, so its reset makes it process " + atMost(p.ReadSince) + " twice too."
	} else if p.ReadSince > 0 {
		text += " Its output that is on no disk stays missing."
	}
	return text
}
