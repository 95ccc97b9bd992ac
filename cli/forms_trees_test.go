package cli

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
)

func TestFormsOfTrees(t *testing.T) {
	for _, recording := range []string{"unclean-election", "zk-unclean-election"} {
		t.Run(recording, func(t *testing.T) {
			h := newHandover(t, recording)
			h.testFolders(t)
			h.testSegments(t)
		})
	}
}

func (h *handover) testFolders(t *testing.T) {
	clean := runForm(t, h.held).loses(100)
	form(t, "empty mount point, deep volume", func(t *testing.T) {
		holder := linkTree(h.held, "copies") + "/" + h.holder
		sure(0, errors.Join(os.Rename(holder, "away"), os.Mkdir(holder, 0o755)))
		runForm(t, "copies").notRead(h.holder, "mounted")
		runForm(t, sure(filepath.Glob("copies/*"))...).notRead(h.holder, "mounted")
		for _, verb := range []string{"", "loss", "diff", "check", "epochs", "txns", "history", "groups", "predict start", "predict leader", "predict catchup", "export --lost"} {
			code, out, errs := kafsck(append(strings.Fields(verb), "copies")...)
			if text := "\n" + out + errs; code&exit.Incomplete == 0 || strings.Contains(text, "\nOK ") || !strings.Contains(text, h.holder) {
				t.Errorf("kafsck %s: exit %d%s", verb, code, text)
			}
		}
		linkTree("away", holder+"/var/lib/kubelet/pods/abc/volumes/kubernetes.io~csi/pvc/mount/kafka-log0")
		runForm(t, "copies").equals(clean)
		runForm(t, "copies", put("notes.txt", "hello")).notRead("notes.txt")
	})
	form(t, "clutter", func(t *testing.T) {
		for _, name := range filesBelow(linkTree(h.held, "copies")) {
			dir, base := path.Split("copies/" + name)
			put(dir+"._"+base, "\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X")
			put(dir+".DS_Store", "\x00\x00\x00\x01Bud1")
			if strings.HasSuffix(base, "-checkpoint") || base == "meta.properties" {
				put(dir+base, strings.ReplaceAll(take(dir+base), "\n", "\r\n"))
			}
		}
		put("copies/logs/server.log.1.gz", gzipped(h.log))
		put("copies/all.tar.gz.sha256", "0")
		runForm(t, "copies").equals(clean).says("macOS")
	})
	form(t, "partition set aside", func(t *testing.T) {
		holder := filepath.Join(linkTree(h.gone, "copies"), h.holder)
		linkTree(h.replica(), holder+"/"+h.partition+".bak")
		if losses := fmt.Sprint(runForm(t, "loss", "copies").of("loss")); !strings.Contains(losses, ".bak") {
			t.Errorf("the directory is no holder: %s", losses)
		}
		linkTree(h.replica(), holder+"/backup/"+h.partition)
		runForm(t, "loss", "copies").notRead("backup")
	})
	form(t, "broker twice", func(t *testing.T) {
		linkTree(h.held+"/"+h.holder, linkTree(h.gone, "copies")+"/"+h.holder+"-before")
		if r := runForm(t, "copies").loses(100).says("is an earlier copy"); strings.Contains(r.output, "duplicate-partition-dirs") {
			t.Error("two copies are taken for two disks")
		}
		runForm(t, "predict", "start", "copies").exits(exit.Findings)
	})
	form(t, "large checkpoint", func(t *testing.T) {
		var text strings.Builder
		for i := range 60_000 {
			fmt.Fprintf(&text, "t%070d 0 17\n", i)
		}
		name := put("broker-1/replication-offset-checkpoint", "0\n60000\n"+text.String())
		runForm(t, "ls", filepath.Dir(name)).exits(0)
	})
}

func (h *handover) testSegments(t *testing.T) {
	clean, lost := runForm(t, h.held), contentOf(h.replica()+"/"+firstSegment)
	segment := filepath.Join("copies", h.leader, h.partition, firstSegment)
	form(t, "compressed", func(t *testing.T) {
		linkTree(h.held, "copies")
		name := put(segment+".gz", gzipped(take(segment)))
		runForm(t, "copies").equals(clean).says(".log.gz")
		runForm(t, "predict", "start", "copies").notRead(".log.gz")
		put(name, take(name)[:100])
		runForm(t, "copies").loses(0).notRead(".log.gz")
	})
	form(t, "rotated", func(t *testing.T) {
		linkTree(h.held, "copies")
		put(segment+".1.gz", gzipped(take(segment)))
		put(segment, "")
		runForm(t, "copies").loses(100)
		runForm(t, "check", "copies").exits(exit.Findings).says(".log.1.gz", "rename it back")
	})
	for _, suffix := range []string{".1", ".bak"} {
		form(t, "renamed to "+suffix, func(t *testing.T) {
			linkTree(h.held, "copies")
			put(segment+suffix, take(segment))
			runForm(t, "check", "copies").exits(exit.Findings).says(".log"+suffix, "rename it back")
			expectProse(t, "repair plan", "copies", exit.Findings|exit.Incomplete, "^NOT READ 1 input could not be read, which may change this plan")
		})
	}
	form(t, "copy beside the segment", func(t *testing.T) {
		linkTree(h.held, "copies")
		put(segment+".bak", contentOf(segment))
		runForm(t, "copies").equals(clean)
		put(segment+".bak", lost)
		runForm(t, "copies").notRead(".log.bak")
	})
	form(t, "alone", func(t *testing.T) {
		put(firstSegment, lost)
		for _, name := range []string{put("broken.log", lost), put("x", lost), put(firstSegment+".gz", gzipped(lost))} {
			runForm(t, name).unnamed().equals(runForm(t, firstSegment).unnamed())
			dumped := runForm(t, "dump", firstSegment).unnamed()
			runForm(t, "dump", name).unnamed().equals(dumped)
			pipeForm(t, contentOf(name), "dump", "-").unnamed().equals(dumped)
		}
	})
}
