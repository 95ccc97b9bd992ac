package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"kafsck/export"
	"kafsck/incident"
	"kafsck/internal/outfile"
	"kafsck/report"
)

// exportTarget is where an export goes: standard output, one file, or a directory with a file
// for each partition.
type exportTarget struct {
	app    *app
	format exportFormat
	redact bool
	file   *outfile.File
	dir    *outfile.Dir
	name   string // as typed
	taken  map[string]bool
	one    *exportWriter // of standard output and of one file
}

// exportWriter is one file under way.
type exportWriter struct {
	Write   func(*export.Record) error
	json    *report.JSON // nil: Parquet has no other lines
	redact  bool
	parquet *export.Parquet
	file    *outfile.DirFile // of its own, in a directory
}

// writes reports whether files are written.
func (t *exportTarget) writes() bool { return t.file != nil || t.dir != nil }

// open begins the output, before anything is read.
func (t *exportTarget) open(name string, inputs []string) error {
	if t.name = name; name == "" {
		return nil
	}
	var err error
	if info, e := os.Stat(name); strings.HasSuffix(name, string(os.PathSeparator)) || e == nil && info.IsDir() {
		t.dir, err = createDir(name, inputs)
		t.taken = map[string]bool{}
	} else {
		t.file, err = createFile(name, inputs)
	}
	return err
}

// begin begins the lines.
func (t *exportTarget) begin(x *exporter) {
	a := t.app
	switch {
	case t.file != nil:
		t.one = t.writer(t.file)
	case t.dir == nil && a.quiet:
		t.one = t.writer(io.Discard)
	case t.dir == nil:
		a.begun = true
		t.one = t.writer(a.stdout)
	}
	if t.writes() && a.json && !a.quiet {
		x.lines = a.jsonWriter("export")
		x.lines.Notes(x.inc.Case.Notes)
		x.lines.Errors(x.errors())
	}
	if !t.writes() {
		t.one.json.Notes(x.inc.Case.Notes)
		t.one.json.Errors(x.errors())
	}
}

func (t *exportTarget) writer(w io.Writer) *exportWriter {
	if t.format == formatParquet {
		p := export.NewParquet(w, "kafsck "+t.app.version, t.redact)
		return &exportWriter{Write: p.Write, parquet: p}
	}
	lines := export.NewJSONL(w)
	lines.Redact = t.redact
	return &exportWriter{Write: lines.Write, json: report.NewJSON(w, "export", t.app.version), redact: t.redact}
}

// partition is where a partition's records go.
func (t *exportTarget) partition(x *exporter, p *incident.Partition, out *report.ExportedPartition) (*exportWriter, error) {
	if t.dir == nil {
		out.File = t.name
		return t.one, nil
	}
	name := p.Name + "." + string(t.format)
	if t.taken[name] {
		name = p.Name + "." + p.TopicID + "." + string(t.format) // two topics had the name
	}
	if t.taken[name] {
		return nil, fmt.Errorf("two partitions would be written to %s: give the inputs of one cluster", name)
	}
	t.taken[name] = true
	f, err := t.dir.Create(name)
	if err != nil {
		return nil, err
	}
	out.File = strings.TrimSuffix(t.name, string(os.PathSeparator)) + string(os.PathSeparator) + name
	w := t.writer(f)
	w.file = f
	return w, nil
}

// end ends the file of a partition, where it has one of its own.
func (w *exportWriter) end(x *exporter, out *report.ExportedPartition) error {
	if w.file == nil {
		return nil
	}
	bits := 0
	if out.SkippedN > 0 {
		bits = exitFindings
	}
	if err := w.close(bits, []*report.ExportedPartition{out}, 0); err != nil {
		return err
	}
	return w.file.Close()
}

// close writes what stands at the end of a file.
func (w *exportWriter) close(bits int, list []*report.ExportedPartition, errors int) error {
	if w.parquet != nil {
		return w.parquet.Close()
	}
	w.json.ExportSummary(bits, list, errors, w.redact)
	return w.json.Err()
}

// leftOutFile lists what an export to a directory lacks. Readers of Parquet data sets skip names
// that begin with an underscore.
const leftOutFile = "_left-out.jsonl"

// noteLeftOut records in the output which partitions and inputs are missing from it.
func (t *exportTarget) noteLeftOut(x *exporter) error {
	if len(x.text.Untold)+len(x.errors()) == 0 {
		return nil
	}
	write := func(j *report.JSON) error {
		if t.writes() { // standard output began with the errors
			j.Errors(x.errors())
		}
		j.LeftOut(&x.text)
		return j.Err()
	}
	switch {
	case t.dir != nil:
		f, err := t.dir.Create(leftOutFile)
		if err != nil {
			return err
		}
		return errors.Join(write(report.NewJSON(f, "export", t.app.version)), f.Close())
	case t.one.parquet != nil:
		var lines strings.Builder
		err := write(report.NewJSON(&lines, "export", t.app.version))
		t.one.parquet.SetLeftOut(lines.String())
		return err
	}
	return write(t.one.json)
}

// commit makes the output appear.
func (t *exportTarget) commit(x *exporter) error {
	if err := t.noteLeftOut(x); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	if t.one != nil {
		if err := t.one.close(t.app.bits, x.text.List, x.text.Unread); err != nil {
			return fmt.Errorf("writing the result: %w", err)
		}
	}
	switch {
	case t.file != nil:
		return t.file.Commit()
	case t.dir != nil:
		return t.dir.Commit()
	}
	return nil
}

// discard gives up what was not committed.
func (t *exportTarget) discard() {
	if t.file != nil {
		t.file.Discard()
	}
	if t.dir != nil {
		t.dir.Discard()
	}
}
