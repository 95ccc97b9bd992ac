package check_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
)

func TestIncidentsIn(t *testing.T) {
	line := func(at, text string) string { return "[2026-12-25 " + at + ",000] INFO " + text + "\n" }
	replays := func(at string, lastLeader, epoch int) string {
		return line(at, fmt.Sprintf("[QuorumController id=9] UNCLEAN partition change for t-0 with topic ID p4s5LHiuS-evNkJK0xeRNQ: isr: [] -> [5], leader: -1 -> 5, "+
			"leaderRecoveryState: RECOVERED -> RECOVERING, leaderEpoch: %d -> %d, lastKnownElr: [%d] -> [], partitionEpoch: 3 -> 4", epoch-1, epoch, lastLeader))
	}
	elects := func(at string, lastLeader, epoch int) string {
		return line(at, "Setting new leader for topicId p4s5LHiuS-evNkJK0xeRNQ, partition 0 to 5 using an unclean election") + replays(at, lastLeader, epoch)
	}
	cuts := func(at string, to, watermark int) (text string) {
		const log = "[UnifiedLog partition=t-0, dir=/d] "
		if to < watermark {
			text = line(at, fmt.Sprintf(log+"Truncating t-0 to offset %d below high watermark %d", to, watermark))
		}
		return text + line(at, fmt.Sprintf(log+"Truncating to offset %d", to))
	}
	for name, c := range map[string]struct {
		logs map[int32]string
		want string
	}{
		"two brokers lose the same offsets": {map[int32]string{9: elects("08:00:00", 1, 2), 1: cuts("08:05:00", 10, 50), 3: cuts("09:00:00", 10, 30)},
			"5 in 1, same false; [1 3] cut 40 after 5"},
		"the same offsets are lost twice": {map[int32]string{9: elects("08:00:00", 1, 2) + elects("10:00:00", 1, 4), 1: cuts("08:05:00", 10, 50) + cuts("10:05:00", 10, 20)},
			"5 in 1, same false; 5 in 1, same false; [1] cut 40 after 5; [1] cut 10 after 5"},
		"an old election explains no later truncation": {map[int32]string{9: elects("08:00:00", 1, 2), 1: cuts("08:05:00", 10, 10) + cuts("12:00:00", 70, 90)},
			"5 in 1, same false; [1] cut 0 after 5; [1] cut 20"},
		"a later election explains nothing":           {map[int32]string{9: elects("09:00:00", 5, 2), 1: cuts("08:05:00", 10, 50)}, "5 in 1, same true; [1] cut 40"},
		"a restarted controller repeats the election": {map[int32]string{9: elects("08:00:00", 1, 2) + replays("11:00:00", 1, 2)}, "5 in 1, same false"},
		"an ordinary failover":                        {map[int32]string{1: cuts("08:05:00", 10, 10)}, ""},
	} {
		var files []*serverlog.File
		for broker, text := range c.logs {
			f, err := serverlog.Read(t.Context(), "server.log", strings.NewReader(text), serverlog.Options{Broker: broker})
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		found := check.IncidentsIn(files, func(string, int32) bool { return true })
		var got []string
		for _, e := range found.Elections {
			got = append(got, fmt.Sprintf("%d in %d, same %t", e.Leader, e.Partitions, e.IsSameLeader))
		}
		for _, x := range found.Truncations {
			text := fmt.Sprint(x.Brokers, " cut ", x.Offsets)
			if x.Election != nil {
				text += fmt.Sprint(" after ", x.Election.Leader)
			}
			got = append(got, text)
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
