package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/internal/logtest"
)

// longLog describes a replica of t-0 with two records in each batch, too long for full detail.
type longLog struct {
	from, to  int64 // batches
	segment   int64 // batches in one; 0: 1000
	forkAt    int64 // from this batch on it has epoch 1 and other records; 0: never
	laterMs   int64 // the time between the two sides of the fork
	flipped   int64 // a batch with a flipped bit
	rewritten int64 // a batch with other records and a right CRC
}

var littleDetail = []string{"--detail", "8KiB"}

func batchTime(n int64) time.Time { return time.UnixMilli(logtest.T0 + 1000*n) }

func writeCluster(t testing.TB, logs ...longLog) string {
	stage := t.TempDir()
	for i, l := range logs {
		l.write(t, stage, i+1)
	}
	return stage
}

func (l longLog) write(t testing.TB, stage string, id int) {
	dir := filepath.Join(stage, fmt.Sprint("broker-", id))
	epochs := fmt.Sprintf("0\n1\n0 %d\n", 2*l.from)
	if l.forkAt > 0 {
		epochs = fmt.Sprintf("0\n2\n0 %d\n1 %d\n", 2*l.from, 2*l.forkAt)
	}
	write(t, dir+"/t-0/leader-epoch-checkpoint", []byte(epochs))
	write(t, dir+"/meta.properties", fmt.Appendf(nil, "version=0\nbroker.id=%d\ncluster.id=c\n", id))
	write(t, dir+"/replication-offset-checkpoint", fmt.Appendf(nil, "0\n1\nt 0 %d\n", 2*l.to))
	write(t, dir+"/.kafka_cleanshutdown", nil)
	var data []byte
	for base, n := l.from, l.from; n < l.to; n++ {
		b := logtest.Batch{BaseOffset: 2 * n, Producer: &logtest.Producer{ID: 1, Sequence: int32(2 * n)}}
		if l.forkAt > 0 && n >= l.forkAt {
			b.Epoch, b.Producer = 1, &logtest.Producer{ID: 2, Sequence: int32(2 * (n - l.forkAt))}
		}
		r := logtest.Record{Timestamp: batchTime(n).UnixMilli() + int64(b.Epoch)*max(l.laterMs, 1), Value: fmt.Appendf(nil, "value %d %d %t", n, b.Epoch, n > 0 && n == l.rewritten)}
		b.Records = []logtest.Record{r, r}
		if data = append(data, b.Encode()...); n > 0 && n == l.flipped {
			data[len(data)-3] ^= 1
		}
		if n+1 == l.to || n+1-base == max(l.segment, 1000) {
			os.Chtimes(write(t, dir+"/t-0/"+logtest.LogName(2*base), data), batchTime(n), batchTime(n))
			base, data = n+1, nil
		}
	}
}

// runPrinted runs the collect commands of a verdict in the folder of its bundles.
func runPrinted(t *testing.T, verdict result, bundles string) {
	t.Chdir(bundles)
	for _, l := range verdict.lines("undetermined", "refinement") {
		kafsck(t, strings.Fields(l.Collect)[1:]...).want(t, 0)
	}
}

func TestLongLogs(t *testing.T) {
	whole := longLog{to: 5000}
	for _, c := range []struct {
		name             string
		leader, follower longLog
		rounds           int
	}{
		{"equal", whole, longLog{to: 5000, segment: 1300}, 1},
		{"behind", whole, longLog{to: 4951}, 1},
		{"far-behind", whole, longLog{to: 1777}, 2},
		{"retention", whole, longLog{from: 1777, to: 5000}, 2},
		{"short-fork", longLog{to: 5000, forkAt: 1777, laterMs: 60_000}, longLog{to: 1817}, 1},
		{"short-fork-at-the-same-time", longLog{to: 5000, forkAt: 1777}, longLog{to: 1817}, 2}, // its headers rule out no equal records
		{"long-fork", longLog{to: 5000, forkAt: 1777}, longLog{to: 3500}, 2},
		{"flip-on-leader", longLog{to: 5000, flipped: 1777}, whole, 2},
		{"flip-on-follower", whole, longLog{to: 5000, flipped: 1777}, 2},
		{"other-records", whole, longLog{to: 5000, rewritten: 1777}, 2},
		{"other-last-batch", whole, longLog{to: 1777, rewritten: 1776}, 3}, // only the headers show that there is a difference
	} {
		t.Run(c.name, func(t *testing.T) {
			stage := writeCluster(t, c.leader, c.follower)
			judge := func(paths ...string) result { return kafsck(t, append(paths, "--json", "--leader", "t-0=1")...) }
			bundles, want := collectAll(t, stage, littleDetail...), judge(stage).lines(conclusions...)
			got := judge(bundles)
			neverWrong(t, got, want)
			neverWrong(t, judge(stage+"/broker-1", bundles+"/broker-2.kafsck"), want)
			for range c.rounds - 1 {
				sameRanges(t, got, judge(stage))
				if len(got.lines("loss")) == 0 {
					kafsck(t, "loss", "--json", "--leader", "t-0=1", bundles).want(t, 2, "UNDETERMINED", "kafsck collect "+stage)
				}
				runPrinted(t, got, bundles)
				got = judge(bundles)
			}
			sameLines(t, "last round", got.lines(conclusions...), want)
		})
	}
}

func TestSupplementOfAChangedLogIsNotBelieved(t *testing.T) {
	stage := writeCluster(t, longLog{to: 3000}, longLog{to: 3000, rewritten: 1777})
	bundles := collectAll(t, stage, littleDetail...)
	longLog{to: 3000}.write(t, stage, 2)
	secondRound(t, stage, bundles, kafsck(t, "loss", "--json", bundles))
	kafsck(t, "loss", "--json", bundles).want(t, 2, "broker-2.new.kafsck")
	kafsck(t, "loss", bundles+"/broker-1.kafsck", bundles+"/broker-2.detail.kafsck").want(t, 2, "only adds detail")
}

func TestSince(t *testing.T) {
	since := append([]string{"--since", batchTime(4200).UTC().Format(time.RFC3339)}, littleDetail...)
	stage := writeCluster(t, longLog{to: 5000, flipped: 10}, longLog{to: 5000, segment: 1300})
	write(t, stage+"/broker-1/log-start-offset-checkpoint", []byte("0\n0\n"))
	r := kafsck(t, "check", "--fail-on", "damage", collectAll(t, stage, since...)).want(t, 0, "only segments written since 2023-11-14 23:23:20Z; 7 older ones were not read")
	if strings.Contains(r.out, "oldest-segment-removed") {
		t.Errorf("segments that were left out count as removed:\n%s", r.out)
	}

	stage = writeCluster(t, longLog{to: 5000, forkAt: 4500}, longLog{to: 4520, segment: 1300})
	sameLines(t, "a recent fork", kafsck(t, "--json", collectAll(t, stage, since...)).lines(conclusions...), kafsck(t, "--json", stage).lines(conclusions...))

	for _, end := range []int64{1800, 4010} { // the fork lies in what was not read
		stage = writeCluster(t, longLog{to: 5000, forkAt: 1777}, longLog{to: end})
		kafsck(t, "loss", "--json", collectAll(t, stage, since...)).want(t, 2, "UNDETERMINED", "broker-1.new.kafsck")
	}
}

func TestExportLost(t *testing.T) {
	stage := writeCluster(t, longLog{to: 3000, forkAt: 1777}, longLog{to: 1817})
	export := func(paths ...string) result { return kafsck(t, append([]string{"export", "--lost"}, paths...)...) }
	want := export(stage)
	if n := len(want.lines("record")); n != 80 {
		t.Fatalf("%d records are lost:\n%.500s%s", n, want.out, want.err)
	}
	bundles := collectAll(t, stage, littleDetail...)
	_, command, _ := strings.Cut(export(bundles).want(t, 2, "--tails").err, "run: kafsck ")
	command, _, _ = strings.Cut(command, "\n")
	t.Chdir(bundles)
	kafsck(t, strings.Fields(command)...).want(t, 0, "It holds records")
	unmarked := result{out: strings.ReplaceAll(want.out, `"mark":"absent"`, `"mark":"unknown"`)}
	sameLines(t, "--records", export(bundles).lines("record"), unmarked.lines("record"))
	sameLines(t, "a long tail", export(collectAll(t, stage, "--with-records", "--tail", "200KiB")).lines("record"), want.lines("record"))

	bundles = collectAll(t, stage, "--with-records", "--tail", "16KiB")
	os.RemoveAll(stage + "/broker-2")
	sameLines(t, "--with-records", export(stage+"/broker-1", bundles+"/broker-2.kafsck").lines("record"), want.lines("record"))
}

// The broker may have truncated its log since, so whatever a bundle has saved must be reachable.
func TestExportOfATailThatIsTooShort(t *testing.T) {
	stage := writeCluster(t, longLog{to: 3000, forkAt: 1777}, longLog{to: 2900})
	bundles := collectAll(t, stage, "--with-records", "--tail", "16KiB")
	for _, how := range [][]string{{"--lost"}, {"--from", "2"}} {
		want := kafsck(t, slices.Concat([]string{"export", stage}, how)...).lines("record")
		file := filepath.Join(t.TempDir(), "saved.jsonl")
		kafsck(t, slices.Concat([]string{"export", bundles, "--out", file}, how)...).want(t, 2, "INCOMPLETE", "--records t-0:")
		got := result{out: string(must(os.ReadFile(file)))}.lines("record")
		if len(got) == 0 || len(got) >= len(want) {
			t.Fatalf("%v: %d of %d records were exported", how, len(got), len(want))
		}
		for i := range got {
			got[i].text = strings.ReplaceAll(got[i].text, `"mark":"unknown"`, `"mark":"absent"`)
		}
		sameLines(t, how[0], got, want[len(want)-len(got):])
	}
}
