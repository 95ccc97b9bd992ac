package tui

import (
	"path"
	"strings"
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/logtest"
	"kafsck/tui/files"
	"kafsck/tui/ui"
)

// TestFindingsLeadToBytes: a finding with a position opens the bytes it is about, one of
// an index its entry, one about the epoch file that file; from all of them back again.
func TestFindingsLeadToBytes(t *testing.T) {
	dir := logtest.Dir(t, `broker 1 ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0
batch base=0 records=3 epoch=1 ; batch base=3 records=2 epoch=1 ; damage batch=1 field=payload flip=3
batch base=5 records=2 epoch=2 ; epochs 1:0 2:4
file 00000000000000000000.index hex=0000000400000049`)
	s := newSim(t, 120, 40, openDir(dir)).settle()
	seen := map[finding.Code]bool{}
	p, _ := liveCopy(s, "t-0", "1")
	for i := range p.Findings {
		f := &p.Findings[i]
		screen := files.OpenFinding(s.app.session, 0, f)
		if screen == nil && f.At.Position < 0 {
			continue // it is about no file
		}
		s.open(screen)
		checkFrame(t, s)
		seen[f.Code] = true
		switch {
		case strings.HasSuffix(f.At.File, ".log") && f.At.Position >= 0:
			if b := selectedBatch(s.sees("bytes of the file")); f.At.Position < b.Position || f.At.Position >= b.Position+b.Length {
				t.Errorf("%s is at %d; shown is %+v", f.Code, f.At.Position, b)
			}
			s.keys("x").sees("--positions").keys("esc")
		case strings.HasSuffix(f.At.File, "leader-epoch-checkpoint"):
			s.sees("as written, as Kafka loads it, as regenerated")
		}
	}
	if !seen["batch-crc-mismatch"] {
		t.Errorf("findings were %v", seen)
	}
}

// TestFilesOfADirectory: every file of a recording's directory opens, and names what
// Kafka keeps in it; the segments do not wait for the partition to be judged.
func TestFilesOfADirectory(t *testing.T) {
	for _, name := range []string{"transactions/stage2-clean", "unclean-election/stage-b"} {
		s := newSim(t, 120, 40, openFixture(t, name)).settle()
		ref := s.app.session.Refs[0].Name
		s.keys(":").text("segments "+ref).keys("enter", "tab")
		x := s.app.top().screen.(interface {
			ui.Copier
			Len() int
		})
		n := x.Len()
		if n < 6 {
			t.Fatalf("only %d files\n%s", n, s.view())
		}
		for range n {
			file, err := x.CopyText(ui.CopyPath)
			if err != nil {
				t.Fatal(err)
			}
			s.keys("c").sees("no .log to count").keys("enter")
			checkFrame(t, s)
			v := s.view()
			if strings.Contains(v, "E ") && strings.Contains(v, "R tries again") {
				t.Errorf("%s was not read\n%s", file, v)
			}
			want := map[string]string{
				"meta.properties": "node.id", "partition.metadata": "topic_id", "leader-epoch-checkpoint": "regenerated", "quorum-state": "leaderEpoch",
				"replication-offset-checkpoint": "high watermark", "recovery-point-offset-checkpoint": "recovery point", ".kafka_cleanshutdown": "brokerEpoch",
			}[path.Base(file)]
			if want != "" && !strings.Contains(v, want) {
				t.Errorf("%s does not show %q\n%s", file, want, v)
			}
			s.keys("tab")
			checkFrame(t, s)
			s.keys("[", "j")
		}
	}
}
