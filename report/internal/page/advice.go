package page

import (
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxFilesToSave is how many files the advice names one by one.
const maxFilesToSave = 3

// AdviceLines says what must not happen before the lost records are saved. With all, every file
// that is about to be deleted is named.
func AdviceLines(indent string, a verdict.Advice, all bool) (out []string) {
	for _, sentence := range Advice(a, all) {
		out = append(out, Wrap(indent, sentence)...)
	}
	return out
}

// Advice is AdviceLines as paragraphs that are not wrapped.
func Advice(a verdict.Advice, all bool) (out []string) {
	if len(a.ExtendFirst) > 0 && !a.Wait.Forbids() {
		out = append(out, narrate.ExtendFirst(a.ExtendFirst))
	}
	if len(a.KeepStopped) > 0 {
		out = append(out, narrate.KeepStopped(a))
	}
	if len(a.Save) > maxFilesToSave && !all {
		var owners []incident.BrokerRef
		for _, c := range a.Save {
			owners = verdict.Union(owners, c.Broker)
		}
		return append(out, "Starting "+narrate.Brokers(owners)+" deletes files with lost records. Save them first; kafsck predict start lists them.")
	}
	for _, c := range a.Save {
		out = append(out, "Save "+c.File+" of broker "+c.Broker.Name+": "+whenDeleted(c.State)+".")
	}
	return out
}

func whenDeleted(s replica.State) string {
	switch s {
	case replica.Delete:
		return "a running broker deletes this directory"
	case replica.Deleted:
		return "it is marked for deletion, and the broker deletes it when it starts"
	}
	return "the broker deletes it when it starts"
}

// RepairOrCheck returns the next command for brokers that fail to start. It suggests a repair plan only if that
// plan is certain to contain an action. In all other cases it suggests kafsck check, which says what to do.
func RepairOrCheck(p *Paths, failing []*incident.BrokerStart) string {
	for _, b := range failing {
		for _, d := range b.Dirs {
			for _, x := range d.LogDir.Partitions {
				if !p.Proof && x.State == logdir.Live && x.Epochs != nil && x.Epochs.Malformed != nil {
					return p.Again("repair", "plan", "--out", "plan.json")
				}
			}
		}
	}
	return p.Again("check")
}
