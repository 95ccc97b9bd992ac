//go:build linux

package runbook

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
)

// inBusyBox runs a command line in a folder, with no other programs than those of BusyBox.
func inBusyBox(t *testing.T, dir, line string) {
	t.Helper()
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Skip("busybox is not installed; .ci/run installs it")
	}
	bin := t.TempDir()
	if output, err := exec.Command(busybox, "--install", "-s", bin).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	shell := exec.Command(busybox, "sh", "-c", line)
	shell.Dir = dir
	shell.Env = []string{"PATH=" + bin + string(os.PathListSeparator) + dir}
	if output, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%s: %v: %s", line, err, output)
	}
}

func TestPrintedCommandsRunInBusyBox(t *testing.T) {
	const files = `mkdir -p data/pay.eu-0 'lost+found/#7/t-1' && echo 1 | tee data/.kafka_cleanshutdown data/pay.eu-0/0.log.deleted 'lost+found/#8' new && touch -d 2020-01-01 old &&
		printf '#!/bin/sh\necho "$*" >> calls\n' > kafka-configs.sh && chmod +x kafka-configs.sh`
	found := &unnamed.Folder{Path: "lost+found", LogDir: "data"}
	r := &facts{restart: new(verdict.Restart)}
	r.restart.Release = broker.Latest
	for name, c := range map[string]struct{ command, check string }{
		"a move":          {moveCommand("data", []string{"pay.eu-0"}, true), "test -d aside/pay.eu-0 && test ! -s data/.kafka_cleanshutdown"},
		"truncated files": {copyCommand("data", "ASIDE/truncated", []string{"pay.eu-0/0.log.deleted"}), "test -s aside/truncated/pay.eu-0/0.log.deleted"},
		"a lost segment":  {commandToRestore(found, unnamed.Log{Name: "t-0", NeedsDir: true, Moves: []unnamed.Move{{From: "#8", To: "t-0/0.log"}}}, true), "test -s data/t-0/0.log"},
		"a lost log dir":  {commandToRestore(found, unnamed.Log{IsLogDir: true, Moves: []unnamed.Move{{From: "#7"}}}, true), "test -d data/t-1"},
		"a rescued file":  {copyOwnerAndTime("old", "new"), "test -s new && test ! new -nt old"},
		"many topics":     {r.alterTopics(strings.Fields("a b c d e pay.eu"), "--add-config", "x=1"), `test "$(wc -l < calls)" = 6 && grep -q ' pay.eu ' calls`},
	} {
		t.Run(name, func(t *testing.T) {
			desk := t.TempDir()
			inBusyBox(t, desk, files)
			inBusyBox(t, desk, strings.ReplaceAll(c.command, "ASIDE", filepath.Join(desk, "aside")))
			inBusyBox(t, desk, c.check)
		})
	}
}
