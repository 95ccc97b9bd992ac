package prestart

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/format/archive"
	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/repair"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
)

// fatalCodes are the findings that, as damage, stop a start or make the broker delete records, and whose repair changes
// no .log. Retention takes a segment whose time index ends in zeros for one from 1970.
var fatalCodes = []finding.Code{
	finding.EpochFileMalformed, finding.PartitionMetadataMalformed, finding.PartitionMetadataMissing, finding.QuorumState, finding.BootstrapCheckpointDamaged,
	finding.WatermarkFileMalformed, finding.RecoveryPointFileMalformed, finding.CleanerFileMalformed, finding.LogStartFileMalformed, finding.LogStartBeyondEnd,
	finding.LogStartOutdated, finding.EpochFileLacksRemote, finding.TimeIndexFullOfZeros, finding.IndexNotTrimmed,
}

// finishRepairs completes the repairs that an earlier run began, or else undoes them. Until then Kafka refuses the
// directory. It leaves those of an operator alone.
func (r *Result) finishRepairs(ctx context.Context, paths []string, timeout time.Duration) {
	looking, cancel := context.WithTimeout(ctx, timeout/10)
	defer cancel()
	finished := map[string]bool{}
	for _, done := range inParallel(looking, paths, findUnfinished) {
		for _, u := range done.value {
			if finished[u.Plan] || !u.HasJournal || !slices.Contains(u.Command, "prestart") {
				continue
			}
			finished[u.Plan] = true
			if !u.Undoing {
				if result, err := u.Finish(ctx); err == nil {
					r.addRepaired(result.Plan)
					continue
				}
			}
			if _, err := apply.Undo(ctx, u.LogDir.HostPath); err != nil {
				r.fail(done.item, fmt.Errorf("an interrupted repair could be neither finished nor undone: %w", err))
			}
		}
	}
}

// findUnfinished needs only the journals, and so lists no partition.
func findUnfinished(path string) ([]apply.Unfinished, error) {
	host, err := archive.RealPath(path)
	if err != nil {
		return nil, err
	}
	return apply.FindUnfinished(&logdir.Case{Brokers: []*logdir.Broker{{Dirs: []*logdir.LogDir{{HostPath: host}}}}}), nil
}

// repair applies those repairs that the start needs, and that nobody has to decide. Each log directory gets a plan and a
// journal of its own, because Kafka starts without one that has failed.
func (r *Result) repair(ctx context.Context, n *node, opt Options) {
	looking, cancel := context.WithTimeout(ctx, opt.Timeout)
	defer cancel()
	c, err := await(looking, func() (*logdir.Case, error) { return logdir.Discover(n.paths(), logdir.Options{AsBroker: true}) })
	var plans []outcome[string, *plan.Plan]
	if err == nil {
		defer c.Close()
		if hasMalformedCheckpoint(c) {
			looking = ctx // giving up would not let the broker start
		}
		plans, err = await(looking, func() ([]outcome[string, *plan.Plan], error) {
			if needsNoRepairBeforeHoles(looking, c, opt.Version) {
				return nil, nil
			}
			return planRepair(looking, c, opt.Version)
		})
	}
	if err != nil {
		r.fail(n.dirs[0].path, fmt.Errorf("not repaired: %w", err))
	}
	var failures []error
	for _, plan := range plans {
		failures = append(failures, plan.err)
		if plan.err == nil && len(plan.value.Actions) > 0 {
			plan.value.Paths = []string{plan.item}
			plan.err = r.apply(ctx, plan.value, opt)
		}
		if plan.err != nil {
			r.fail(plan.item, fmt.Errorf("not repaired: %w", plan.err))
		} else {
			r.addRepaired(plan.value)
		}
	}
	writing, cancel := context.WithTimeout(ctx, finishingTime)
	defer cancel()
	r.noteUnsafeLogs(writing, n, failures, opt)
}

// apply carries out the plan of one log directory. If the actions of a log fail their verification, it reports that log
// and repairs the rest, unless a start would then delete records of it.
func (r *Result) apply(ctx context.Context, p *plan.Plan, opt Options) error {
	for len(p.Actions) > 0 {
		_, err := await(context.WithoutCancel(ctx), func() (*plan.Done, error) {
			return apply.Run(ctx, p, apply.Options{InPlace: true, LeaveTails: true, Kafsck: opt.Version, Command: opt.Command})
		})
		failed, isFailed := errors.AsType[*apply.Failed](err)
		if !isFailed || failed.Log == "" {
			return err
		}
		protectsRecords := slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
			return a.Partition == failed.Partition && slices.ContainsFunc(a.Findings, deletesAtStart)
		})
		if protectsRecords || p.Select(nil, []string{failed.Log}) != nil {
			return err
		}
		r.fail(filepath.Join(p.Paths[0], failed.Partition), fmt.Errorf("not repaired: %w", err))
	}
	return nil
}

var errLeftToOperator = errors.New("log-start-offset-checkpoint is damaged, and deleted records could reappear. Run kafsck repair on the node's log directories, and decide")

var errDoubtedLine = errors.New("log-start-offset-checkpoint hides records that may not have been deleted. Run kafsck on the log directories of all brokers before this one leads")

// hasDoubtedLine reports whether only the other replicas or the operator can tell a wrong log start from a wrong epoch file.
func hasDoubtedLine(p *model.Partition) bool {
	return slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Extent().Line.Strength == extent.Possible })
}

func (r *Result) addRepaired(p *plan.Plan) {
	for a := range p.Carried() {
		for _, e := range a.Edits {
			r.Repaired = lists.AppendNew(r.Repaired, p.Roots[a.Root].On(e.File))
		}
		r.Returning = append(r.Returning, lists.Filter(a.Effects, func(e plan.Effect) bool { return e.Kind == plan.RecordsReturn })...)
	}
}

func hasMalformedCheckpoint(c *logdir.Case) bool {
	isMalformed := func(f *logdir.CheckpointFile) bool { return f != nil && f.Malformed != nil }
	hasMalformedEpochs := func(p *logdir.Partition) bool { return p.Epochs != nil && p.Epochs.Malformed != nil }
	return slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool {
		return slices.ContainsFunc(offsetCheckpoints(d), isMalformed) || slices.ContainsFunc(d.Partitions, hasMalformedEpochs)
	})
}

func offsetCheckpoints(d *logdir.LogDir) []*logdir.CheckpointFile {
	return []*logdir.CheckpointFile{d.HighWatermarks, d.RecoveryPoints, d.LogStarts, d.CleanerOffsets}
}

// takesDirOffline reports whether Kafka gives up the log directory when it reads a checkpoint.
func takesDirOffline(f *logdir.CheckpointFile) bool {
	return f != nil && f.Malformed != nil && !f.Malformed.Unchecked
}

// concernsFatalCheckpoint also finds the checkpoints that are only warnings, because the start fails before it reads them.
func concernsFatalCheckpoint(f *finding.Finding, c *logdir.Case) bool {
	for _, d := range c.LogDirs() {
		for _, file := range offsetCheckpoints(d) {
			if takesDirOffline(file) && f.Concerns(file.File.Path) {
				return slices.Contains(fatalCodes, f.Code)
			}
		}
	}
	return false
}

// concernsLostLogStarts finds a malformed log-start-offset-checkpoint with which Kafka starts, and serves deleted records.
func concernsLostLogStarts(f *finding.Finding, c *logdir.Case) bool {
	return f.Code == finding.LogStartFileMalformed && slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool {
		return d.LogStarts != nil && d.LogStarts.Malformed != nil && f.Concerns(d.LogStarts.File.Path)
	})
}

// planRepair shows the planner only the findings that are to be repaired. Otherwise it would make the repair of a checkpoint
// part of a change to the log, as when it cuts a torn batch.
func planRepair(ctx context.Context, c *logdir.Case, version string) (plans []outcome[string, *plan.Plan], err error) {
	opt := incident.Options{Files: true, Quick: true, QuickSkipsCompacted: true, QuickIgnoresOpenTransactions: true, Stopped: true, NowMs: time.Now().UnixMilli()}
	inc := incident.Open(c, opt)
	ofNode := []finding.Finding{} // with nil, the planner would look for them again
	for _, f := range inc.Findings() {
		if isFatal(f) || concernsFatalCheckpoint(&f, c) || concernsLostLogStarts(&f, c) {
			ofNode = append(ofNode, f)
		}
	}
	wanted := map[string]bool{}
	for _, f := range ofNode {
		wanted[string(f.Code)] = true
	}
	var unsafe []string // log directories in which a repair could allow a start that deletes remote segments
	whole, err := repair.Build(ctx, inc, repair.BuildOptions{Kafsck: version, Now: time.Now(), Findings: ofNode, SomeFindings: true, Seen: func(p *model.Partition) {
		p.Findings = neededIn(ctx, p)
		if hasDoubtedLine(p) {
			plans = append(plans, outcome[string, *plan.Plan]{item: p.ReadableLive()[0].Log.Partition.HostPath, err: errDoubtedLine})
		}
		p.Crashes = nil
		for _, f := range p.Findings {
			wanted[string(f.Code)] = true
		}
		if err := checkRemoteEpochs(p); err != nil {
			dir := p.ReadableLive()[0].Log.Partition
			plans = append(plans, outcome[string, *plan.Plan]{item: dir.HostPath, err: &unsafeLog{err, dir}})
			unsafe = lists.AppendNew(unsafe, dirsNeededToServe(dir, c)...)
		}
	}})
	if err != nil {
		return nil, err
	}
	needChoice := dirsLosingLogStart(whole, c) // no other repair would let the broker use them
	for _, path := range needChoice {
		plans = append(plans, outcome[string, *plan.Plan]{item: path, err: errLeftToOperator})
	}
	var skip []string
	for _, a := range whole.Actions {
		isWanted := slices.ContainsFunc(a.Findings, func(code string) bool { return wanted[code] })
		host, _ := archive.RealPath(whole.Roots[a.Root].Path) // after an error the repair fails too
		needsOperator := a.Confirm || a.ChangesLogs() || slices.Contains(needChoice, host)
		enablesUnsafeStart := slices.Contains(unsafe, host) && !slices.ContainsFunc(a.Findings, deletesAtStart)
		if !isWanted || needsOperator || enablesUnsafeStart {
			skip = append(skip, a.ID)
		}
	}
	if err := whole.Select(nil, skip); err != nil {
		return nil, err
	}
	for _, roots := range independentRoots(whole) {
		part, err := planFor(whole, roots)
		plans = append(plans, outcome[string, *plan.Plan]{whole.Roots[roots[0]].Path, part, err})
	}
	return plans, nil
}

// deletesAtStart reports whether a finding lets the broker start, and then costs records.
func deletesAtStart(code string) bool {
	return slices.Contains([]finding.Code{finding.EpochFileLacksRemote, finding.LogStartBeyondEnd, finding.LogStartOutdated, finding.TimeIndexFullOfZeros, finding.IndexNotTrimmed}, finding.Code(code))
}

func isFatal(f finding.Finding) bool {
	return f.Severity >= finding.Damage && slices.Contains(fatalCodes, f.Code)
}

// neededIn returns the findings of a partition that the start needs to have repaired.
func neededIn(ctx context.Context, p *model.Partition) []finding.Finding {
	live := p.ReadableLive()
	if len(live) != 1 {
		return nil
	}
	l := live[0].Log
	isOfIndex := func(f finding.Finding) bool { return f.Severity > finding.Note && isIndex(f.At.File) }
	indexMatters := mayUploadIndexes(p, live[0])
	if !indexMatters && slices.ContainsFunc(p.Findings, isOfIndex) {
		loaded, err := broker.LoadReplica(ctx, l.Partition, broker.Latest, l.Unread)
		indexMatters = err == nil && (loaded.Outcome != broker.OK || loaded.LogEndOffset < l.LogEndOffset)
	}
	x := live[0].Extent()
	var needed []finding.Finding
	for _, f := range p.Findings {
		lowersStart := f.Code == finding.LogStartBeyondEnd || f.Code == finding.LogStartOutdated
		switch {
		case check.Has(f.Code, check.LogEdit):
		case lowersStart && hasDoubtedLine(p):
		case lowersStart && !x.HasRemotePart() && repair.MayUndoDeletion(p, live[0]):
		case isFatal(f), indexMatters && isOfIndex(f):
			needed = append(needed, f)
		case f.Code == finding.LogStartFileMalformed && x.Latest.IsProved():
			needed = append(needed, f)
		case isIndex(f.At.File) && takesDirOffline(l.Partition.LogDir.RecoveryPoints) && !hasDamagedBatches(p):
			// Without the recovery points, Kafka would rebuild this index. The planner does so if its new line passes it.
			f.Severity = finding.Note
			needed = append(needed, f)
		}
	}
	return needed
}

func isIndex(file string) bool {
	return slices.Contains([]string{".index", ".timeindex", ".txnindex"}, filepath.Ext(file))
}

func hasDamagedBatches(p *model.Partition) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.Severity > finding.Note && (check.Has(f.Code, check.LogEdit) || check.Has(f.Code, check.Tail))
	})
}

// mayUploadIndexes reports whether a log is tiered, and its indexes can be rebuilt. Kafka uploads a damaged index unchecked
// and deletes the local segment. RemoteIndexCache then refuses that index, so no consumer gets past the segment.
func mayUploadIndexes(p *model.Partition, c *model.Copy) bool {
	return c.Extent().Remote.IsPossible() && !hasDamagedBatches(p)
}

// dirsLosingLogStart returns the log directories that Kafka refuses, and in which a new log-start-offset-checkpoint may
// undo a deletion of records.
func dirsLosingLogStart(p *plan.Plan, c *logdir.Case) (paths []string) {
	for _, a := range p.Actions {
		if a.Kind != plan.RewriteOffsets || len(a.Effects) == 0 {
			continue
		}
		host, _ := archive.RealPath(p.Roots[a.Root].Path) // after an error the repair fails too
		if slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool { return d.HostPath == host && takesDirOffline(d.LogStarts) }) {
			paths = lists.AppendNew(paths, host)
		}
	}
	return paths
}
