package restore

import (
	"context"
	"slices"
	"time"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// Choice says what to do if restoring all of a pipeline's records could create duplicates.
type Choice string

// The choices. Without one, the pipeline's topics are held back.
const (
	AllowDuplicates Choice = "allow"
	AvoidDuplicates Choice = "avoid"
)

// IsValid reports whether c is one of the choices.
func (c Choice) IsValid() bool { return c == AllowDuplicates || c == AvoidDuplicates }

// Pipeline is a pipeline of the export, and what this run does about it.
type Pipeline struct {
	*groupreset.Pipeline
	// Reproduced counts the output records that are not sent, because the pipeline writes them again.
	Reproduced int64
	// Declined counts the records that AvoidDuplicates leaves out. It is 0 under AllowDuplicates.
	Declined int64
	// Held are the topics that wait for a Choice, and DeclinedIn those of the Declined records.
	Held, DeclinedIn []string
	// Running means that the group has members.
	Running bool
	// ReadOn means that a rewind would also repeat all that the group has read since, and so needs a Choice.
	ReadOn bool
	// WithoutPosition are the inputs in which the group has no committed offset.
	WithoutPosition []string
	// Check is when it first read the input that the loss concerns.
	Check receipt.Period
	// Stated is the doubt about its output, or nil.
	Stated *receipt.Doubt

	run        *Restore
	partitions map[place]*Partition // all partitions of the export; nil for those that were not selected
	// resumes are the offsets from which it certainly reads again, and targets those of the resets that it needs.
	resumes, targets map[place]int64
	// wentBack are the producers that have written lost output again.
	wentBack map[int64]bool
	// settled means that an earlier run left some output for the pipeline to write again.
	settled bool
}

type place struct {
	topic  string
	number int32
}

func placeOf(at cluster.Place) place { return place{at.Topic.Name, at.Number} }

func (at place) has(move groupreset.Done) bool { return at == place{move.Topic, move.Partition} }

// record is a lost record of the export.
type record struct {
	partition *Partition
	index     int
}

// step is a transaction, judged against the state of the live cluster.
type step struct {
	inputs, outputs []record // the records that are missing from the log
	visible         int64    // the number of output records that are in the log
	fates           []fate   // those of the parts of its input
}

// fate says whether a pipeline reads some of its input again.
type fate int

const (
	readAfterRestore fate = iota
	readAfterRewind
	readIfRewound // it is not known whether the group went back
	notReadAgain
)

func (s *step) has(anyOf ...fate) bool { return lists.ContainsAny(s.fates, anyOf) }

// planPipelines leaves out the records that the pipelines will produce again. If that cannot be decided for a pipeline,
// it holds back the pipeline's topics.
func (r *Restore) planPipelines(ctx context.Context) error {
	partitions := map[place]*Partition{}
	for p := range r.All() {
		if at := (place{p.Lost.Topic, p.Lost.Number}); p.staysInTopic() && (partitions[at] == nil || partitions[at].Lost.Count == 0) {
			partitions[at] = p
		}
	}
	for _, exported := range r.Export.Pipelines {
		x := &Pipeline{Pipeline: exported, run: r, partitions: partitions, resumes: map[place]int64{}, targets: map[place]int64{}, wentBack: map[int64]bool{}}
		isAffected := x.Doubt != nil || x.Duplicates > 0 || len(x.Transactions) > 0
		if !isAffected && len(x.topics(false)) == 0 {
			continue
		}
		r.Pipelines = append(r.Pipelines, x)
		if err := x.plan(ctx); err != nil {
			return err
		}
	}
	// A key's last value may have been left out.
	for _, p := range partitions {
		if p.records != nil && len(r.Pipelines) > 0 {
			p.records.Decide()
		}
	}
	return nil
}

// staysInTopic is false for --to-topic, whose topic no pipeline reads.
func (p *Partition) staysInTopic() bool {
	return p.topic.Live == nil || p.topic.Live.Name == p.Lost.Topic
}

// topics lists the pipeline's topics in this run, or only those with something to send.
func (x *Pipeline) topics(toSend bool) (names []string) {
	for at, p := range x.partitions {
		if slices.Contains(x.Inputs, at.topic) || slices.Contains(x.Outputs, at.topic) {
			if !toSend || p.Outcomes()[receipt.Missing] > 0 || p.waits() {
				names = append(names, at.topic)
			}
		}
	}
	return lists.Distinct(names)
}

func (x *Pipeline) plan(ctx context.Context) error {
	if err := x.observe(ctx); err != nil {
		return err
	}
	if x.Undecided && x.run.Duplicates != AllowDuplicates {
		x.Held = x.topics(!x.ReadOn)
		return nil
	}
	var reproduced, declined []record
	conflict := x.ReadOn
	for i := range x.Transactions {
		s, err := x.judge(ctx, &x.Transactions[i])
		if err != nil {
			return err
		}
		allAgain := !s.has(notReadAgain, readIfRewound)
		noneAgain := !s.has(readAfterRestore, readAfterRewind, readIfRewound)
		doubles := s.visible > 0 && len(s.inputs) > 0
		switch mixed := !allAgain && !noneAgain && len(s.outputs) > 0; {
		case noneAgain:
		case !doubles && !mixed:
			reproduced = append(reproduced, s.outputs...)
		default:
			conflict = true
			if x.run.Duplicates != AllowDuplicates {
				declined = append(declined, s.declines()...)
			} else if !mixed {
				reproduced = append(reproduced, s.outputs...)
			}
		}
	}
	x.Declined = int64(len(declined))
	for _, r := range declined {
		x.DeclinedIn = lists.AppendNew(x.DeclinedIn, r.partition.Lost.Topic)
	}
	switch {
	case conflict && x.run.Duplicates == "":
		x.Held = x.topics(!x.ReadOn) // a rewind needs the choice even if nothing is to be sent
		return nil
	case x.run.Duplicates == AvoidDuplicates:
		leaveOut(declined, receipt.Declined)
	}
	x.Reproduced = int64(len(reproduced))
	leaveOut(reproduced, receipt.Reproduced)
	return nil
}

// declines returns the records that must be left out so that no output is written twice.
func (s *step) declines() []record {
	switch {
	case !s.has(readAfterRewind, readIfRewound) && len(s.inputs) > 0:
		return s.inputs // all of the transaction's output is then restored, without duplicates
	case s.visible > 0:
		return slices.Concat(s.inputs, s.outputs)
	}
	return s.outputs
}

func leaveOut(records []record, outcome receipt.Outcome) {
	for _, r := range records {
		r.partition.records.LeaveOut(r.index, outcome)
	}
}

// observe collects evidence of where the group has resumed or will resume.
func (x *Pipeline) observe(ctx context.Context) error {
	client := x.run.client
	_, topics, err := client.Describe(ctx, x.Inputs)
	if err != nil {
		return err
	}
	x.Running = client.Groups(ctx)[x.ID()].Active
	g := &Group{Group: cluster.Group{ID: x.ID(), Kind: groupreset.Consumer}, Unmoved: slices.Contains(x.run.Unmoved, x.ID())}
	for p := range x.run.All() {
		for _, reader := range p.Lost.Readers {
			if reader.ID() == g.ID && topics[p.Lost.Topic] != nil {
				g.addReader(p, reader)
			}
		}
	}
	g.place(topics)
	// If the positions cannot be read, continue without them. At worst, the user then has to choose.
	if x.run.judge(ctx, g) == nil && !g.Unmoved {
		x.ReadOn = slices.ContainsFunc(g.readers, func(r groupReader) bool { return r.hasReadOn() })
	}
	live, _ := client.Positions(ctx, g.Group, placesOf(topics))
	for at, position := range live {
		if position.Offset >= 0 && !x.Running {
			x.resumesAt(placeOf(at), position.Offset)
		}
	}
	for _, m := range g.Moves {
		x.targets[place{m.Topic, m.Partition}] = m.To
		if !x.Running && x.run.ResetsGroups {
			x.resumesAt(place{m.Topic, m.Partition}, m.To)
		}
	}
	for _, m := range g.Earlier {
		x.resumesAt(place{m.Topic, m.Partition}, m.To)
	}
	x.findWithoutPosition(live)
	x.stateDoubt(g, topics)
	for i := range x.Transactions {
		t := &x.Transactions[i]
		survived := len(t.Reads) == 0 || slices.ContainsFunc(t.Reads, func(r groupreset.Read) bool { return r.From < r.LostFrom })
		for _, r := range x.written(t) {
			x.wentBack[t.ProducerID] = x.wentBack[t.ProducerID] || survived && r.partition.records.Repeated(r.index)
		}
	}
	for at, p := range x.partitions {
		x.settled = x.settled || slices.Contains(x.Outputs, at.topic) && slices.ContainsFunc(p.earlierRanges(), func(r receipt.Range) bool {
			return r.Outcomes[receipt.Reproduced] > 0 && r.Outcomes[receipt.Declined] == 0
		})
	}
	return ctx.Err()
}

// findWithoutPosition finds the inputs in which the group has lost its positions. Kafka deletes those of a topic
// with it, and a rebuild of the metadata can bring the topic back. One that was created again has its own account.
func (x *Pipeline) findWithoutPosition(live map[cluster.Place]groupreset.Position) {
	accounted := map[string]bool{}
	for at, position := range live {
		p := x.partitions[placeOf(at)]
		_, moves := x.targets[placeOf(at)]
		wasDeleted := p != nil && p.Lost.TopicGone()
		accounted[at.Topic.Name] = accounted[at.Topic.Name] || position.Offset >= 0 || moves || wasDeleted
	}
	for _, name := range x.Inputs {
		if isAccounted, wasRead := accounted[name]; wasRead && !isAccounted {
			x.WithoutPosition = append(x.WithoutPosition, name)
		}
	}
}

func (x *Pipeline) resumesAt(at place, offset int64) {
	if known, ok := x.resumes[at]; !ok || offset < known {
		x.resumes[at] = offset
	}
}

// stateDoubt sets the time span to check, and completes the doubt of the files for the live input topics.
func (x *Pipeline) stateDoubt(g *Group, inputs map[string]*cluster.Topic) {
	x.Check = receipt.Period{FromMs: x.FromMs, ToMs: time.Now().UnixMilli()}
	if x.Doubt != nil {
		x.Check.FromMs = x.Doubt.FromMs
	}
	if len(x.WithoutPosition) > 0 { // it may read those topics from their start
		x.Check.FromMs = 0
	}
	if x.Doubt == nil {
		return
	}
	for _, at := range placesOf(inputs) {
		if _, found := x.Doubt.Find(at.Topic.Name, at.Number); !found {
			x.Doubt.Include(at.Topic.Name, at.Number, 0)
		}
	}
	for _, at := range g.Limits() {
		x.Doubt.Include(at.Topic, at.Partition, at.Offset)
	}
	x.Stated = &receipt.Doubt{Group: x.Group, Outputs: x.Outputs, Doubt: *x.Doubt, ToMs: x.Check.ToMs}
}

// written returns the lost output of a transaction.
func (x *Pipeline) written(t *groupreset.Transaction) (out []record) {
	for _, w := range t.Writes {
		if p := x.partitions[place{w.Topic, w.Partition}]; p != nil && p.records != nil {
			for i := range p.records.WrittenBy(t.ProducerID, w.ProducerEpoch, w.From, w.To) {
				out = append(out, record{p, i})
			}
		}
	}
	return out
}

func (x *Pipeline) judge(ctx context.Context, t *groupreset.Transaction) (s step, err error) {
	for _, w := range t.Writes {
		s.visible += w.Visible
	}
	for _, r := range x.written(t) {
		old, _ := r.partition.records.Old(r.index)
		if outcome, now := r.partition.records.Outcome(r.index); outcome == receipt.Restored || outcome == receipt.Present && now == old {
			s.visible++
		} else if outcome == receipt.Replaced || r.partition.records.Unsent(r.index) {
			s.outputs = append(s.outputs, r)
		}
	}
	wentBack := x.wentBack[t.ProducerID] || x.settled
	if len(t.Reads) == 0 {
		s.fates = append(s.fates, fateOf(t.CommitLost, wentBack))
	}
	for _, r := range t.Reads {
		at := place{r.Topic, r.Partition}
		if r.LostFrom, err = x.judgeLost(ctx, &s, r); err != nil {
			return s, err
		}
		if r.From >= r.LostFrom {
			continue
		}
		target, isReset := x.targets[at]
		resumes, isCertain := x.resumes[at]
		resumesBefore := isCertain && resumes <= r.From
		mayGoBack := t.CommitLost || (isReset && target < r.LostFrom)
		s.fates = append(s.fates, fateOf(resumesBefore || mayGoBack, resumesBefore || wentBack))
	}
	return s, nil
}

// fateOf returns the fate of input that is still in the log.
func fateOf(mayGoBack, goesBack bool) fate {
	switch {
	case !mayGoBack:
		return notReadAgain
	case goesBack:
		return readAfterRewind
	}
	return readIfRewound
}

// judgeLost adds the lost input of a transaction to s, and returns the offset at which that input begins on the live
// cluster.
func (x *Pipeline) judgeLost(ctx context.Context, s *step, r groupreset.Read) (from int64, err error) {
	from = r.LostFrom
	p := x.partitions[place{r.Topic, r.Partition}]
	if from < r.To && p != nil && p.log != nil && p.Lost.Described != nil {
		if from, err = p.liveFork(ctx, p.log, from); err != nil {
			return from, p.failure(err)
		}
		for i := range p.records.ReadUnder(r.LeaderEpoch, from, r.To) {
			if p.records.Unsent(i) {
				s.inputs = append(s.inputs, record{p, i})
			}
		}
	}
	// A topic that was not selected counts as restored, because a later run may restore it.
	saved := x.run.Export.SavedUpTo(r.Topic, r.Partition, from)
	if from < min(saved, r.To) {
		s.fates = append(s.fates, readAfterRestore)
	}
	if max(from, saved) < r.To {
		s.fates = append(s.fates, notReadAgain)
	}
	return min(from, r.To), nil
}
