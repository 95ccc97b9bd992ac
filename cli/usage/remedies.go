package usage

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Remedy is one way to free space.
type Remedy struct {
	// Reason is the obstacle that the remedy removes. It is empty for segments that are already
	// due, and for the change in Options.Set.
	Reason broker.Reason
	Topic  string // empty if the remedy concerns several topics
	// Bytes is how much the remedy frees on the disks among the inputs. If AtMost is set, it is
	// only an upper bound.
	Bytes  int64
	AtMost bool
	// Deletes is set if the remedy deletes records that the current settings would keep.
	Deletes    bool
	What, Cost string
	Commands   []string

	compacted []*Replica // those that it lets the cleaner work on
}

func (m Remedy) compacts() bool { return len(m.compacted) > 0 }

// A finder returns the remedies for replicas that keep their data for the same reason. The list has
// the largest replica first.
type finder func(r *Report, list []*Replica) []Remedy

// topicRemedies act on one topic.
var topicRemedies = map[broker.Reason]finder{
	broker.WithinRetention: (*Report).lowerLimit,
	broker.NoLimit:         (*Report).lowerLimit,
	broker.ActiveSegment:   (*Report).rollSooner,
	broker.DirtyRatio:      (*Report).lowerRatio,
	broker.CompactionLag:   (*Report).lowerLag,
	broker.FutureTimestamp: (*Report).deleteMisdated,
	broker.OpenTransaction: (*Report).abortTransactions,
}

// brokerRemedies act on brokers, and so on all topics at once.
var brokerRemedies = map[broker.Reason]finder{
	broker.MissingTimeIndex: (*Report).rebuildTimeIndexes,
	broker.HighWatermark:    (*Report).restoreISR,
	broker.StuckCleaner:     (*Report).restartCleaner,
	broker.CleanerDisabled:  (*Report).enableCleaner,
	broker.PendingUpload:    (*Report).resumeUploads,
}

func (r *Report) findRemedies() {
	if len(r.Set) > 0 {
		for _, t := range r.Topics {
			r.addRemedies(t.Replicas, "", r.applyChange(t))
		}
	} else {
		r.addRemedies(nil, "", r.letRun())
		r.apply(brokerRemedies, r.bySize())
		for _, t := range r.Topics {
			r.apply(topicRemedies, t.Replicas)
		}
	}
	largestFirst(r.Remedies, func(m Remedy) int64 { return m.Bytes })
}

func (r *Report) apply(finders map[broker.Reason]finder, replicas []*Replica) {
	for _, group := range byReason(replicas) {
		if find := finders[group[0].Reason]; find != nil {
			r.addRemedies(group, group[0].Reason, find(r, group))
		}
	}
}

func (r *Report) addRemedies(replicas []*Replica, reason broker.Reason, list []Remedy) {
	topic := ""
	if names := topicsOf(replicas); len(names) == 1 {
		topic = names[0]
	}
	for _, m := range list {
		m.Cost += words.Prefixed(" ", keylessWarning(m.compacted))
		if m.Topic, m.Reason = topic, reason; m.Bytes > 0 {
			r.Remedies = append(r.Remedies, m)
		}
	}
}

// topicsOf names the topics of some replicas, in their order.
func topicsOf(replicas []*Replica) (names []string) {
	seen := map[*Topic]bool{}
	for _, x := range replicas {
		if !seen[x.Topic] {
			seen[x.Topic], names = true, append(names, x.Topic.Name)
		}
	}
	return names
}

// byReason groups replicas and keeps their order. The group that keeps the most bytes comes first.
func byReason(replicas []*Replica) (groups [][]*Replica) {
	for _, x := range replicas {
		i := slices.IndexFunc(groups, func(g []*Replica) bool { return g[0].Reason == x.Reason })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], x)
	}
	largestFirst(groups, func(g []*Replica) int64 { return sum(g, (*Replica).keptBytes) })
	return groups
}

func (r *Report) setCommand(t *Topic, name string, value any) []string {
	return []string{visible.Command(kafkacmd.SetTopic(r.Release(t.Cluster), t.Name, fmt.Sprint(name, "=", value))...)}
}

// letRun returns the remedy for segments that are already due for deletion. The broker only has to
// run, and retention deletes them.
func (r *Report) letRun() []Remedy {
	m := Remedy{Bytes: sum(r.Replicas, (*Replica).due), Commands: []string{r.Again("predict", "start"), r.Again("")},
		What: "A running broker deletes these within 5 minutes by default. DO NOT START a stopped one before these commands have checked its start.",
		Cost: "The due records are deleted permanently. To keep them, raise the retention first."}
	if slices.ContainsFunc(r.Disks, func(d *Disk) bool { return d.Dir.Live }) {
		m.What, m.Commands = "Wait for the next check of retention, which comes every 5 minutes by default.", []string{}
	}
	return []Remedy{m}
}

// changes lists Options.Set as NAME=VALUE.
func (o *Options) changes() (list []string) {
	for _, name := range lists.SortedKeys(o.Set) {
		list = append(list, name+"="+o.Set[name])
	}
	return list
}

// applyChange returns the command that applies Options.Set to a topic, if that frees any space.
func (r *Report) applyChange(t *Topic) []Remedy {
	m := Remedy{What: "Make the change on " + t.Name + ".", Cost: rewriteCost}
	var compacted []*Replica
	for _, x := range t.Replicas {
		before := x.settings.before
		if before == nil || x.Err != nil {
			continue
		}
		if x.DueBytes > x.DueBefore {
			m.Bytes, m.Deletes = m.Bytes+x.DueBytes-x.DueBefore, m.Deletes || !x.settings.Uploads() || x.settings.totalLimitsDiffer()
		}
		if x.Cleanable.Chosen && !broker.Cleaning(&x.Rest, before, r.AtMs).Chosen {
			compacted, m.Deletes = append(compacted, x), m.Deletes || !before.Compact
		}
	}
	m.addCompaction(compacted)
	if m.Deletes {
		m.Cost = "The records are deleted permanently from all replicas, even if a consumer has not read them."
	} else if len(compacted) == 0 {
		m.Cost = tieredCost
	}
	m.Commands = []string{visible.Command(kafkacmd.SetTopic(r.Release(t.Cluster), t.Name, r.changes()...)...)}
	if m.Deletes && len(r.Named)+len(r.NamedPartitions) == 0 {
		// Make the user name the topic, because a list of deleting commands for all topics is too easy to paste.
		args := []string{"--topic", t.Name}
		for _, change := range r.changes() {
			args = append(args, "--set", change)
		}
		m.What, m.Commands = "The change deletes records of "+t.Name+". To get its command, name the topic with --topic.", []string{r.Again("usage", args...)}
	}
	return []Remedy{m}
}

// totalLimitsDiffer reports whether Options.Set changes the limits that also apply to remote storage.
func (s *settings) totalLimitsDiffer() bool {
	return s.RetentionMs != s.before.RetentionMs || s.RetentionBytes != s.before.RetentionBytes
}

const (
	rewriteCost = "The cleaner uses more disk I/O, and needs room for one segment while it works."
	tieredCost  = "No record is lost. Older records are read from remote storage, which is slower."
	dayMs       = 24 * hourMs
)

// periods are the round values that are proposed for time-based settings, longest first.
var periods = []int64{365 * dayMs, 90 * dayMs, 30 * dayMs, 14 * dayMs, 7 * dayMs, 3 * dayMs, dayMs, 12 * hourMs, 6 * hourMs, hourMs}

// ownedBySystem reports whether a topic belongs to Kafka or to a service such as a schema registry. Old
// records in such topics can still be current state, so deleting them is never proposed.
func ownedBySystem(t *Topic) bool { return strings.HasPrefix(t.Name, "_") }

// lowerLimit proposes the longest retention time that frees a quarter of the logs. If every such
// time would also delete the newest records of a log, it proposes a size limit instead.
func (r *Report) lowerLimit(list []*Replica) []Remedy {
	t, s := list[0].Topic, list[0].settings
	if ownedBySystem(t) || !s.Delete {
		return nil
	}
	// try returns how much the given limits would free in all replicas of the topic, and whether
	// they would empty a replica.
	try := func(ms, bytes int64) (freed int64, empties bool) {
		for _, x := range t.Replicas {
			c := x.settings.LogConfig
			c.RetentionMs, c.LocalRetentionMs, c.RetentionBytes, c.LocalRetentionBytes = ms, ms, bytes, bytes
			n := dueBytes(&x.Rest, &c, r.AtMs)
			freed, empties = freed+n, empties || n > 0 && n == x.keptBytes()
		}
		return freed, empties
	}
	remedy := func(name string, value int64, shown, now, lost string, freed int64) []Remedy {
		m := Remedy{Bytes: freed, Deletes: !s.Uploads(), Cost: tieredCost, Commands: r.setCommand(t, name, value),
			What: fmt.Sprintf("Limit %s to %s (now %s).", t.Name, shown, now)}
		if m.Deletes {
			m.Cost = lost + " are deleted permanently, even if a consumer has not read them."
		}
		return []Remedy{m}
	}
	ms, bytes := s.Limits()
	enough := max(sum(list, (*Replica).keptBytes)/4, 1)
	for _, period := range periods {
		if ms >= 0 && period >= ms {
			continue
		}
		freed, empties := try(period, bytes)
		if empties {
			break
		}
		if freed >= enough {
			return remedy(s.TimeLimit.Name, period, duration(period), duration(ms), "Older records", freed)
		}
	}
	size := roundSize(list[0].keptBytes() / 2)
	if bytes >= 0 && size >= bytes || size == 0 {
		return nil
	}
	freed, _ := try(ms, size)
	return remedy(s.SizeLimit.Name, size, words.Bytes(size)+" a partition", sizeLimit(bytes), "The oldest records", freed)
}

// roundSize rounds down to a multiple of a power of two, by less than an eighth.
func roundSize(n int64) int64 {
	unit := int64(1)
	for n/unit >= 16 {
		unit *= 2
	}
	return n / unit * unit
}

// rollSooner proposes the longest segment.ms that makes the next write roll the active segment.
func (r *Report) rollSooner(list []*Replica) []Remedy {
	age := func(x *Replica) int64 {
		if first := lists.Last(x.Rest.Segments).FirstTimestamp; first >= 0 {
			return r.AtMs - first
		}
		return 0
	}
	t, s := list[0].Topic, list[0].settings
	longest := age(list[0])
	if ms, _ := s.Limits(); ms >= 0 {
		longest = min(longest, max(ms, hourMs))
	}
	i := slices.IndexFunc(periods, func(period int64) bool { return period <= longest })
	if i < 0 || periods[i] >= s.RollMs() {
		return nil
	}
	m := Remedy{AtMost: true, Commands: r.setCommand(t, "segment.ms", periods[i]),
		What: fmt.Sprintf("Roll the segments of %s after %s (now %s). The next write closes the active segment, which %s.", t.Name, duration(periods[i]), duration(s.RollMs()),
			words.If(s.Compact, "can then be compacted", "can then expire")),
		Cost: "The topic gets more and smaller files, and the space is not freed at once."}
	for _, x := range list {
		if age(x) >= periods[i] {
			m.Bytes += lists.Last(x.Rest.Segments).Size
		}
	}
	return []Remedy{m}
}

// chosenWith returns the replicas that the cleaner would choose after a change of their settings.
func (r *Report) chosenWith(list []*Replica, change func(*broker.LogConfig)) []*Replica {
	return lists.Filter(list, func(x *Replica) bool {
		c := x.settings.LogConfig
		change(&c)
		return broker.Cleaning(&x.Rest, &c, r.AtMs).Chosen
	})
}

// addCompaction adds the bytes that compacting the given replicas would free. If their records were not read, only an
// upper bound is known, because a few small tombstones can remove nearly all sealed segments.
func (m *Remedy) addCompaction(list []*Replica) {
	m.compacted = append(m.compacted, list...)
	for _, x := range list {
		if x.Compactable >= 0 {
			m.Bytes += x.Compactable
			continue
		}
		m.Bytes, m.AtMost = m.Bytes+x.Rest.Bytes(0, max(len(x.Rest.Segments)-1, 0)), true
	}
}

func (r *Report) lowerRatio(list []*Replica) []Remedy {
	t := list[0].Topic
	for _, ratio := range []float64{0.3, 0.2, 0.1, 0.05, 0.01} {
		if ratio < list[0].Cleanable.Ratio() {
			m := Remedy{Cost: rewriteCost, Commands: r.setCommand(t, "min.cleanable.dirty.ratio", ratio),
				What: fmt.Sprintf("Compact %s when %s of a log is dirty (now %s).", t.Name, percent(ratio), percent(list[0].settings.MinDirtyRatio))}
			m.addCompaction(r.chosenWith(list, func(c *broker.LogConfig) { c.MinDirtyRatio = ratio }))
			return []Remedy{m}
		}
	}
	return nil
}

func (r *Report) lowerLag(list []*Replica) []Remedy {
	t, now := list[0].Topic, list[0].settings.MinCompactionLagMs
	for _, period := range periods {
		chosen := r.chosenWith(list, func(c *broker.LogConfig) { c.MinCompactionLagMs = period })
		if period < now && !ownedBySystem(t) && slices.Contains(chosen, list[0]) {
			m := Remedy{Deletes: true, Commands: r.setCommand(t, "min.compaction.lag.ms", period),
				What: fmt.Sprintf("Compact the records of %s after %s (now %s).", t.Name, duration(period), duration(now)),
				Cost: "A consumer that lags by more than that sees only the newest value of each key."}
			m.addCompaction(chosen)
			return []Remedy{m}
		}
	}
	return nil
}

func duration(ms int64) string {
	switch {
	case ms < 0:
		return "no limit"
	case ms < 1000:
		return fmt.Sprint(ms, " ms")
	}
	return words.Duration(float64(ms) / 1000)
}

func sizeLimit(bytes int64) string { return words.If(bytes < 0, "no size limit", words.Bytes(bytes)) }

func percent(ratio float64) string { return fmt.Sprintf("%g%%", math.Round(ratio*1000)/10) }
