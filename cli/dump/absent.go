package dump

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"kafsck/cli/input"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/report/dumptext"
	"kafsck/segment"
	"kafsck/verdict/absence"
	"kafsck/verdict/narrate"
)

// These limit the text: the partitions that get an answer, and the ranges that one answer lists.
const (
	shownAnswers = 12
	shownRanges  = 5
)

// coverage is what the live segments of a directory have within --offsets, judging by the headers of the printed batches.
type coverage struct {
	batches int
	next    int64 // the offsets from the start of the range up to here are certain to have records
	hasGap  bool  // an offset before the last batch may have none
	// undecodable is set if the records of an intact batch could not be decoded.
	undecodable bool
	// afterElection is set if a batch is not of the first leader, so that its offsets may have had other records before.
	afterElection bool
}

// cover notes a printed batch.
func (l *logDump) cover(f *segment.Frame) {
	c := l.t.coverage
	if c == nil || !isLiveSegment(l.t.file) {
		return
	}
	h := &f.Batch.Header
	isDense := f.Kind == segment.Batch && f.Damage == nil && !h.Attributes.Control() && int64(h.RecordCount) > int64(h.LastOffsetDelta)
	c.hasGap = c.hasGap || !isDense || h.BaseOffset > max(c.next, l.Offsets.First)
	c.next = h.NextOffset()
	c.batches++
	c.afterElection = c.afterElection || h.PartitionLeaderEpoch > 0
}

// asksOnlyOffsets reports whether a batch that is not printed lies outside --offsets.
func (o *Options) asksOnlyOffsets() bool {
	return o.Offsets.Given && !o.hasOtherRange() && o.Where == "" && !o.picksRecords()
}

// hasOtherRange reports whether any range but --offsets is given.
func (o *Options) hasOtherRange() bool { return o.Positions.Given || o.Times.Given || o.Epochs.Given }

// needsAnswer reports whether consumers may find no record at some of the offsets.
func (o *Options) needsAnswer(dir *logdir.Partition, c *coverage) bool {
	endsEarly := o.Offsets.Last < math.MaxInt64 && c.next <= o.Offsets.Last
	startsLate := dir.LogStartLine().Proved > max(o.Offsets.First, 0)
	isSwapping := slices.ContainsFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap })
	mayLackSome := c.batches == 0 || c.hasGap || c.undecodable
	return mayLackSome || isSwapping || endsEarly || startsLate
}

// explainAbsent says why directories of a listing have no records at offsets within --offsets.
func (d *Dumper) explainAbsent(ctx context.Context, c *logdir.Case, dirs map[*logdir.Partition]*coverage) {
	if len(dirs) == 0 || d.stopped(ctx) {
		return
	}
	asked := map[input.PartitionID]bool{}
	for dir := range dirs {
		asked[idOf(dir)] = true
	}
	inc := incident.Open(c, incident.Options{ServerLogs: d.ServerLogs, Match: func(topic string, partition int32) bool {
		return asked[input.PartitionID{Topic: topic, Number: partition}]
	}})
	names := map[string]bool{}
	for dir, found := range dirs {
		names[dir.Name()] = names[dir.Name()] || d.needsAnswer(dir, found) || mayHaveLost(inc, dir)
	}
	for _, e := range inc.Errors {
		if slices.ContainsFunc(d.ServerLogs, func(f *serverlog.File) bool { return f.Name == e.Path }) {
			d.failed(e.Path, e.Err)
		}
	}
	refs := lists.Filter(inc.Refs(), func(r reader.Ref) bool { return names[r.Name] })
	for i, ref := range refs {
		if i == shownAnswers && !d.JSON {
			d.out.Note("… and %s with offsets that may lack a record. --partition selects one, and --json has all.", words.Quantity(len(refs)-i, "more partition"))
			return
		}
		if s := absence.Judge(ctx, inc, ref); s != nil && !d.stopped(ctx) {
			d.explainPartition(ctx, s, dirs)
		}
	}
}

// explainPartition prints each answer once, with the brokers to which it applies.
func (d *Dumper) explainPartition(ctx context.Context, s *absence.Subject, dirs map[*logdir.Partition]*coverage) {
	var answers lists.Groups[string, string]
	copies := lists.Filter(s.Directories(), func(c *model.Copy) bool { return dirs[c.Log.Partition] != nil })
	for _, c := range copies {
		name := c.Broker.Name + words.When(c.State != replica.Live, " ("+string(c.State)+")")
		for _, text := range d.explainCopy(ctx, s.Copy(c), dirs[c.Log.Partition]) {
			answers.Add(text, name)
		}
	}
	for text, brokers := range answers.All {
		where := s.Name + words.When(len(s.Directories()) > 1, " on "+words.Named("broker", brokers, shownRanges))
		for _, line := range visible.Wrap("", "  ", where+": "+text, words.Width()) {
			d.out.Note("%s", line)
		}
	}
}

// tally has the ranges that share a cause.
type tally struct {
	cause  absence.Cause
	ranges []absence.Absence // the first few
	more   int
}

// explainCopy writes the JSON lines of a copy, and returns its answers as text.
func (d *Dumper) explainCopy(ctx context.Context, c *absence.Copy, found *coverage) (answers []string) {
	owner := ownerOfPartition(c.Log.Partition)
	// A directory without partition.metadata belongs to the topic that loss names.
	dir := &dumptext.DumpFile{Path: owner.dir.Dir, Partition: owner.partition, TopicID: cmp.Or(owner.topicID, c.TopicID), Broker: owner.broker}
	answers = d.explainReuse(dir, c)
	if !d.needsAnswer(c.Log.Partition, found) {
		return answers
	}
	c.Decodes = found.undecodable
	var tallies []*tally
	for a, err := range c.Between(ctx, d.Offsets.First, min(d.Offsets.Last, math.MaxInt64-1)+1) {
		if err != nil {
			if ctx.Err() == nil && d.sum.Failed == 0 {
				d.failed(dir.Path, segment.PlainCause(err))
			}
			break
		}
		if a.Reason == absence.NotWritten && a.To == math.MaxInt64 && found.batches > 0 {
			continue // A range without an end asks for no more than there is.
		}
		d.explained = true
		d.mayBeInEarlierEvidence = d.mayBeInEarlierEvidence || (a.Reason != absence.Marker && !a.StillOnDisk)
		if j := d.unsearched.JSON; j != nil {
			j.NoRecord(dir, c, a)
			continue
		}
		tallies = addToTallies(tallies, a)
	}
	for _, t := range tallies {
		reason, evidence := narrate.Absence(c, t.cause)
		answers = append(answers, t.offsets()+": "+reason+"."+words.Prefixed(" ", evidence))
	}
	return answers
}

// addToTallies counts a range. Retention deletes in many steps, which share one answer if they have the same cause.
func addToTallies(tallies []*tally, a absence.Absence) []*tally {
	if last := lists.LastOrNil(tallies); last != nil && (*last).join(a) {
		return tallies
	}
	at := slices.IndexFunc(tallies, func(t *tally) bool { return t.cause == a.Cause })
	if at < 0 {
		return append(tallies, &tally{cause: a.Cause, ranges: []absence.Absence{a}})
	}
	if t := tallies[at]; len(t.ranges) < shownRanges {
		t.ranges = append(t.ranges, a)
	} else {
		t.more++
	}
	return tallies
}

// join extends the last range by a later deletion with the same cause, and reports whether it could.
func (t *tally) join(a absence.Absence) bool {
	last := lists.LastOrNil(t.ranges)
	if t.cause.Deletion == nil || a.Deletion == nil {
		return false
	}
	joined := model.JoinDeletions([]model.Deletion{*t.cause.Deletion, *a.Deletion})
	if len(joined) > 1 || last.To != a.From || t.cause.StillOnDisk != a.StillOnDisk {
		return false
	}
	t.cause.Deletion = &joined[0]
	last.To = a.To
	return true
}

// offsets lists the ranges.
func (t *tally) offsets() string {
	var list []string
	for _, a := range t.ranges {
		list = append(list, words.If(a.To == math.MaxInt64, fmt.Sprint("from ", a.From), words.Span(a.From, a.To)))
	}
	if t.more > 0 {
		list = append(list, words.Quantity(t.more, "more range"))
	}
	isOne := len(list) == 1 && t.ranges[0].To-t.ranges[0].From == 1
	return words.If(isOne, "offset ", "offsets ") + words.List(list)
}

// explainFiles answers for the directories of segments that were named by themselves, if those have none of the offsets.
func (d *Dumper) explainFiles(ctx context.Context, paths []string) {
	if len(paths) == 0 || d.sum.Batches > 0 || !d.asksOnlyOffsets() {
		return
	}
	// The rest of these directories is no input, so what cannot be read there is not reported.
	c, _ := logdir.Discover(paths, input.DiscoveryOptions(d.App, d.Input.Brokers))
	defer c.Close()
	dirs := map[*logdir.Partition]*coverage{}
	for dir := range c.AllPartitions() {
		dirs[dir] = new(coverage)
	}
	d.explainAbsent(ctx, c, dirs)
}
