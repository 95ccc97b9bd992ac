//go:build broker

package retention

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"kafsck/conformance/internal/ports"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tools are the main classes of the scripts in Kafka's bin directory.
var tools = map[string]string{
	"kafka-server-start.sh":     "Node kafka.Kafka",
	"kafka-storage.sh":          "kafka.tools.StorageTool",
	"kafka-configs.sh":          "org.apache.kafka.tools.ConfigCommand",
	"kafka-console-producer.sh": "org.apache.kafka.tools.ConsoleProducer",
	"kafka-delete-records.sh":   "org.apache.kafka.tools.DeleteRecordsCommand",
	"kafka-get-offsets.sh":      "org.apache.kafka.tools.GetOffsetShell",
	"kafka-topics.sh":           "org.apache.kafka.tools.TopicCommand",
	"kafka-transactions.sh":     "org.apache.kafka.tools.TransactionsCommand",
	"create-topics":             "CreateTopics",
}

// settings make a broker check retention and compaction twice a second, and keep it small.
const settings = `controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
log.initial.task.delay.ms=500
log.retention.check.interval.ms=500
log.cleaner.backoff.ms=500
log.segment.delete.delay.ms=100
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=40960
broker.session.timeout.ms=30000
initial.broker.registration.timeout.ms=240000
num.network.threads=1
num.io.threads=2
`

// node is a Kafka process with a working directory that holds its server.properties, its server.log and its disks.
type node struct {
	*testing.T
	dir, bin, address, voters string
	disks                     []string
	cmd                       *exec.Cmd
	stdin                     io.Closer // the process halts when this is closed
}

// newCluster formats node 1, which is both broker and controller, and installs kafsck and Kafka's tools for it.
func newCluster(t *testing.T, disks int, more string) *node {
	target, err := filepath.Abs("../target")
	must(t, err)
	bin, controller := t.TempDir(), ports.FreeAddress(t)
	for name, class := range tools {
		logging := ""
		if name == "kafka-server-start.sh" {
			logging = fmt.Sprintf("-Dlog4j2.configurationFile='%s/../live/log4j2.properties'", target)
		}
		script := fmt.Sprintf("#!/bin/sh\nexec java -Xmx512M -XX:+UseSerialGC -XX:TieredStopAtLevel=1 %s -cp '%[2]s/lab/*:%[2]s/classes' %s \"$@\"\n", logging, target, class)
		must(t, os.WriteFile(filepath.Join(bin, name), []byte(script), 0o755))
	}
	build := exec.Command("go", "build", "-o", filepath.Join(bin, "kafsck"), ".")
	build.Dir = "../.."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building kafsck: %v\n%s", err, out)
	}
	n := &node{T: t, bin: bin, voters: "1@" + controller}
	n.format(1, "broker,controller", ",CONTROLLER://"+controller, disks, more)
	return n
}

func (n *node) addBroker(id int) *node {
	other := &node{T: n.T, bin: n.bin, voters: n.voters}
	other.format(id, "broker", "", 1, "")
	return other
}

func (n *node) format(id int, roles, moreListeners string, disks int, more string) {
	n.dir, n.address = n.TempDir(), ports.FreeAddress(n.T)
	for i := range disks {
		n.disks = append(n.disks, filepath.Join(n.dir, fmt.Sprint("d", i)))
	}
	n.configure(fmt.Sprintf("node.id=%d\nprocess.roles=%s\nlisteners=PLAINTEXT://%s%s\ncontroller.quorum.voters=%s\nlog.dirs=%s\n%s%s",
		id, roles, n.address, moreListeners, n.voters, strings.Join(n.disks, ","), settings, more))
	n.sh("kafka-storage.sh format --cluster-id MkU3OEVBNTcwNTJENDM2Qg --config server.properties")
	n.Cleanup(func() {
		if n.cmd != nil {
			n.stdin.Close()
			n.cmd.Wait() // its exit code says that it was halted
		}
	})
}

// configure appends to server.properties, where a later line wins.
func (n *node) configure(lines string) {
	must(n.T, os.WriteFile(filepath.Join(n.dir, "server.properties"), []byte(n.read("server.properties")+lines+"\n"), 0o644))
}

// read returns a file of the working directory, or "" if it does not exist.
func (n *node) read(name string) string {
	b, err := os.ReadFile(filepath.Join(n.dir, name))
	if !os.IsNotExist(err) {
		must(n.T, err)
	}
	return string(b)
}

func (n *node) start() {
	n.Helper()
	log, err := os.Create(filepath.Join(n.dir, "server.log"))
	must(n.T, err)
	defer log.Close()
	cmd := exec.Command(filepath.Join(n.bin, "kafka-server-start.sh"), "server.properties")
	cmd.Dir, cmd.Stdout, cmd.Stderr = n.dir, log, log
	n.stdin, err = cmd.StdinPipe()
	must(n.T, err)
	must(n.T, cmd.Start())
	n.cmd = cmd
	n.awaitLog("Kafka Server started")
}

func (n *node) stop() {
	must(n.T, n.cmd.Process.Signal(syscall.SIGTERM))
	n.cmd.Wait() // its exit code is that of the signal
	n.cmd = nil
}

func (n *node) awaitLog(text string) {
	n.Helper()
	if !eventually(2*time.Minute, func() bool { return strings.Contains(n.read("server.log"), text) }) {
		log := n.read("server.log")
		n.Fatalf("Kafka did not log %q:\n%s", text, log[max(0, len(log)-3000):])
	}
}

func eventually(patience time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(patience); !done(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// settle gives the broker time for ten more checks, in which it must do nothing more.
func settle() { time.Sleep(5 * time.Second) }

// sh runs a command as an operator would, with only its placeholders replaced. kafsck may report findings.
func (n *node) sh(command string) []byte {
	n.Helper()
	cmd := exec.Command("sh", "-c", strings.NewReplacer("HOST:9092", n.address, "LOGDIR", strings.Join(n.disks, " ")).Replace(command))
	var stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stderr = n.dir, append(os.Environ(), "PATH="+n.bin+":"+os.Getenv("PATH")), &stderr
	out, err := cmd.Output()
	reports := strings.HasPrefix(command, "kafsck ") && !strings.Contains(command, "|") && !strings.Contains(command, " apply ")
	if err != nil && !(reports && cmd.ProcessState.ExitCode() == 1) {
		n.Fatalf("%s: %v\n%s%s", command, err, out, stderr.Bytes())
	}
	return out
}

type topic struct {
	Name     string            `json:"name"`
	Replicas []int             `json:"replicas"`
	Configs  map[string]string `json:"configs"`
}

// create makes topics, and waits until the node has their directories.
func (n *node) create(topics []topic) {
	list, err := json.Marshal(topics)
	must(n.T, err)
	must(n.T, os.WriteFile(filepath.Join(n.dir, "topics.json"), list, 0o644))
	n.sh("create-topics HOST:9092 <topics.json")
	for _, t := range topics {
		if !eventually(time.Minute, func() bool { return n.partitionDir(t.Name) != "" }) {
			n.Fatalf("%s has no directory", t.Name)
		}
	}
}

func (n *node) partitionDir(topic string) string {
	for _, disk := range n.disks {
		dir := filepath.Join(disk, topic+"-0")
		if _, err := os.Stat(filepath.Join(dir, "partition.metadata")); err == nil {
			return dir
		}
	}
	return ""
}

// line has the fields of kafsck's JSON lines that the tests use.
type line struct {
	Type, Partition, Topic, Reason, What string
	Bytes                                int64
	DueSegments, ExpiringRecords         int
	AtMost                               bool
	Assumed, Commands                    []string
}

// ask runs a verb on the node's disks, and returns its lines of one type by topic, or remedies by reason.
func (n *node) ask(verb, lineType string) map[string]line {
	n.Helper()
	byTopic := map[string]line{}
	for text := range bytes.Lines(n.sh("kafsck " + verb + " --json --server-properties server.properties LOGDIR")) {
		var l line
		if must(n.T, json.Unmarshal(text, &l)); l.Type == lineType {
			byTopic[cmp.Or(strings.TrimSuffix(l.Partition, "-0"), l.Reason)] = l
		}
	}
	return byTopic
}
