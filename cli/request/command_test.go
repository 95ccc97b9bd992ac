package request

import (
	"strings"
	"testing"

	"kafsck/cli/input"
	"kafsck/cli/statement"
)

var testVerbs = Verbs{
	"":            {statement.Broker: true, statement.Topic: true, statement.Partition: true, statement.Quick: true, statement.Down: true, statement.Running: true, statement.Stopped: true},
	"export":      {statement.Topic: true, statement.Partition: true, statement.Quick: true},
	"repair":      {statement.Broker: true, statement.Quick: true},
	"repair plan": {statement.Broker: true, statement.Topic: true, statement.Quick: true, statement.Manifest: true},
}

// stating returns a verdict on "copies" with statements of the form FLAG:VALUE.
func stating(t *testing.T, statements string) *Request {
	t.Helper()
	r := &Request{Verbs: testVerbs, Paths: []string{"copies"}}
	for s := range strings.FieldsSeq(statements) {
		flag, value, _ := strings.Cut(s, ":")
		if err := r.State(statement.Flag(flag), value); err != nil {
			t.Fatalf("%s is refused: %v", s, err)
		}
	}
	return r
}

func TestCommand(t *testing.T) {
	for _, c := range []struct{ name, stated, verb, extra, want string }{
		{"statements are repeated", "quick:true topic:a down:1 down:2", "", "", "kafsck --topic a --down 1,2 --quick copies"},
		{"a false switch is not", "quick:false", "", "", "kafsck copies"},
		{"nor is one that the verb lacks", "topic:a down:1", "export", "--lost", "kafsck export --lost --topic a copies"},
		{"a partition replaces the filters", "topic:a partition:3", "", "--partition b-0", "kafsck --partition b-0 copies"},
		{"a broker is named once", "down:1 down:3", "", "--down 1,2", "kafsck --down 1,2 --down 3 copies"},
		{"a broker that a step has stopped no longer runs", "running:1 running:2 running:3", "", "--down 2", "kafsck --down 2 --running 1,3 copies"},
		{"nor does any once all are stopped", "running:1 running:2", "", "--stopped", "kafsck --stopped copies"},
		{"a broker that runs is not down", "down:1 down:2", "", "--running 2", "kafsck --running 2 --down 1 copies"},
		{"a full export is never quick", "quick:true", "export", "", "kafsck export copies"},
		{"the verb may go on in the extra words", "topic:a", "repair", "plan", "kafsck repair plan --topic a copies"},
		{"an adoption reads everything", "topic:a quick:true", "repair", "plan --adopt a", "kafsck repair plan --adopt a copies"},
	} {
		if got := stating(t, c.stated).Command(c.verb, strings.Fields(c.extra)...); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestWithoutLeavesTheRequestAlone(t *testing.T) {
	r := stating(t, "topic:a partition:3 down:1")
	r.Resources.Jobs = 1
	if got, want := r.Without(statement.Topic, statement.Partition).Command(""), "kafsck --down 1 --jobs 1 copies"; got != want {
		t.Errorf("without the filters, got %q, want %q", got, want)
	}
	if got, want := r.Command(""), "kafsck --partition 3 --topic a --down 1 --jobs 1 copies"; got != want {
		t.Errorf("afterwards, got %q, want %q", got, want)
	}
}

func TestCommandsOnDiskNameTheUnpackedDirectories(t *testing.T) {
	r := stating(t, "broker:1=a.tgz/host manifest:sums")
	again := r.CommandsOnDisk(&input.Unpacked{Steps: []string{"UNPACK"}, Paths: []string{"a"}, BrokerDirs: map[string]string{"a.tgz/host": "a/host"}}, false)
	if got, want := again("repair", "plan"), "UNPACK && kafsck repair plan --broker 1=a/host a"; got != want {
		t.Errorf("for a repair, got %q, want %q", got, want)
	}
	if got, want := again(""), "kafsck --broker 1=a.tgz/host copies"; got != want {
		t.Errorf("for a verdict, got %q, want %q", got, want)
	}
}
