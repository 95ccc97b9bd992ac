package cli

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"kafsck/cli/console"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// pty opens a pseudo terminal; what is written to the terminal can be read from
// its other end.
func pty(t *testing.T) (other, terminal *os.File) {
	t.Helper()
	other, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { other.Close() })
	if err := unix.IoctlSetPointerInt(int(other.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(int(other.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() })
	return other, terminal
}

// screen collects what appears on a terminal until it is closed.
func screen(t *testing.T, run func(terminal *os.File)) []byte {
	t.Helper()
	other, terminal := pty(t)
	var got bytes.Buffer
	var wg sync.WaitGroup
	wg.Go(func() {
		buf := make([]byte, 4096)
		for {
			n, err := other.Read(buf)
			got.Write(buf[:n])
			if err != nil {
				return
			}
		}
	})
	run(terminal)
	terminal.Close()
	wg.Wait()
	return got.Bytes()
}

// TestNoEscapeSequences: nothing emits ESC, also on a terminal that understands
// everything, with the bar shown.
func TestNoEscapeSequences(t *testing.T) {
	t.Setenv("TERM", "xterm-256color")
	t.Setenv("CI", "")
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	for _, args := range [][]string{{dir}, {"ls", dir}, {"diff", dir}, {"loss", dir}, {"loss", "--json", dir}, {"--help"}, {"nonsense"}} {
		got := screen(t, func(terminal *os.File) { Main(args, terminal, terminal, terminal) })
		if len(got) == 0 || bytes.ContainsRune(got, 0x1b) {
			t.Errorf("%q: %q", args, got)
		}
	}
	got := screen(t, func(terminal *os.File) {
		a := &console.App{Stdout: terminal, Stderr: terminal, RawOut: terminal, RawErr: terminal}
		_, _, stop := a.ShowProgress()
		defer stop()
		p := a.NewProgress(8)
		for range 4 {
			p.Add(1)
			time.Sleep(250 * time.Millisecond)
		}
		p.Finish()
		p.Add(1)
	})
	if !bytes.Contains(got, []byte("reading")) || bytes.ContainsRune(got, 0x1b) {
		t.Errorf("the bar: %q", got)
	}
}

func TestLongValuesAreShortenedOnlyOnATerminal(t *testing.T) {
	value := strings.Repeat("é", 300) + "needle" + strings.Repeat("z", 600)
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; batch value="+value)
	for _, args := range [][]string{{"dump", "--records", dir}, {"grep", "needle", dir}} {
		if _, out, _ := kafsck(args...); !strings.Contains(out, value) {
			t.Errorf("%q in a pipe: %q", args, out)
		}
		got := string(screen(t, func(terminal *os.File) { Main(args, terminal, terminal, terminal) }))
		if !strings.Contains(got, "…") || strings.Contains(got, "needle") != (args[0] == "grep") {
			t.Errorf("%q on a terminal: %q", args, got)
		}
	}
}

func TestNoLineGrowsWithAValueOnATerminal(t *testing.T) {
	long := bytes.Repeat([]byte("é\x1b"), 10_000)
	record := logtest.Record{Key: long, Value: long, Headers: []logtest.Header{{Key: string(long), Value: long}}}
	dir := logtest.Dir(t, "topic t-0 ; segment 0 ; raw hex="+hex.EncodeToString(logtest.Batch{Records: []logtest.Record{record}}.Encode()))
	for _, format := range []string{"auto", "text", "hex", "base64", "redacted"} {
		for _, verb := range [][]string{{"dump", "--records"}, {"grep", ""}} {
			args := append(verb, "--value-format", format, dir)
			got := screen(t, func(terminal *os.File) { Main(args, terminal, terminal, terminal) })
			if len(got) > 5000 || !bytes.Contains(got, []byte("offset 0")) {
				t.Errorf("%q: %d bytes", args, len(got))
			}
		}
	}
}

// TestProgressIsOutOfTheWay: without a terminal, with
// --quiet, and beside JSON on the same terminal nothing is drawn.
func TestProgressIsOutOfTheWay(t *testing.T) {
	_, terminal := pty(t)
	for _, a := range []console.App{{RawErr: &bytes.Buffer{}}, {RawErr: terminal, Quiet: true}, {RawErr: terminal, RawOut: terminal, JSON: true}} {
		_, _, stop := a.ShowProgress()
		if a.NewProgress(1 << 30).Shown() {
			t.Errorf("a bar is drawn for %+v", a)
		}
		stop()
	}
}
