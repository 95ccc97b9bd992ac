package document

import (
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// The first screen describes up to fewPartial transactions. More get a section of their own, which has up to shownPartial.
const (
	fewPartial   = 3
	shownPartial = 20
)

// transactions lists the committed transactions that are visible only in part, and the pipelines that are no longer exact.
func (d *Document) transactions() (text []string) {
	if d.Trace == nil {
		return nil
	}
	list := d.Trace.Partial
	if len(list) > 0 {
		text = append(text, sentence(narrate.PartialHeadline(list)))
	}
	if len(list) <= fewPartial {
		text = append(text, d.partialTransactions()...)
	} else {
		d.view.Partial = d.partialTransactions()
	}
	for _, p := range d.Trace.Pipelines {
		if h, ok := narrate.PipelineHeadline(&p.Pipeline); ok && !p.Undecided {
			text = append(text, "Group "+h.Text+".")
		}
	}
	return text
}

func (d *Document) partialTransactions() (text []string) {
	list := d.Trace.Partial
	for i := range list[:min(len(list), shownPartial)] {
		text = append(text, "Transaction of "+narrate.PartialTransaction(&list[i])+".")
	}
	if more := len(list) - shownPartial; more > 0 {
		text = append(text, "kafsck txns --full lists the other "+words.Comma(more)+".")
	}
	return text
}
