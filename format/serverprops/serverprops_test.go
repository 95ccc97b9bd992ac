package serverprops

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func positiveISR(file map[string]string, key string) (want string) {
	return unless(key != "min.insync.replicas" || file[key] != "0", "at least 1")
}

func TestSyntaxOfJava(t *testing.T) {
	f, err := Parse([]byte("! a comment\r\nnode.id=7\nnode.id : +2 \t\nprocess.roles broker , controller\n"+
		"controller.quorum.voters=3@c:9093,\\\n    2@[::1]:9093\nlog.dir=/unused\nlog.dirs=/data/b/, C:\\\\data\nunclean.leader.election.enable = TRUE\n"), positiveISR)
	if err != nil {
		t.Fatal(err)
	}
	id, key := f.ID()
	logs, metadata := f.Dirs()
	if id != 2 || key != NodeID || !f.HasRole(Controller) || f.Only(Broker) || !slices.Equal(f.Voters(), []int32{2, 3}) ||
		!slices.Equal(logs, []string{"/data/b", "C:/data"}) || metadata != "/data/b" {
		t.Errorf("%+v", f)
	}
}

func TestRefusalsNameTheLine(t *testing.T) {
	for _, line := range []string{
		"node.id=1 # first", `broker.id="1"`, "node.id=", "process.roles=Broker", "log.dirs=",
		"controller.quorum.voters=host:9093", "min.insync.replicas=0",
	} {
		if _, err := Parse([]byte("listeners=x\n"+line), positiveISR); err == nil || !strings.Contains(err.Error(), "line 2: "+line) {
			t.Errorf("%s: %v", line, err)
		}
	}
	for _, line := range []string{`ssl.key.password=secret\u12`, "KAFKA_CFG_NODE_ID=secret"} {
		if _, err := Parse([]byte("listeners=x\n"+line), positiveISR); err == nil || !strings.Contains(err.Error(), "line 2") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", line, err)
		}
	}
	if _, err := Parse([]byte("log4j.rootLogger=INFO\n"), positiveISR); !errors.Is(err, ErrOtherFile) {
		t.Errorf("a log4j.properties: %v", err)
	}
}

func TestVariablesAreNotValues(t *testing.T) {
	f, err := Parse([]byte("node.id=${env:ID}\nlog.dir=/a\nlog.dirs={{ dirs }}\nssl.key.password=${env:KEY}\nbroker.id=-1\n"), positiveISR)
	if err != nil {
		t.Fatal(err)
	}
	logs, _ := f.Dirs()
	if _, key := f.ID(); key != "" || logs != nil || !slices.Equal(f.Variables(), []string{LogDirs, NodeID}) {
		t.Errorf("%+v", f)
	}
}
