package tui

import (
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/ui"
)

// TestHostileBytes: whatever is in keys, values and headers, nothing of it drives the
// terminal.
func TestHostileBytes(t *testing.T) {
	evil := []string{
		"\x1b[2J\x1b]0;owned\x07\x1b]52;c;aGk=\x07", "\u202eoverridden\u202c\u2066x\u2069", "\x9b31m\x90\x9d", "\x00\x01\x7f\b\r\n\t",
		"日本語 wide \u200b\u200d\ufeff zero", "e\u0301\u0301\u0301\u0301\u0301", "\xff\xfe\xc3", `{"a":"\u001b[31m","b":"` + "\u202e" + `","c":"` + "\u0085" + `"}`, "\u2028\u2029 lines",
		strings.Repeat("\x1b[31m", 5000), "👩‍👩‍👧‍👦🏳️‍🌈",
	}
	var list []logtest.Record
	for i, e := range evil {
		list = append(list, logtest.Record{Key: []byte(e), Value: []byte(evil[(i+1)%len(evil)]), Headers: []logtest.Header{{Key: e, Value: []byte(e)}, {Key: e}}})
	}
	fsys := logtest.FS(t, "broker 1 ; topic t-0 ; segment 0")
	for _, codec := range []logtest.Codec{logtest.None, logtest.Zstd} {
		b := logtest.Batch{Records: list, Codec: codec, Epoch: 1}.Encode()
		name := "broker-1/t-0/" + logtest.LogName(0)
		fsys[name].Data = append(b, evil[0]+strings.Repeat(evil[1], 9)...)
		l := logInTree(t, fsys)
		for _, size := range [][2]int{{40, 10}, {80, 24}, {120, 40}} {
			s := bareSim(t, size[0], size[1])
			s.open(batches.NewList(s.app.session, l, logseek.Target{}))
			checkFrame(t, s)
			s.keys("enter", "tab")
			for range 60 {
				s.keys("l")
				checkFrame(t, s)
			}
			s.keys("tab", "G", "+")
			for range 40 {
				s.keys("j")
				checkFrame(t, s)
			}
			s.keys("r")
			for range len(list) {
				s.keys("j")
				checkFrame(t, s)
				s.keys("tab", "pgdown", "G")
				checkFrame(t, s)
				s.keys("tab")
				for _, what := range []string{"c", "r", "j"} {
					s.keys("y", what)
					checkFrame(t, s)
				}
				for _, kind := range []ui.CopyKind{ui.CopyCell, ui.CopyRow, ui.CopyPath} {
					text, err := s.app.top().screen.(ui.Copier).CopyText(kind)
					if err != nil {
						t.Fatal(err)
					}
					checkForeign(t, strings.ReplaceAll(text, "\t", ""))
				}
			}
			s.keys("x")
			checkFrame(t, s)
		}
	}
}

func recordsOf(s *sim, l *batches.Log) ui.Screen {
	return resolve(s.app.session, batches.RecordsRoute{Log: l, Offset: -1})
}

// logInTree is the log of the only partition of a tree in memory.
func logInTree(t *testing.T, fsys fstest.MapFS) *batches.Log {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(fsys), "tree", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range c.AllPartitions() {
		for _, x := range p.Segments {
			if x.Log != nil {
				return batches.LogContaining(p, x.Log)
			}
		}
	}
	t.Fatal("no .log")
	return nil
}
