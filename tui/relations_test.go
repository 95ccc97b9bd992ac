package tui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/tui/ui"
)

// keyedLog writes one batch of 4 KiB for each key, with 100 batches in a segment, and returns the directory.
func keyedLog(t *testing.T, keys ...string) string {
	dir := filepath.Join(t.TempDir(), "t-0")
	files := map[string][]byte{}
	for i, key := range keys {
		r := logtest.Record{Timestamp: logtest.T0 + int64(i), Key: []byte(key), Value: make([]byte, 4096)}
		name := logtest.LogName(int64(i / 100 * 100))
		files[name] = append(files[name], logtest.Batch{BaseOffset: int64(i), Records: []logtest.Record{r}}.Encode()...)
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestKeysLeadToTheSameKey(t *testing.T) {
	keys := strings.Split(strings.Repeat("b", 350), "")
	for _, at := range []int{0, 1, 100, 299, 340} {
		keys[at] = "a"
	}
	s := opened(t, 80, 24, keyedLog(t, keys...))
	s.goesTo("#", "0").sees("no earlier record with this key")
	s.goesTo("*", "1", "*", "100", "*", "299", "*", "340", "*", "340").sees("no later record with this key")
	s.goesTo("#", "299", "#", "100", "#", "1", "#", "0", "2G", "2", "*", "3")

	s.held = true
	s.keys("*").sees("esc stops").keys("esc").settle().sees("the search was stopped", "── offset 3 of")
	s.held = false
	s.goesTo("*", "4", "G", "349")
}

func TestAKeyLeadsToTheMarkerAndBack(t *testing.T) {
	s := onTransactions(t, 120, 24).sees("% marker")
	_, c := liveCopy(s, "tx-orders-0", "2")
	ended := 0
	for x, err := range c.Log.Transactions(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		first, last, marker := ui.Itoa(x.First), ui.Itoa(x.Last), ui.Itoa(x.Marker)
		switch {
		case x.Marker < 0:
			s.goesTo(":"+first+"\n", first, "%", first).sees("no marker for this transaction")
		case x.First < 0:
			s.goesTo(":"+marker+"\n", marker, "%", marker).sees("no record of this transaction")
		default:
			ended++
			s.goesTo(":"+marker+"\n", marker, "%", first, ":"+last+"\n", last, "%", marker, "%", last)
		}
	}
	if ended < 5 {
		t.Errorf("only %d transactions were followed", ended)
	}
}

func TestTwoCopiesOfABroker(t *testing.T) {
	before := fixture.Unpack(t, "busy/incident/broker-1")
	after := fixture.Unpack(t, "busy/healed/broker-1")
	s := opened(t, 120, 24, before, after).text(":partition ledger-0").keys("enter")
	s.sees("broker 1 before", "broker 1 after", "t truncated").goesTo("t", "936")
	s.sees("ledger-0 on broker 1 before", "This broker has truncated").keys("k").lacks("This broker has truncated")
}

func TestAFollowersEndBelowItsWatermarkIsAFault(t *testing.T) {
	broker := fixture.Unpack(t, "epoch-history/stage-b/broker-1")
	dir := filepath.Join(broker, "epochs-0")
	opened(t, 80, 24, dir).keys("n").sees("no further fault")
	logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	files, _ := filepath.Glob(filepath.Join(dir, "0*"))
	for _, file := range files {
		if file >= strings.TrimSuffix(logs[len(logs)-1], ".log") {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	opened(t, 80, 24, broker).text(":partition epochs-0").keys("enter", "enter", "g").matches(`[L×]+\^ all checked`).keys("n").lacks("no further fault")
}

func TestRemoteRecordsAndSegments(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "tiered/stage2-clean/broker-3")).text(":partition tier-keep-0").keys("enter", "enter")
	s.sees("Offsets 0–160 are in the remote tier").keys("c").seesRow(`^›. 161 empty +local`).seesRow(`^ . 0–\d+ +remote +until Nov \d\d \S+ +[\d.]+ KiB`)
	s.keys("g", "r").sees("only the remote tier has this segment")
}

func TestMapOfTheMetadata(t *testing.T) {
	s := opened(t, 100, 24, fixture.Unpack(t, "unclean-election/stage-b")).keys("M", "r").sees("f fenced", "u unclean election")
	s.keys("n").sees("broker 2 was elected uncleanly for unclean-demo-0").seesRow(`^›.*PARTITION_CHANGE`)
	s.keys("(").sees("was fenced at offset")
}

func TestSegmentsAreOneKeyAway(t *testing.T) {
	s := opened(t, 80, 24, filepath.Join(fixture.Unpack(t, "epoch-history/stage-b/broker-1"), "epochs-0")).sees("c segments", "┬", "…0.log")
	_, c := liveCopy(s, "epochs-0", "1")
	second, third := c.Log.Segments[1], c.Log.Segments[2]
	base, last := ui.Itoa(second.BaseOffset), ui.Itoa(third.BaseOffset-1)
	s.goesTo(last+"G", last).keys("j", "k").sees("…" + base + ".log").keys("c")
	s.seesRow(`^›. ` + base + `–` + last + ` +local +Nov \d\d \S+–\S+ +\S+ KiB +[\d–]+ +intact +v2 lz4`).sees(second.Log.Name)
	s.keys("i").sees(second.Index.Name, "entr").keys("esc").goesTo("r", base)
}

func TestEachSegmentNamesItsOwnIndex(t *testing.T) {
	const wrongIndex = "index hex=0000000100000003"
	dir := logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=3 ; file 00000000000000000000."+wrongIndex+
		" ; segment 3 ; batch base=3 records=3 ; file 00000000000000000003."+wrongIndex+" ; segment 6 ; batch base=6 records=3")
	s := opened(t, 120, 24, dir).text(":segments").keys("enter")
	s.seesRow(` 0–2 .* damaged`).seesRow(` 3–5 .* damaged`).seesRow(` 6–8 .* (intact|missing)`)
}

func TestQClosesTheHelp(t *testing.T) {
	s := onLog(t, "unclean-demo-0").keys(" ", "?", "q").sees("1 mark").keys("?", "?", "q").sees("1 mark")
	if s.app.quitting || !s.keys("q").app.quitting {
		t.Error("only the last q should quit")
	}
}
