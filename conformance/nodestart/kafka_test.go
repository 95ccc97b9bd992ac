//go:build broker

package nodestart

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/conformance/internal/ports"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// kafka is the JVM of java/StartServer.java. It is started on demand, and again after a node got stuck.
type kafka struct {
	log string // Kafka's output during the latest start
	cmd *exec.Cmd
	in  io.WriteCloser
	out *json.Decoder
}

// observed is what a real start did.
type observed struct {
	Failure string           // "" if every node came up
	Served  map[string]int64 // end offsets by partition
	Stuck   bool
}

func newKafka(t *testing.T) *kafka {
	k := &kafka{log: filepath.Join(t.TempDir(), "kafka.log")}
	t.Cleanup(func() { k.stop(t) })
	return k
}

func (k *kafka) launch(t *testing.T) {
	log, err := os.OpenFile(k.log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	must(t, err)
	defer log.Close()
	k.cmd = exec.Command("java", "-Xms512M", "-Xmx2G", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.configurationFile=../live/log4j2.properties",
		"-cp", "../target/lab/*"+string(filepath.ListSeparator)+"../target/classes", "StartServer")
	k.cmd.Stderr = log
	k.in, err = k.cmd.StdinPipe()
	must(t, err)
	out, err := k.cmd.StdoutPipe()
	must(t, err)
	k.out = json.NewDecoder(out)
	must(t, k.cmd.Start())
}

func (k *kafka) stop(t *testing.T) {
	if k.cmd != nil {
		must(t, k.in.Close())
		must(t, k.cmd.Wait())
		k.cmd = nil
	}
}

// start runs the nodes of a cluster until they serve, fail or run out of time, and stops them.
func (k *kafka) start(t *testing.T, c cluster, seconds int) (o observed) {
	if k.cmd == nil {
		k.launch(t)
		seconds += 20 // classes are not loaded yet
	}
	must(t, os.Truncate(k.log, 0))
	broker, controller := freeAddresses(t)
	request := []string{fmt.Sprint(seconds), broker}
	for _, id := range c.nodes() {
		file := filepath.Join(t.TempDir(), "server.properties")
		must(t, os.WriteFile(file, []byte(c.properties(id, broker, controller)), 0o644))
		request = append(request, file)
	}
	_, err := fmt.Fprintln(k.in, strings.Join(request, "\t"))
	must(t, err)
	must(t, k.out.Decode(&o))
	if o.Stuck {
		k.stop(t)
	}
	return o
}

// errors returns the first errors and exceptions that Kafka logged during the latest start.
func (k *kafka) errors(t *testing.T) string {
	log, err := os.ReadFile(k.log)
	must(t, err)
	start, _, _ := strings.Cut(string(log), "StartServer: stopping")
	var lines []string
	for line := range strings.SplitSeq(start, "\n") {
		if len(lines) < 4 && (strings.Contains(line, " ERROR ") || strings.Contains(line, "Exception: ")) {
			lines = append(lines, fmt.Sprintf("%.300s", line))
		}
	}
	return strings.Join(lines, "\n")
}

func freeAddresses(t *testing.T) (broker, controller string) {
	return ports.FreeAddress(t), ports.FreeAddress(t)
}

// cluster is a copy of one shape of the recording kraft-nodes; see lab/nodes.py.
type cluster struct{ shape, dir string }

var shapes = []string{"plain", "trimmed", "dynamic", "pair"}

// nodes lists the node ids. The first is the broker and the last the controller.
func (c cluster) nodes() []int {
	if c.shape == "pair" {
		return []int{1, 9}
	}
	return []int{1}
}

func (c cluster) logDirs(id int) []string {
	node := filepath.Join(c.dir, fmt.Sprintf("broker-%d", id))
	if c.shape == "trimmed" {
		return []string{node + "/d0", node + "/d1"}
	}
	return []string{node}
}

func (c cluster) properties(id int, broker, controller string) string {
	nodes := c.nodes()
	voter := nodes[len(nodes)-1]
	var roles, listeners []string
	if id == nodes[0] {
		roles, listeners = append(roles, "broker"), append(listeners, "PLAINTEXT://"+broker)
	}
	if id == voter {
		roles, listeners = append(roles, "controller"), append(listeners, "CONTROLLER://"+controller)
	}
	quorum := fmt.Sprintf("voters=%d@%s", voter, controller)
	if c.shape == "dynamic" {
		quorum = "bootstrap.servers=" + controller
	}
	return fmt.Sprintf("node.id=%d\nprocess.roles=%s\nlisteners=%s\ncontroller.quorum.%s\nlog.dirs=%s\n",
		id, strings.Join(roles, ","), strings.Join(listeners, ","), quorum, strings.Join(c.logDirs(id), ",")) + quickStart
}

// quickStart shortens waits and shrinks pools. It changes nothing in how files are read.
const quickStart = `controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.quorum.election.timeout.ms=100
controller.quorum.append.linger.ms=1
broker.heartbeat.interval.ms=250
broker.session.timeout.ms=2000
controlled.shutdown.enable=false
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=4096
num.network.threads=1
num.io.threads=2
background.threads=2
group.coordinator.threads=1
`
