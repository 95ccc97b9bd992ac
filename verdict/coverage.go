package verdict

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Coverage says what a run has covered. A headline that reports no fault claims only what it shows; see claim.go.
// Shard files store it.
type Coverage struct {
	// HasOneBroker is Question.OneBroker.
	HasOneBroker bool `cbor:"OneBroker"`
	// Empty says that the inputs hold neither a partition nor cluster metadata.
	Empty bool
	// History is set if the inputs hold cluster metadata, but no partition.
	History *History
	// Omitted has the partitions that were not read at all, and Seen the others.
	Omitted incident.Omitted
	Seen    Seen `cbor:"-"`
	Quick   QuickScope
	// Period is nil unless the run was limited to one.
	Period *Period `cbor:"-"`
}

// CoverageOf determines the coverage from the directory listing, without reading any log.
func CoverageOf(inc *incident.Incident) Coverage {
	type node struct {
		cluster *model.Cluster
		broker  model.BrokerRef
	}
	withData := map[node]bool{}
	for _, ref := range inc.Refs() {
		for _, b := range ref.Brokers {
			withData[node{ref.Cluster, b}] = true
		}
	}
	history := HistoryOf(inc)
	metadata := history != nil && history.ZooKeeperOnly || slices.ContainsFunc(inc.Case.Brokers, func(b *logdir.Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil })
	})
	return Coverage{HasOneBroker: len(withData) <= 1, Empty: len(withData) == 0 && !metadata, Quick: QuickScopeOf(inc), History: history, Omitted: inc.Omitted()}
}

// Comparison says whether the replicas of a partition could be compared, or why not.
type Comparison int

// The values of Comparison. Those from OneReplica on leave the question open.
const (
	Compared     Comparison = iota
	Unreplicated            // no other replica exists
	OneReplica
	NoSegments
	NoCommonOffset
	NoCommonBatch // of logs that are only assumed to be copies
	comparisons
)

// Seen counts what was read and compared of the partitions among the inputs.
type Seen struct {
	Partitions int
	// Paired counts the partitions of which at least two replicas were read. Removed counts the partitions of topics
	// that are out of service, and By all others.
	Paired, Removed int
	By              [comparisons]int
	// InPart counts the partitions with a replica whose segments were not all read.
	InPart int
	// Brokers are the brokers that hold the live replicas.
	Brokers []model.BrokerRef
	// Absent are the brokers that have replicas, but no disk among the inputs.
	Absent []int32
	// WithoutMetadata is set if nothing says which replicas a partition has. Lagging is set if a follower is behind.
	WithoutMetadata, Lagging bool
	// Unclean counts the partitions that had an unclean election that --known does not list, and of which only the leader's missing log can show the result.
	Unclean int
	// ElectedUncleanly are the brokers that those elections chose.
	ElectedUncleanly []int32
	// Unjudged counts all partitions whose leader's log is missing.
	Unjudged int
	// Uncopied counts the partitions whose later segments may not have been copied.
	Uncopied int
	// LacksOldest are the brokers whose oldest segments may not have been copied.
	LacksOldest []model.BrokerRef
	// UnknownIdentity counts the partitions whose logs do not have Kafka's names.
	UnknownIdentity int
	// KeysUncompared are the compacted partitions that were compared only by their leader epochs.
	KeysUncompared []string
}

func (s *Seen) add(p *model.Partition) {
	s.Partitions++
	if p.HasUnknownIdentity() {
		s.UnknownIdentity++
	}
	if slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return u.Uncopied && !u.IsOldest }) {
		s.Uncopied++
	}
	for _, u := range p.Undetermined {
		if u.IsOldest {
			s.LacksOldest = Union(s.LacksOldest, u.Broker)
		}
	}
	if p.KeysUncompared {
		s.KeysUncompared = append(s.KeysUncompared, p.Name)
	}
	read := lists.Filter(p.Copies, func(c *model.Copy) bool { return c.IsCompared() && c.Err == nil })
	for _, c := range read {
		s.Brokers = Union(s.Brokers, c.Broker)
	}
	isRequested := slices.ContainsFunc(read, func(c *model.Copy) bool { return c.Requested })
	if p.Removal != "" && !isRequested {
		s.Removed++
	} else {
		s.addReplicas(p, read)
	}
	if !p.Ruling.Judged {
		s.Unjudged++
	}
	unclean := lists.Filter(p.Changes, func(c kraft.Change) bool { return c.Unclean && !slices.Contains(p.Known.Elections, c.LeaderEpoch) })
	if !p.Ruling.Judged && len(unclean) > 0 && !model.AnyCounts(p.Losses) {
		s.Unclean++
		for _, c := range unclean {
			s.ElectedUncleanly = sortedIDs(s.ElectedUncleanly, c.Leader)
		}
	}
	s.Absent = sortedIDs(s.Absent, p.AbsentReplicas().NotGiven...)
	s.WithoutMetadata = s.WithoutMetadata || lacksMetadata(p)
	isBehind := slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return d.Kind == diff.Behind && d.A.Broker != d.B.Broker })
	s.Lagging = s.Lagging || (isBehind && !model.HasCode(p.Findings, finding.PartitionMarkedFailed))
}

// WhyLacksOldest says whose oldest segments leave a doubt. It is "" if there are none.
func (s *Seen) WhyLacksOldest() string {
	if len(s.LacksOldest) == 0 {
		return ""
	}
	var labels []string
	for _, b := range s.LacksOldest {
		labels = append(labels, visible.Escape(b.Label()))
	}
	return "the oldest segments of " + words.Some(labels, 3) + " were not copied, or were removed by hand"
}

func (s *Seen) addReplicas(p *model.Partition, read []*model.Copy) {
	logs := lists.Filter(read, func(c *model.Copy) bool { return c.Log != nil && len(c.Log.Segments) > 0 })
	if len(read) > 1 {
		s.Paired++
	}
	isInPart := len(logs) < len(read) || p.AbsentReplicas().AnyExists()
	lacksOldest := slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.OldestSegmentRemoved })
	if isInPart || lacksOldest {
		s.InPart++
	}
	switch {
	case len(logs) < min(len(read), 2):
		s.By[NoSegments]++
	case len(logs) < 2 && (isInPart || lacksMetadata(p)):
		s.By[OneReplica]++
	case len(logs) < 2:
		s.By[Unreplicated]++
	case !eachHasPartner(logs, haveCommonOffsets):
		s.By[NoCommonOffset]++
	case !eachHasPartner(logs, (*model.Copy).IsRelatedTo):
		s.By[NoCommonBatch]++
	default:
		s.By[Compared]++
	}
}

func lacksMetadata(p *model.Partition) bool {
	return p.Cluster == nil || (p.Cluster.State == nil && !p.Cluster.IsAlone())
}

func eachHasPartner(logs []*model.Copy, fits func(a, b *model.Copy) bool) bool {
	return !slices.ContainsFunc(logs, func(a *model.Copy) bool {
		return !slices.ContainsFunc(logs, func(b *model.Copy) bool { return a != b && fits(a, b) })
	})
}

// haveCommonOffsets also holds for a log without records whose end lies within the other.
func haveCommonOffsets(a, b *model.Copy) bool {
	from := max(a.Log.LogStartOffset, b.Log.LogStartOffset)
	to := min(a.Log.LogEndOffset, b.Log.LogEndOffset)
	hasEmpty := a.Log.LogStartOffset == a.Log.LogEndOffset || b.Log.LogStartOffset == b.Log.LogEndOffset
	return from < to || (from == to && hasEmpty)
}

// Period is the time to which a history was limited.
type Period struct {
	// FromMs and ToMs are 0 for an open end.
	FromMs, ToMs int64
	// UncleanOutside counts the unclean elections at other times.
	UncleanOutside int
	// IsCovered is set if the metadata reach into the period.
	IsCovered bool
}

// PeriodOf returns nil if the histories were not limited.
func PeriodOf(histories []*history.History, window history.HistoryOptions) *Period {
	if window == (history.HistoryOptions{}) {
		return nil
	}
	p := &Period{FromMs: window.FromMs, ToMs: window.ToMs}
	for _, h := range histories {
		p.UncleanOutside += h.UncleanOutside
		overlaps := h.FromMs <= h.Reach.ToMs && h.Reach.FromMs < h.ToMs
		p.IsCovered = p.IsCovered || (h.State != nil && overlaps)
	}
	return p
}

// History summarises the cluster metadata when the inputs have no partition logs.
type History struct {
	UncleanElections, Leaderless int
	// ZooKeeperOnly is set if the inputs are ZooKeeper's files without any broker. Nothing is counted then.
	ZooKeeperOnly bool
}

// HistoryOf returns the History of inputs that hold cluster metadata and no partition. Otherwise it returns nil.
func HistoryOf(inc *incident.Incident) (sum *History) {
	for range inc.Case.AllPartitions() {
		return nil
	}
	if len(inc.Refs()) > 0 { // all their replicas are dead
		return nil
	}
	if len(inc.Case.Brokers) == 0 && len(inc.Case.ZooKeeper) > 0 {
		return &History{ZooKeeperOnly: true}
	}
	for _, h := range inc.Histories(history.HistoryOptions{}) {
		if sum == nil && h.State != nil {
			sum = new(History)
		}
		for _, p := range h.Partitions {
			if sum.UncleanElections += len(p.Unclean); p.Topic.RemovedAt < 0 && p.Last().Leader < 0 {
				sum.Leaderless++
			}
		}
	}
	return sum
}
