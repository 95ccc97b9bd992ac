package exportrun

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/report/inventory"
	"kafsck/segment"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

// applyAgainst takes what --against names for the later copy. Where that has one replica of a partition, its broker is the leader.
func (x *Exporter) applyAgainst(c *logdir.Case, opt *incident.Options) error {
	o := x.o
	host, err := archive.RealPath(o.Against)
	if err != nil {
		return fmt.Errorf("--against %s: %w", o.Against, segment.PlainCause(err))
	}
	x.against = host
	opt.NamedOrder = func(d *logdir.LogDir) int { return model.BoolToInt(slices.ContainsFunc(d.Partitions, x.isAgainst)) }
	holders := map[string][]*logdir.Broker{}
	for p := range c.AllPartitions() {
		if p.State == logdir.Live && x.isAgainst(p) && o.Input.Selects(p.Topic, p.Partition) {
			holders[p.Name()] = lists.AppendNew(holders[p.Name()], p.LogDir.Broker)
		}
	}
	if len(holders) == 0 {
		return exit.Usagef("--against %s: it has none of the selected partitions", o.Against)
	}
	leaders := map[string]int32{}
	for _, name := range lists.SortedKeys(holders) {
		b := holders[name][0]
		switch id, isNamed := opt.Leaders[name]; {
		case len(holders[name]) > 1:
			continue
		case !b.IDKnown:
			return exit.Usagef("--against %s: it has no meta.properties, so its broker is unknown", o.Against).Hint("name the broker: --broker ID=%s", o.Against)
		case isNamed && id != b.ID:
			return exit.Usagef("--leader %s=%d conflicts with --against, which is the directory of broker %d", name, id, b.ID)
		}
		leaders[name] = b.ID
	}
	maps.Copy(leaders, opt.Leaders)
	opt.Leaders = leaders
	return nil
}

func (x *Exporter) isAgainst(p *logdir.Partition) bool {
	return x.against != "" && (p.HostPath == x.against || strings.HasPrefix(p.HostPath, x.against+"/"))
}

// leaderLog returns the log that lost records are compared with, and a description of it. If there
// is no such log, it returns nil and the reason.
func (x *Exporter) leaderLog(p *model.Partition) (c *model.Copy, why string) {
	if len(p.Losses)+len(p.Unreadable) == 0 && slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return !c.Readable() }) {
		return nil, "a copy could not be read"
	}
	if own, why := besideRunningLeader(p); own != nil {
		return own, why
	}
	if crash := p.PendingCrash(); crash != nil && crash.Shortest != nil && p.LossBaseline() != nil {
		return p.LossBaseline(), "the shortest log that Kafka may elect after the crash"
	}
	if c, _ := verdict.AwaitedLeader(p); c != nil {
		return c, "the log that Kafka elects next"
	}
	// If only the choice of the leader can lose records, the export has to wait for it.
	hasLost := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() })
	if c := p.StandIn(); c != nil && (hasLost || !slices.ContainsFunc(p.Candidates, verdict.Loses)) {
		return c, "the most recent log, since there is no leader"
	}
	if l, found := lists.Find(p.Losses, func(l model.Loss) bool { return l.DroppedBy != nil }); found {
		c, _ := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker == *l.DroppedBy })
		return c, "the copy from after, since the leader's log is not among the inputs"
	}
	ruling := &p.Ruling
	if !ruling.Judged || ruling.Leader == nil {
		return nil, "cannot determine what is lost; " + cmp.Or(ruling.Reason, ruling.Why)
	}
	for _, c := range p.Live() {
		if c.Broker == *ruling.Leader {
			for _, other := range p.Copies {
				isSecondCopy := other != c && other.Broker == c.Broker && other.State == replica.Live
				if isSecondCopy && other.Log != nil && x.isAgainst(other.Log.Partition) {
					return nil, fmt.Sprintf("%s and %s both belong to broker %s; leave the older one out", c.Dir, other.Dir, c.Broker.Name)
				}
			}
			if x.against != "" && x.isAgainst(c.Log.Partition) {
				return c, "the new log (--against)"
			}
			return c, "the leader's log (" + ruling.Why + ")"
		}
	}
	return nil, "the leader's log is not among the inputs"
}

// exportLost exports what a partition lost.
func (x *Exporter) exportLost(ctx context.Context, p *model.Partition, out *inventory.ExportedPartition) error {
	o := x.o
	text := &x.text
	if o.Missing && !slices.ContainsFunc(x.Scope.Closing.Check.Gaps, func(g closing.Gap) bool { return g.Partition.Name == p.Name }) {
		text.Scope.Add(p, p.AbsentReplicas().NotGiven)
		return nil
	}
	if x.isGivenUp(p.Topic) {
		x.describeGivenUp(ctx, p)
		return nil
	}
	p.Facts = verdict.FactsOf(p) // each of the sums asks for them
	text.AddLosses(p)
	hasHeldLoss := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() && len(l.HeldBy) > 0 })
	x.hasHeldLoss = x.hasHeldLoss || hasHeldLoss
	if p.Ruling.Removed || !slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return c.State != replica.Delete }) && x.Paths.Ambiguous[p.Name] {
		return nil // deleted on purpose, which kafsck loss does not count as a loss either
	}
	if p.Ruling.Outline != nil && len(p.Live())+len(p.Losses) == 0 {
		return nil // the partition has moved to other brokers, and its leader has all that is left of it here
	}
	x.app.Fail(verdict.HotCopyStatus(p))
	if p.IsDestroyed() {
		x.describeDestroyed(ctx, p)
		return nil
	}
	log, why := x.leaderLog(p)
	isLostWhoeverLeads := (hasHeldLoss && len(p.Candidates) > 0) || x.hasCommittedHanging(p)
	if live := p.ReadableLive(); log == nil && len(live) > 0 && isLostWhoeverLeads {
		log, why = model.Fullest(live), "the longest log, since there is no leader"
	}
	if log == nil {
		x.leaveOut(p, why)
		x.addPartition(describe(p), false)
		return nil
	}
	a := &inventory.ExportedAgainst{Broker: log.Broker, Dir: log.Dir, Marks: map[string]int64{}, Grades: map[commitment.Grade]int64{}, Retried: p.Retried}
	out.Broker, out.State, out.Dir, out.Why, out.Against = log.Broker, log.State, log.Dir, why, a
	out.LogEnd, out.From = log.Log.LogEndOffset, 1 // From > To: a lost-records export has no single range
	tx := x.judgeTransactions(ctx, p)
	hanging := tx.HangingIn
	var sources []*export.Source
	described, lacking, filtered := describe(p), x.lacking, x.filtered
	if last := p.Metadata.Last(); last != nil && p.Ruling.Judged && (verdict.HadUncleanElection(p) || verdict.Diverges(p)) {
		described.LeaderEpoch = &last.LeaderEpoch
	}
	describeRunningLeader(p, a, described)
	text.IsSafetyCopy = text.IsSafetyCopy || (described.WithoutLeader && model.AnyCounts(p.Losses))
	if !text.Redacted {
		described.Groups = x.Inc.GroupReaders(ctx, p)
		described.Resumed = x.Inc.Groups(ctx).Resumed(p)
		x.settledReaders(p, described)
	}
	defer func() {
		described.Records = out.Records
		x.addPartition(described, len(p.Errors) > 0 || x.lacking > lacking || x.filtered > filtered || out.TooLarge > 0)
	}()
	if o.Missing {
		return x.writeLost(ctx, p, out, log, described, x.missingSources(ctx, p, log, described))
	}
	splits, err := splitTransactions(ctx, p, log)
	if err != nil {
		return err
	}
	for _, t := range slices.Concat(committedHanging(tx, log), x.committedElsewhere(p, log)) {
		if !slices.ContainsFunc(splits, func(s splitTransaction) bool { return s.producer == t.producer && s.from == t.from }) {
			splits = append(splits, t)
		}
	}
	unended, err := unendedTransactions(p, log, splits)
	if err != nil {
		return err
	}
	splits = append(splits, unended...)
	for split := range lists.Pointers(splits) {
		split.from = max(split.from, p.DeletedIn(split.holder), p.DeletedIn(log))
		if split.from >= split.to {
			continue
		}
		if split.aborted {
			text.AddExposed(p.Name, split.producer, split.from, split.to)
		} else if len(o.Grades) == 0 || slices.Contains(o.Grades, commitment.Yes) {
			split.preferBrokers(p, o.Brokers)
			s, r := split.source(x.source(p, split.holder, hanging))
			sources, described.Ranges = append(sources, s), append(described.Ranges, r)
		}
	}
	_, awaited := verdict.AwaitedLeader(p)
	for l := range model.Pieces(slices.Concat(p.Losses, p.Unreadable, awaited, truncatedTail(p))) {
		if len(o.Grades) > 0 && !slices.Contains(o.Grades, l.Committed) {
			text.OtherGrades.Add(l)
			if l.Counts() {
				described.Ranges = append(described.Ranges, rangeOf(l, receipt.SavedPart))
			}
			continue
		}
		c, remote := copyWithRecords(p, l, o.Brokers...)
		switch {
		case c != nil:
			r := rangeOf(l, receipt.SavedAll)
			r.IsTail = isTruncatedTail(p, l)
			described.Ranges = append(described.Ranges, r)
		case remote:
			described.Ranges = append(described.Ranges, rangeOf(l, receipt.SavedPart))
			a.Untold++
			continue
		default:
			described.Ranges = append(described.Ranges, rangeOf(l, receipt.NoCopy))
			if l.Counts() {
				a.NoCopy++
			}
			continue
		}
		a.Copies = lists.AppendNew(a.Copies, c.Dir)
		s := x.source(p, c, hanging)
		s.From, s.To = *l.From, keep.PastDamage(p, c.Log, *l.To)
		s.Lost = &export.Lost{Committed: string(l.Committed), Acknowledged: string(l.Acknowledged), Cause: l.Cause}
		sources = append(sources, s)
	}
	sources = append(sources, x.missedSources(p, log, described, a)...)
	return x.writeLost(ctx, p, out, log, described, x.withUnpredicted(ctx, p, log, described, sources))
}

// describeDestroyed records the losses and the readers of a partition of which no log is left.
func (x *Exporter) describeDestroyed(ctx context.Context, p *model.Partition) {
	described := describe(p)
	for l := range model.Pieces(p.Losses) {
		described.Ranges = append(described.Ranges, rangeOf(l, receipt.NoCopy))
	}
	if !x.text.Redacted {
		described.Groups = x.Inc.GroupReaders(ctx, p)
	}
	x.addPartition(described, false)
}

// writeLost writes the records of the sources, each marked with what the leader's log has in its place.
func (x *Exporter) writeLost(ctx context.Context, p *model.Partition, out *inventory.ExportedPartition, log *model.Copy, described *receipt.ExportedPartition, sources []*export.Source) error {
	a := out.Against
	sources = x.collectedPart(p, sources)
	if len(x.o.Brokers) > 0 {
		a.Copies = x.selectedDirs(p, sources)
	}
	if len(sources) == 0 && a.NoCopy+a.Untold == 0 {
		return nil
	}
	if x.isAgainst(log.Log.Partition) && len(sources) > 0 && p.IsKnownNotToLead(log) {
		x.text.NotLeading = append(x.text.NotLeading, p.Name)
	}
	against := x.source(p, log, x.hanging(ctx, p)).Everything()
	if log.Log.FromBundle() || len(log.Log.Unread) > 0 { // records before the divergence cannot be newer than a lost one, so skip them
		against.From = log.Log.LogEndOffset
		for _, s := range sources {
			against.From = min(against.From, s.From)
			if forks := log.Log.OtherEpochs(s.Log); len(forks) > 0 {
				against.From = min(against.From, forks[0].From)
			}
		}
	}
	taken, err := takenRecords(p, log, sources)
	if err != nil {
		return err
	}
	against.Taken, described.Taken = taken, taken
	unread := p.RemotePartOf(log).Span
	if isLeaderUnread(p) {
		against.From = log.Log.LogEndOffset
		unread = replica.Span{To: log.Log.LogEndOffset}
	}
	keeps := x.withOwnMarkers(ctx, p, sources)
	wanted := func(s *export.Source, r *export.Record) bool {
		isKept := keeps(s, r)
		if isKept {
			noteUnproved(p, described, r)
		}
		return isKept
	}
	x.setWindow(ctx, sources, wanted)
	records := compare(ctx, sources, wanted, against)
	return x.write(p, out, notComparedIn(unread, records), sources...)
}

// notComparedIn withdraws the mark Absent at the offsets of a log that were not read, where the record's retry would be.
func notComparedIn(remote replica.Span, records iter.Seq2[*export.Record, error]) iter.Seq2[*export.Record, error] {
	return func(yield func(*export.Record, error) bool) {
		for r, err := range records {
			isRemote := err == nil && remote.From <= r.Offset && r.Offset < remote.To
			if isRemote && r.Lost.Mark.Kind == export.Absent {
				r.Lost.Mark.Kind = export.NotCompared
			}
			if !yield(r, err) {
				return
			}
		}
	}
}

// keepsLost applies the filters to a lost record, and counts the restorable records that they drop.
func (x *Exporter) keepsLost(_ *export.Source, r *export.Record) bool {
	keeps := x.keeps(r)
	if x.o.Only != nil && keeps && !x.isUndecided(r) {
		x.o.Only(r)
		return false
	}
	if !keeps && !r.Control && r.State != visibility.Aborted {
		x.filtered++
	}
	return keeps
}

// copyWithRecords returns a copy among the inputs that has the records of a loss. If there is none, remote
// reports whether tiered storage has them.
func copyWithRecords(p *model.Partition, l *model.Loss, preferred ...int32) (c *model.Copy, remote bool) {
	holders, remote := copiesOf(p, l)
	if len(holders) == 0 {
		return nil, remote
	}
	if some := lists.Filter(holders, func(c *model.Copy) bool { return c.Broker.In(preferred) }); len(some) > 0 {
		holders = some
	}
	// Only one of several bundles needs to have the records.
	at := slices.IndexFunc(holders, func(c *model.Copy) bool { return c.Log.Lacks(*l.From, *l.To, bundle.Records) == nil })
	return holders[max(at, 0)], false
}

// copiesOf returns the readable copies that have the records of a loss, and whether remote storage has them.
func copiesOf(p *model.Partition, l *model.Loss) (holders []*model.Copy, remote bool) {
	if l.Basis != "copy" || l.From == nil || l.To == nil {
		return nil, false
	}
	for _, ref := range l.Copies {
		if ref.State == model.RemoteState {
			remote = true
			continue
		}
		for _, c := range p.Copies {
			if c.Log == nil || c.Err != nil || c.Broker != ref.Broker || c.State != ref.State {
				continue
			}
			if c.Dir == ref.File || len(c.Log.Segments) > 0 && c.Log.Segments[0].Log.Path == ref.File {
				holders = append(holders, c)
			}
		}
	}
	return holders, remote
}
