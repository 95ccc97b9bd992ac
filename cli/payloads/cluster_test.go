package payloads

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"kafsck/internal/logtest"
)

// written is one append to a leader. The followers that fetch it share the value.
type written struct {
	logtest.Batch
	commits     bool // it is a COMMIT marker
	isCommitted bool // the high watermark has passed it
}

type broker struct {
	id        int
	log       []*written
	epochs    []string // the lines of leader-epoch-checkpoint
	watermark int64
	// cleaned is the number of batches that the cleaner has passed.
	cleaned int
}

// cluster has three brokers and one partition. A broker that has stopped returns only to be elected uncleanly, so that
// every fork is still on a disk at the end.
type cluster struct {
	random      *rand.Rand
	start       int64
	brokers     []*broker
	isr         []*broker // the first one leads
	epoch       int32
	isCompacted bool
	events      []string // in the language of package scenario
	nowMs       int64
}

func (c *cluster) leader() *broker { return c.isr[0] }

func (c *cluster) end(b *broker) int64 {
	if len(b.log) == 0 {
		return c.start
	}
	return b.log[len(b.log)-1].NextOffset()
}

// record adds a line to the scenario, in which each line takes a minute.
func (c *cluster) record(format string, args ...any) {
	c.nowMs = logtest.T0 + int64(len(c.events))*60_000 + 1
	c.events = append(c.events, fmt.Sprintf(format, args...))
}

func (c *cluster) append(w *written) {
	w.BaseOffset = c.end(c.leader())
	w.Epoch = c.epoch
	c.leader().log = append(c.leader().log, w)
}

func (c *cluster) replicate() {
	leader := c.leader()
	for _, w := range leader.log {
		w.isCommitted = true
	}
	for _, b := range c.isr {
		b.log = slices.Clone(leader.log)
		b.epochs = slices.Clone(leader.epochs)
		b.watermark = c.end(leader)
	}
}

func (c *cluster) stopFollower() {
	last := len(c.isr) - 1
	stopped := c.isr[last]
	c.isr = c.isr[:last]
	c.record("stop %d ; change isr=%s", stopped.id, ids(c.isr))
}

// replaceLeader elects an in-sync follower, or else another broker uncleanly.
func (c *cluster) replaceLeader() {
	old := c.leader()
	c.isr = c.isr[1:]
	c.epoch++
	if len(c.isr) > 0 {
		c.record("fence %d ; leader %d isr=%s", old.id, c.leader().id, ids(c.isr))
	} else {
		c.record("stop %d ; leader none", old.id)
		c.isr = []*broker{c.brokers[(old.id+c.random.IntN(2))%3]}
		c.epoch++
		c.record("start %[1]d ; leader %[1]d isr=%[1]d", c.leader().id)
	}
	c.beginEpoch()
}

func (c *cluster) beginEpoch() {
	b := c.leader()
	start := fmt.Sprint(":", c.end(b))
	b.epochs = slices.DeleteFunc(b.epochs, func(line string) bool { return strings.HasSuffix(line, start) })
	b.epochs = append(b.epochs, fmt.Sprint(c.epoch, start))
}

func ids(brokers []*broker) string {
	var list []string
	for _, b := range brokers {
		list = append(list, fmt.Sprint(b.id))
	}
	return strings.Join(list, ",")
}

// stored returns the batches of a broker's files. The cleaner keeps the newest record of each key among those that it
// has passed.
func (b *broker) stored() (batches []logtest.Batch) {
	newest := map[string]int64{}
	for _, w := range b.log[:b.cleaned] {
		for i, r := range w.Records {
			newest[string(r.Key)] = w.BaseOffset + int64(i)
		}
	}
	for n, w := range b.log {
		kept := w.Batch
		if n < b.cleaned {
			kept.Records = nil
			kept.LastDelta = int32(len(w.Records) - 1)
			for i, r := range w.Records {
				if newest[string(r.Key)] == w.BaseOffset+int64(i) {
					kept.Records = append(kept.Records, r)
					kept.Deltas = append(kept.Deltas, int32(i))
				}
			}
		}
		if len(kept.Records) > 0 {
			batches = append(batches, kept)
		}
	}
	return batches
}

// scenario returns the events and the disks.
func (c *cluster) scenario() string {
	lines := slices.Clone(c.events)
	for _, b := range c.brokers {
		facts := []string{fmt.Sprintf("replica %d ; segment %d", b.id, c.start)}
		for _, batch := range b.stored() {
			facts = append(facts, fmt.Sprintf("raw hex=%x", batch.Encode()))
		}
		facts = append(facts, "epochs "+strings.Join(b.epochs, " "), fmt.Sprint("hw ", b.watermark))
		if b.cleaned > 0 {
			end := b.log[b.cleaned-1].NextOffset()
			facts = append(facts, fmt.Sprintf("segment %d ; cleaner %d", end, end))
		}
		lines = append(lines, strings.Join(facts, " ; "))
	}
	return strings.Join(lines, "\n")
}

// play returns the cluster at the end of a seed's history.
func play(seed int) *cluster {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	c := &cluster{random: random, start: pick(random, int64(0), 0, 1<<32-20), isCompacted: random.IntN(5) == 0}
	c.brokers = []*broker{{id: 1}, {id: 2}, {id: 3}}
	c.isr = slices.Clone(c.brokers)
	policy := "delete"
	if c.isCompacted {
		policy = "compact"
	}
	c.record("create 1,2,3 retention.ms=-1 min.insync.replicas=1 cleanup.policy=%s", policy)
	c.beginEpoch()
	a := newApplication(c)
	a.produce(1 + random.IntN(9))
	c.replicate()
	for range 1 + random.IntN(3) {
		for range random.IntN(len(c.isr)) {
			c.stopFollower()
		}
		a.produce(pick(random, 0, 1, 9, 50))
		c.replicate()
		old := c.leader()
		var unanswered []*written
		if len(c.isr) > 1 {
			unanswered = a.produceUnanswered()
		}
		c.replaceLeader()
		a.resume(old.log, unanswered)
		a.produce(pick(random, 0, 1, 9, 50))
		c.replicate()
	}
	if c.isCompacted && random.IntN(3) > 0 {
		c.leader().cleaned = len(c.leader().log)
	}
	return c
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
