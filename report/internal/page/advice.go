package page

import (
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/logdir"
	"kafsck/replica"
)

// maxFilesToSave is how many files the advice names one by one.
const maxFilesToSave = 3

// AdviceLines says what must not happen before the lost records are saved. With all, every file
// that is about to be deleted is named.
func AdviceLines(indent string, a verdict.Advice, all bool) []string {
	var out []string
	if len(a.ExtendFirst) > 0 && !a.Wait.Forbids() {
		out = Wrap(indent, narrate.ExtendFirst(a.ExtendFirst))
	}
	if len(a.KeepStopped) > 0 {
		out = append(out, Wrap(indent, narrate.KeepStopped(a))...)
	}
	if len(a.Save) > maxFilesToSave && !all {
		var owners []incident.BrokerRef
		for _, c := range a.Save {
			owners = verdict.Union(owners, c.Broker)
		}
		return append(out, Wrap(indent, "Some of the records are in files that a start of "+Brokers(owners)+" deletes: save them first (kafsck predict start lists them).")...)
	}
	for _, c := range a.Save {
		out = append(out, Wrap(indent, "Save "+visible.Escape(c.File)+" of broker "+visible.Escape(c.Broker.Name)+": "+whenDeleted(c.State)+".")...)
	}
	return out
}

func whenDeleted(s replica.State) string {
	switch s {
	case replica.Delete:
		return "a running broker deletes this directory"
	case replica.Deleted:
		return "it is marked for deletion, and a start deletes it at once"
	}
	return "a start drops it"
}

// RepairOrCheck is the command for starts that fail. A plan is offered where it is sure to have
// an action; check says what to do in all other cases.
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
