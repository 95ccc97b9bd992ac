package cli

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/parse"
	"kafsck/internal/sweep"
)

// statsSums has the fields of a line of stats that the lines of grep determine.
type statsSums struct {
	Topic                                             string
	Records, Bytes, KeyBytes, ValueBytes, HeaderBytes int64
	DistinctKeys, NullKeys, Tombstones                int64
	CommittedRecords, AbortedRecords, OpenRecords     int64
}

type statsGroup struct {
	Group          json.RawMessage
	Records, Bytes int64
}

// sumsOfGrep adds up the records in the output of grep by topic, and by producer.
func sumsOfGrep(t *testing.T, out string) (topics map[string]statsSums, producers map[string][2]int64) {
	type header struct {
		Key   string
		Value []byte
	}
	type record struct {
		Partition, TransactionState string
		Key, Value                  []byte
		Headers                     []header
		ProducerID                  *int64
	}
	topics, producers = map[string]statsSums{}, map[string][2]int64{}
	seen := map[[2]string]bool{}
	countIf := func(n *int64, condition bool) {
		if condition {
			*n++
		}
	}
	for _, r := range typedLines[record](t, out, "record") {
		topic := parse.Topic(r.Partition)
		s := topics[topic]
		s.Topic = topic
		s.Records++
		s.KeyBytes += int64(len(r.Key))
		s.ValueBytes += int64(len(r.Value))
		for _, h := range r.Headers {
			s.HeaderBytes += int64(len(h.Key) + len(h.Value))
		}
		bytes := s.KeyBytes + s.ValueBytes + s.HeaderBytes - s.Bytes
		s.Bytes += bytes
		key := [2]string{topic, string(r.Key)}
		countIf(&s.DistinctKeys, r.Key != nil && !seen[key])
		seen[key] = seen[key] || r.Key != nil
		countIf(&s.NullKeys, r.Key == nil)
		countIf(&s.Tombstones, r.Value == nil)
		countIf(&s.CommittedRecords, r.TransactionState == "committed")
		countIf(&s.AbortedRecords, r.TransactionState == "aborted")
		countIf(&s.OpenRecords, r.TransactionState == "open" || r.TransactionState == "hanging")
		topics[topic] = s
		producer := "-1"
		if r.ProducerID != nil {
			producer = fmt.Sprint(*r.ProducerID)
		}
		producers[producer] = [2]int64{producers[producer][0] + 1, producers[producer][1] + bytes}
	}
	return topics, producers
}

// requireStatsOfGrep returns the number of records.
func requireStatsOfGrep(t *testing.T, args ...string) (records int64) {
	t.Helper()
	wantCode, out, _ := kafsck(append([]string{"grep", "--json", ""}, args...)...)
	wantTopics, wantProducers := sumsOfGrep(t, out)
	if wantCode != exit.Incomplete {
		wantCode = 0
	}
	for _, by := range [][]string{nil, {"--by", "producerId"}} {
		code, out, errs := kafsck(slices.Concat([]string{"stats", "--json"}, by, args)...)
		topics, producers := map[string]statsSums{}, map[string][2]int64{}
		records = 0
		for _, s := range typedLines[statsSums](t, out, "stats") {
			if records += s.Records; s.Records > 0 {
				topics[s.Topic] = s
			}
		}
		for _, g := range typedLines[statsGroup](t, out, "stats-group") {
			producers[string(g.Group)] = [2]int64{g.Records, g.Bytes}
		}
		if code != wantCode || !maps.Equal(topics, wantTopics) || by != nil && !maps.Equal(producers, wantProducers) {
			t.Fatalf("stats %q %q exits with %d, want %d\n got %+v, %v\nwant %+v, %v\n%s", by, args, code, wantCode, topics, producers, wantTopics, wantProducers, errs)
		}
		for _, total := range typedLines[statsSums](t, out, "stats-total") {
			if total.Records != records {
				t.Errorf("stats %q has a total of %d records, want %d", args, total.Records, records)
			}
		}
	}
	return records
}

func TestStatsSumUpWhatGrepFinds(t *testing.T) {
	dir := filepath.Join(fixture.Shared(t, "busy"), "incident")
	selectors := [][]string{
		{"--topic", "ledger"}, {"--topic", "state", "--lost"}, {"--partition", "ledger-1", "--committed"}, {"--last", "7"}, {"--first", "7"},
		{"--offsets", "700..710"}, {"--times", "08:33:30..08:33:31"}, {"--epochs", "1..", "--topic", "brief"}, {"--key", "k7", "--broker", "3"},
		{"--topic", "ledger", "--where", `transactionState == "aborted"`},
	}
	if fixture.Exhaustive() {
		selectors = append(selectors, nil, []string{"--lost"}, []string{"--committed"})
	}
	for _, flags := range selectors {
		if requireStatsOfGrep(t, append(flags, dir)...) == 0 {
			t.Errorf("%q selects nothing", flags)
		}
	}
}

// In state-3 of the incident, two generations of some offsets wait for deletion. The hot copy of state-0 has a cleaned segment
// beside its originals.
func TestOverlappingSegmentsCountOnce(t *testing.T) {
	for _, stage := range []string{"incident", "healthy-hot"} {
		dir := filepath.Join(fixture.Shared(t, "busy"), stage)
		out := runWith(t, []int{0}, "stats", "--json", "--topic", "state", "--by", "value", dir) // No two records have the same value.
		if groups := typedLines[statsGroup](t, out, "stats-group"); len(groups) == 0 || groups[0].Records != 1 {
			t.Errorf("%s: the most frequent values are %.300s", stage, out[strings.Index(out, "stats-group"):])
		}
	}
}

func TestStatsShowsNoSecret(t *testing.T) {
	dir := fixture.Unpack(t, "metadata")
	var secrets []string
	for _, name := range namesBelow(t, dir) {
		if strings.Contains(name, "__cluster_metadata-0/") && filepath.Ext(name) == ".log" {
			_, out, _ := kafsck("dump", "--format", "kafka", "--cluster-metadata-decoder", "--files", filepath.Join(dir, name))
			for _, m := range regexp.MustCompile(`"storedKey":"([^"]+)"`).FindAllStringSubmatch(out, -1) {
				secrets = append(secrets, m[1], hex.EncodeToString(sure(base64.StdEncoding.DecodeString(m[1]))))
			}
		}
	}
	for _, by := range []string{"value", "trim(value)", "decoded", "decodedValue", "metadata", "metadata.data.storedKey"} {
		_, out, _ := kafsck("stats", "--csv", "--by", by, "--where", `metadata.type == "USER_SCRAM_CREDENTIAL_RECORD"`, dir)
		isShown := func(secret string) bool { return strings.Contains(out, secret) }
		if len(secrets) == 0 || strings.Count(out, "\n") < 2 || slices.ContainsFunc(secrets, isShown) {
			t.Errorf("--by %s, with %d secrets:\n%s", by, len(secrets), out)
		}
	}
}

func TestLostKeysAreThoseThatWereAcknowledged(t *testing.T) {
	dir := fixture.Shared(t, "busy")
	type seen struct {
		Topic, Key, Value string
		Partition, Offset int64
	}
	ofOrders := func(file string) map[seen]bool {
		all := map[seen]bool{}
		for line := range strings.Lines(contentOf(filepath.Join(dir, file))) {
			var r seen
			must(t, json.Unmarshal([]byte(line), &r))
			if r.Topic == "orders" {
				all[r] = true
			}
		}
		return all
	}
	read, want, got := ofOrders("read.jsonl"), map[string]int64{}, map[string]int64{}
	for r := range ofOrders("acks.jsonl") {
		if !read[r] {
			want[`"`+r.Key+`"`]++
		}
	}
	out := requireExit(t, 0, "stats --json --lost --by key --topic orders "+filepath.Join(dir, "incident"))
	for _, g := range typedLines[statsGroup](t, out, "stats-group") {
		got[string(g.Group)] = g.Records
	}
	if len(want) == 0 || !maps.Equal(got, want) {
		t.Errorf("got %v\nwant %v", got, want)
	}
}

// randomReplicas describes three copies of two partitions, which lag, fork, are compacted or are damaged in different places.
func randomReplicas(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	var brokers [3][]string
	for _, partition := range []string{"a-0", pick("a-1", "b-0")} {
		var copies [3][]string
		base := 0
		if random.IntN(4) == 0 {
			for i := range copies {
				copies[i] = append(copies[i], "message magic=1 count=3 codec=gzip")
			}
			base = 3
		}
		forkAt := base + random.IntN(60)
		for range 1 + random.IntN(15) {
			records, ts := 1+random.IntN(6), logtest.T0+random.IntN(5000)
			content := fmt.Sprintf("ts=%d step=0 codec=%s key=%s value=%s %s %s", ts, pick("none", "lz4", "zstd"), pick("k%d", "hot", "null"), pick("v%d", "null"),
				pick("", "header=h"), pick("", "pid=1 pepoch=0 seq=0", "pid=2 pepoch=0 seq=0 txn"))
			marker := pick("", "", "commit", "abort")
			for i := range copies {
				line := fmt.Sprintf("batch base=%d records=%d %s", base, records, content)
				if random.IntN(5) == 0 {
					line = fmt.Sprintf("batch base=%d records=1 deltas=%d lastdelta=%d %s", base, random.IntN(records), records-1, content)
				}
				if i == 2 && base >= forkAt {
					line += " epoch=1"
				}
				copies[i] = append(copies[i], line)
				if marker != "" {
					copies[i] = append(copies[i], fmt.Sprintf("marker %s pid=2 pepoch=0 base=%d", marker, base+records))
				}
			}
			base += records + min(len(marker), 1)
		}
		for i, lines := range copies {
			lines = lines[:len(lines)-random.IntN(len(lines))/2]
			if at := random.IntN(len(lines)); random.IntN(6) == 0 && strings.HasPrefix(lines[at], "batch") {
				lines = append(lines, fmt.Sprintf("damage batch=%d field=%s flip=%d", at, pick("payload", "baseoffset", "length"), random.IntN(12)))
			}
			brokers[i] = slices.Concat(brokers[i], []string{"topic " + partition, "segment 0"}, lines)
		}
	}
	var spec []string
	for i, lines := range brokers[:1+random.IntN(3)] {
		spec = slices.Concat(spec, []string{fmt.Sprint("broker ", i+1, " clusterid=c")}, lines)
	}
	return strings.Join(spec, "\n")
}

func TestStatsSumUpWhatGrepFindsInRandomLogs(t *testing.T) {
	selectors := [][]string{nil, nil, {"--offsets", "3..20"}, {"--times", fmt.Sprint(logtest.T0+2000, "ms..")}, {"--epochs", "0"}, {"--key", "hot"},
		{"--where", "offset % 3 != 0"}, {"--committed"}, {"--first", "5"}, {"--last", "5"}}
	var records int64
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(100, 3000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		dir := logtest.Dir(t, randomReplicas(random))
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			records += requireStatsOfGrep(t, slices.Concat(selectors[random.IntN(len(selectors))], []string{dir})...)
		})
	}
	if records == 0 {
		t.Error("no record was counted")
	}
}

func TestStatsKeepsTextSafe(t *testing.T) {
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; batch records=2 key==1+1 value=private ; batch key=007 ; batch key=a;=1 ; batch key=null ; batch key=\x1b[2J")
	csv := requireExit(t, 0, "stats --csv --by key "+dir)
	for _, row := range []string{"'=1+1,text,2,", "'007,text,1,", "0x613b3d31,hex,1,", ",null,1,", "0x1b5b324a,hex,1,"} {
		if !strings.Contains(csv, "\n"+row) {
			t.Errorf("no row begins with %q in:\n%s", row, csv)
		}
	}
	for _, flags := range []string{"", "--by key", "--by value", "--by upper(value)"} {
		for _, format := range []string{"", "--json", "--csv"} {
			command := fmt.Sprint("stats ", flags, " ", format, " ", dir)
			if out := requireExit(t, 0, command); strings.Contains(out, "\x1b") {
				t.Errorf("%s prints an escape character", command)
			}
			out := strings.ToLower(requireExit(t, 0, command+" --value-format redacted"))
			hasHashes := strings.Contains(out, "sha256") || flags+format == "--csv"
			if strings.Contains(out, "=1") || strings.Contains(out, "private") || !hasHashes {
				t.Errorf("%s is not redacted:\n%s", command, out)
			}
		}
	}
}

func TestStatsFindsTheMarkersInAPipe(t *testing.T) {
	log := logtest.Log(t, `batch records=2 pid=1 pepoch=0 seq=0 txn ; marker commit pid=1 pepoch=0
		batch pid=1 pepoch=0 seq=2 txn ; marker abort pid=1 pepoch=0 ; batch records=4 pid=1 pepoch=0 seq=3 txn`)
	if _, out, errs := kafsckReading(string(log), "stats", "-"); !strings.Contains(out, "2 records committed, 1 aborted, 0 open, 4 with an unknown outcome") {
		t.Errorf("got %s%s", out, errs)
	}
}

func TestStatsNamesDamage(t *testing.T) {
	code, out, errs := kafsck("stats", logtest.Dir(t, "topic t-0 ; segment 0 ; batch records=2 ; batch ; damage batch=0 field=crc flip=1"))
	if code != exit.Incomplete || !strings.HasPrefix(out, "INCOMPLETE") || !strings.Contains(out, "2 records of damaged batches") || !strings.Contains(errs, "the CRC does not match") {
		t.Errorf("exit code %d:\n%s%s", code, out, errs)
	}
}
