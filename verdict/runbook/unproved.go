package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
)

const unprovedFile = "unproved.jsonl"

// unsavedUnproved returns the records whose abort or deletion no file proves, and that no export has.
func (r *runbook) unsavedUnproved() (ranges []model.RecordRange) {
	if x := r.check(); x != nil {
		for _, g := range x.Unsaved {
			ranges = append(ranges, model.RecordRange{Partition: g.Partition.Name, TopicID: g.Partition.TopicID, Epochs: []int32{g.Epoch}, From: g.From, To: g.To, Records: g.Records})
		}
	}
	// For a transaction that only may hang, kafsck txns prints the export.
	aborts := r.list.Has(steps.Restore) || len(r.restart.Hanging) > 0 || (r.restart.HidesUnproved && r.check() == nil)
	if aborts && !r.Folder.FromEarlier {
		isAccepted := func(x model.RecordRange) bool { return r.Accepts != nil && r.Accepts(parse.Topic(x.Partition)) }
		ranges = append(ranges, lists.Without(r.restart.Unproved, isAccepted)...)
	}
	if len(ranges) == 0 {
		return nil
	}
	saved := InAnyExport(r.Progress) // this command may have written an export after the check
	return lists.Filter(ranges, func(x model.RecordRange) bool { return x.To-x.From-saved.Lacks(&x) < x.Records })
}

// uncollectedUnproved returns the brokers on which collect --tails can still fetch such records.
func (r *runbook) uncollectedUnproved() []model.BrokerRef {
	if r.Folder.FromEarlier || r.Attempts.HadNoEffect(attempts.Supplement) {
		return nil
	}
	var holders []model.BrokerRef
	if x := r.check(); x != nil {
		for _, u := range x.Uncollected {
			holders = verdict.Union(holders, u.Broker)
		}
	}
	for _, x := range r.unsavedUnproved() {
		if x.InBundle && !r.isExportable(&x) {
			holders = verdict.Union(holders, x.Holders...)
		}
	}
	return r.visits(func(v model.Visit) bool { return v.Records && slices.Contains(holders, v.Broker) })
}

func (r *runbook) collectsUnproved() bool {
	return len(r.uncollectedUnproved())+len(r.uncollectedRanges()) > 0
}

func (r *runbook) savesUnproved() bool { return len(r.unsavedUnproved()) > 0 }

// unprovedFiles returns the exports of such records, with the one that saveUnprovedFirst adds.
func (r *runbook) unprovedFiles() []string {
	files := exportFiles(r.Unproved)
	if r.savesUnproved() {
		files = append(files, r.Out(unprovedFile))
	}
	return files
}

// saveUnprovedFirst puts their export before the first step that can abort them, or that closes the incident without them.
func (r *runbook) saveUnprovedFirst() {
	at := slices.IndexFunc(r.list, func(s steps.Step) bool {
		return s.Kind == steps.Abort || s.Kind == steps.Restore || s.Title == closeTitle
	})
	if at < 0 || r.list[at].IsLater || slices.ContainsFunc(r.list[:at], func(s steps.Step) bool { return s.Continues }) {
		return
	}
	if r.collectsUnproved() {
		holders := r.uncollectedUnproved() // it depends on the steps that are put off
		later := slices.Clone(r.list[at:])
		r.list = r.list[:at]
		if len(holders) > 0 {
			r.collectTails(holders)
		} else {
			r.collectRanges(r.uncollectedRanges())
		}
		r.list = append(r.list, later...)
		return
	}
	var topics []string
	for _, x := range r.unsavedUnproved() {
		topics = lists.AppendNew(topics, parse.Topic(x.Partition))
	}
	if len(topics) == 0 {
		return
	}
	var list steps.List
	s := addTo(&list, steps.Save, "save the unproved records", nil, "Save the records of %s that may or may not have been aborted or deleted, and go on with this list. No step sends them.",
		words.Few(topics, examples))
	r.runs(s, task.Export, "--lost", "--grade", "unproved", "--out", r.Out(unprovedFile))
	if r.check() != nil {
		s.Instead = []steps.Alternative{r.acceptLoss("Or, if their owners give up all missing records of those topics:", topics)}
	}
	r.list = slices.Insert(r.list, at, *s)
}
