package cli

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/visible"
)

// fakeSSH runs the command on this machine, and notes the request. The file hook can interfere.
const fakeSSH = `#!/bin/sh
[ "$1" = -- ] && shift
desk=$(dirname "$0") host=$1 command=$2
operation=${command##*--serve=} operation=${operation%%;*}
printf '%s %s\n' "$host" "$operation" >>"$desk/requests"
export HOME="$desk/home/$host"
mkdir -p "$HOME" && cd "$HOME" || exit
serve() { sh -c "$command"; }
. "$desk/hook"
serve
`

// fleet is a recorded cluster whose nodes are the hosts kafka-ID.
type fleet struct {
	t             *testing.T
	desk, cluster string
	recording     string
	locks         []*os.File
}

func newFleet(t *testing.T, recording, stage string) *fleet {
	t.Helper()
	if testing.Short() {
		t.Skip("the program that it builds is without the race detector")
	}
	f := fleetOf(t, fixture.Unpack(t, recording+"/"+stage))
	f.recording = recording
	return f
}

func fleetOf(t *testing.T, cluster string) *fleet {
	f := &fleet{t: t, desk: t.TempDir(), cluster: cluster}
	nodes := nodesOf(t, cluster)
	var lines []string
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		lines = append(lines, "kafka-"+id+" "+visible.Command(nodes[id]...))
	}
	for _, dir := range glob(t, cluster, "zookeeper") {
		lines = append(lines, "zookeeper "+visible.Word(dir))
	}
	write(t, f.path("nodes.txt"), strings.Join(lines, "\n")+"\n")
	f.script("ssh", fakeSSH)
	f.hook("")
	t.Cleanup(f.stopAll)
	return f
}

func (f *fleet) path(name string) string { return filepath.Join(f.desk, name) }

func (f *fleet) has(pattern string) bool { return len(glob(f.t, f.desk, pattern)) > 0 }

// script lets another process write a program. A parallel test could inherit an open file of this one, which cannot run.
func (f *fleet) script(name, text string) {
	cmd := exec.Command("sh", "-c", `cat >"$0" && chmod +x "$0"`, f.path(name))
	cmd.Stdin = strings.NewReader(text)
	sure(cmd.Output())
}

func (f *fleet) hook(script string) { write(f.t, f.path("hook"), script+"\n") }

// instead replaces one kind of request to one host.
func (f *fleet) instead(host, operation, script string) {
	f.hook(fmt.Sprintf(`if [ "$host $operation" = "%s %s" ]; then %s; exit; fi`, host, operation, script))
}

// requests returns the operations that a host has been asked for.
func (f *fleet) requests(host string) (list []string) {
	for line := range strings.Lines(contentOf(f.path("requests"))) {
		if operation, found := strings.CutPrefix(line, host+" "); found {
			list = append(list, strings.TrimSpace(operation))
		}
	}
	return list
}

// onDesk returns the arguments of env that run kafsck at the desk, where ssh is the fake one.
func (f *fleet) onDesk(args ...string) []string {
	path := f.desk + ":" + filepath.Dir(Program(f.t)) + ":/usr/bin:/bin"
	return append([]string{"-C", f.desk, "PATH=" + path, "TMPDIR=" + f.desk, "kafsck"}, args...)
}

func recoverArgs(flags ...string) []string {
	return append([]string{"recover", "incident-1", "--nodes", "nodes.txt"}, flags...)
}

func (f *fleet) kafsck(args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(f.t.Context(), "env", f.onDesk(args...)...)
	cmd.Stdout = &out
	cmd.Stderr = &errs
	_ = cmd.Run()
	f.t.Logf("$ kafsck %s\n%.6000s%s", visible.Command(args...), &out, &errs)
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// recover requires an exit code, and returns all output with single spaces.
func (f *fleet) recover(want int, flags ...string) string {
	f.t.Helper()
	code, out, errs := f.kafsck(recoverArgs(flags...)...)
	if code != want {
		f.t.Fatalf("the exit code is %d, want %d", code, want)
	}
	return strings.Join(strings.Fields(out+errs), " ")
}

func (f *fleet) onTerminal(flags ...string) *terminalRun {
	run := runOnTerminal(f.t, "env", f.onDesk(recoverArgs(flags...)...)...)
	f.t.Cleanup(func() { f.t.Log(run.output()) })
	return run
}

// requires fails unless a text has some phrases, and lacks those that begin with an exclamation mark.
func (f *fleet) requires(text string, phrases ...string) {
	f.t.Helper()
	for _, phrase := range phrases {
		if bare, isAbsent := strings.CutPrefix(phrase, "!"); strings.Contains(text, bare) == isAbsent {
			f.t.Errorf("the output does not fit %q", phrase)
		}
	}
}

// run holds the locks of some nodes, as their brokers would.
func (f *fleet) run(ids ...string) {
	for _, id := range ids {
		for _, dir := range nodesOf(f.t, f.cluster)[id] {
			lock := holdLock(f.t, dir)
			f.locks = append(f.locks, lock)
		}
	}
}

func (f *fleet) stopAll() {
	for _, lock := range f.locks {
		lock.Close()
	}
	f.locks = nil
}

// advance puts a later stage of the recording in place, with all nodes running.
func (f *fleet) advance(stage string) {
	f.stopAll()
	if err := os.RemoveAll(f.cluster); err != nil {
		f.t.Fatal(err)
	}
	if err := os.Rename(fixture.Unpack(f.t, f.recording+"/"+stage), f.cluster); err != nil {
		f.t.Fatal(err)
	}
	f.run(slices.Collect(maps.Keys(nodesOf(f.t, f.cluster)))...)
}

func afterPowerCut(t *testing.T) *fleet { return newFleet(t, "recovery-power-loss", "power") }

// afterSmallPowerCut has the brokers 3, 4 and 8, with a hundredth of the bytes.
func afterSmallPowerCut(t *testing.T) *fleet { return newFleet(t, "drills", "power") }

func afterElection(t *testing.T) *fleet {
	f := newFleet(t, "unclean-election", "stage-b")
	f.run("2", "3")
	return f
}
