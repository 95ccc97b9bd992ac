package cli

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

func TestFormsOfArchives(t *testing.T) {
	h := newHandover(t, "unclean-election")
	clean := runForm(t, h.held).loses(100)
	whole := pack(h.held, t.TempDir()+"/all.tgz")
	for _, kind := range archiveKinds {
		form(t, "top folder"+kind, func(t *testing.T) {
			linkTree(h.held, "in/copies")
			runForm(t, pack("in", "a"+kind)).equals(clean)
		})
	}
	form(t, "each broker", func(t *testing.T) {
		var paths []string
		for i, e := range sure(os.ReadDir(h.held)) {
			paths = append(paths, pack(h.held+"/"+e.Name(), "copies/"+e.Name()+archiveKinds[i]))
		}
		put("text/server.log", h.log)
		pack("text", "copies/logs.tgz")
		runForm(t, "copies").equals(clean)
		runForm(t, paths...).equals(clean)
		runForm(t, pack("copies", "no-extension")).equals(clean)
		runForm(t, "repair", "plan", "copies").exits(exit.Usage).says("unpack")
	})
	form(t, "one broker", func(t *testing.T) {
		sure(0, os.Rename(linkTree(h.held, "copies")+"/"+h.holder, "one"))
		name := pack("one", "copies/"+h.holder+".tgz")
		runForm(t, "copies").equals(clean)
		runForm(t, sure(filepath.Glob("copies/*"))...).equals(clean)
		data := take(name)
		put(name, data[:len(data)/2])
		runForm(t, "copies").loses(0).notRead(h.holder+".tgz", "truncated")
		put("copies/other.tar.lz4", "\x04\x22\x4d\x18")
		runForm(t, "copies").notRead("other.tar.lz4", "lz4 -d")
	})
	form(t, "every verb", func(t *testing.T) {
		inner := "/" + h.holder + "/" + h.partition
		for _, command := range []string{"ls @", "check @", "diff @", "loss @", "epochs @", "history @", "txns @", "predict start @", "predict leader @", "predict catchup @", "salvage @",
			"check @" + inner, "dump @" + inner, "dump @" + inner + "/" + firstSegment, "export --lost @ --against @/" + h.leader} {
			run := func(path string) formResult {
				return runForm(t, strings.Fields(strings.ReplaceAll(command, "@", path))...)
			}
			run(whole).equals(run(h.held))
		}
		for _, command := range []string{"repair plan", "repair epochs", "salvage"} {
			runForm(t, append(strings.Fields(command), whole, "--out", "new")...).exits(exit.Usage).says("unpack")
		}
		runForm(t, whole, "--tmp-dir", "nowhere").exits(exit.Usage)
	})
	form(t, "printed repair", func(t *testing.T) {
		if _, err := exec.LookPath("sh"); err != nil {
			t.Skip("needs a shell")
		}
		epochs := filepath.Join(linkTree(h.gone, "in"), h.holder, h.partition, "leader-epoch-checkpoint")
		put(epochs, "x"+take(epochs))
		name := pack("in", "Zoë's $(copy)/a.tgz")
		for _, path := range []string{name, filepath.Dir(name), name + "/" + h.holder} {
			_, text, _ := kafsck("check", "--json", "--partition", h.partition, path) // with a filter, no folder comes first
			var command string
			for _, s := range printedSteps(t, text) {
				if s.Kind == "plan" {
					command = cmp.Or(command, s.Command)
				}
				if s.Kind == "add-input" && len(s.Instead) > 0 { // one broker is not enough for more than the plan
					command = s.Instead[len(s.Instead)-1].Command
				}
			}
			words := sure(exec.Command("sh", "-c", `kafsck() { printf '%s\n' "$@"; }; `+command).Output())
			runForm(t, strings.Split(strings.TrimSpace(string(words)), "\n")...).exits(exit.Findings).says("epoch-file-malformed")
			os.Remove("plan.json")
		}
	})
}

func TestFormsOfTheBusyCluster(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "the busy recording in every kind of archive")
	dir := fixture.Unpack(t, "busy/incident")
	want := runForm(t, "loss", dir).exits(exit.Findings | exit.Incomplete).of("loss") // all replicas of safe have crashed
	for _, kind := range archiveKinds {
		got := runForm(t, "loss", pack(dir, t.TempDir()+"/a"+kind)).exits(exit.Findings | exit.Incomplete).of("loss")
		if len(got) == 0 || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: its %d loss lines differ from the directory's %d", kind, len(got), len(want))
		}
	}
}
