package folder

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

// The stages of the recording. In the second, only the stopped broker 1 has offsets 100 to 199 of the partition.
const (
	offline   = "stage-a"
	elected   = "stage-b"
	healed    = "stage-c"
	topic     = "unclean-demo"
	partition = topic + "-0"
)

// desk is a working directory in which a test makes the folder "f".
type desk struct {
	*testing.T
	recording string
	notes     strings.Builder
}

func newDesk(t *testing.T) *desk {
	d := &desk{T: t, recording: fixture.Unpack(t, "unclean-election")}
	t.Chdir(t.TempDir())
	return d
}

func (d *desk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

// command returns a verdict with statements such as "down 2".
func (d *desk) command(stated ...string) Command {
	opener := &archive.Opener{Context: d.Context()}
	d.Cleanup(func() { opener.Close() })
	d.notes.Reset()
	c := Command{App: &console.App{Stdout: io.Discard, Stderr: &d.notes, Opener: opener}, IsVerdict: true}
	for _, text := range stated {
		flag, value, _ := strings.Cut(text, " ")
		c.Stated = append(c.Stated, statement.Statement{Flag: statement.Flag(flag), Value: value})
	}
	return c
}

// copy replaces a directory with a stage, and keeps the files' times.
func (d *desk) copy(stage, to string) {
	from := filepath.Join(d.recording, stage)
	d.must(os.RemoveAll(to))
	d.must(os.CopyFS(to, os.DirFS(from)))
	for path, info := range filesBelow(from) {
		d.must(os.Chtimes(to+strings.TrimPrefix(path, from), info.ModTime(), info.ModTime()))
	}
}

// collect puts the bundles of a stage into a directory, over any that are there.
func (d *desk) collect(stage, to string) {
	d.must(os.MkdirAll(to, 0o755))
	for _, node := range incidentdir.Files(filepath.Join(d.recording, stage), "broker-*") {
		out := filepath.Join(to, filepath.Base(node)+bundle.Extension)
		d.must(os.RemoveAll(out))
		d.must(collect.Run(d.Context(), d.command().App, []string{node}, out, collect.Options{Quick: true}))
	}
}

func (d *desk) open(r *Run) *incident.Incident {
	inc, err := r.command.peek(r.Inputs)
	d.must(err)
	d.Cleanup(func() { inc.Case.Close() })
	return inc.With(func(o *incident.Options) { o.Compare = true })
}

// keep does what kafsck --keep f PATH does to the folder.
func (d *desk) keep(path string) *Run {
	d.Helper()
	r, err := Add("f", []string{path}, d.command())
	d.must(err)
	if k := r.NewKeeper(); k != nil {
		inc := d.open(r)
		for p := range inc.Partitions(d.Context()) {
			p.Facts = verdict.FactsOf(p)
			k.Add(d.Context(), p)
		}
		d.must(k.Write(d.Context(), inc.Case, 0))
	}
	return r
}

func fromCopies(t *testing.T, stage string) *desk {
	d := newDesk(t)
	d.copy(stage, "in")
	d.keep("in")
	return d
}

func fromBundles(t *testing.T, stage string) *desk {
	d := newDesk(t)
	d.collect(stage, "in")
	d.keep("in")
	return d
}

// enter does what kafsck f does to the folder.
func (d *desk) enter(stated ...string) *Run {
	d.Helper()
	r, err := Enter("f", d.command(stated...))
	d.must(err)
	d.must(r.RecordStatements(d.Context(), d.open(r)))
	return r
}

func (d *desk) wantText(got any, want string) {
	d.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		d.Errorf("got %v, want %q in it", got, want)
	}
}

func (d *desk) wantRefusal(want string) {
	d.Helper()
	_, err := Enter("f", d.command())
	d.wantText(err, want)
}

// flip changes the byte in the middle of a file.
func (d *desk) flip(path string) {
	content, err := os.ReadFile(path)
	d.must(err)
	content[len(content)/2]++
	d.must(os.WriteFile(path, content, 0o600))
}
