package remote

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

func TestReadNodes(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff# brokers\r\n\r\n a\t/1\u00a0/2 # first\r\nb /1": `[{"a" ["/1" "/2"]} {"b" ["/1"]}]`,
		`a /o'brien "/b c" /d\ e 'it'\''s' /x#y $HOME`:          `[{"a" ["/o'brien" "/b c" "/d e" "it's" "/x#y" "$HOME"]}]`,
		"a /broker\na /controller":                              `[{"a" ["/broker"]} {"a" ["/controller"]}]`,
		"a /1\nb":                                               "line 2: no log directory",
		"a /1,/2":                                               "a comma where a space belongs",
		"a '/1":                                                 "not closed",
		"a /1\n\na /1":                                          "line 3: /1 of a is in line 1",
		"a /\x01":                                               "invisible",
		"a /\xe9":                                               "not UTF-8",
		"'' /1":                                                 "empty",
		"# nothing":                                             "no node",
		strings.Repeat("a", 1<<17):                              "longer",
	} {
		nodes, err := ReadNodes(strings.NewReader(text))
		if got := fmt.Sprintf("%q %v", nodes, err); !strings.Contains(got, want) {
			t.Errorf("%.60q gives %s, want %s", text, got, want)
		}
	}
}

func TestAHostStaysAName(t *testing.T) {
	for _, c := range []struct {
		via, host string
		allowed   bool
	}{
		{"ssh {}", "a b;'c", true},
		{"ssh {}", "-oProxyCommand=x", false},
		{"ssh {}.example", "-F", false},
		{"ssh -- {}", "-a", true},
		{"kubectl exec -i {} -- sh -c", "-a", false},
		{"ssh kafka@{}", "-a", true},
		{`sh -c 'ssh {} "$0"'`, "kafka@kafka-1.example", true},
		{`sh -c 'ssh {} "$0"'`, "a;b", false},
		{`sh -c 'ssh {} "$0"'`, "-a", false},
	} {
		words, err := split(c.via, inShell)
		if err != nil {
			t.Fatal(err)
		}
		if err := Via(words).Check(c.host); (err == nil) != c.allowed {
			t.Errorf("%s with %q: %v", c.via, c.host, err)
		}
	}
	if _, err := ParseVia("{} -c"); err == nil {
		t.Error("a host can be the program")
	}
}

func TestScriptsSuitEveryLoginShell(t *testing.T) {
	c := NewClient(nil, nil)
	if scripts := c.serveScript(Ping) + c.installScript(1); strings.ContainsAny(scripts, "'!\n\\") {
		t.Errorf("some shells change this: %s", scripts)
	}
}

func TestACutOrChangedAnswerIsNeverAccepted(t *testing.T) {
	var intact bytes.Buffer
	a, _ := BeginAnswer(&intact)
	a.Report(Progress{1, 2})
	a.Write([]byte("bundle"))
	a.End("reply")
	read := func(answer []byte) (string, error) {
		var data bytes.Buffer
		var reply string
		err := (&Call{Data: &data, Reply: &reply, Meter: new(Meter)}).readAnswer(bytes.NewReader(answer))
		return data.String() + " " + reply, err
	}
	if got, err := read([]byte("banner" + intact.String() + "logout")); err != nil || got != "bundle reply" {
		t.Fatal(got, err)
	}
	for at := range intact.Len() {
		if _, err := read(intact.Bytes()[:at]); err == nil {
			t.Errorf("the first %d bytes pass", at)
		}
		changed := bytes.Clone(intact.Bytes())
		changed[at] ^= 0x40
		if _, err := read(changed); err == nil {
			t.Errorf("a change of byte %d passes", at)
		}
	}
}

func TestACallThatHangsEnds(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs sh")
	}
	for want, c := range map[string]Client{
		"sent nothing": {silence: 20 * time.Millisecond, stall: time.Hour},
		"no progress":  {silence: time.Hour, stall: 20 * time.Millisecond},
	} {
		c.binaries = []*Binary{ownBinary()}
		c.connecting = make(chan struct{}, 1)
		c.via = Via{"sh", "-c", "exec sleep 3600"}
		err := c.Do(t.Context(), Ping, Call{Host: "a", Input: strings.NewReader(""), Meter: new(Meter)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestAFailureShowsItsCause(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs sh")
	}
	for _, c := range []struct {
		complaint, want string
		isRepeated      bool
	}{
		{"a\nb\nNo such container\n\nRun 'docker run --help'", "(b | No such container | Run 'docker run --help')", true},
		{"Host key verification failed.\r\nConnection closed by UNKNOWN port 65535", "connect once by hand", false},
		{"kafka@a: Permission denied (publickey).", "ssh-add", false},
	} {
		client := NewClient(Via{"sh", "-c", `printf %s "$0" >&2; exit 255`, c.complaint}, nil)
		err := client.Do(t.Context(), Ping, Call{Host: "a", Input: strings.NewReader(""), Meter: new(Meter)})
		if !strings.Contains(fmt.Sprint(err), c.want) || errors.Is(err, ErrNoAnswer) != c.isRepeated {
			t.Errorf("%q gives %v", c.complaint, err)
		}
	}
}

func TestBuildsOfOneCommitAreTheSame(t *testing.T) {
	build := func(version, commit, modified, file string) string {
		settings := []debug.BuildSetting{{Key: "vcs.revision", Value: commit}, {Key: "vcs.modified", Value: modified}}
		return buildOf(&debug.BuildInfo{Main: debug.Module{Version: version}, Settings: settings}, file)
	}
	release := build("v1.0.0", "abc", "false", "call.go")
	if release != build("v0.0.0-20260101-abc", "abc", "false", "via.go") {
		t.Error("the version or the size counts")
	}
	if release == build("v1.0.0", "def", "false", "call.go") || release == build("v1.0.0", "abc", "true", "call.go") {
		t.Error("another commit, or a changed tree, counts as the same")
	}
}
