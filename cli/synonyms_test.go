package cli

import (
	"strings"
	"testing"
)

func TestTheHintForABrokerAddressNamesTheFlagOrItsCommands(t *testing.T) {
	for typed, want := range map[string]string{
		"--broker-list":                  "use --bootstrap-server",
		"-b":                             "use --bootstrap-server",
		"repair --broker-list":           "use --bootstrap-server",
		"check --bootstrap-server":       askingCommands,
		"epochs --bootstrap-server":      askingCommands,
		"diff -b":                        askingCommands,
		"repair plan --bootstrap-server": askingCommands,
	} {
		code, _, stderr := kafsck(strings.Fields(typed)...)
		if code != 64 || !strings.Contains(strings.Join(strings.Fields(stderr), " "), want) {
			t.Errorf("kafsck %s: exit code %d, and %q lacks %q", typed, code, stderr, want)
		}
	}
	for _, command := range strings.Split(askingCommands, "kafsck ")[1:] {
		verb := strings.Trim(strings.Fields(command)[0], ",")
		_, help, _ := kafsck(strings.ReplaceAll(verb, "PATH", "verdict"), "--help-all")
		if !strings.Contains(help, "--bootstrap-server") {
			t.Errorf("kafsck %s has no --bootstrap-server", verb)
		}
	}
}
