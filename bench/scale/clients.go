package main

import "fmt"

// coordinators is the number of partitions of each internal topic in shape t.
const coordinators = 50

// coordinatorOf returns the partition of an internal topic that has a group or a transactional id.
func coordinatorOf(name string) int {
	hash := int32(0)
	for _, c := range name {
		hash = 31*hash + c
	}
	return int(max(hash, -hash)) % coordinators
}

// nameAt returns a name whose coordinator is a given partition.
func nameAt(prefix string, partition int) string {
	for i := 0; ; i++ {
		if name := fmt.Sprint(prefix, i); coordinatorOf(name) == partition {
			return name
		}
	}
}

// withClients returns n partitions in topics of 20, and the internal topics. Each topic has one producer and one group,
// which has committed an offset that is on no disk. Every other producer is transactional, with an open transaction.
func withClients(n int) []partition {
	ps := small(n)
	var topics [][]partition
	for i := range ps {
		ps[i].lost = traffic{}
		ps[i].fill = func(w *writer, _ int) { writeRounds(w, i) }
		if i%20 == 0 {
			topics = append(topics, ps[i:min(i+20, n)])
		}
	}
	for h := range coordinators {
		ps = append(ps,
			partition{topic: "__consumer_offsets", number: h, replicas: rotated(h), compact: true, fill: func(w *writer, _ int) { writeCommits(w, h, topics) }},
			partition{topic: "__transaction_state", number: h, replicas: rotated(h), compact: true, fill: func(w *writer, _ int) { writeStates(w, h, topics) }})
	}
	return ps
}

// rounds is how often a producer of shape t writes five batches of five records to each partition.
const rounds = 24

func isTransactional(topic int) bool { return topic%2 == 0 }

func writeRounds(w *writer, partition int) {
	producer := partition / 20
	attributes := 0
	if isTransactional(producer) {
		attributes = 0x10
	}
	sequence := 0
	for round := range rounds {
		if round == 8 || round == 16 {
			w.roll()
		}
		time := tShrink - 60_000 - (rounds-round)*1000
		for range 5 {
			for r := range 5 {
				w.record(r, key(w.next+r), value(w.next+r+partition, 100))
			}
			w.batch(5, time, attributes, producer, sequence)
			sequence += 5
		}
		last := w.next - 1
		coordinatorEpoch := -1
		if isTransactional(producer) && round < rounds-1 {
			w.record(0, buf{}.i16(0).i16(1), buf{}.i16(0).i32(0))
			w.batch(1, time, 0x30, producer, -1)
			coordinatorEpoch = 0
		}
		w.producer = buf{}.i64(producer).i16(0).i32(sequence - 1).i64(last).i32(4).i64(time).i32(coordinatorEpoch).i64(-1)
	}
}

func writeCommits(w *writer, coordinator int, topics [][]partition) {
	const time = tShrink - 60_000
	commit := func(group string, ps []partition, offset int) {
		for i, p := range ps {
			w.record(i, buf{}.i16(1).str(group).str(p.topic).i32(i), buf{}.i16(3).i64(offset).i32(0).str("").i64(time))
		}
		w.plain(time)
	}
	for t, ps := range topics {
		end := rounds * 25
		if isTransactional(t) {
			end += rounds - 1
		}
		if group := fmt.Sprint("service-", t); coordinatorOf(group) == coordinator {
			commit(group, ps, end+10)
		}
	}
	commit(nameAt("g", coordinator), topics[0][:1], 0)
}

func writeStates(w *writer, coordinator int, topics [][]partition) {
	const ongoing, committed = 1, 4
	write := func(name string, producer int, status byte, time int, partitions buf) {
		w.record(0, buf{}.i16(0).str(name), buf{}.i16(0).i64(producer).i16(0).i32(60000).raw(status).raw(partitions...).i64(time).i64(time-10))
		w.plain(time)
	}
	for t, ps := range topics {
		name := fmt.Sprint("writer-", t)
		if !isTransactional(t) || coordinatorOf(name) != coordinator {
			continue
		}
		write(name, t, committed, tShrink-61_500, buf{}.i32(0))
		if t%4 == 0 { // of the other open transactions, this record is on no disk
			partitions := buf{}.i32(1).str(ps[0].topic).i32(len(ps))
			for i := range ps {
				partitions = partitions.i32(i)
			}
			write(name, t, ongoing, tShrink-61_000, partitions)
		}
	}
	write(nameAt("w", coordinator), 100000+coordinator, committed, tShrink-61_500, buf{}.i32(0))
}
