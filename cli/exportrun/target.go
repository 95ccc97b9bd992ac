package exportrun

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/records/export"
	"kafsck/report"
	"kafsck/report/inventory"
)

// Target is where an export goes: standard output, one file, or a directory with a file
// for each partition.
type Target struct {
	App    *console.App
	Format Format
	Redact bool
	Text   bool // JSON Lines also have keys and values as text
	file   *outfile.File
	dir    *outfile.Dir
	name   string // the value of --out
	lost   bool   // the export is of lost records
	taken  map[string]bool
	shared *fileWriter // the writer for all partitions; nil if the target is a directory
	// recorder is nil unless lost records are written to a file from which they can be restored.
	recorder *input.ExportRecorder
}

// fileWriter is one output file being written.
type fileWriter struct {
	Write   func(*export.Record) error
	json    *report.JSON // nil for Parquet and CSV, which hold only records
	redact  bool
	parquet *export.Parquet
	csv     *export.CSV
	file    *outfile.DirFile // set if the partition has its own file in a directory
}

// writes reports whether the export goes to a file or a directory, rather than to standard output.
func (t *Target) writes() bool { return t.file != nil || t.dir != nil }

// Open creates the output. It is called before any input is read.
func (t *Target) Open(name string, inputs []string) error {
	if t.name = name; name == "" {
		return nil
	}
	var err error
	if info, e := os.Stat(name); strings.HasSuffix(name, string(os.PathSeparator)) || e == nil && info.IsDir() {
		t.dir, err = console.CreateDir(name, inputs)
		t.taken = map[string]bool{}
	} else {
		t.file, err = console.CreateFile(name, inputs)
	}
	return err
}

// begin writes the header, the notes and the errors so far.
func (t *Target) begin(x *Exporter) {
	a := t.App
	t.lost = x.o.Lost
	canBeRestored := t.Format != FormatCSV && !t.Redact
	if t.lost && t.writes() && canBeRestored {
		t.recorder = input.NewExportRecorder(t.name)
	}
	switch {
	case t.file != nil:
		t.shared = t.writer(t.file)
	case t.dir == nil:
		a.JSONBegun = t.Format == FormatJSONL
		t.shared = t.writer(a.Stdout)
	}
	if t.writes() && a.JSON && !a.Quiet {
		x.lines = a.JSONWriter("export")
		x.lines.Notes(x.Inc.Case.Notes)
		x.lines.Errors(x.Errors())
	}
	if !t.writes() && t.shared.json != nil {
		t.shared.json.Notes(x.Inc.Case.Notes)
		t.shared.json.Errors(x.Errors())
	}
}

func (t *Target) writer(w io.Writer) *fileWriter {
	if t.Format == formatParquet {
		p := export.NewParquet(w, "kafsck "+t.App.Version, t.Redact)
		return &fileWriter{Write: t.recording(p.Write), parquet: p}
	}
	if t.Format == FormatCSV {
		c := export.NewCSV(w, export.CSVOptions{Lost: t.lost, Redact: t.Redact, ByteOrderMark: t.writes()})
		return &fileWriter{Write: c.Write, csv: c}
	}
	lines := export.NewJSONL(w)
	lines.Redact = t.Redact
	lines.Text = t.Text
	return &fileWriter{Write: t.recording(lines.Write), json: t.newJSON(w), redact: t.Redact}
}

// recording passes each record that write has accepted to the recorder.
func (t *Target) recording(write func(*export.Record) error) func(*export.Record) error {
	if t.recorder == nil {
		return write
	}
	return func(r *export.Record) error {
		err := write(r)
		if err == nil {
			t.recorder.Add(r)
		}
		return err
	}
}

// newJSON returns the writer of the lines that are not records.
func (t *Target) newJSON(w io.Writer) *report.JSON {
	if t.recorder != nil {
		w = io.MultiWriter(w, t.recorder)
	}
	return report.NewJSON(w, "export", t.App.Version)
}

// Saved returns what a committed export of lost records has.
func (t *Target) Saved() (*input.SavedFile, error) {
	if t.recorder == nil {
		return nil, errors.New("records cannot be restored from it")
	}
	return t.recorder.Finish()
}

// maxFileName is the limit of the usual file systems, in bytes.
const maxFileName = 255

// fileName returns the name of a partition's file. If that would be too long, a checksum replaces the end of the topic's name.
func fileName(p *model.Partition, suffix string) string {
	if len(p.Name)+len(suffix) <= maxFileName {
		return p.Name + suffix
	}
	end := fmt.Sprintf("~%08x-%d%s", crc32.ChecksumIEEE([]byte(p.Topic)), p.Number, suffix)
	return p.Name[:maxFileName-len(end)] + end
}

// partition returns the writer for a partition's records.
func (t *Target) partition(p *model.Partition, out *inventory.ExportedPartition) (*fileWriter, error) {
	if t.dir == nil {
		out.File = t.name
		return t.shared, nil
	}
	name := fileName(p, "."+string(t.Format))
	if t.taken[name] {
		name = fileName(p, "."+p.TopicID+"."+string(t.Format)) // two topics had the same name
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

// end finishes and closes a partition's file, if the partition has a file of its own.
func (w *fileWriter) end(x *Exporter, out *inventory.ExportedPartition) error {
	if w.file == nil {
		return nil
	}
	bits := 0
	if out.SkippedN > 0 {
		bits = exit.Findings
	}
	if err := w.close(x, bits, []*inventory.ExportedPartition{out}, 0); err != nil {
		return err
	}
	return w.file.Close()
}

// close writes the summary line, the Parquet footer or the last CSV rows.
func (w *fileWriter) close(x *Exporter, bits int, list []*inventory.ExportedPartition, errors int) error {
	if w.parquet != nil {
		return w.parquet.Close()
	}
	if w.csv != nil {
		return w.csv.Close()
	}
	w.json.ScopedExportSummary(bits, list, errors, w.redact, &x.text.Scope)
	return w.json.Err()
}

// LeftOutFile is the file that lists what an export to a directory leaves out. Its name begins with
// an underscore because readers of Parquet data sets skip such names.
const LeftOutFile = "_left-out.jsonl"

// IncidentFile describes the lost ranges of an export to a directory.
const IncidentFile = "_incident.jsonl"

// noteLeftOut records in the output which partitions and inputs are missing from it.
func (t *Target) noteLeftOut(x *Exporter) error {
	if len(x.text.Untold)+len(x.Errors()) == 0 {
		return nil
	}
	return t.note(LeftOutFile, (*export.Parquet).SetLeftOut, func(j *report.JSON) {
		if t.writes() { // on standard output, begin has already written the errors
			j.Errors(x.Errors())
		}
		j.LeftOut(&x.text)
	})
}

// noteIncident records in the output what kafsck-restore needs besides the records.
func (t *Target) noteIncident(x *Exporter) error {
	if len(x.lost)+len(x.removed)+len(x.committed) == 0 || t.Format == FormatCSV {
		return nil
	}
	return t.note(IncidentFile, (*export.Parquet).SetIncident, x.writeIncident)
}

// note writes lines that are not records. They go to a separate file in a directory, into the
// metadata of a Parquet file, or after the records in JSON Lines. A single CSV file has no place
// for them, so only the summary reports them.
func (t *Target) note(file string, metadata func(*export.Parquet, string), lines func(*report.JSON)) error {
	write := func(j *report.JSON) error {
		lines(j)
		return j.Err()
	}
	switch {
	case t.dir != nil:
		f, err := t.dir.Create(file)
		if err != nil {
			return err
		}
		return errors.Join(write(t.newJSON(f)), f.Close())
	case t.shared.parquet != nil:
		var text strings.Builder
		err := write(t.newJSON(&text))
		metadata(t.shared.parquet, text.String())
		return err
	case t.shared.csv != nil:
		return nil
	}
	return write(t.shared.json)
}

// commit finishes the output and gives it its final name.
func (t *Target) commit(x *Exporter) error {
	if err := errors.Join(t.noteLeftOut(x), t.noteIncident(x)); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	if t.shared != nil {
		if err := t.shared.close(x, t.App.Bits, x.text.List, x.text.Unread); err != nil {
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

// Discard removes the output unless it was committed.
func (t *Target) Discard() {
	if t.file != nil {
		t.file.Discard()
	}
	if t.dir != nil {
		t.dir.Discard()
	}
}
