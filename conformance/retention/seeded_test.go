//go:build broker

package retention

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"
)

const (
	retentionCases = 100
	cleanerCases   = 30
)

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func ms(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }

// TestLiveRetention gives one broker logs with random settings, timestamps and files. It must delete exactly
// the segments that kafsck calls due, and compact exactly the logs that kafsck says its cleaner chooses.
// One of its two disks starts as after a crash. KAFSCK_SEED chooses other cases.
func TestLiveRetention(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("KAFSCK_SEED"), "1"), 10, 64)
	must(t, err)
	r := rand.New(rand.NewPCG(seed, 0))
	n := newCluster(t, 2, "log.retention.hours=48")
	n.start()
	var topics []topic
	for i := range retentionCases {
		topics = append(topics, topic{fmt.Sprint("retention", i), []int{1}, retentionSettings(r)})
	}
	for i := range cleanerCases {
		topics = append(topics, topic{fmt.Sprint("cleaner", i), []int{1}, cleanerSettings(r)})
	}
	n.create(topics)
	n.sh("kafka-configs.sh --bootstrap-server HOST:9092 --alter --entity-type brokers --entity-default --add-config log.retention.bytes=20000")
	n.stop()

	logs, cleanedTo := map[string]*written{}, map[string]int64{}
	for _, x := range topics[:retentionCases] {
		logs[x.Name] = randomLog(n, r, x.Name)
	}
	for _, x := range topics[retentionCases:] {
		w := n.write(x.Name, 100, aged(9*day, 5*day, 4*day, 30*hour, 3*hour, 0)[r.IntN(5):])
		logs[x.Name], cleanedTo[x.Name] = w, pick(r, pick(r, w.bases...), r.Int64N(w.end))
		w.checkpoint("cleaner", cleanedTo[x.Name])
	}
	must(t, os.Remove(filepath.Join(n.disks[1], ".kafka_cleanshutdown")))
	said, starts := n.ask("usage", "usage"), n.ask("predict start", "predicted-start")

	differences := func() (list []string) {
		for _, x := range topics {
			w, l := logs[x.Name], said[x.Name]
			if before, isCompacted := cleanedTo[x.Name]; isCompacted {
				_, file := w.checkpoints("cleaner")
				after, _ := file.Lookup(x.Name, 0)
				if chosen := l.Reason == "compaction-due" || l.Reason == "stuck-cleaner"; chosen != (after > before) {
					list = append(list, fmt.Sprintf("%s %v: reason %s, but the cleaner went from %d to %d", w.dir, x.Configs, l.Reason, before, after))
				}
			} else if gone := w.gone(); len(gone) != l.DueSegments || len(gone) > 0 && slices.Max(gone) != l.DueSegments-1 {
				list = append(list, fmt.Sprintf("%s %v: %d of %d segments are due (then %s), but Kafka deleted %v", w.dir, x.Configs, l.DueSegments, len(w.bases), l.Reason, gone))
			}
		}
		return list
	}
	n.start()
	eventually(time.Minute, func() bool { return len(differences()) == 0 })
	settle()
	for _, d := range differences() {
		t.Errorf("seed %d: %s", seed, d)
	}

	segments, due, reasons := 0, 0, map[string]int{}
	for i, x := range topics {
		if reasons[said[x.Name].Reason]++; i < retentionCases {
			segments, due = segments+len(logs[x.Name].bases), due+said[x.Name].DueSegments
		}
		if w := logs[x.Name]; i < retentionCases && (starts[x.Name].ExpiringRecords > 0) != (w.size() == 0 && w.logStart < w.end) {
			t.Errorf("%s: predict start says that %d records expire, and Kafka left %d bytes", w.dir, starts[x.Name].ExpiringRecords, w.size())
		}
		if assumed := said[x.Name].Assumed; len(assumed) > 0 {
			t.Errorf("%s: %v are assumed although all settings were given", x.Name, assumed)
		}
	}
	t.Logf("%d of %d segments were due; reasons: %v", due, segments, reasons)
	if due < segments/5 || due > segments*4/5 || len(reasons) < 8 {
		t.Error("the cases are too much alike")
	}
}

// settingsOf drops the settings without a value, so that they come from the broker.
func settingsOf(pairs ...string) map[string]string {
	configs := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			configs[pairs[i]] = pairs[i+1]
		}
	}
	return configs
}

func retentionSettings(r *rand.Rand) map[string]string {
	return settingsOf(
		"cleanup.policy", pick(r, "", "", "", "", "delete", "delete", "compact,delete", "compact,delete", "compact"),
		"min.cleanable.dirty.ratio", "1", // compaction would merge the segments that are compared
		"retention.ms", pick(r, "", "", "-1", ms(hour), ms(day), ms(7*day)),
		"retention.bytes", pick(r, "", "-1", "-1", "-1", "-1", "0", fmt.Sprint(r.IntN(30000))))
}

func cleanerSettings(r *rand.Rand) map[string]string {
	return settingsOf("cleanup.policy", "compact",
		"min.cleanable.dirty.ratio", pick(r, "", "0.1", "0.34", "0.75"),
		"min.compaction.lag.ms", pick(r, "", "", ms(day), ms(2*day)),
		"max.compaction.lag.ms", pick(r, "", "", ms(3*day), ms(6*day)))
}

// randomLog writes a log whose ages are at least half an hour away from every limit, so that the length of
// the test does not matter.
func randomLog(n *node, r *rand.Rand, topic string) *written {
	ages := []time.Duration{40 * day, 40 * day, 8 * day, 8 * day, 3 * day, 30 * hour, 5 * hour, time.Minute}
	var pieces []piece
	for age, count := 0, 1+r.IntN(6); len(pieces) < count; age = min(age+r.IntN(3), len(ages)-1) {
		usual := ago(ages[age])
		p := piece{stamps: slices.Repeat([]int64{usual}, 1+r.IntN(30)), modified: pick(r, usual, usual, ago(0), ago(40*day))}
		switch odd := &p.stamps[r.IntN(len(p.stamps))]; r.IntN(14) {
		case 0:
			*odd = pick(r, ago(-400*day), usual*1000)
		case 1, 2:
			*odd = ago(pick(r, ages...))
		case 3:
			p.stamps = slices.Repeat([]int64{usual / 1000}, len(p.stamps))
		case 4:
			p.stamps = slices.Repeat([]int64{-1}, len(p.stamps))
		}
		pieces = append(pieces, p)
	}
	if r.IntN(5) == 0 {
		pieces = append(pieces, piece{modified: pick(r, ago(0), ago(40*day))})
	}
	w := n.write(topic, pick(r, 20, 400), pieces)
	for i := range pieces {
		switch r.IntN(16) {
		case 0, 1:
			must(n.T, os.Remove(w.file(i, ".timeindex")))
		case 2:
			must(n.T, os.Truncate(w.file(i, ".timeindex"), 0))
		case 3:
			must(n.T, os.Truncate(w.file(i, ".timeindex"), 12000))
		case 4:
			must(n.T, os.Remove(w.file(i, ".index")))
		}
	}
	w.checkpoint("recovery-point", pick(r, w.end, r.Int64N(w.end+1), 0))
	w.checkpoint("replication", pick(r, w.end, r.Int64N(w.end+1)))
	if r.IntN(4) == 0 {
		w.logStart = pick(r, pick(r, w.bases...), r.Int64N(w.end+1))
		w.checkpoint("log-start", w.logStart)
	}
	return w
}
