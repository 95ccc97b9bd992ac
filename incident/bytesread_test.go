package incident_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
)

// batchesOf encodes a batch of one record for each offset in [from, to) that fill accepts.
func batchesOf(from, to int64, epoch int32, fill func(*logtest.Batch, *logtest.Record) bool) (log []byte) {
	for offset := from; offset < to; offset++ {
		b := logtest.Batch{BaseOffset: offset, Epoch: epoch, Records: []logtest.Record{{Timestamp: 10*offset + int64(epoch), Value: make([]byte, 200)}}}
		if fill == nil || fill(&b, &b.Records[0]) {
			log = append(log, b.Encode()...)
		}
	}
	return log
}

// countedRun judges partitions, each given as one log a broker, with broker 1 leading t-0.
// It returns t-0 and the bytes read divided by the size of the logs.
func countedRun(t *testing.T, logs map[string][][]byte, cleaned bool, opt incident.Options) (p *model.Partition, ratio float64) {
	t.Helper()
	tree, size := fstest.MapFS{}, 0
	for name, copies := range logs {
		for i, log := range copies {
			dir := fmt.Sprintf("broker-%d/", i+1)
			tree[dir+"meta.properties"] = &fstest.MapFile{Data: fmt.Appendf(nil, "version=0\nbroker.id=%d\n", i+1)}
			tree[dir+".kafka_cleanshutdown"] = &fstest.MapFile{}
			tree[dir+name+"/"+logtest.LogName(0)] = &fstest.MapFile{Data: log}
			tree[dir+name+"/00000000000000000000.index"] = &fstest.MapFile{Data: indexOfLastBatch(log)}
			if size += len(log); cleaned {
				tree[dir+"cleaner-offset-checkpoint"] = &fstest.MapFile{Data: []byte("0\n1\nt 0 1000\n")}
			}
		}
	}
	var read atomic.Int64
	c, err := logdir.DiscoverFS(rofstest.Fault(rofs.FromFS(tree), func(_, name string, _, length int64) error {
		if strings.HasSuffix(name, ".log") {
			read.Add(length)
		}
		return nil
	}), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	opt.Compare, opt.Files, opt.Transactions, opt.Leaders = true, true, true, map[string]int32{"t-0": 1}
	for x := range incident.Open(c, opt).Partitions(t.Context()) {
		if x.Name == "t-0" {
			p = x
		}
	}
	return p, float64(read.Load()) / float64(size)
}

func recordsLost(p *model.Partition) (n int64) {
	for _, l := range p.Losses {
		n += *l.Records
	}
	return n
}

func TestBytesRead(t *testing.T) {
	defer budget.Set(budget.Set(budget.Limits{}))
	old := batchesOf(0, 10_000, 0, nil)
	short := slices.Concat(batchesOf(0, 10, 0, nil), batchesOf(10, 20, 1, nil))
	long := slices.Concat(short, batchesOf(20, 10_000, 1, nil))
	cleanedTo := func(end int64) []byte {
		return batchesOf(0, 10_000, 0, func(b *logtest.Batch, r *logtest.Record) bool {
			r.Key = fmt.Append(nil, b.BaseOffset%5000)
			return b.BaseOffset >= end
		})
	}
	commitsTo := func(end int64) []byte {
		return batchesOf(0, end, 0, func(b *logtest.Batch, r *logtest.Record) bool {
			r.Key = []byte("\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x00")
			r.Value = append(binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(b.BaseOffset/500)), make([]byte, 14)...)
			return true
		})
	}
	compacted := map[string][][]byte{"t-0": {cleanedTo(4000), cleanedTo(1000), cleanedTo(1000)}}
	commits := map[string][][]byte{"t-0": {short, short}, "__consumer_offsets-0": {commitsTo(10_000), commitsTo(10_000), commitsTo(9990)}}
	for name, c := range map[string]struct {
		logs    map[string][][]byte
		cleaned bool
		opt     incident.Options
		memory  int64
		lost    int64
		most    float64
	}{
		"lost tail":                   {logs: map[string][][]byte{"t-0": {short, old, short}}, lost: 9990, most: 1.05},
		"lost tail beyond the budget": {logs: map[string][][]byte{"t-0": {short, old, short}}, memory: 1 << 20, lost: 9990, most: 2.3},
		"long fork on both sides":     {logs: map[string][][]byte{"t-0": {long, old, long}}, lost: 9990, most: 1.05},
		"compacted":                   {logs: compacted, cleaned: true, most: 1.5},
		"commits":                     {logs: commits, lost: 9, most: 1.05},
		"divergences beside commits": {logs: commits, most: 0.01,
			opt: incident.Options{DivergencesOnly: true, Match: func(topic string, _ int32) bool { return topic == "t" }}},
	} {
		budget.Set(budget.Limits{Memory: c.memory, Jobs: 2, TmpDir: t.TempDir()})
		if p, ratio := countedRun(t, c.logs, c.cleaned, c.opt); ratio > c.most || recordsLost(p) != c.lost || len(p.Errors) > 0 {
			t.Errorf("%s: read %.2f times and found %d lost records (%v), want at most %.2f and %d", name, ratio, recordsLost(p), p.Errors, c.most, c.lost)
		}
	}
}

func TestProducersBeyondTheBudgetAreNamed(t *testing.T) {
	defer budget.Set(budget.Set(budget.Limits{}))
	log := batchesOf(0, 5000, 0, func(b *logtest.Batch, _ *logtest.Record) bool {
		b.Producer = &logtest.Producer{ID: b.BaseOffset}
		return true
	})
	for memory, want := range map[int64]int{1 << 20: 2, 2 << 20: 0} {
		budget.Set(budget.Limits{Memory: memory})
		p, _ := countedRun(t, map[string][][]byte{"t-0": {log, log}}, false, incident.Options{})
		if strings.Count(fmt.Sprint(p.Errors), "--memory") != want {
			t.Errorf("budget %d: %v, want %d copies named", memory, p.Errors, want)
		}
	}
}

// A log keeps the places of only 256 gaps.
func TestEveryGapIsCounted(t *testing.T) {
	log := batchesOf(0, 4000, 0, func(b *logtest.Batch, _ *logtest.Record) bool { return b.BaseOffset%10 != 5 })
	if p, _ := countedRun(t, map[string][][]byte{"t-0": {log}}, false, incident.Options{}); recordsLost(p) != 400 {
		t.Errorf("%d records lost, want 400", recordsLost(p))
	}
}

// indexOfLastBatch is an offset index with which a broker finds the end of a log without reading it.
func indexOfLastBatch(log []byte) (index []byte) {
	for at := 0; at < len(log); at += 12 + int(binary.BigEndian.Uint32(log[at+8:])) {
		index = binary.BigEndian.AppendUint32(slices.Clone(log[at+4:at+8]), uint32(at))
	}
	return index
}
