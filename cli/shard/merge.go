package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// Merged is a run restored from its shards.
type Merged struct {
	Run
	// Incident has the clusters, notes and errors of the run, but no files.
	Incident *incident.Incident
	Inputs   verdict.Inputs

	disks     disks
	trials    []*trial
	streams   []*stream
	typed     map[string]string
	known     *knownfile.List
	lateNotes []logdir.Note
	lateErrs  []pathError
}

// stream holds the partitions of one shard that are not decoded yet.
type stream struct {
	*decoder
	left int
}

// Merge joins the shards of one run. Missing and unusable shards become errors of the Incident.
// If no shard is usable, it returns nil and the reasons.
func Merge(outputs []*Output) (*Merged, []logdir.PathError) {
	chosen, problems := choose(outputs)
	m := &Merged{typed: map[string]string{}}
	errs := saveErrors(problems)
	for _, o := range chosen {
		if o == nil {
			continue
		}
		count := o.spec().Size(o.header.Partitions)
		first, last, err := validate(newDecoder(o.state), count)
		if err != nil {
			errs = append(errs, pathError{o.file, fmt.Sprintf("%s cannot be decoded (%v); run it again with this build of kafsck", o.name(), err)})
			continue
		}
		if m.Incident == nil {
			m.begin(&first, o.command)
		}
		// Take the errors of every shard, because a read may have failed on only one machine.
		errs = appendNew(errs, first.Errors)
		m.Status |= first.Run.Status
		m.end(&last)
		s := &stream{newDecoder(o.state), count}
		s.mustDecode(&prologue{})
		m.streams = append(m.streams, s)
	}
	if m.Incident == nil {
		return nil, restoreErrors(errs)
	}
	m.Incident.Errors, m.Scope.Errors = restoreErrors(errs), len(errs)
	m.Status |= verdict.StatusOf(false, len(errs) > 0)
	m.restoreFacts()
	return m, nil
}

// restoreFacts gives the verdict and the steps what one run finds in the files.
func (m *Merged) restoreFacts() {
	seen, unread := m.disks.restore(m.Incident.Case)
	m.Inputs = verdict.Inputs{Coverage: m.coverage(), Disks: seen}
	p := &m.Paths
	p.Progress = runbook.Progress{Running: m.Running, Dead: m.Dead, NoOutage: m.NoOutage}
	p.Unfinished = m.Unfinished
	p.LostFound.Find = func(map[string][]string, bool) []unnamed.Folder { return unread }
	p.TryPlan = func(partitions []string) *plan.Plan { return joinTrials(m.trials, partitions) }
	verdict.SetLastStart(&m.Scope.Metadata.OneDisk, m.LastStart)
}

// validate decodes the entire state of a shard once, so that the shard is either used in full or
// not at all.
func validate(d *decoder, partitions int) (first prologue, last epilogue, err error) {
	err = d.decode(&first)
	for ; err == nil && partitions > 0; partitions-- {
		var saved partition
		if err = d.decode(&saved); err == nil && !saved.consistent(len(first.Clusters)) {
			err = errors.New("a partition is inconsistent")
		}
	}
	if err == nil {
		err = d.decode(&last)
	}
	return first, last, err
}

func (m *Merged) begin(first *prologue, verb string) {
	m.Run = first.Run
	m.Question.Verb = verb
	if m.Paths.Nodes == nil {
		m.Paths.Nodes = olderNodes(first.HotCopies, m.Paths.Locked)
	}
	m.Paths.Typed = func(shown string) string { return cmp.Or(m.typed[shown], shown) }
	inc := &incident.Incident{Case: &logdir.Case{Notes: first.Notes}, HotCopies: first.HotCopies}
	for i := range first.Clusters {
		cl := first.Clusters[i].restore()
		inc.Clusters, inc.Case.Brokers = append(inc.Clusters, cl), append(inc.Case.Brokers, cl.Brokers...)
	}
	m.Incident = inc
}

func (m *Merged) end(last *epilogue) {
	m.Incident.AddLaterEvidence(last.Evidence)
	m.lateErrs = appendNew(m.lateErrs, last.Errors)
	m.disks.add(last.Disks)
	if last.Trial != nil {
		m.trials = append(m.trials, last.Trial)
	}
	for _, n := range last.Notes {
		if !slices.ContainsFunc(m.lateNotes, func(old logdir.Note) bool { return old.Text == n.Text }) {
			m.lateNotes = append(m.lateNotes, n)
		}
	}
}

// AddKnown adds files of --known to those that the shards had.
func (m *Merged) AddKnown(list *knownfile.List) {
	foreign := m.Incident.ForeignKnown(list)
	m.known, m.Incident.Errors = list, append(m.Incident.Errors, foreign...)
	m.Scope.Errors += len(foreign)
	m.Status |= verdict.StatusOf(false, len(foreign) > 0)
}

// Partitions yields the partitions in the order of an unsplit run. It can be used once.
func (m *Merged) Partitions(ctx context.Context) iter.Seq[*model.Partition] {
	return func(yield func(*model.Partition) bool) {
		for len(m.streams) > 0 && ctx.Err() == nil {
			s := m.streams[0]
			m.streams = m.streams[1:]
			if s.left == 0 {
				continue
			}
			s.left--
			m.streams = append(m.streams, s)
			var saved partition
			s.mustDecode(&saved)
			p := saved.restore(m.Incident.Clusters, m.typed)
			incident.ApplyKnown(m.known, p)
			if !yield(p) {
				return
			}
		}
	}
}

func (s *stream) mustDecode(item any) {
	if err := s.decode(item); err != nil {
		panic(fmt.Sprintf("shard: validated state does not decode: %v", err))
	}
}

// Late returns the notes and errors that came up after the partitions were judged.
func (m *Merged) Late() ([]logdir.Note, []logdir.PathError) {
	return m.lateNotes, restoreErrors(m.lateErrs)
}

// appendNew appends the errors that list does not have yet.
func appendNew(list, more []pathError) []pathError {
	known := map[pathError]bool{}
	for _, e := range list {
		known[e] = true
	}
	return append(list, slices.DeleteFunc(more, func(e pathError) bool { return known[e] })...)
}
