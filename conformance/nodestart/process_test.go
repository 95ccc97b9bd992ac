//go:build broker

package nodestart

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// installed is a node with the jars of one release. Unlike kafka, it runs each start as a process of its own,
// so it works with releases that StartServer is not compiled for.
type installed struct {
	*testing.T
	cluster
	release string // such as 3.5.2
	config  string // path of its server.properties
	address string
	log     string
	exited  chan struct{}
	process *os.Process
}

const (
	nodeIsUp = "Kafka Server started"
	patience = 3 * time.Minute
)

func install(t *testing.T, release string, c cluster) *installed {
	dir := t.TempDir()
	n := &installed{T: t, cluster: c, release: release, config: dir + "/server.properties", log: dir + "/kafka.log"}
	var controller string
	n.address, controller = freeAddresses(t)
	must(t, os.WriteFile(n.config, []byte(c.properties(1, n.address, controller)+"log.retention.ms=-1\nlog.segment.delete.delay.ms=100\n"), 0o644))
	t.Cleanup(n.kill)
	return n
}

// configure replaces text in the node's server.properties. Its arguments are pairs of old and new text.
func (n *installed) configure(pairs ...string) {
	rewrite(n.T, n.config, func(b []byte) []byte { return []byte(strings.NewReplacer(pairs...).Replace(string(b))) })
}

func (n *installed) java(ctx context.Context, class string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "java", append([]string{"-Xmx512M", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.configurationFile=../live/log4j2.properties",
		"-Dlog4j.configuration=file:../live/log4j.properties", "-cp", "../target/lab-" + n.release + "/*", class}, args...)...)
}

// tool runs one of Kafka's commands and returns its output.
func (n *installed) tool(input, class string, args ...string) string {
	n.Helper()
	ctx, cancel := context.WithTimeout(n.Context(), patience)
	defer cancel()
	cmd := n.java(ctx, class, args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		n.Fatalf("%s: %v\n%s", class, err, out)
	}
	return string(out)
}

// start runs the node until it logs a text.
func (n *installed) start(until string) {
	n.Helper()
	log, err := os.Create(n.log)
	must(n.T, err)
	defer log.Close()
	cmd := n.java(context.Background(), "kafka.Kafka", n.config)
	cmd.Stdout, cmd.Stderr = log, log
	must(n.T, cmd.Start())
	exited := make(chan struct{})
	n.process, n.exited = cmd.Process, exited
	go func() {
		cmd.Wait() // the log says why it ended
		close(exited)
	}()
	n.await(until, func() bool { return n.logged(until) })
}

// exitsWith requires that the node ends by itself with a message, and has not come up.
func (n *installed) exitsWith(message string) {
	n.Helper()
	n.start(message)
	n.await("its exit", n.hasExited)
	if n.logged(nodeIsUp) {
		n.Error("the node came up")
	}
}

func (n *installed) logged(text string) bool {
	log, err := os.ReadFile(n.log)
	must(n.T, err)
	return strings.Contains(string(log), text)
}

func (n *installed) hasExited() bool {
	select {
	case <-n.exited:
		return true
	default:
		return false
	}
}

func (n *installed) await(what string, done func() bool) {
	n.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		over := n.hasExited() || time.Now().After(deadline)
		if done() {
			return
		}
		if over {
			log, _ := os.ReadFile(n.log)
			n.Fatalf("Kafka %s did not get to %q:\n%s", n.release, what, log[max(0, len(log)-3000):])
		}
	}
}

func (n *installed) stop() {
	must(n.T, n.process.Signal(syscall.SIGTERM))
	n.await("its shutdown", n.hasExited)
}

func (n *installed) kill() {
	if n.process != nil {
		n.process.Kill() // it may have ended already
		<-n.exited
	}
}

// find lists what matches a pattern in the first log directory.
func (n *installed) find(pattern string) []string {
	found, err := filepath.Glob(filepath.Join(n.logDirs(1)[0], pattern))
	must(n.T, err)
	return found
}
