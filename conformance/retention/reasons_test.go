//go:build broker

package retention

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kafsck/batch"
	"kafsck/internal/logtest"
)

const tieredSettings = `remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=GatedStorage
remote.log.manager.task.interval.ms=2000
remote.log.metadata.manager.listener.name=PLAINTEXT
rlmm.config.remote.log.metadata.topic.num.partitions=1
rlmm.config.remote.log.metadata.topic.replication.factor=1
rlmm.config.remote.log.metadata.topic.min.isr=1
rsm.config.gate=gate
`

// operator follows kafsck usage on a running broker. Each topic is named after its reason.
type operator struct {
	*node
	logs map[string]*written
}

// remedy is what kafsck printed for a topic, and the size of its log at that time.
type remedy struct {
	line
	before int64
}

// TestLiveUsageReasons brings about each reason on a broker. The log must stay as it is until the remedy has
// been carried out, and must then shrink by what kafsck promised.
func TestLiveUsageReasons(t *testing.T) {
	n := newCluster(t, 1, tieredSettings)
	follower := n.addBroker(2)
	n.start()
	follower.start()
	one, compact := []int{1}, func(more ...string) map[string]string {
		return settingsOf(append(more, "cleanup.policy", "compact")...)
	}
	n.create([]topic{
		{"within-retention", one, settingsOf()},
		{"no-limit", one, settingsOf("retention.ms", "-1")},
		{"future-timestamp", one, settingsOf()},
		{"missing-time-index", one, settingsOf()},
		{"high-watermark", []int{1, 2}, settingsOf("min.insync.replicas", "2")},
		{"pending-upload", one, settingsOf("remote.storage.enable", "true", "local.retention.ms", ms(day), "retention.ms", "-1")},
		{"active-segment", one, compact()},
		{"open-transaction", one, compact()},
		{"compaction-lag", one, compact("min.compaction.lag.ms", ms(30*day))},
		{"dirty-ratio", one, compact()},
		{"stuck-cleaner", one, compact()},
		{"cleaner-disabled", one, compact()},
		{"too-full", one, settingsOf()},
	})
	follower.stop()
	n.stop()
	o := &operator{node: n, logs: map[string]*written{}}
	o.writeLogs()
	o.expect("cleaner-disabled", "compaction-due")

	n.configure("log.cleaner.enable=false")
	n.start()
	enable := o.remedies("cleaner-disabled")[0]
	o.run(enable, "log.cleaner.enable=true", "restart broker 1")
	n.stop()
	n.configure("log.cleaner.enable=true")
	o.flipBit() // for the time of one reading, so that the cleaner gives the log up
	n.start()
	o.awaitShrinking(enable)
	n.awaitLog("Marking its partition (stuck-cleaner-0) as uncleanable")
	o.flipBit()
	n.awaitLog("Error occurred while copying log segments")
	o.expect("cleaner-disabled", "compacted")

	list := o.remedies("missing-time-index", "stuck-cleaner", "within-retention", "no-limit", "future-timestamp", "high-watermark",
		"pending-upload", "active-segment", "open-transaction", "compaction-lag", "dirty-ratio")
	rebuild, restart, online := list[0], list[1], list[2:]
	for _, m := range online {
		switch m.Topic {
		case "high-watermark":
			o.run(m, "start broker 2")
			follower.start()
		case "pending-upload":
			o.run(m, "write to remote storage again")
			must(t, os.WriteFile(filepath.Join(n.dir, "gate"), nil, 0o644))
		case "active-segment":
			o.run(m, "The next write")
			n.sh("echo k:v | kafka-console-producer.sh --bootstrap-server HOST:9092 --topic active-segment --reader-property parse.key=true --reader-property key.separator=:")
		default:
			o.run(m)
		}
	}
	for _, m := range online {
		o.awaitShrinking(m)
	}

	o.run(restart, "restart broker 1")
	follower.stop()
	n.stop()
	o.run(rebuild, "Stop broker 1")
	o.moveAway()
	n.start()
	o.awaitShrinking(restart)
	o.awaitShrinking(rebuild)
	if got := string(n.sh("kafka-get-offsets.sh --bootstrap-server HOST:9092 --topic too-full --time earliest")); !strings.Contains(got, "too-full:0:20\n") {
		t.Errorf("after the move, the broker serves %s", got)
	}
}

func (o *operator) writeLogs() {
	future, misdated, open := aged(30*day, 20*day, 10*day, 0), aged(30*day, 20*day, 0), aged(3*day, 2*day, day, 0)
	future[0].stamps[4] = ago(-400 * day)
	misdated[0].modified = ago(0)
	open[0].producer = &logtest.Producer{ID: 4242}
	for name, pieces := range map[string][]piece{
		"within-retention":   aged(6*day, 5*day, 2*day, 0),
		"no-limit":           aged(400*day, 200*day, 2*day, 0),
		"future-timestamp":   future,
		"missing-time-index": misdated,
		"high-watermark":     aged(30*day, 20*day, 0),
		"pending-upload":     aged(3*day, 2*day, 0),
		"active-segment":     aged(2 * day),
		"open-transaction":   open,
		"compaction-lag":     aged(20*day, 15*day, 0),
		"dirty-ratio":        aged(4*day, 3*day, 2*day, day, 0),
		"stuck-cleaner":      aged(3*day, 2*day, 0),
		"cleaner-disabled":   append(aged(0, 0), piece{modified: ago(0)}),
	} {
		o.logs[name] = o.write(name, 1000, pieces)
	}
	must(o.T, os.Remove(o.logs["missing-time-index"].file(0, ".timeindex")))
	o.logs["high-watermark"].checkpoint("replication", 0)
	o.logs["dirty-ratio"].checkpoint("cleaner", 30)
	// Without its indexes, the broker recovers this log and so learns of the transaction.
	for i := range open {
		must(o.T, os.Remove(o.logs["open-transaction"].file(i, ".index")))
	}
}

// flipBit damages a record of the topic stuck-cleaner, or undoes that.
func (o *operator) flipBit() {
	w := o.logs["stuck-cleaner"]
	log, err := os.ReadFile(w.file(0, ".log"))
	must(o.T, err)
	log[batch.HeaderSize] ^= 2 // the length of the first record: the cleaner does not check CRCs
	must(o.T, os.WriteFile(w.file(0, ".log"), log, 0o644))
	w.date(0, ago(3*day))
}

func (o *operator) expect(topic, reason string) {
	o.Helper()
	if got := o.ask("usage", "usage")[topic]; got.Reason != reason {
		o.Errorf("%s has the reason %s, want %s", topic, got.Reason, reason)
	}
}

// remedies requires that the running broker leaves the topics as they are, and that kafsck says why.
func (o *operator) remedies(topics ...string) (list []remedy) {
	settle()
	said, printed := o.ask("usage", "usage"), o.ask("usage", "usage-remedy")
	text := string(o.sh("kafsck usage --full --server-properties server.properties LOGDIR"))
	o.Log(text)
	for _, name := range topics {
		w, m := o.logs[name], printed[name]
		if said[name].Reason != name || said[name].DueSegments > 0 || len(w.gone()) > 0 || len(m.Commands) == 0 {
			o.Fatalf("%s: kafsck says %+v with the remedy %+v, and Kafka has deleted %v", name, said[name], m, w.gone())
		}
		for _, command := range m.Commands {
			if !strings.Contains(text, " "+command+"\n") {
				o.Errorf("the text lacks the command %s", command)
			}
		}
		m.Topic = name
		list = append(list, remedy{m, w.size()})
	}
	return list
}

// run runs a remedy's commands. steps are what the remedy must ask for in words, and the caller does.
func (o *operator) run(m remedy, steps ...string) {
	for _, step := range steps {
		if !strings.Contains(m.What, step) {
			o.Errorf("the remedy for %s does not say %q: %s", m.Topic, step, m.What)
		}
	}
	for _, command := range m.Commands {
		o.sh(command)
	}
}

func (o *operator) awaitShrinking(m remedy) {
	var freed int64
	kept := eventually(time.Minute, func() bool {
		freed = m.before - o.logs[m.Topic].size()
		return freed == m.Bytes || m.AtMost && freed > 0 && freed <= m.Bytes
	})
	if o.Logf("%s: %d bytes were freed, %d promised (at most: %t)", m.Topic, freed, m.Bytes, m.AtMost); !kept {
		o.Errorf("the remedy for %s did not keep its promise", m.Topic)
	}
}

// moveAway gives the stopped broker due segments and a stray directory, and runs the command for a full disk.
func (o *operator) moveAway() {
	w := o.write("too-full", 1000, aged(30*day, 20*day, 0))
	stray := filepath.Join(o.disks[0], fmt.Sprintf("old-0.%032d-stray", 1))
	must(o.T, os.CopyFS(stray, os.DirFS(w.dir)))
	lines := strings.Split(strings.TrimSpace(string(o.sh("kafsck usage --server-properties server.properties LOGDIR"))), "\n")
	o.sh(strings.Replace(strings.TrimSpace(lines[len(lines)-1]), "OTHER_DISK", o.TempDir(), 1))
	if _, err := os.Stat(stray); !os.IsNotExist(err) || len(w.gone()) != 2 {
		o.Errorf("the command moved the segments %v, and of the stray directory is known: %v", w.gone(), err)
	}
}
