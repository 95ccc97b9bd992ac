package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/internal/fixture"
)

// acknowledged is a record that its producer got an acknowledgement for.
type acknowledged struct {
	Topic, Value                 string
	Partition, Offset, Timestamp int64
}

func decodeLines[T any](text string) (list []T) {
	for line := range strings.Lines(text) {
		var x T
		if json.Unmarshal([]byte(line), &x) == nil {
			list = append(list, x)
		}
	}
	return list
}

var (
	ownerParagraph = regexp.MustCompile(`(?m)^> .*?[Tt]opic (\S+?)[., ].*$`)
	writtenDuring  = regexp.MustCompile(`written during (\S+) (\d\d:\d\d:\d\d)(?:–(\S+))?Z`)
)

// namedSpans returns the spans of time in the paragraph for each topic's owner.
func namedSpans(t *testing.T, page string) map[string][][2]int64 {
	spans := map[string][][2]int64{}
	for _, p := range ownerParagraph.FindAllStringSubmatch(page, -1) {
		for _, m := range writtenDuring.FindAllStringSubmatch(p[0], -1) {
			var span [2]int64
			for i, clock := range []string{m[2], m[3]} {
				at, err := time.Parse(time.DateTime, m[1]+" "+clock)
				if err != nil {
					t.Fatal(err)
				}
				span[i] = at.UnixMilli()
			}
			spans[p[1]] = append(spans[p[1]], span)
		}
	}
	return spans
}

// The report does not get the acknowledgements. They only say which records are lost.
func TestLostRecordsLieInTheSpanOfTheirTopic(t *testing.T) {
	t.Parallel()
	recordings := [][3]string{{"recovery-power-loss", "power", "truth-at-power/acks.jsonl"}}
	if fixture.Exhaustive() {
		recordings = append(recordings, [][3]string{
			{"recovery-unclean-election", "incident", "truth/acks-incident.jsonl"}, {"recovery-compacted", "incident", "truth/acks.jsonl"},
			{"busy", "incident", "acks.jsonl"}, {"zookeeper-busy", "incident", "acks.jsonl"}, {"resent-tail", "incident", "acks.jsonl"},
		}...)
		for _, name := range append([]string{"hw-truncation-loss", "hw-truncation-oldformat"}, fixture.Names...) {
			recordings = append(recordings, [3]string{name, "stage-b", "acks.jsonl"})
		}
	}
	checked := 0
	for _, r := range recordings {
		root := fixture.Unpack(t, r[0])
		acks, err := os.ReadFile(filepath.Join(root, r[2]))
		if err != nil {
			continue // this recording has no acknowledgements
		}
		dir := filepath.Join(root, r[1])
		file := filepath.Join(t.TempDir(), "report.md")
		kafsck("report", "--out", file, dir)
		page, _ := os.ReadFile(file)
		spans := namedSpans(t, string(page))
		lostTimes := exportedTimes
		if r[1] == "power" {
			lostTimes = timesBeyondEveryLog
		}
		for topic, times := range lostTimes(dir, decodeLines[acknowledged](string(acks))) {
			for _, ms := range times {
				checked++
				if !slices.ContainsFunc(spans[topic], func(s [2]int64) bool { return s[0] <= ms && ms <= s[1] }) {
					t.Errorf("%s: a record of %s was written at %d, outside %v", r[0], topic, ms, spans[topic])
					break
				}
			}
		}
	}
	if t.Logf("%d lost records checked", checked); checked < 240 {
		t.Error("the lost records were not found")
	}
}

// exportedTimes returns by topic the times of the acknowledged records that the export has as lost.
func exportedTimes(dir string, acks []acknowledged) map[string][]int64 {
	_, out, _ := kafsck("export", "--lost", "--grade", "yes,unknown", dir)
	exported := map[string]int64{}
	for _, r := range decodeLines[struct {
		Topic       string
		Value       []byte
		TimestampMs int64
	}](out) {
		exported[r.Topic+" "+string(r.Value)] = r.TimestampMs
	}
	times := map[string][]int64{}
	for _, a := range acks {
		if ms := exported[a.Topic+" "+a.Value]; ms > 0 && a.Value != "" {
			times[a.Topic] = append(times[a.Topic], ms)
		}
	}
	return times
}

// timesBeyondEveryLog returns by topic the times of the acknowledged records that no replica reaches.
func timesBeyondEveryLog(dir string, acks []acknowledged) map[string][]int64 {
	_, out, _ := kafsck("dump", "--json", dir)
	ends := map[string]int64{}
	for _, b := range decodeLines[struct {
		Type, Partition string
		To              int64
	}](out) {
		if b.Type == "batch" {
			ends[b.Partition] = max(ends[b.Partition], b.To)
		}
	}
	times := map[string][]int64{}
	for _, a := range acks {
		if a.Offset >= ends[fmt.Sprint(a.Topic, "-", a.Partition)] {
			times[a.Topic] = append(times[a.Topic], a.Timestamp)
		}
	}
	return times
}
