package cleaning_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
)

const minuteMs = 60_000

type record struct {
	offset, ms  int64
	epoch       int
	key         string
	isTombstone bool
	// horizon is the minute from which this replica's cleaner removes the tombstone, or 0.
	horizon int
}

type segment struct {
	base    int64
	records []record
}

// log is one replica. Each rolls and cleans by itself.
type log struct {
	broker   int
	segments []segment
	epochs   []string
	end      int64
	cleaned  int64
}

func (l *log) records() (all []record) {
	for _, s := range l.segments {
		all = append(all, s.records...)
	}
	return all
}

func (l *log) clone(broker int) *log {
	other := &log{broker, slices.Clone(l.segments), slices.Clone(l.epochs), l.end, l.cleaned}
	for s := range lists.Pointers(other.segments) {
		s.records = slices.Clone(s.records)
	}
	return other
}

// cluster writes a scenario for a compacted topic.
type cluster struct {
	*rand.Rand
	logs             []*log
	lines            []string
	epoch            int
	minute           int
	retentionMinutes int
	hasEventTimes    bool
}

func newCluster(seed uint64, policy string, leastBrokers int) *cluster {
	c := &cluster{Rand: rand.New(rand.NewPCG(seed, 0))}
	c.retentionMinutes = []int{15, 600}[c.IntN(2)]
	c.hasEventTimes = c.IntN(2) == 0
	brokers := leastBrokers + c.IntN(4-leastBrokers)
	for broker := 1; broker <= brokers; broker++ {
		c.logs = append(c.logs, &log{broker: broker, segments: []segment{{}}, epochs: []string{"0:0"}})
	}
	c.add("create %s cleanup.policy=%s delete.retention.ms=%d", "1,2,3"[:2*brokers-1], policy, c.retentionMinutes*minuteMs)
	return c
}

func (c *cluster) add(format string, args ...any) {
	c.lines = append(c.lines, fmt.Sprintf(format, args...))
	c.minute++
}

// live lets some replicas write and clean for a few rounds of eleven minutes.
func (c *cluster) live(logs []*log, rounds int) {
	for range rounds {
		for range 3 + c.IntN(8) {
			c.write(logs)
		}
		for _, l := range logs {
			if c.IntN(2) == 0 {
				c.clean(l)
			}
		}
		c.add("wait")
		c.minute += 10
	}
}

func (c *cluster) write(logs []*log) {
	r := record{offset: logs[0].end, ms: logtest.T0 + int64(c.minute)*minuteMs, epoch: c.epoch}
	r.key = fmt.Sprint("once", c.epoch, "-", r.offset)
	if all := logs[0].records(); len(all) > 0 && c.IntN(2) == 0 {
		r.key = all[c.IntN(len(all))].key
		r.isTombstone = c.IntN(3) == 0
	}
	if c.hasEventTimes {
		r.ms -= c.Int64N(100_000 * minuteMs)
	}
	for _, l := range logs {
		if len(lists.Last(l.segments).records) > c.IntN(6) {
			l.segments = append(l.segments, segment{base: r.offset})
		}
		active := lists.LastOrNil(l.segments)
		active.records = append(active.records, r)
		l.end++
	}
}

func (c *cluster) clean(l *log) {
	l.cleaned = lists.Last(l.segments).base
	latest := map[string]int64{}
	for _, r := range l.records() {
		if r.offset < l.cleaned {
			latest[r.key] = r.offset
		}
	}
	for s := range lists.Pointers(l.segments[:len(l.segments)-1]) {
		s.records = slices.DeleteFunc(s.records, func(r record) bool { return r.offset < latest[r.key] || (r.horizon > 0 && c.minute > r.horizon) })
		for r := range lists.Pointers(s.records) {
			if r.isTombstone && r.horizon == 0 {
				r.horizon = c.minute + c.retentionMinutes
			}
		}
	}
}

// copy adds the files of all brokers, as they are now.
func (c *cluster) copy(moment string) {
	facts := []string{moment}
	for _, l := range c.logs {
		facts = append(facts, fmt.Sprint("replica ", l.broker))
		for _, s := range l.segments {
			facts = append(facts, fmt.Sprint("segment ", s.base))
			for _, r := range s.records {
				value := map[bool]string{true: "null", false: "equal"}[r.isTombstone]
				facts = append(facts, fmt.Sprintf("batch base=%d epoch=%d ts=%d key=%s value=%s", r.offset, r.epoch, r.ms, r.key, value))
			}
		}
		facts = append(facts, "epochs "+strings.Join(l.epochs, " "), fmt.Sprint("hw ", l.end), fmt.Sprint("cleaner ", l.cleaned), "clean", "metadata")
	}
	c.add("%s", strings.Join(facts, " ; "))
}

func (c *cluster) judge(t *testing.T) *model.Partition {
	return scenario.Partition(t, scenario.Open(t, strings.Join(c.lines, "\n"), incident.Options{CountDifferences: true}))
}

func isLatest(r record, all []record) bool {
	return !slices.ContainsFunc(all, func(o record) bool { return o.key == r.key && (o.epoch > r.epoch || o.offset > r.offset) })
}

func eachSeed(t *testing.T, test func(*testing.T, uint64)) {
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(60, 2000)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { test(t, seed) })
	}
}

func TestTwoCopiesOfAHealthyLogAreOrdinary(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		c := newCluster(seed, "compact", 1)
		c.live(c.logs, 3)
		c.copy("before")
		c.live(c.logs, c.IntN(8))
		c.copy("after")
		if p := c.judge(t); lacked(p) != "" || !p.Changed.IsOrdinary() {
			t.Errorf("got %q and the changes %+v for\n%s", lacked(p), p.Changed.Changes, strings.Join(c.lines, "\n"))
		}
	})
}

// A removed, emptied or cut segment that held a key's latest value is not ordinary, unless a tombstone can have expired.
func TestLostSegmentIsNotOrdinary(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		c := newCluster(seed, "compact", 1)
		c.live(c.logs, 3)
		c.copy("before")
		l := c.logs[c.IntN(len(c.logs))]
		earlier, copiedAt := l.clone(l.broker), c.minute
		c.live(c.logs, c.IntN(4))
		all := l.records()
		at := 1 + c.IntN(max(len(l.segments)-2, 1))
		if at >= len(l.segments)-1 {
			return
		}
		taken := l.segments[at].records
		switch kept := min(c.IntN(3)-1, len(taken)); kept {
		case -1:
			l.segments = slices.Delete(l.segments, at, at+1)
		default:
			l.segments[at].records, taken = taken[:kept], taken[kept:]
		}
		c.copy("after")
		isShort := c.minute-copiedAt < c.retentionMinutes
		isDense := int64(len(lists.Filter(l.records(), func(r record) bool { return r.offset >= earlier.end }))) == l.end-earlier.end
		p := c.judge(t)
		for _, r := range taken {
			isShown := r.offset < earlier.end && !r.isTombstone && isLatest(r, all) && (isShort || isDense)
			if isShown && (p.Changed.IsOrdinary() || !p.Changed.HasDropped(r.offset, r.offset+1)) {
				t.Fatalf("broker %d has lost offset %d, but the changes are %+v for\n%s", l.broker, r.offset, p.Changed.Changes, strings.Join(c.lines, "\n"))
			}
		}
	})
}

// Later copies lower no proved loss, unless a later value has replaced those records.
func TestLaterCopiesKeepAProvedLoss(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		c := newCluster(seed, "compact,delete", 2)
		c.live(c.logs, 2)
		c.add("change isr=1")
		old, others := c.logs[0], c.logs[1:]
		c.live(c.logs[:1], 1+c.IntN(2))
		c.add("fence 1 ; leader 2 isr=2")
		c.epoch++
		for _, l := range others {
			l.epochs = append(l.epochs, fmt.Sprint("1:", l.end))
		}
		c.live(others, 1)
		c.copy("before")
		first := c.judge(t)

		c.add("unfence 1 ; change isr=%s", "1,2,3"[:2*len(c.logs)-1])
		c.logs[0] = others[0].clone(1)
		c.live(c.logs, 1+c.IntN(5))
		all := slices.Concat(old.records(), others[0].records())
		for _, l := range c.logs {
			c.expire(l, c.Int64N(l.end))
		}
		c.copy("after")
		both := c.judge(t)
		for _, r := range old.records() {
			if isProvedLost(first, r) && isLatest(r, all) && !isProvedLost(both, r) && !r.isTombstone {
				t.Fatalf("offset %d is lost (%s), but not with the later copies (%s) in\n%s", r.offset, lacked(first), lacked(both), strings.Join(c.lines, "\n"))
			}
		}
	})
}

// expire lets retention delete the segments that end below an offset.
func (c *cluster) expire(l *log, below int64) {
	for len(l.segments) > 1 && l.segments[1].base <= below {
		l.segments = l.segments[1:]
	}
	start := l.segments[0].base
	var fork int64
	if _, err := fmt.Sscanf(l.epochs[1], "1:%d", &fork); err != nil || start < fork {
		l.epochs[0] = fmt.Sprint("0:", start)
	} else {
		l.epochs = []string{fmt.Sprint("1:", start)}
	}
	l.cleaned = max(l.cleaned, start)
}

func isProvedLost(p *model.Partition, r record) bool {
	for l := range model.Pieces(p.Losses) {
		if l.Committed == commitment.Yes && l.Overlaps(r.offset, r.offset+1) && slices.Contains(l.Epochs, int32(r.epoch)) {
			return true
		}
	}
	return false
}
