package command

import (
	"fmt"

	"kafsck/cmd/kafsck-restore/internal/restore"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/receipt"
)

const duplicatesFlag = "--duplicates"

// pipelineState says what is left to a pipeline and what it writes twice.
func (s *session) pipelineState(p *restore.Pipeline) (text string) {
	twice := p.Twice
	held := words.Some(p.Held, 5) + words.Plural(len(p.Held), " is", " are") + " held back"
	switch {
	case len(p.Held) > 0 && p.Undecided:
		return " The files do not show which records it has processed, so " + held + "."
	case len(p.Held) > 0 && p.ReadOn:
		return " It has read on since the loss. Either it goes back and writes all that output twice, or the gaps remain."
	case len(p.Held) > 0:
		text = fmt.Sprintf(" %s: either up to %s of its output are written twice, or %s not restored.", held, records(p.AtStake+p.Twice), declinedText(p))
		return text + words.If(p.Running, " If it has only just resumed, a later run may see that it writes the lost output again, and need no choice.", "")
	case s.restore.Duplicates == restore.AllowDuplicates:
		twice += p.AtStake
	case p.Declined > 0:
		text = " " + declinedText(p) + " left out to avoid duplicates; only the export has them."
	}
	if p.Reproduced > 0 {
		text += " " + words.Count(p.Reproduced, "record", "records") + " of its output " + words.Plural(p.Reproduced, "is", "are") + " not sent, because it writes them again from its input."
	}
	switch {
	case twice == 0:
	case p.Stated != nil:
		text += " The transactions that were read account for up to " + words.Count(twice, "duplicate", "duplicates") + "."
	default:
		text += " Up to " + records(twice) + " of its output will exist twice."
	}
	return text
}

// declinedText names the topics, because records of a pipeline's input leave no gap in its output.
func declinedText(p *restore.Pipeline) string {
	return records(p.Declined) + words.Prefixed(" of ", words.Some(p.DeclinedIn, 5)) + words.Plural(p.Declined, " is", " are")
}

// doubtText words a doubt, which may be nil.
func doubtText(d *receipt.Doubt) string {
	if d == nil {
		return ""
	}
	return " The disks do not show all of its input, output and commits, so its output can have gaps or duplicates for what it read " + d.Period() + "." +
		words.If(len(d.Rerun) > 0, " A rerun from "+offsetsText(d.Rerun, 6)+" would fill the gaps, and write the rest twice.", "")
}
