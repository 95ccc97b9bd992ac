package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// growing has the shapes in which n counts one thing, for growth.py. The first partition of each forks with -incident.
var growing = map[string]func(n int) []partition{
	"epochs":           func(n int) []partition { return manyElections(n, true) },
	"one-epoch":        oneEpoch,
	"elections":        func(n int) []partition { return manyElections(n, false) },
	"lost-epochs":      manyLostEpochs,
	"unclean":          manyUncleanElections,
	"restarts":         manyRestarts,
	"leader-restarts":  manyLeaderRestarts,
	"deleted-topics":   manyDeletedTopics,
	"lost-gaps":        manyLostGaps,
	"retries":          manyRetries,
	"segments":         manySegments,
	"damage":           manyDamagedPlaces,
	"open":             manyOpenTransactions,
	"idempotent":       manyIdempotentProducers,
	"ids":              manyTransactionalIDs,
	"groups":           manyGroups,
	"record":           largeRecord,
	"headers":          manyHeaders,
	"topics":           manyTopics,
	"log-dirs":         manyLogDirs,
	"server-log":       longServerLog,
	"remote-segments":  manyRemoteSegments,
	"metadata-records": manySettings,
}

// afterBroker changes the finished directory of a broker. It is nil in most shapes.
var afterBroker func(root string, broker int)

// metadata appends to one copy of the metadata log.
type metadata struct{ *writer }

func (m metadata) say(time int, records ...buf) {
	for _, r := range records {
		m.record(m.count, nil, r)
	}
	m.plain(time)
}

// changeOf returns a PartitionChangeRecord. The tags must be in the order of their numbers.
func changeOf(p partition, tags ...buf) buf {
	b := head(5, 1).i32(p.number).raw(uuid(p.topic)...).uvar(len(tags))
	for _, t := range tags {
		b = b.raw(t...)
	}
	return b
}

func isr(ids ...int) buf        { return buf{}.tag(0, buf{}.ints(ids...)) }
func leader(id int) buf         { return buf{}.tag(1, buf{}.i32(id)) }
func recovering(state byte) buf { return buf{}.tag(5, buf{state}) }

func setting(topic, name, value string) buf {
	return head(4, 0).raw(2).cstr(topic).cstr(name).cstr(value).raw(0)
}

// before returns the time of the event i of n, all of which precede the incident.
func before(i, n int) int { return between(tFirst, tShrink-120_000, i, n) }

func one(fill func(w *writer)) []partition {
	ps := small(1)
	ps[0].fill = func(w *writer, _ int) { fill(w) }
	return ps
}

// manyElections has n clean elections, after which broker 1 leads again. Unless all are written in, only the last one is.
func manyElections(n int, areWrittenIn bool) []partition {
	ps := one(func(w *writer) {
		for e := range n + 1 {
			if e > 0 && e < n && !areWrittenIn {
				continue
			}
			if e > 0 {
				w.startEpoch(e)
			}
			traffic{2, 2, 100}.write(w, before(e, n)+10, before(e, n)+20)
		}
	})
	ps[0].lastEpoch = n
	ps[0].past = func(m metadata) {
		for e := 1; e <= n; e++ {
			m.say(before(e, n), changeOf(ps[0], leader((n-e)%3+1)))
		}
	}
	return ps
}

// oneEpoch has the batches of the shape "epochs" without its elections.
func oneEpoch(n int) []partition {
	return one(func(w *writer) {
		for e := range n + 1 {
			traffic{2, 2, 100}.write(w, before(e, n)+10, before(e, n)+20)
		}
	})
}

// manyLostEpochs elects broker 1 again n times while it is alone in the ISR.
func manyLostEpochs(n int) []partition {
	ps := small(1)
	at := func(i int) int { return between(tShrink+1000, tCrash-10_000, i, n+1) }
	ps[0].lastEpoch = 2 * n
	ps[0].alone = func(m metadata) {
		for i := 1; i <= n; i++ {
			m.say(at(i), changeOf(ps[0], leader(-1)))
			m.say(at(i)+1, changeOf(ps[0], leader(1)))
		}
	}
	ps[0].writeLost = func(w *writer) {
		for i := 1; i <= n; i++ {
			w.startEpoch(2 * i)
			traffic{1, 2, 100}.write(w, at(i)+2, at(i)+2)
		}
	}
	return ps
}

// manyLostGaps has n gaps that the cleaner has left among the lost records.
func manyLostGaps(n int) []partition {
	ps := small(1)
	ps[0].compact = true
	ps[0].writeLost = func(w *writer) {
		for i := range n {
			at := between(tShrink+1000, tCrash-10_000, i, n)
			w.batch(1, at, 0, -1, -1)
			w.record(0, key(smallEnd+i), value(i, 40))
			w.plain(at)
		}
		w.cleanedTo = w.next
	}
	return ps
}

// manyRetries loses a batch of each of n producers, of which every second one sends it again.
func manyRetries(n int) []partition {
	write := func(w *writer, step int) {
		for id := 0; id < n; id += step {
			at, offset := between(tShrink+1000, tCrash-10_000, id, n), w.next
			w.record(0, key(id), value(id, 40))
			w.batch(1, at, 0, id, 0)
			w.producer = w.producer.i64(id).i16(0).i32(0).i64(offset).i32(0).i64(at).i32(-1).i64(-1)
		}
	}
	ps := small(1)
	ps[0].past = handOutProducerIDs(n)
	ps[0].writeLost = func(w *writer) { write(w, 1) }
	ps[0].writeLater = func(w *writer) { write(w, 2) }
	return ps
}

func handOutProducerIDs(n int) func(metadata) {
	return func(m metadata) { m.say(tCreate+3000, head(15, 0).i32(1).i64(brokerEpochs[1]).i64(n).raw(0)) }
}

func manyUncleanElections(n int) []partition {
	ps := one(func(w *writer) {
		for i := range n + 1 {
			if i > 0 {
				w.startEpoch(2 * i)
			}
			traffic{2, 2, 100}.write(w, before(i, n)+10, before(i, n)+20)
		}
	})
	ps[0].lastEpoch = 2 * n
	ps[0].past = func(m metadata) {
		for i := 1; i <= n; i++ {
			at, elected := before(i, n), (n-i)%3+1
			m.say(at, changeOf(ps[0], isr(elected%3+1), leader(-1)))
			m.say(at+1, changeOf(ps[0], isr(elected), leader(elected), recovering(1)))
			m.say(at+2, changeOf(ps[0], recovering(0)))
			m.say(at+3, changeOf(ps[0], isr(1, 2, 3)))
		}
	}
	return ps
}

// manyRestarts kills and starts a follower n times.
func manyRestarts(n int) []partition {
	ps := small(1)
	ps[0].past = func(m metadata) {
		for i := range n {
			at := before(i, n)
			m.say(at, changeOf(ps[0], isr(1, 2)), head(17, 0).i32(3).i64(brokerEpochs[3]).raw(1).tag(0, buf{1}))
			brokerEpochs[3] = m.next
			m.register(3, fmt.Sprint("run ", i, " of "), at+2000)
			m.say(at+3000, changeOf(ps[0], isr(1, 2, 3)))
		}
	}
	return ps
}

// manyLeaderRestarts kills and starts the leader n times, and changes min.insync.replicas each time.
func manyLeaderRestarts(n int) []partition {
	ps := manyElections(n, true)
	ps[0].past = func(m metadata) {
		for e := 1; e <= n; e++ {
			at, elected, killed := before(e, n), (n-e)%3+1, (n-e+1)%3+1
			m.say(at, changeOf(ps[0], isr(elected), leader(elected)), head(17, 0).i32(killed).i64(brokerEpochs[killed]).raw(1).tag(0, buf{1}))
			brokerEpochs[killed] = m.next
			m.register(killed, fmt.Sprint("run ", e, " of "), at+30)
			m.say(at+40, changeOf(ps[0], isr(1, 2, 3)), setting(ps[0].topic, "min.insync.replicas", fmt.Sprint(1+(n-e)%2)))
		}
	}
	return ps
}

// manyDeletedTopics has n topics with a setting that only the metadata still show.
func manyDeletedTopics(n int) []partition {
	ps := small(1)
	ps[0].past = func(m metadata) {
		for i := range n {
			p := partition{topic: fmt.Sprint("temporary-", i), replicas: rotated(i)}
			m.say(before(i, n), head(2, 0).cstr(p.topic).raw(uuid(p.topic)...).raw(0), setting(p.topic, "retention.ms", "60000"), partitionRecord(p, p.topic))
			m.say(before(i, n)+1, head(9, 0).raw(uuid(p.topic)...).raw(0))
		}
	}
	return ps
}

func manySegments(n int) []partition {
	return one(func(w *writer) {
		w.segmentBytes = 1500
		traffic{2 * n, 5, 100}.write(w, tFirst, tShrink-60_000)
	})
}

// manyDamagedPlaces flips a bit in every tenth batch of the leader.
func manyDamagedPlaces(n int) []partition {
	ps := one(func(w *writer) { traffic{10 * n, 5, 20}.write(w, tFirst, tShrink-60_000) })
	afterBroker = func(root string, broker int) {
		if broker != 1 {
			return
		}
		dir, name := filepath.Join(root, ps[0].topic+"-0"), fmt.Sprintf("%020d.log", 0)
		data, err := os.ReadFile(filepath.Join(dir, name))
		must(err)
		for i, end := 0, 0; end < len(data); i++ {
			end += 12 + int(binary.BigEndian.Uint32(data[end+8:]))
			if i%10 == 5 {
				data[end-3] ^= 1
			}
		}
		put(dir, name, data)
	}
	return ps
}

// oneBatchEach has one batch of each of n producers.
func oneBatchEach(n int, isTransactional bool) []partition {
	ps := one(func(w *writer) {
		for id := range n {
			at, offset := between(tShrink-43_200_000, tShrink-60_000, id, n), w.next
			attributes, openAt := 0, -1
			if isTransactional {
				attributes, openAt = 0x10, offset
			}
			w.record(0, key(id), value(id, 40))
			w.batch(1, at, attributes, id, 0)
			w.producer = w.producer.i64(id).i16(0).i32(0).i64(offset).i32(0).i64(at).i32(-1).i64(openAt)
		}
	})
	ps[0].past = handOutProducerIDs(n)
	return ps
}

func manyOpenTransactions(n int) []partition    { return oneBatchEach(n, true) }
func manyIdempotentProducers(n int) []partition { return oneBatchEach(n, false) }

// internalTopic returns a topic of one partition, whose replicas the incident spares.
func internalTopic(name string, isCompacted bool, fill func(w *writer)) partition {
	return partition{topic: name, replicas: []int{2, 3}, compact: isCompacted, fill: func(w *writer, _ int) { fill(w) }}
}

// manyTransactionalIDs has an open transaction of each id, which its coordinator has committed.
func manyTransactionalIDs(n int) []partition {
	const committed = 4
	return append(manyOpenTransactions(n), internalTopic("__transaction_state", true, func(w *writer) {
		for id := range n {
			at := between(tShrink-43_200_000, tShrink-60_000, id, n) + 100
			w.record(0, buf{}.i16(0).str(fmt.Sprint("writer-", id)), buf{}.i16(0).i64(id).i16(0).i32(60000).raw(committed).i32(0).i64(at).i64(at-200))
			w.plain(at)
		}
	}))
}

// manyGroups has n groups that have read into the lost records.
func manyGroups(n int) []partition {
	ps := small(1)
	return append(ps, internalTopic("__consumer_offsets", true, func(w *writer) {
		for g := range n {
			at := between(tCrash-9000, tCrash-1000, g, n)
			w.record(0, buf{}.i16(1).str(fmt.Sprint("service-", g)).str(ps[0].topic).i32(0), buf{}.i16(3).i64(smallEnd+5+g%20).i32(0).str("").i64(at))
			w.plain(at)
		}
	}))
}

// largeRecord loses one record of n KiB.
func largeRecord(n int) []partition {
	ps := small(1)
	ps[0].writeLost = func(w *writer) {
		w.record(0, key(0), bytes.Repeat(noise, n>>10+1)[:n<<10])
		w.plain(tShrink + 1000)
	}
	return ps
}

// manyHeaders loses one record with n headers.
func manyHeaders(n int) []partition {
	ps := small(1)
	ps[0].writeLost = func(w *writer) {
		record := buf{0, 0, 0}.blob(key(0)).blob(value(0, 100)).zig(n)
		for i := range n {
			record = record.blob(key(i)).blob(value(i, 4))
		}
		w.records, w.count = w.records.blob(record), 1
		w.plain(tShrink + 1000)
	}
	return ps
}

// manyTopics has n topics of one short partition. A third of them fork.
func manyTopics(n int) []partition {
	ps := small(n)
	for i := range ps {
		ps[i].topic, ps[i].number = fmt.Sprintf("orders.t%05d", i), 0
		ps[i].fill = func(w *writer, _ int) { traffic{4, 5, 20}.write(w, tFirst+i, tShrink-60_000) }
		if i%3 == 0 {
			ps[i].lost = smallTail
		}
	}
	return ps
}

// logDirs is the number of log directories of a broker.
var logDirs = 1

// manyLogDirs gives each broker n log directories with one replica each.
func manyLogDirs(n int) []partition {
	logDirs = n
	ps := manyTopics(n)
	for i := range ps {
		ps[i].logDir = i
	}
	return ps
}

// longServerLog writes n lines for broker 3, of which every tenth is a truncation.
func longServerLog(n int) []partition {
	ps := manyElections(n/10, true)
	afterBroker = func(root string, broker int) {
		if broker != 3 {
			return
		}
		var text strings.Builder
		say := func(ms int, line string) {
			fmt.Fprintf(&text, "[%s] INFO %s\n", time.UnixMilli(int64(ms)).UTC().Format("2006-01-02 15:04:05,000"), line)
		}
		say(tCreate+1000, "[KafkaRaftServer nodeId=3] Kafka Server started (kafka.server.KafkaRaftServer)")
		ofLog := "[UnifiedLog partition=" + ps[0].topic + "-0, dir=/data] "
		for e := 1; e <= n/10; e++ {
			say(before(e, n/10)+1, fmt.Sprint(ofLog, "Truncating to offset ", 4*e, " (kafka.log.UnifiedLog)"))
			for range 9 {
				say(before(e, n/10)+2, fmt.Sprint(ofLog, "Loading producer state till offset ", 4*e, " (kafka.log.UnifiedLog)"))
			}
		}
		put(filepath.Dir(root), "server.log", []byte(text.String()))
	}
	return ps
}

// manyRemoteSegments has n segments that only the remote tier has.
func manyRemoteSegments(n int) []partition {
	const size = 100 // records of a remote segment
	ps := one(func(w *writer) {
		w.next = n * size
		traffic{20, 5, 100}.write(w, tShrink-120_000, tShrink-60_000)
	})
	topic := ps[0].topic
	ps[0].past = func(m metadata) { m.say(tCreate+3000, setting(topic, "remote.storage.enable", "true")) }
	return append(ps, internalTopic("__remote_log_metadata", false, func(w *writer) {
		const started, finished = 0, 1
		for i := range n {
			at := before(i, n)
			id := buf{}.cstr(topic).raw(uuid(topic)...).i32(0).raw(0).raw(uuid(fmt.Sprint("segment ", i))...).raw(0)
			epochs := buf{2}.i32(0).i64(i * size).raw(0)
			w.record(0, nil, head(0, 0).raw(id...).i64(i*size).i64((i+1)*size-1).i32(1).i64(at).i64(at).raw(epochs...).i32(10_000).raw(0, started, 0))
			w.record(1, nil, head(1, 0).raw(id...).i32(1).i64(at+1).raw(0, finished, 0))
			w.plain(at + 1)
		}
	}))
}

// manySettings has n metadata records, which change a setting and the ISR in turn.
func manySettings(n int) []partition {
	ps := small(1)
	ps[0].past = func(m metadata) {
		for i := range n / 3 {
			at := before(i, n/3)
			m.say(at, setting(ps[0].topic, "max.message.bytes", fmt.Sprint(1_000_000+i)))
			m.say(at+1, changeOf(ps[0], isr(1, 2)))
			m.say(at+2, changeOf(ps[0], isr(1, 2, 3)))
		}
	}
	return ps
}
