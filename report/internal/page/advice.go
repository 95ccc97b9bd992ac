package page

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// AdviceLines says what must not happen before the lost records are saved. With all, every file
// that is about to be deleted is named.
func AdviceLines(indent string, a verdict.Advice, all bool) []string {
	var out []string
	if len(a.KeepStopped) > 0 {
		out = Wrap(indent, keepStoppedProse(a))
	}
	if len(a.Save) > 2 && !all {
		var owners []incident.BrokerRef
		for _, c := range a.Save {
			owners = verdict.Union(owners, c.Broker)
		}
		return append(out, Wrap(indent, "Some of the records are in files that a start of "+Brokers(owners)+" deletes: save them first.")...)
	}
	for _, c := range a.Save {
		out = append(out, Wrap(indent, "Save "+visible.Escape(c.File)+" of broker "+visible.Escape(c.Broker.Name)+": "+whenDeleted(c.State)+".")...)
	}
	return out
}

func keepStoppedProse(a verdict.Advice) string {
	starts, truncates, may := "it starts as a follower", "it truncates its log", "it may truncate its log"
	if len(a.KeepStopped) > 1 {
		starts, truncates, may = "they start as followers", "they truncate their logs", "they may truncate their logs"
	}
	result := truncates + " and " + words.Plural(len(a.KeepStopped), "drops", "drop") + " these records"
	if a.Uncertain {
		result = may + " and drop these records"
	}
	until := words.If(a.Guess, " until the leader is known", "")
	return fmt.Sprintf("Keep %s stopped%s: if %s of %s, %s.", Brokers(a.KeepStopped), until, starts, Brokers(a.Leaders), result)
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

// DumpCommand is the command that shows the records of the first loss that somebody
// holds, "" without one.
func DumpCommand(p *Paths, x *incident.Partition) string {
	for _, grade := range LossGrades {
		for i := range x.Losses {
			l := &x.Losses[i]
			if l.Committed != grade || l.From == nil || l.To == nil {
				continue
			}
			for _, c := range l.Copies {
				if files := holding(x, c, *l.From, *l.To); len(files) > 0 {
					parts := []string{"kafsck", "dump", "--offsets", fmt.Sprintf("%d..%d", *l.From, *l.To-1), "--records"}
					for _, f := range files {
						parts = append(parts, p.Typed(f.Path))
					}
					return visible.Command(parts...)
				}
			}
		}
	}
	return ""
}

// holding returns the segment files of a copy in which [from, to) lies, at most
// the first three.
func holding(x *incident.Partition, ref incident.CopyRef, from, to int64) []*logdir.File {
	for _, c := range x.Copies {
		if c.Err != nil || c.Log == nil || c.Broker != ref.Broker || c.State != ref.State || len(c.Log.Segments) == 0 {
			continue
		}
		if IsSetAside(c.State) && c.Log.Segments[0].Log.Path != ref.File || !IsSetAside(c.State) && c.Dir != ref.File {
			continue
		}
		var files []*logdir.File
		for i, s := range c.Log.Segments {
			last := i+1 == len(c.Log.Segments)
			if s.BaseOffset < to && (last || c.Log.Segments[i+1].BaseOffset > from) && len(files) < 3 {
				files = append(files, s.Log)
			}
		}
		return files
	}
	return nil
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
