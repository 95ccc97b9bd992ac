package current_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

const hourMs = 3_600_000

// disk describes a log directory of broker 1. Directories with the same id are copies of each other.
func disk(name string, id byte, facts string) string {
	return fmt.Sprintf("broker 1 dir=%s directoryid=%cF7bEvJ3TEm5wvFBX5mlPw ; %s\n", name, id, facts)
}

// formatted is disk with the date that Kafka writes into meta.properties.
func formatted(name string, id byte, hour int64, facts string) string {
	date := time.UnixMilli(logtest.T0 + hour*hourMs).UTC().Format("Mon Jan 02 15:04:05 MST 2006")
	meta := fmt.Sprintf("#\n#%s\nversion=1\nnode.id=1\ncluster.id=c\ndirectory.id=%cF7bEvJ3TEm5wvFBX5mlPw\n", date, id)
	return disk(name, id, fmt.Sprintf("file meta.properties hex=%x ; %s", meta, facts))
}

// log describes a partition whose last batch was written in some hour.
func log(number, records int, hour int64) string {
	return fmt.Sprintf("topic t-%d id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch records=%d ts=%d ; hw %d", number, records, logtest.T0+hour*hourMs, records)
}

func TestWhichDirectoriesAreEarlierCopies(t *testing.T) {
	const undecided = "undecided"
	for _, row := range []struct {
		rule, disks string
		locked      string
		want        string
	}{
		{rule: "Two disks with different logs are both in use", disks: disk("a", 'A', log(0, 5, 1)) + disk("b", 'B', log(1, 5, 2))},
		{rule: "Of two copies, the one whose logs end earlier", disks: disk("a", 'A', log(0, 5, 1)) + disk("b", 'A', log(0, 9, 2)), want: "a"},
		{rule: "Whichever comes first", disks: disk("a", 'A', log(0, 9, 2)) + disk("b", 'A', log(0, 5, 1)), want: "b"},
		{rule: "Of three, all but the newest", disks: disk("a", 'A', log(0, 5, 1)) + disk("b", 'A', log(0, 9, 3)) + disk("c", 'A', log(0, 7, 2)), want: "a c"},
		{rule: "A backup may have the longer logs", disks: disk("a", 'A', log(0, 5, 1)) + disk("a.bak", 'A', log(0, 9, 2)), want: "a.bak"},
		{rule: "A lock outweighs a name", disks: disk("a", 'A', log(0, 9, 2)) + disk("a.bak", 'A', log(0, 5, 1)), locked: "a.bak", want: "a"},
		{rule: "Logs that contradict each other decide nothing",
			disks: disk("a", 'A', log(0, 5, 1)+" ; "+log(1, 9, 2)) + disk("b", 'A', log(0, 9, 2)+" ; "+log(1, 5, 1)), want: undecided},
		{rule: "A folder that ended before another was formatted", disks: formatted("a", 'A', 0, log(0, 9, 1)) + formatted("b", 'B', 2, log(0, 5, 3)), want: "a"},
		{rule: "Not if it got batches afterwards, as a second disk does", disks: formatted("a", 'A', 0, log(0, 9, 3)) + formatted("b", 'B', 2, log(0, 5, 4))},
		{rule: "Nor if the other lacks most of its logs",
			disks: formatted("a", 'A', 0, log(0, 9, 1)+" ; "+log(1, 9, 1)+" ; "+log(2, 9, 1)) + formatted("b", 'B', 2, log(0, 5, 3))},
		{rule: "The newer folder, if the broker has gone back to the old one", disks: formatted("a", 'A', 0, log(0, 9, 5)) + formatted("b", 'A', 2, log(0, 5, 3)), want: "b"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, row.disks)), "case", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for _, d := range c.LogDirs() {
				d.Live = d.Path == row.locked
			}
			var got []string
			if inc := incident.Open(c, incident.Options{}); len(inc.Errors) > 0 {
				got = append(got, undecided)
			}
			for _, d := range c.LogDirs() {
				if d.Broker.IsEarlier {
					got = append(got, d.Path)
				}
			}
			slices.Sort(got)
			if got := strings.Join(got, " "); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}
