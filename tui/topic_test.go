package tui

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/sweep"
	"kafsck/logdir"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// selectedCells returns the partition and the offset of the selected row of a topic's list.
func selectedCells(s *sim) string {
	row, err := s.app.top().screen.(ui.Copier).CopyText(ui.CopyRow)
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.Join(strings.Split(row, "\t")[:2], " ")
}

// walkRows presses a key until the cursor stays, and returns the rows that it has passed.
func walkRows(s *sim, key string) []string {
	rows := []string{selectedCells(s)}
	for {
		row := selectedCells(s.keys(key))
		if row == rows[len(rows)-1] {
			return rows
		}
		rows = append(rows, row)
	}
}

// randomTopic returns a topic with more records than a window holds, and the rows of each partition. Its timestamps go back
// if jitter is above 0. Otherwise merged has all rows in the order of time.
func randomTopic(t *testing.T, random *rand.Rand, jitter int) (dir string, byPartition map[string][]string, merged []string) {
	spec := []string{"broker 1"}
	byPartition = map[string][]string{}
	times := map[string]int{}
	for p := range 2 + random.IntN(5) {
		name := fmt.Sprint("t-", p)
		spec = append(spec, "topic "+name, "segment 0")
		now := logtest.T0 + random.IntN(3000)
		for offset, end := 0, []int{1700, 0, 3, 500}[p%4]; offset < end; {
			if offset > 0 && random.IntN(10) == 0 {
				spec = append(spec, fmt.Sprint("segment ", offset))
			}
			records, first := 1+random.IntN(40), now-random.IntN(jitter+1)
			spec = append(spec, fmt.Sprintf("batch base=%d records=%d ts=%d step=2 size=60", offset, records, first))
			for i := range records {
				row := fmt.Sprint(name, " ", offset+i)
				byPartition[name], merged = append(byPartition[name], row), append(merged, row)
				times[row] = first + 2*i
			}
			offset += records
			now += 2*records + random.IntN(50)
		}
	}
	slices.SortStableFunc(merged, func(a, b string) int { return times[a] - times[b] })
	return logtest.Dir(t, strings.Join(spec, "\n")), byPartition, merged
}

func TestTopicIsMergedByTime(t *testing.T) {
	for _, seed := range sweep.Seeds(t, 1, fixture.Size(4, 100)) {
		jitter := int(seed%2) * 2000
		dir, byPartition, merged := randomTopic(t, rand.New(rand.NewPCG(seed, 0)), jitter)
		check := func(how string, rows []string) {
			if len(rows) != len(merged) || jitter == 0 && !slices.Equal(rows, merged) {
				t.Fatalf("seed %d, %s: %d rows, want %d in the order of time", seed, how, len(rows), len(merged))
			}
			for name, want := range byPartition {
				if own := slices.DeleteFunc(slices.Clone(rows), func(r string) bool { return !strings.HasPrefix(r, name+" ") }); !slices.Equal(own, want) {
					t.Fatalf("seed %d, %s: %s has the rows %v", seed, how, name, own)
				}
			}
		}
		upwards := func(s *sim) []string {
			rows := walkRows(s, "k")
			slices.Reverse(rows)
			return rows
		}
		s := opened(t, 80, 24, dir).keys("r").sees("merged by time")
		check("down", walkRows(s, "j"))
		check("up again", upwards(s))
		check("up from the end", upwards(s.keys("G")))
		walkRows(s.text("50%"), "k")
		check("down after a jump", walkRows(s, "j"))
	}
}

const threePartitions = `broker 1 ; topic t-0 ; segment 0 ; batch records=3 ts=1700000001000 step=3000 key=a pid=5 pepoch=0 seq=0
	topic t-1 ; segment 0 ; batch records=3 ts=1700000002000 step=3000 key=a
	topic t-2 ; segment 0 ; batch records=3 ts=1700000003000 step=3000 key=b%d`

func TestJumpKeepsTheOrderOfEqualTimes(t *testing.T) {
	const batch = "segment 0 ; batch records=3 ts=1700000001000 step=3000"
	dir := logtest.Dir(t, "broker 1 ; topic t-0 ; "+batch+" ; topic t-1 ; "+batch+" ; topic t-2 ; "+batch)
	s := opened(t, 80, 24, dir).keys("r", "j").sees("offset 0 of t-1")
	s.text(":1").keys("enter").sees("offset 1 of t-1").keys("j").sees("offset 1 of t-2").keys("k", "k").sees("offset 1 of t-0")
}

func TestKeysOfATopic(t *testing.T) {
	s := opened(t, 80, 24, logtest.Dir(t, threePartitions)).keys("r").sees("Topic t: 3 partitions", "offset 0 of t-0")
	s.text(":time 22:13:25").keys("enter").sees("offset 1 of t-1").keys("k").sees("offset 1 of t-0")
	s.text(":2").keys("enter").sees("offset 2 of t-0").keys("j").sees("offset 2 of t-1")
	s.keys("#").sees("offset 1 of t-1").keys("R").sees("offset 1 of t-1").keys("j").sees("offset 1 of t-2")
	s.keys("r").sees("t-2 on broker 1", "offset 1 of t-2").keys("k", "a").sees("merged by time", "offset 0 of t-2")
	s.text("/key == a").keys("enter").sees("6 records where")
	if rows := walkRows(s, "j"); !slices.Equal(rows, []string{"t-0 0", "t-1 0", "t-0 1", "t-1 1", "t-0 2", "t-1 2"}) {
		t.Errorf("the matches are %v", rows)
	}
	s.keys("esc", "n").sees("offset 1 of t-0").keys("n").sees("offset 1 of t-1")
	s.text(":time 23:00").keys("enter").sees("no record is that late", "offset 2 of t-2")
}

// openedThrough opens the browser on a folder whose reads are counted.
func openedThrough(t *testing.T, dir string, c *countedFS) *sim {
	return newSim(t, 80, 24, func(context.Context) (*state.Source, error) {
		whole, err := rofs.Dir(dir)
		if err != nil {
			return nil, err
		}
		found, err := logdir.DiscoverFS(c.wrap(whole), dir, logdir.Options{})
		if err != nil {
			return nil, err
		}
		return &state.Source{Incident: incident.Open(found, incident.Options{Compare: true}), Close: func() { found.Close() }}, nil
	}).settle()
}

func TestTopicReadsOnlyWhatItShows(t *testing.T) {
	const partitions, logBytes = 50, 200 << 10
	spec := "broker 1"
	for p := range partitions {
		spec += fmt.Sprintf("\ntopic t-%d ; segment 0", p) + strings.Repeat(" ; batch records=4 size=250", logBytes/1000)
	}
	c := new(countedFS)
	s := openedThrough(t, logtest.Dir(t, spec), c)
	c.reset()
	s.keys("r", "pgdown").sees("50 partitions")
	if bytes, _ := c.read(); bytes > partitions*logBytes/10 {
		t.Errorf("two screens have read %d bytes of %d", bytes, partitions*logBytes)
	}
}

func TestTopicGoesOnAfterAFailedRead(t *testing.T) {
	c := new(countedFS)
	s := openedThrough(t, logtest.Dir(t, threePartitions), c)
	c.fail = func(op, name string, _, _ int64) error {
		if op == "read" && strings.Contains(name, "t-1/") {
			return syscall.EIO
		}
		return nil
	}
	s.keys("r").sees("this log cannot be read").keys("G").sees("offset 2 of t-2")
	s.keys("=").sees("6 records", "not read")
}

func TestSummaryOfAList(t *testing.T) {
	s := opened(t, 80, 24, logtest.Dir(t, threePartitions))
	s.keys("r", "=").sees("Topic t: 9 records", "4 distinct", `key "a"`, "producer 5").keys("enter").sees("6 records with key a in topic t")
	s.keys("=").sees("records with key a: 6 records").keys("G", "k", "enter").sees("3 records with key a of producer 5")
	s.keys("x").sees(`--where 'key == "a" && producerId == 5 &&`, "!control'").keys("esc")
	s.keys("O", "r", "r", "=").sees("on broker 1: 3 records").keys("x").sees("kafsck stats ").keys("esc")
	s.keys("O").text(":search v1").keys("enter", "=").sees(`records with "v1": 3 records`).keys("enter").sees(`2 records with "v1" with key a`)

	s = opened(t, 80, 24, fixture.Unpack(t, "unclean-election/stage-b"))
	s.keys("r", "=").sees("The lost records of topic unclean-demo: 100 records", "producer 0").keys("x").sees("kafsck stats --lost --topic unclean-demo")
	s.keys("esc", "enter").sees("100 records of producer 0 in the lost records").keys("x").sees("kafsck grep --where", "--lost")
}

func TestSummaryOfSeveralTopics(t *testing.T) {
	s := opened(t, 80, 24, logtest.Dir(t, threePartitions+" ; topic u-0 ; segment 0 ; batch records=2"))
	s.text(":search v1").keys("enter", "a", "=").sees("All topics", "4 records").seesRow(`u +1 `)
	s.keys("j", "enter").sees(`Topic u, records with "v1": 1 record`)
}

func openedAt(t *testing.T, at state.Place, dir string) *sim {
	return newSim(t, 80, 24, func(ctx context.Context) (*state.Source, error) {
		source, err := openDir(dir)(ctx)
		if err == nil {
			source.Place = at
		}
		return source, err
	}).settle()
}

func TestOpeningAtAPlace(t *testing.T) {
	dir := logtest.Dir(t, threePartitions)
	offset, time := new(int64(2)), new(int64(1700000005000))
	openedAt(t, state.Place{TimeMs: time}, dir).sees("merged by time", "offset 1 of t-1").keys("x").sees("kafsck dump", "kafsck tui --offsets 1 --partition t-1")
	openedAt(t, state.Place{Offset: offset}, dir).sees("offset 2 of t-0")
	log := filepath.Join(dir, "broker-1", "t-2")
	openedAt(t, state.Place{Offset: offset}, log).sees("offset 2 of t-2")
	openedAt(t, state.Place{TimeMs: time}, log).sees("offset 1 of t-2")
	openedAt(t, state.Place{Offset: offset, TimeMs: time}, log).sees("offset 2 of t-2")

	twoTopics := logtest.Dir(t, threePartitions+" ; topic u-0 ; segment 0 ; batch")
	openedAt(t, state.Place{TimeMs: time}, twoTopics).sees("choose a topic").text("/=topic == \"t\"").keys("enter", "r").sees("offset 1 of t-1")

	// The partition's name would lead to the leader, which has another record at that offset.
	s := opened(t, 200, 24, fixture.Unpack(t, "unclean-election/stage-b"))
	s.keys("r", "x").seesRow(`kafsck tui --offsets 100 \S*broker-1/unclean-demo-0`)
}
