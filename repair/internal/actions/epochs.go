package actions

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/checkpoint"
	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// work is one directory of a partition under repair.
type work struct {
	*builder
	t    *assemble.Target
	p    *incident.Partition
	copy *incident.Copy
	log  *replica.Log
	dir  *logdir.Partition
	// firstAction indexes the first action of this partition in the plan.
	firstAction int

	epochs  *epochfile.EpochPlan // of the log as it lies there
	settled bool                 // an action finishes or undoes a swap or a rename of its segments
	mended  map[int64]bool       // base offsets of segments whose derived files an action rebuilds
	end     int64                // the log end behind the repair
	start   int64
	// restored are offsets that are whole again behind the repair, lacking those that stay missing or go.
	restored, lacking []replica.Span
	lineage           epoch.Cache // the epochs behind the repair
}

func (w *work) planDirectory() {
	w.mended, w.end, w.start = map[int64]bool{}, w.log.LogEndOffset, w.log.LogStartOffset
	if w.log.LogStartSource == "epoch-file" { // a start does not go by that
		w.start = w.log.Segments[0].BaseOffset
	}
	before := len(w.Plan.Actions)
	var err error
	if w.epochs, err = epochfile.ForRepair(w.Ctx, w.p, w.copy); !w.Check(err) {
		return
	}
	w.lineage = w.epochs.Cache()
	w.facts()
	if start, known := assemble.RecoverLogStart(w.p, w.copy); known && w.t.Partition == nil {
		w.start, w.dirs[w.t][len(w.dirs[w.t])-1].start = start, start
	}
	steps := []func(){w.swaps, w.renames, w.mendLog, w.split, w.rewriteEpochs, w.indexes, w.snapshots, w.leftovers, w.partitionMeta, w.offsets, w.rescan}
	if w.copy.State == replica.Stray {
		steps = nil
	}
	for _, step := range steps {
		step()
	}
	w.dirs[w.t][len(w.dirs[w.t])-1].kept = w.end
	if len(w.Plan.Actions) > before {
		w.ground(before)
		w.transactions(before)
		w.uncommitted(before)
		w.promise()
		return
	}
	if w.dir.State == logdir.Live { // an action of the log directory may change something of it yet
		w.Unchanged = append(w.Unchanged, w.finds())
	}
}

func (w *work) facts() {
	f := &dirFacts{dir: w.dir, start: w.log.LogStartOffset, end: w.log.LogEndOffset, epoch: w.log.Lineage.Latest()}
	if n := len(w.log.Segments); n > 0 {
		f.first, f.last = w.log.Segments[0].BaseOffset, w.log.Segments[n-1].BaseOffset
	}
	w.dirs[w.t] = append(w.dirs[w.t], f)
	w.alone(f)
}

// epochCodes are the findings that a new leader-epoch-checkpoint answers.
var epochCodes = []finding.Code{"epoch-file-malformed", "epoch-file-not-monotonic", "epoch-file-on-legacy-format", "epoch-range-missing", "epoch-start-wrong", "epoch-file-of-sibling", "epoch-batches-missing", "epoch-file-missing"}

// rewriteEpochs regenerates leader-epoch-checkpoint, where a finding speaks of it and Kafka would
// hold other epochs with the new file.
func (w *work) rewriteEpochs() {
	list := slices.DeleteFunc(w.of(w.dir, epochCodes...), func(x *found) bool { return x.answered })
	if len(list) == 0 {
		return
	}
	if a := w.editor("leader-epoch-checkpoint"); a != nil && (!a.Confirm || !w.epochs.Changed || !slices.Equal(w.lineage, w.epochs.Cache().TruncateFromEnd(w.log.LogEndOffset))) {
		// It follows from a change of the log. Where that waits for a word and the file is the same without it,
		// it is an action of its own as well.
		a.Why += "; it also mends this: " + firstSummary(list)
		for _, x := range list {
			if x.answered = true; !slices.Contains(a.Findings, string(x.Code)) {
				a.Findings = append(a.Findings, string(x.Code))
			}
		}
		return
	}
	if !w.epochs.Changed {
		return
	}
	text := string(checkpoint.FormatEpochs(w.lineage))
	sources := map[epochfile.Source]bool{}
	for _, e := range w.epochs.Entries {
		sources[e.Source] = true
	}
	var from []string
	for _, s := range []epochfile.Source{epochfile.Headers, epochfile.File, epochfile.Sibling, epochfile.Metadata} {
		if sources[s] {
			from = append(from, map[epochfile.Source]string{epochfile.Headers: "the headers of all batches", epochfile.File: "the old file where the batches are gone", epochfile.Sibling: "other replicas below the last common batch", epochfile.Metadata: "the cluster metadata"}[s])
		}
	}
	a := plan.Action{
		Kind:  plan.RewriteEpochs,
		Does:  fmt.Sprintf("leader-epoch-checkpoint with %s: %s", words.Count(len(w.lineage), "entry", "entries"), entries(w.lineage)),
		Why:   fmt.Sprintf("%s; the new file comes from %s (kafsck repair epochs shows each line)", firstSummary(list), strings.Join(from, ", ")),
		Undo:  "the old file is in lost+found",
		Edits: []plan.Edit{{Op: plan.Write, File: assemble.FilePath(w.dir, "leader-epoch-checkpoint"), Text: &text}},
	}
	if len(from) == 0 {
		a.Does, a.Why = "leader-epoch-checkpoint without any entry", firstSummary(list)+"; no batch of this log carries an epoch, so the right file has no entry"
	}
	if w.dir.EpochsFile == nil {
		a.Undo = "remove the file: there was none"
	}
	w.add(w.t, w.dir, a, list)
}

// edited reports whether an action of this directory edits a file already.
func (w *work) edited(name string) bool { return w.editor(name) != nil }

// editor is the action of this directory that edits a file, nil none.
func (w *work) editor(name string) *plan.Action {
	for i := w.firstAction; i < len(w.Plan.Actions); i++ {
		a := &w.Plan.Actions[i]
		if a.Root == w.t.Index && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool {
			return e.File == assemble.FilePath(w.dir, name) || e.To == assemble.FilePath(w.dir, name)
		}) {
			return a
		}
	}
	return nil
}

// entries prints epochs and their start offsets, the last ones of many.
func entries(c epoch.Cache) string {
	var out []string
	for i, e := range c {
		if len(c) > 6 && i >= 2 && i < len(c)-3 {
			if i == 2 {
				out = append(out, "…")
			}
			continue
		}
		out = append(out, fmt.Sprintf("%d@%d", e.Epoch, e.StartOffset))
	}
	return strings.Join(out, " ")
}

// firstSummary is what is wrong, in the words of the worst finding, as the beginning of a sentence.
func firstSummary(list []*found) string {
	worst := list[0]
	for _, x := range list {
		if x.Severity > worst.Severity {
			worst = x
		}
	}
	return strings.TrimSuffix(worst.Summary, ".")
}

// promise is what a start finds, computed from the facts; verified later where the result can be
// built in memory.
func (w *work) promise() {
	pr := w.finds()
	pr.Records = w.records(&pr)
	w.Plan.Promises = append(w.Plan.Promises, pr)
}

// finds is promise without the records, for which the batches are read.
func (w *work) finds() plan.Promise {
	pr := plan.Promise{Root: w.t.Index, Dir: assemble.DirName(w.dir), Partition: w.p.Name, LogStartOffset: w.start, LogEndOffset: w.end, Epochs: [][2]int64{}}
	cut := w.epochs.Old.Loaded
	if w.edited("leader-epoch-checkpoint") {
		cut = w.lineage
		if line, _ := epochfile.LogStart(w.dir); line >= 0 && line <= w.end {
			cut = cut.TruncateFromEnd(w.end).TruncateFromStart(line)
		}
	}
	cut = cut.TruncateFromEnd(w.end)
	for _, e := range cut {
		pr.Epochs = append(pr.Epochs, [2]int64{int64(e.Epoch), e.StartOffset})
	}
	return pr
}
