package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/keep"
	"kafsck/verdict/narrate"
)

// smallLimit is the --keep-limit that is offered instead of keeping everything.
const smallLimit = 16 << 20

// keepPhase ends when the folder or an export has every record that a later step can destroy. keepFirst adds its first
// steps, which put those records into the folder.
var keepPhase = phase{(*runbook).referToVerdict, (*runbook).save, (*runbook).saveDeleted, always((*runbook).askAfterDeleted), always((*runbook).saveStrays)}

// mayDestroy reports whether a step changes a broker's files, or leads to one that does. Collecting records is included,
// because the folder asks for exactly those that it has to keep.
func mayDestroy(s steps.Step) bool {
	switch s.Kind {
	case steps.Save, steps.Stop, steps.Plan, steps.Repair, steps.Format, steps.StartController, steps.Start, steps.Elect:
		return true
	}
	return s.OnBroker && s.Kind != steps.Copy && !s.OnlyHeaders
}

// keepFirst puts the steps that keep the records in danger before the first step that may destroy some. They come before
// all others if a leader lacks such records, because a broker that starts or runs deletes them without any step. It works
// on the finished list, so that no stage can forget it. It reports whether the list now ends earlier.
func (r *runbook) keepFirst() (ends bool) {
	isClosingCheck := !r.Folder.isOnDisk() && r.check() != nil && !r.list.Has(steps.Stop, steps.Repair, steps.Start, steps.Elect)
	isPartial := len(r.Unfinished) > 0 || r.Unfiltered != ""
	changesNoRecord := r.needsNoFolder() || (r.onlyQuorum && !r.FolderExists)
	isKeptElsewhere := changesNoRecord || r.isLeftToVerdict
	if isPartial || isClosingCheck || isKeptElsewhere {
		return false
	}
	at := slices.IndexFunc(r.list, func(s steps.Step) bool { return mayDestroy(s) && !(r.exportsKept && s.Kind == steps.Save) })
	if r.FolderExists || r.leaderLacksUnkept() {
		at = 0
	}
	if at < 0 && len(r.deletedByUsers()) > 0 { // Kafka removes those files while a question waits for its answer
		at = slices.IndexFunc(r.list, func(s steps.Step) bool { return s.Question })
	}
	if at < 0 {
		return false
	}
	rest := slices.Clone(r.list[at:])
	r.list = r.list[:at]
	if r.Folder.isOnDisk() {
		ends = r.keepInFolder(rest)
	} else {
		r.openFolder(rest)
	}
	for i := at; i < len(r.list); i++ {
		r.list[i].IsLater = at > 0 && rest[0].IsLater
	}
	if !ends {
		r.list = append(r.list, rest...)
	}
	return ends
}

func holdersOf(list []model.RecordRange) (brokers []model.BrokerRef) {
	for _, x := range list {
		brokers = verdict.Union(brokers, x.Holders...)
	}
	return brokers
}

// stoppedLeaders returns the leaders that the steps start, although their records were left unkept as those of a running one.
func (r *runbook) stoppedLeaders(later steps.List) []model.BrokerRef {
	// A list that stops a broker first also asks for new copies of it.
	stopped := slices.Concat(r.Down, ids(r.Nodes.Locked()))
	if at := slices.IndexFunc(later, func(s steps.Step) bool { return s.Kind == steps.Start }); at > 0 {
		stopped = append(stopped, later[:at].Brokers(steps.Stop)...)
	}
	return slices.DeleteFunc(slices.Clone(r.restart.Trusted), func(b model.BrokerRef) bool {
		starts := slices.Contains(r.toStart, b) || slices.Contains(later.Brokers(steps.Start), b.ID)
		return !starts || slices.Contains(stopped, b.ID)
	})
}

// keepInFolder ends the list with the steps that bring the records in danger into the folder, if it lacks any.
func (r *runbook) keepInFolder(later steps.List) (ends bool) {
	if leaders := r.stoppedLeaders(later); len(leaders) > 0 {
		s := r.add(steps.Keep, "keep the records", leaders, "The next steps need %s stopped, which the files do not show. Make sure of that, and keep the records that other replicas lack.", narrate.Brokers(leaders))
		r.runs(s, task.Verdict, "--keep", r.Folder.Path, "--down", words.Join(ids(leaders), ",")).Ask = true
		s.Continues = true
		return true
	}
	unkept := r.unkept()
	if len(unkept) == 0 {
		return false
	}
	var total, small, largest int64
	var uncompared []string
	for _, x := range unkept {
		total += x.Bytes
		if x.Uncompared {
			uncompared = lists.AppendNew(uncompared, x.Partition)
		}
		largest = max(largest, x.Bytes)
		if x.Bytes <= smallLimit {
			small += x.Bytes
		}
	}
	bundled := slices.DeleteFunc(slices.Clone(unkept), func(x model.RecordRange) bool { return !x.InBundle })
	isTooLarge := total > keep.DefaultLimit && r.Folder.KeepLimit < 0
	limit := func(text string, bytes int64) steps.Alternative {
		return r.alternative(text, task.Verdict, "--keep-limit", fmt.Sprint(bytes>>20, "MiB"))
	}
	switch {
	case isTooLarge && len(uncompared) > 0:
		s := r.add(steps.AddInput, "add the leader epochs", holdersOf(unkept), "Add the leader-epoch-checkpoint of each replica of %s, or __remote_log_metadata and the cluster metadata, and run this again. "+
			"Without them, the oldest records cannot be compared, and keeping all that is in doubt takes about %s.", words.Few(uncompared, examples), words.Bytes(total))
		s.Instead = []steps.Alternative{limit("Or, to keep all of it:", 2*largest+smallLimit)}
	case isTooLarge:
		r.add(steps.Keep, "choose what to keep", holdersOf(unkept), "Choose what to keep. The records that some replica lacks take about %s.", words.Bytes(total)).Instead = []steps.Alternative{
			limit("To keep all of them:", 2*largest+smallLimit),
			limit("To keep only "+words.Bytes(small)+" in small ranges, and lose the others if kafsck predicts the start wrongly:", smallLimit),
		}
	case len(bundled) > 0:
		r.collectTails(holdersOf(bundled))
	default:
		s := r.add(steps.Keep, "keep the records", holdersOf(unkept), "Keep the records that some replica lacks, about %s.", words.Bytes(total))
		r.runs(s, task.Verdict, "--keep", r.Folder.Path)
		s.Continues = true
	}
	return true
}

// Resume returns the command that gives the next step from now on.
func Resume(list steps.List, c Commands) string {
	if at := slices.IndexFunc(list, func(s steps.Step) bool { return s.Kind == steps.Keep && s.Continues }); at >= 0 && c.Folder == nil {
		return list[at].Command
	}
	return c.Again("")
}
