package command

import (
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/words"
)

const duplicatesFlag = "--duplicates"

// pipelineState says what the restore leaves to a pipeline, and what its owner has to check.
func pipelineState(p *restore.Pipeline) string {
	text := " It commits inside transactions, reads " + words.Some(p.Inputs, 5) + words.Prefixed(" and writes ", words.Some(p.Outputs, 5)) + "."
	held := words.Some(p.Held, 5) + words.Plural(len(p.Held), " is", " are") + " held back"
	switch {
	case len(p.Held) > 0 && p.Undecided:
		text += " The files do not show which records it has processed, so " + held + "."
	case len(p.Held) > 0 && p.ReadOn:
		text += " It has read on since the loss. Either it goes back and writes all that output twice, or the gaps remain."
	case len(p.Held) > 0:
		text += " " + held + ": either some of its output may be written twice, or " + declinedText(p) + " not restored." +
			words.When(p.Running, " If it has only just resumed, a later run may see that it writes the lost output again, and need no choice.")
	case p.Declined > 0:
		text += " " + declinedText(p) + " left out to avoid duplicates; only the export has them."
	}
	if p.Reproduced > 0 {
		text += " " + words.Records(p.Reproduced) + " of its output " + words.Plural(p.Reproduced, "is", "are") + " not sent, because it reads their input again."
	}
	if len(p.WithoutPosition) > 0 {
		text += " It has no committed offset in " + words.Some(p.WithoutPosition, 5) + ", so auto.offset.reset decides where it starts."
	}
	if p.Stated == nil {
		return text + " Check its output for duplicates of what it read " + p.Check.String() + "."
	}
	return text + " The disks do not show all of its input, output and commits. Check its output for gaps and duplicates in what it read " + p.Check.String() +
		". Rerun nothing unless there are gaps; the receipt has the offsets for that."
}

// declinedText names the topics, because records of a pipeline's input leave no gap in its output.
func declinedText(p *restore.Pipeline) string {
	return words.Records(p.Declined) + words.Prefixed(" of ", words.Some(p.DeclinedIn, 5)) + words.Plural(p.Declined, " is", " are")
}
