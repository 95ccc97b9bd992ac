package payloads

import (
	"fmt"
	"slices"

	"kafsck/internal/logtest"
)

// application writes records in one style, which is drawn for each history.
type application struct {
	*cluster
	value, key, header, time, kind, replay string

	count    int
	producer logtest.Producer
	isOpen   bool
}

func newApplication(c *cluster) *application {
	r := c.random
	a := &application{
		cluster:  c,
		value:    pick(r, "distinct", "equal", "equal", "few"),
		key:      pick(r, "null", "null", "distinct", "few"),
		header:   pick(r, "none", "none", "distinct"),
		time:     pick(r, "rising", "rising", "equal", "random", "append"),
		kind:     pick(r, "plain", "idempotent", "transactional"),
		replay:   pick(r, "no", "same", "same", "shifted", "late", "new times"),
		producer: logtest.Producer{ID: 7},
	}
	if c.isCompacted {
		a.key = "few"
		a.kind = "plain"
	}
	return a
}

func (a *application) next() logtest.Record {
	a.count++
	a.nowMs++
	r := logtest.Record{Timestamp: a.nowMs, Value: []byte("ping")}
	switch a.time {
	case "equal":
		r.Timestamp = logtest.T0
	case "random":
		r.Timestamp -= a.random.Int64N(1e8)
	}
	switch a.key {
	case "distinct":
		r.Key = fmt.Append(nil, "k", a.count)
	case "few":
		r.Key = fmt.Append(nil, "k", a.random.IntN(6))
	}
	switch a.value {
	case "distinct":
		r.Value = fmt.Append(nil, "v", a.count)
	case "few":
		r.Value = pick(a.random, []byte("on"), []byte("off"), []byte{}, nil)
	}
	if a.header == "distinct" {
		r.Headers = []logtest.Header{{Key: "id", Value: fmt.Append(nil, a.count)}}
	}
	return r
}

func (a *application) records(n int) (list []logtest.Record) {
	for range n {
		list = append(list, a.next())
	}
	return list
}

// arrive appends a producer's request.
func (a *application) arrive(request logtest.Batch) *written {
	w := &written{Batch: request}
	if a.time == "append" {
		a.nowMs++
		w.AppendTime = a.nowMs
	}
	a.append(w)
	return w
}

func (a *application) send(records []logtest.Record) *written {
	request := logtest.Batch{Records: records, Codec: logtest.Codec(a.random.IntN(5)), Transactional: a.kind == "transactional"}
	if a.kind != "plain" {
		request.Producer = new(a.producer)
		a.producer.Sequence += int32(len(records))
	}
	a.isOpen = request.Transactional
	return a.arrive(request)
}

func (a *application) endTransaction(commits bool) {
	a.nowMs++
	marker := logtest.Marker{Timestamp: a.nowMs, ProducerID: a.producer.ID, ProducerEpoch: a.producer.Epoch, Commit: commits}
	a.append(&written{Batch: marker.Batch(), commits: commits})
	a.isOpen = false
}

func (a *application) sendAll(records []logtest.Record) {
	for batch := range slices.Chunk(records, pick(a.random, 1, 1, 2, 5, 40)) {
		a.send(batch)
		if a.isOpen && a.random.IntN(4) == 0 {
			a.endTransaction(a.random.IntN(3) > 0)
		}
	}
	if a.isOpen && a.random.IntN(5) > 0 {
		a.endTransaction(a.random.IntN(3) > 0)
	}
}

func (a *application) produce(n int) { a.sendAll(a.records(n)) }

// produceUnanswered returns the batches for which the producer gets no acknowledgement. Those of another producer may
// come first.
func (a *application) produceUnanswered() (batches []*written) {
	if a.random.IntN(2) == 0 {
		a.arrive(logtest.Batch{Records: a.records(1 + a.random.IntN(2))})
	}
	for range a.random.IntN(3) {
		batches = append(batches, a.send(a.records(1+a.random.IntN(3))))
	}
	return batches
}

// resume goes on after an election. The producer retries, or else the application may replay what the old leader had.
func (a *application) resume(old, unanswered []*written) {
	if len(unanswered) > 0 && a.random.IntN(5) > 0 {
		for _, w := range unanswered {
			a.arrive(w.Batch)
		}
		return
	}
	// A coordinator that has lost its newest state gives a producer epoch out again. If the broker sets the timestamps,
	// nothing tells equal records from retries then.
	if a.kind != "transactional" || a.time == "append" || a.random.IntN(4) > 0 {
		a.producer.Epoch++
	}
	a.producer.Sequence = 0
	var gone []logtest.Record
	for _, w := range old {
		if !w.Control && !slices.Contains(a.leader().log, w) {
			gone = append(gone, w.Records...)
		}
	}
	switch a.replay {
	case "no":
		return
	case "shifted":
		gone = append(a.records(1), gone...)
	case "late":
		copy(gone, a.records(len(gone)*2/3))
	case "new times":
		for i := range gone {
			gone[i].Timestamp = a.next().Timestamp
		}
	}
	a.sendAll(gone[:len(gone)/pick(a.random, 1, 2)])
}
