package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// Operators often have only some of the disks, or a client log that goes on after the copy.
func TestPartOfABusyCluster(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	t.Parallel()
	dir := t.TempDir()
	fixture.UnpackTo(t, "busy", dir)
	fixture.UnpackTo(t, "hot-copies", dir)
	// Inside its log directory, a partition is judged with that broker's metadata.
	if err := os.CopyFS(dir+"/alone/orders-0", os.DirFS(dir+"/busy/healthy-frozen/broker-1/orders-0")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command     string
		code        int
		says, never string
	}{
		{"--topic safe busy/incident/broker-5 busy/incident/broker-9", 2, "only broker 1 is known to have all committed records", "whoever is elected"},
		{"--topic orders busy/incident/broker-1 busy/incident/broker-9", 2, "DO NOT START brokers 1 and 3 yet", "OK"},
		{"predict start --topic orders busy/incident/broker-1 busy/incident/broker-9", 2, "KEEP STOPPED", "OK broker 1"},
		{"--topic safe busy/incident/broker-3 busy/incident/broker-9", 2, "Add the log directories or the bundle of broker 1", "whoever is elected"},
		{"--topic orders busy/incident/broker-1 busy/incident/broker-3", 0, "ONLY IF no election has happened", "LOST"},
		{"loss --topic orders busy/incident/broker-1 busy/incident/broker-3", 0, "ONLY IF no election has happened", "LOST"},
		{"predict start --topic orders busy/incident/broker-1 busy/incident/broker-3", 0, "ONLY IF no election has happened", "KEEP STOPPED"},
		{"predict leader --topic orders busy/incident/broker-1 busy/incident/broker-3", 0, "ONLY IF no election has happened", "LOST"},
		{"export --lost --topic orders --out ./none.jsonl busy/incident/broker-1 busy/incident/broker-3", 0, "ONLY IF no election has happened", "DONE"},
		{"export --lost --topic safe --against busy/incident/broker-5 --out ./safe.jsonl busy/incident", 0, "is not the leader of 12 exported partitions", "INCOMPLETE"},
		{"export --lost --topic orders --against busy/incident/broker-5 --out ./orders.jsonl busy/incident", 0, "4,336 lost records", "WARNING"},
		{"loss --topic orders busy/incident/broker-1 busy/incident/broker-9", 2, "in 12 partitions of orders Can you add the disk of broker 5? Only a leader's log shows what is lost. for example orders-0: broker 5 is the leader, and its disk is not among the inputs. There was an unclean election, so broker 1 may hold the last copy", "…"},
		{"--topic orders busy/healed/broker-1 busy/healed/broker-9", 2, "CAUTION 12 partitions had an unclean election", "ONLY IF"},
		{"check --topic orders busy/healed", 0, "kafsck loss says LOST", "OK nothing"},
		{"loss busy/healed", 3, "in 33 partitions; in 15 of them the loss is not proved", "in 33 partitions cause"},
		{"busy/healthy-hot/broker-1 busy/healthy-hot/broker-3", 3, "whether anything is lost in 15 partitions", "has lost records:"},
		{"groups busy/healthy-hot", 0, "10 are ahead of the copied logs", "every group can resume"},
		{"busy/incident/broker-5", 3, "DO NOT START brokers 1 and 3 yet", "DO NOT START broker 1 "},
		{"loss busy/incident", 3, "whether more is lost in 8 partitions of safe, __consumer_offsets and __transaction_state", "6 have"},
		{"loss busy/incident", 3, "NO LEADER 14 partitions have no leader; in 13 of them", "7 partitions have"},
		{"--topic orders busy/incident/broker-5", 1, "bundles of brokers 1 and 3, which may change what is lost", "OK"},
		{"--topic orders --acks busy/acks.jsonl busy/healthy-frozen", 2, "acknowledged after the copy", "LOST"},
		{"loss --acks busy/acks.jsonl alone/orders-0", 2, "acknowledged after the copy", "LOST"},
		{"loss --acks busy/acks.jsonl busy/healthy-frozen/broker-1/orders-0", 2, "broker 3 is the leader", "LOST"},
		{"--topic orders busy/incident/broker-1 busy/incident/broker-5", 1, "LOST at least 4,336 committed records", "all, from"},
		{"--topic ledger hot-copies/reverse-order/broker-1", 0, "nothing is damaged", "hanging"},
		{"loss --partition orders-0 busy/incident", 1, "high watermark, 992", "high watermark, 790"},
	} {
		args := strings.Fields(c.command)
		for i, arg := range args {
			if strings.Contains(arg, "/") {
				args[i] = filepath.Join(dir, arg)
			}
		}
		code, stdout, stderr := kafsck(args...)
		if text := strings.Join(strings.Fields(stdout), " "); code != c.code || !strings.Contains(text, c.says) || strings.Contains(text, c.never) {
			t.Errorf("kafsck %s: exit %d, want %d with %q and without %q\n%s%s", c.command, code, c.code, c.says, c.never, stdout, stderr)
		}
	}
}
