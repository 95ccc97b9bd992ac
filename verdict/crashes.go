package verdict

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/incident/history"
	"kafsck/incident/model"
)

// CrashEvent is one crash of brokers, with the partitions that it left without an in-sync replica.
type CrashEvent struct {
	Cluster      *model.Cluster
	Processes    []model.Process // by broker
	FromMs, ToMs int64
	// Down has the brokers in the order in which they went down, as far as the controller has recorded that.
	Down []model.Downtime
	// Partitions counts all that had no in-sync replica left.
	Partitions int
	// Each of these flags is set if model.Crash has it set for at least one of the partitions.
	Pending, Recorded, MaybeRestored, AcksGiven, AcksComplete, NoticedLate bool
	// Open counts the partitions that stay undetermined, and Topics counts them by topic.
	Open   int
	Topics map[string]int
	// Single counts those of them that have one replica.
	Single int
	// Settled counts the partitions for which evidence shows what the crash lost. The key is the
	// kind of evidence; see model.Crash.SettledBy.
	Settled map[string]int
	// Resolved counts the partitions that have no open crash. It counts each only at its first crash of that kind, so it can
	// be added up over events.
	Resolved map[Resolution]int
}

// Resolution is a topic, and the kind of evidence that shows what a crash has lost there.
type Resolution struct{ By, Topic string }

// MayBeSnapshot reports whether the crash is inferred from a free lock, which a snapshot of a volume has too.
func (e *CrashEvent) MayBeSnapshot() bool {
	return e.Pending && e.Cluster != nil && slices.ContainsFunc(e.Brokers(), func(id int32) bool {
		disk := e.Cluster.Disks[e.Cluster.Broker(id)]
		return disk != nil && disk.Window.MayBeSnapshot
	})
}

// MayHaveTruncated reports whether followers have started since the crash, whose server logs may show what it has lost.
func (e CrashEvent) MayHaveTruncated() bool { return e.Open > e.Single && !e.Pending }

// InOrder returns the brokers in the order in which they went down. It returns nil if that is not known of all of them, or if
// one has crashed several times.
func (e *CrashEvent) InOrder() []model.Downtime {
	if len(e.Down) != len(e.Processes) || e.NoticedLate {
		return nil
	}
	return e.Down
}

// EventOf returns the event of a single crash, without its counts.
func EventOf(cluster *model.Cluster, c *model.Crash) CrashEvent {
	return CrashEvent{Cluster: cluster, Processes: c.Processes, FromMs: c.FirstMs(), ToMs: c.TimeMs, Down: mergeDowntimes(slices.Clone(c.Down)),
		Pending: c.Pending, Recorded: c.Recorded, MaybeRestored: c.MaybeRestored, AcksGiven: c.AcksGiven, AcksComplete: c.AcksComplete, NoticedLate: c.NoticedLate,
		Partitions: 1, Topics: map[string]int{}, Settled: map[string]int{}, Resolved: map[Resolution]int{}}
}

// Brokers returns the brokers that crashed, by id.
func (e *CrashEvent) Brokers() []int32 {
	var ids []int32
	for _, p := range e.Processes {
		ids = append(ids, p.Broker)
	}
	return slices.Compact(ids)
}

// Crashes groups the crashes of partitions into events. The zero value is ready for Add.
type Crashes struct{ events []CrashEvent }

// Add adds the crashes of one partition. Crashes that share a broker process are merged into one event.
func (cs *Crashes) Add(cluster *model.Cluster, topic string, crashes []model.Crash) {
	for i := range crashes {
		c := &crashes[i]
		e := EventOf(cluster, c)
		if c.Open() {
			e.Open, e.Topics[topic] = 1, 1
			e.Single = model.BoolToInt(c.Single)
		} else {
			e.Settled[c.SettledBy] = 1
			isFirst := !slices.ContainsFunc(crashes[:i], func(earlier model.Crash) bool { return earlier.SettledBy == c.SettledBy })
			if isFirst && !slices.ContainsFunc(crashes, func(other model.Crash) bool { return other.Open() }) {
				e.Resolved[Resolution{c.SettledBy, topic}] = 1
			}
		}
		// Build a new list rather than change the old one, which a Snapshot may be reading.
		var rest []CrashEvent
		for _, old := range cs.events {
			if old.Cluster == cluster && slices.ContainsFunc(old.Processes, func(p model.Process) bool { return slices.Contains(c.Processes, p) }) {
				e.merge(&old)
			} else {
				rest = append(rest, old)
			}
		}
		cs.events = append(rest, e)
	}
}

func (e *CrashEvent) merge(o *CrashEvent) {
	e.Processes = slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(e.Processes, o.Processes)), func(a, b model.Process) int {
		return cmp.Or(cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.BrokerEpoch, b.BrokerEpoch))
	}))
	e.FromMs, e.ToMs = min(e.FromMs, o.FromMs), max(e.ToMs, o.ToMs)
	e.Pending, e.Recorded, e.AcksGiven = e.Pending || o.Pending, e.Recorded || o.Recorded, e.AcksGiven || o.AcksGiven
	e.AcksComplete, e.MaybeRestored = e.AcksComplete || o.AcksComplete, e.MaybeRestored || o.MaybeRestored
	e.NoticedLate = e.NoticedLate || o.NoticedLate
	e.Down = mergeDowntimes(slices.Concat(e.Down, o.Down))
	e.Partitions += o.Partitions
	e.Open, e.Single = e.Open+o.Open, e.Single+o.Single
	for topic, n := range o.Topics {
		e.Topics[topic] += n
	}
	for by, n := range o.Settled {
		e.Settled[by] += n
	}
	for by, n := range o.Resolved {
		e.Resolved[by] += n
	}
}

// List returns the events, the latest first.
func (cs *Crashes) List() []CrashEvent {
	return slices.SortedFunc(slices.Values(cs.events), func(a, b CrashEvent) int {
		return cmp.Or(cmp.Compare(b.ToMs, a.ToMs), cmp.Compare(a.Processes[0].Broker, b.Processes[0].Broker))
	})
}

// Open reports whether any partition stays undetermined.
func (cs *Crashes) Open() bool {
	return slices.ContainsFunc(cs.events, func(e CrashEvent) bool { return e.Open > 0 })
}

// CrashesOf gathers the crashes in the histories of the metadata.
func CrashesOf(histories []*history.History) *Crashes {
	cs := new(Crashes)
	for _, h := range histories {
		for _, p := range h.Partitions {
			cs.Add(h.Cluster, p.Topic.Name, p.Crashes)
		}
	}
	return cs
}

// shortenedByCrash reports whether two replicas differ only because a crash left them with different lengths.
func shortenedByCrash(p *model.Partition, d *model.Divergence) bool {
	return p.PendingCrash() != nil && (d.Kind == diff.MissingRange || d.Kind == diff.LeaderBehind) &&
		d.From >= min(d.A.Log.LogEndOffset, d.B.Log.LogEndOffset)
}
