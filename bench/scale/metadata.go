package main

import (
	"fmt"
	"path/filepath"
)

func (m metadata) register(id int, run string, time int) {
	dirs := buf{}.uvar(logDirs + 1)
	for i := range logDirs {
		dirs = dirs.raw(dirID(id, i)...)
	}
	registration := head(0, 3).i32(id).raw(0).raw(uuid(fmt.Sprint(run, id))...).i64(brokerEpochs[id]).
		raw(2).cstr("PLAINTEXT").cstr(fmt.Sprintf("broker-%d.example", id)).i16(9092).i16(0).raw(0).
		raw(1, 0, 1, 0, 1).tag(0, dirs)
	m.say(time, registration, head(17, 0).i32(id).i64(brokerEpochs[id]).raw(1).tag(0, buf{0xff}))
}

// writeMetadata writes a broker's copy of the metadata log. That of broker 1 ends with its crash.
func writeMetadata(root string, broker int, ps []partition, noOps int, incident bool) {
	w := newWriter(filepath.Join(root, "__cluster_metadata-0"), buf{}.i64(0).i64(1), 1)
	defer w.close()
	m := metadata{w}
	put(w.dir, "quorum-state", []byte(`{"clusterId":"","leaderId":3,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,`+
		`"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0}`))
	add := func(b buf) { w.record(w.count, nil, b) }
	forked := func(time int, record func(partition) buf) {
		for _, p := range ps {
			if p.lost.batches > 0 {
				add(record(p))
			}
		}
		w.plain(time)
	}

	voters := buf{4}.i32(1).raw(0).i32(2).raw(0).i32(3).raw(0)
	w.record(0, buf{}.i16(0).i16(2), buf{}.i16(0).i32(3).raw(voters...).raw(voters...).raw(0))
	w.batch(1, tCreate, 0x20, -1, -1)
	add(head(12, 0).cstr("metadata.version").i16(25).raw(0))
	w.plain(tCreate)
	for id := 1; id <= brokers; id++ {
		brokerEpochs[id] = 2 * id
		m.register(id, "run", tCreate+1000)
	}
	for _, p := range ps {
		if p.number == 0 {
			w.plain(tCreate + 2000)
			add(head(2, 0).cstr(p.topic).raw(uuid(p.topic)...).raw(0))
			add(setting(p.topic, "min.insync.replicas", "1"))
			if p.compact {
				add(setting(p.topic, "cleanup.policy", "compact"))
			}
		}
		add(partitionRecord(p, p.topic))
	}
	w.plain(tCreate + 2000)
	noOp := func(time int) { add(buf{1, 20, 0, 0}); w.plain(time) }
	for i := range noOps {
		noOp(between(tFirst, tShrink, i, noOps))
	}
	if ps[0].past != nil {
		ps[0].past(m)
	}
	if oops != "" {
		writeDeletion(w, add, ps)
	}
	if incident {
		forked(tShrink, func(p partition) buf { return changeOf(p, isr(1)) })
		if ps[0].alone != nil {
			ps[0].alone(m)
		}
		noOp(tCrash)
		if broker == 1 && stage == "" {
			return
		}
		for _, p := range ps {
			if p.lost.batches > 0 {
				add(changeOf(p, leader(-1)))
			} else if p.replicas[0] == 1 {
				add(changeOf(p, isr(without1(p.replicas)...), leader(2)))
			} else {
				add(changeOf(p, isr(without1(p.replicas)...)))
			}
		}
		add(head(17, 0).i32(1).i64(2).raw(1).tag(0, buf{1}))
		w.plain(tCrash + 9000)
		forked(tElect, func(p partition) buf {
			return changeOf(p, isr(2), leader(2), recovering(1))
		})
		forked(tElect+100, func(p partition) buf { return changeOf(p, recovering(0)) })
		forked(tElect+500, func(p partition) buf { return changeOf(p, isr(without1(p.replicas)...)) })
	}
	noOp(tEnd)
	if stage == "" {
		return
	}
	brokerEpochs[1] = w.next
	m.register(1, "second run", tRestart)
	for _, p := range ps {
		add(changeOf(p, isr(p.replicas...)))
	}
	w.plain(tRestart + 5000)
	noOp(tRestart + 600_000)
	if stage != "restarted" {
		noOp(tRestored)
	}
}

// writeDeletion appends what happened to the topic "oops" to the metadata log.
func writeDeletion(w *writer, add func(buf), ps []partition) {
	add(head(9, 0).raw(uuid("oops")...).raw(0))
	w.plain(tCrash)
	if oops == "deleted" {
		return
	}
	add(head(2, 0).cstr("oops").raw(uuid("oops again")...).raw(0))
	add(setting("oops", "retention.ms", "-1"))
	add(partitionRecord(ps[len(ps)-1], "oops again"))
	w.plain(tElect)
}

// head begins a metadata record.
func head(apiKey, version byte) buf { return buf{1, apiKey, version} }

func partitionRecord(p partition, topic string) buf {
	b := head(3, 1).i32(p.number).raw(uuid(topic)...).ints(p.replicas...).ints(p.replicas...).ints().ints().
		i32(p.replicas[0]).i32(0).i32(0).uvar(len(p.replicas) + 1)
	for _, r := range p.replicas {
		b = b.raw(dirID(r, p.logDir)...)
	}
	return b.raw(0)
}
