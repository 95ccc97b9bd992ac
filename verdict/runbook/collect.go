package runbook

import (
	"fmt"
	"path"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/closing"
)

// maxSupplements is how often a node is asked for detail that no start depends on.
const maxSupplements = 2

// collectTails ends the list with the one round of visits that fetches all that the bundles lack. The given brokers and
// those that an extension needs come first. The others only add detail, so no later list waits for them.
func (r *runbook) collectTails(holders []model.BrokerRef) (ends bool) {
	if r.Attempts.HadNoEffect(attempts.Supplement) {
		s := r.addCopy("copy again", nil, r.newEvidence())
		s.Text = "A broker no longer has the records that its bundle lists, perhaps because it has started. " + s.Text
		s.Task = new(task.Collect)
		return r.runAgain()
	}
	x := &r.Case.Extension
	var sources []verdict.BundledBroker
	for _, b := range x.Brokers {
		if b.LacksTails && x.Needed {
			sources = append(sources, b)
		}
	}
	for _, brokers := range [][]model.BrokerRef{holders, r.visits(func(model.Visit) bool { return true }), r.Case.VisitsForMarkers()} {
		for _, b := range r.Bundles {
			listed := slices.ContainsFunc(sources, func(s verdict.BundledBroker) bool { return s.Name == b.Name })
			if !listed && slices.ContainsFunc(brokers, func(h model.BrokerRef) bool { return h.Name == b.Name }) {
				sources = append(sources, b)
			}
		}
	}
	folder := r.Case.BundleFolder
	if r.Folder.isOnDisk() {
		folder = path.Base(r.Folder.Path)
	}
	var leaders []string
	for _, value := range r.Case.NamedLeaders {
		leaders = append(leaders, "--leader="+value)
	}
	first := len(r.list)
	r.onBrokers(steps.AddInput, "collect the records to save", sources, "with a copy of the folder "+folder+": collect what the bundles lack, and copy the new bundle back",
		func(b verdict.BundledBroker) []string {
			return slices.Concat([]string{"kafsck", "collect"}, b.Dirs, leaders, []string{"--tails", folder, "--out", r.besideBundles(b.Bundle + ".tails.kafsck")})
		})
	share(r.list[first:], &task.Supplement{Leaders: r.Case.NamedLeaders})
	return r.runOnDetail()
}

// besideBundles returns the path of a further bundle, as a broker writes it into its copy of the folder.
func (r *facts) besideBundles(name string) string {
	if !r.Folder.isOnDisk() {
		return path.Join(r.Case.BundleFolder, name)
	}
	round := path.Base(r.Folder.Evidence)
	return path.Join(path.Base(r.Folder.Path), round, path.Base(r.Out(path.Join(round, name))))
}

// collectRanges ends the list with the visits that fetch records which only the closing check asks for.
func (r *runbook) collectRanges(list []closing.Uncollected) (ends bool) {
	fetch := &task.Supplement{Ranges: map[int32][]task.Range{}}
	for _, b := range r.Bundles {
		var flags []string
		for _, x := range list {
			if x.Broker.Name == b.Name {
				flags = append(flags, fmt.Sprintf("--records=%s:%d..%d", x.Partition, x.From, x.To-1))
				lists.AppendAt(fetch.Ranges, x.Broker.ID, task.Range{Partition: x.Partition, From: x.From, To: x.To, Detail: int64(x.Detail)})
			}
		}
		if len(flags) == 0 {
			continue
		}
		s := r.add(steps.AddInput, moreTitle, verdict.BrokerNamed(b.Name), "On broker %s, make the folder that --out names, and collect the records to save. Copy the new bundle back.", b.Name)
		s.Command = visible.Command(slices.Concat([]string{"kafsck", "collect"}, b.Dirs, flags, []string{"--out", r.besideBundles(b.Bundle + ".records.kafsck")})...)
		s.OnBroker = true
		s.Task = fetch
	}
	return r.runOnDetail()
}

// runOnDetail is runAgain after steps that change nothing but the detail of the inputs. A closing check has to go on as
// one, or the steps would ask for newer inputs, which lack that detail again.
func (r *runbook) runOnDetail() (ends bool) {
	if r.Folder.isOnDisk() && r.Folder.Closes && len(r.toStart) == 0 {
		return r.runAgain("--close")
	}
	return r.runAgain()
}

// collectRecords ends the list with collectTails if an export needs records that the bundles lack. A folder keeps one
// copy of each record of the holders anyway.
func (r *runbook) collectRecords(holders []model.BrokerRef) (ends bool) {
	lacking := r.visits(func(v model.Visit) bool {
		inDanger := v.Unkept && !r.Folder.isOnDisk() && slices.Contains(holders, v.Broker)
		missed := v.Records && slices.Contains(r.Uncollected, v.Broker.Name)
		return v.Lost || inDanger || missed
	})
	return len(lacking) > 0 && r.collectTails(lacking)
}

// collectDetail ends the list with the steps that settle the ranges which the bundles leave undetermined, if there are any.
func (r *runbook) collectDetail() (ends bool) {
	// Without a start to judge, the detail only improves a count.
	if r.Attempts.Count(attempts.Supplement) >= maxSupplements && len(r.toStart)+len(r.restart.Dead) == 0 {
		return false
	}
	if text, list := r.Case.Collections(); len(list) > 0 {
		if whole, replaces := r.Case.Replacements(); replaces {
			return r.addCollections(text, list, &task.Collect{InFull: true, Whole: whole})
		}
		return r.addCollections(text, list, &task.Supplement{Leaders: r.Case.NamedLeaders})
	}
	return r.Case.TailsHaveDetail() && r.collectTails(nil)
}

// compareKeys ends the list with the visits that show whether each replica of a compacted partition has the latest value of
// every key. Only a quick verdict that closes no incident may leave that open.
func (r *runbook) compareKeys() (ends bool) {
	names := r.Case.Seen.KeysUncompared
	closes := r.check() != nil && !r.Case.Closing.Closed
	isFullVerdict := r.Verb == "" && r.Case.Closing == nil && !r.Case.Quick.Used
	claimsHealth := closes || (isFullVerdict && r.Case.Class() <= verdict.Warning)
	changesCluster := r.list.Has(steps.Start, steps.Restore, steps.Abort, steps.ResetGroups) || r.Folder.FromEarlier
	if len(names) == 0 || !claimsHealth || changesCluster {
		return false
	}
	first := len(r.list)
	if len(r.Case.Visits) > 0 && r.Attempts.Count(attempts.Supplement) < maxSupplements {
		r.collectTails(nil)
	} else {
		s := r.addCopy("copy again", r.Case.Seen.Brokers, r.newInputs())
		s.Text = fmt.Sprintf("The bundles lack the keys of %s. %s Give collect %s, and no --quick.",
			words.Few(names, examples), s.Text, visible.Command(repeated("--whole", names)...))
		s.Task = &task.Collect{InFull: true, Whole: names}
		r.runAgain()
	}
	r.list[first].Doubt = "whether each replica of " + words.Few(names, examples) + " has the latest value of every key"
	return true
}

// collectForAcks is collectDetail for --acks. No start waits for it, because it finds no record that could be saved.
func (r *runbook) collectForAcks() (ends bool) {
	list := r.Case.CollectionsForAcks()
	return len(list) > 0 && r.addCollections("For --acks, collect the hashes of all records, and use the new bundle instead of the first one.", list,
		&task.Collect{InFull: true, Whole: r.Case.WholeForAcks()})
}

func (r *runbook) addCollections(text string, list []verdict.Collection, t task.Task) (ends bool) {
	if r.Folder.isOnDisk() {
		text += " Never overwrite evidence: a replacement goes into a new folder, " + r.Folder.NextEvidence + ", with copies of the other nodes' bundles."
	}
	for _, x := range list {
		s := r.add(steps.AddInput, moreTitle, verdict.BrokerNamed(x.Broker), "On broker %s: %s", x.Broker, text)
		s.Command = x.Command
		s.OnBroker = true
		s.OnlyHeaders = true
		s.Task = t
	}
	return r.runOnDetail()
}
