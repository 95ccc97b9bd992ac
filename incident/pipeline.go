package incident

import (
	"context"
	"errors"
	"iter"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/asked"
	"kafsck/incident/change"
	"kafsck/incident/compare"
	"kafsck/incident/crash"
	"kafsck/incident/inspect"
	"kafsck/incident/known"
	"kafsck/incident/logstart"
	"kafsck/incident/loss"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/reader"
	"kafsck/incident/rejoin"
	"kafsck/incident/topics"
	"kafsck/internal/overlap"
	"kafsck/logdir"
)

var errStartSkippedDamage = errors.New("the predicted start may be wrong, because it skipped bytes that turned out to be damaged; run the command again without --quick")

// judge takes one partition through the stages that the options ask for.
func (inc *Incident) judge(ctx context.Context, g *reader.PartitionDirs) *model.Partition {
	p, ready := inc.prepareOnce(ctx, g)
	inc.conclude(ctx, p, ready)
	for attempt := 1; attempt < reader.Attempts && reader.Replaced(p); attempt++ {
		p, ready = inc.prepare(ctx, g, nil)
		inc.conclude(ctx, p, ready)
	}
	if slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Readable() && c.Log.NeedsFullRead() }) {
		// A judge came across damage in a range that the quick read had skipped.
		p, ready = inc.prepare(ctx, g.InFull(), nil)
		inc.conclude(ctx, p, ready)
		if inc.opt.Starts != nil {
			p.Errors = append(p.Errors, logdir.PathError{Path: p.Name, Err: errStartSkippedDamage})
		}
	}
	return p
}

// prepare reads a partition and finds its leader. It needs no other partition. ready is false if
// a read failed on the way, so that nothing can be concluded.
func (inc *Incident) prepare(ctx context.Context, g *reader.PartitionDirs, tap reader.Tap) (p *model.Partition, ready bool) {
	in, opt := inc.inputs(), &inc.opt
	p = reader.Read(ctx, in, g, tap)
	if opt.Files {
		inspect.CheckUnreadable(ctx, in, p)
	}
	compare.Prepare(ctx, in, p)
	if opt.FilesOnly {
		logstart.Judge(p, p.Copies...)
		return p, true
	}
	ready = succeeded(p, compare.Identify(in, p))
	logstart.Judge(p, p.Copies...)
	for c := range p.ReadableCopies {
		c.Log.SetDenseFrom(c.Extent().DenseFrom())
	}
	crash.Find(in, p)
	if ready && opt.Compare {
		asked.Rule(ctx, in, p)
	}
	return p, ready
}

// conclude runs the stages after prepare.
func (inc *Incident) conclude(ctx context.Context, p *model.Partition, ready bool) {
	in, source, opt := inc.inputs(), inc.topics(), &inc.opt
	defer inc.finish(p)
	defer rejoin.Judge(opt, p)
	if !ready {
		return
	}
	if inspect.ListRemote(ctx, in, source, p) {
		logstart.Judge(p, p.Copies...)
	}
	inspect.CheckCopies(ctx, in, p)
	inc.unserved.Add(p.Unserved)
	if opt.Compare && !opt.FilesOnly {
		inspect.FindRemains(p)
	}
	if opt.Transactions {
		p.Findings = append(p.Findings, inc.txns.Findings(ctx, p)...)
	} else if opt.Hanging && len(p.Crashes) > 0 {
		inc.txns.Findings(ctx, p)
	}
	if opt.Files {
		inspect.CheckRemoteLineage(in, p)
		inspect.ReportExpiries(p, predict.ExpiringCopies(ctx, in, p))
		inc.space.Add(p)
	}
	if opt.FilesOnly || !opt.Compare || ctx.Err() != nil {
		return
	}
	losses := loss.NewFinder(ctx, source, &inc.ignored, p)
	inc.compareCopies(ctx, p, losses)
	rejoin.DeferToUnread(opt, p)
	compare.LimitToCopied(p)
	compare.MarkGuessedLosses(p)
	p.Stall = model.StallOf(opt, p)
	if last := p.Metadata.Last(); last != nil {
		p.MinISR, _ = model.MinISR(p.Config().OnBroker(last.Leader), opt.MinISR, opt.MinISRSource)
	}
	p.FailedOver = model.HasFailedOver(opt, p)
	inspect.CheckRefusedSequences(in, p)
	inspect.CheckJournal(p)
	compare.MissingDetail(in, p, &losses.Estimates)
	inspect.DoubtOldest(opt, p)
	known.Rest(opt.Known, p)
	missed.Report(p)
	inspect.CompareStarts(opt, p)
	succeeded(p, change.Find(opt, p, losses))
	asksForChanges := opt.CountDifferences && !slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.Moment() == "" })
	if opt.AmongNamed || asksForChanges {
		compare.WithoutAbsentLeader(p)
	}
	if opt.CountDifferences {
		succeeded(p, compare.CountDifferences(p))
	}
	inc.judgeProducers(ctx, p)
	if opt.Tell {
		inspect.ReportComparison(p)
		inspect.ReportMissed(p)
	}
	asked.Report(opt, p)
	loss.NoteAtRisk(p)
	succeeded(p, losses.AnswerAcks())
}

// CompareReplicas sets the Divergences of a partition that was judged without Options.Compare. The error is a failed read.
func CompareReplicas(inc *Incident, p *model.Partition) error {
	if err := missed.Find(&inc.opt, p); err != nil {
		return err
	}
	return compare.Replicas(inc.inputs(), p)
}

// compareCopies finds divergences and losses, and makes the predictions.
func (inc *Incident) compareCopies(ctx context.Context, p *model.Partition, losses *loss.Finder) {
	defer losses.Estimates.Begin(p)()
	in, source, opt := inc.inputs(), inc.topics(), &inc.opt
	if !succeeded(p, CompareReplicas(inc, p)) {
		return
	}
	// In a hot copy, the search for losses also finds ranges that are undetermined.
	needsLosses := func(c *model.Copy) bool { return c.Hot() || c.End != model.EndFinal || c.Moment() != "" }
	if opt.DivergencesOnly && !slices.ContainsFunc(p.Copies, needsLosses) {
		return
	}
	if succeeded(p, crash.UnderShortest(p, losses.Find)) {
		crash.Settle(in, p)
		if opt.KeepAtRisk || opt.Leadership != nil || opt.Starts != nil {
			known.LossesBeforeStart(opt.Known, p)
		} else {
			known.Losses(opt.Known, p)
		}
		if opt.CountsKeys {
			succeeded(p, losses.CountKeys())
		}
	}
	if opt.Files && len(p.Losses) == 0 && lacksLeader(p) {
		succeeded(p, inc.reportTruncated(p, losses))
	}
	if opt.Leadership != nil {
		succeeded(p, predict.Leaders(ctx, in, source, p, losses))
	}
	if opt.Starts != nil {
		succeeded(p, predict.Starts(in, p))
		succeeded(p, predict.Expiries(ctx, in, p))
	}
}

// lacksLeader reports whether the log of the partition's leader may not be among the inputs.
func lacksLeader(p *model.Partition) bool {
	r := &p.Ruling
	isAbsent := r.LeaderCopy == nil && r.Outline == nil
	return !r.Judged || isAbsent || (r.Guess && len(p.Live()) == 1)
}

// reportTruncated compares each replica with what kafsck prestart has kept of it, where no leader's log can say what is lost.
func (inc *Incident) reportTruncated(p *model.Partition, losses *loss.Finder) error {
	for _, c := range p.ReadableLive() {
		if len(c.Log.Partition.Prestart) == 0 || p.Ruling.Removed {
			continue
		}
		list, err := losses.TruncatedAtStart(c)
		if err != nil {
			return err
		}
		inspect.ReportTruncated(p, c, known.Without(inc.opt.Known, p, list))
	}
	return nil
}

// succeeded reports whether err is nil. After a failed read it withdraws all conclusions about p.
func succeeded(p *model.Partition, err error) bool {
	if err != nil {
		p.ReadFailed(p.Name, err)
		p.Ruling.Judged, p.Ruling.Reason = false, "a copy could not be read: "+err.Error()
		p.Losses, p.Unreadable, p.Candidates = nil, nil, nil
		if !bundle.IsMissing(err) {
			p.Divergences = nil
			p.Missed = nil
		}
	}
	return err == nil
}

// finish completes a partition, however far it got, and closes its files.
func (inc *Incident) finish(p *model.Partition) {
	if inc.opt.Starts != nil {
		predict.ListStarts(inc.inputs(), p)
	}
	for _, c := range p.Copies {
		if c.Log != nil {
			c.Log.Release()
		}
	}
	p.Work.Expect(0)
	for _, d := range p.Dirs {
		p.Errors = append(p.Errors, logdir.BadSectors(d.Dir.AllFiles())...)
	}
	inspect.BlameBadSectors(p.Findings, p.Errors)
	p.Errors = unreported(p.Errors, inc.Case.Errors)
}

// Partitions judges every partition, in the order of their names. Work runs
// ahead on all cores; a partition is handed over when it and all before it are
// done. The iteration ends early with ctx.
func (inc *Incident) Partitions(ctx context.Context) iter.Seq[*model.Partition] {
	return inc.SomePartitions(ctx, func(int) bool { return true })
}

// SomePartitions is Partitions for those whose index in Refs is kept. Unlike with Options.Match,
// each is judged exactly as in a run over all of them.
func (inc *Incident) SomePartitions(ctx context.Context, keep func(index int) bool) iter.Seq[*model.Partition] {
	return func(yield func(*model.Partition) bool) {
		var groups []*reader.PartitionDirs
		for i, g := range reader.List(inc.inputs()) {
			if keep(i) {
				groups = append(groups, g)
			}
		}
		inc.judgeEach(ctx, groups)(yield)
	}
}

func (inc *Incident) judgeEach(ctx context.Context, groups []*reader.PartitionDirs) iter.Seq[*model.Partition] {
	return func(yield func(*model.Partition) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		needsCommits := inc.needsCommits(groups)
		schedule := reader.NewSchedule(&inc.opt)
		weight := func(i int) int { return schedule.Weight(groups[i]) }
		for p := range overlap.Weighted(ctx, len(groups), schedule.Capacity, weight, func(i int) *model.Partition {
			if needsCommits && topics.KeepsPositions(groups[i].Ref().Topic) {
				inc.Groups(ctx)
			}
			return inc.judge(ctx, groups[i])
		}) {
			if !yield(p) {
				cancel() // stops the running calls, which the iteration waits for
				return
			}
		}
	}
}

// unreported returns the errors of list whose paths are not in reported, each path once.
func unreported(list, reported []logdir.PathError) (out []logdir.PathError) {
	seen := map[string]bool{}
	for _, e := range reported {
		seen[e.Path] = true
	}
	for _, e := range list {
		if !seen[e.Path] {
			seen[e.Path] = true
			out = append(out, e)
		}
	}
	return out
}
