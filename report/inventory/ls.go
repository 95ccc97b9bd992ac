package inventory

import (
	"fmt"
	"io"
	"path"
	"strings"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/jsonline"
	"kafsck/report/page"
	"kafsck/report/terminal"
)

// Listing prints brokers, log directories and partitions for kafsck ls.
type Listing struct {
	// Width, unless 0, is that of the terminal, for which columns may be left out.
	Width int
	Case  *logdir.Case
	Scope *page.Scope
	// Paths says how much to show. If it is nil, every partition directory is listed.
	Paths *page.Paths
	// Describes is set if the user has chosen topics. Topics has those that the metadata know.
	Describes bool
	Topics    []incident.TopicState

	rows   map[string][]listed // keyed by the partition's directory as it is shown
	errors []logdir.PathError
	stale  []string // the partitions whose logs are newer than the metadata
	// replicas has the tables of the partitions, if comparesReplicas.
	replicas []string
}

// listed is one row of a log directory's table, or a line below such a row.
type listed struct {
	cells []string
	aside bool
	// The values that the summary by topic adds up.
	bytes, newestMs int64
	line            string
}

// Errors adds the paths that could not be read.
func (t *Listing) Errors(list []logdir.PathError) { t.errors = append(t.errors, list...) }

// Add adds one partition. Only its rows are kept.
func (t *Listing) Add(x *model.Partition) {
	if t.rows == nil {
		t.rows = map[string][]listed{}
	}
	t.errors = append(t.errors, x.Errors...)
	if x.Stale {
		t.stale = append(t.stale, x.Name)
	}
	if t.comparesReplicas() {
		t.replicas = append(t.replicas, t.replicaTable(x)...)
		return
	}
	for _, c := range x.Copies {
		if c.State.IsSetAside() {
			lists.AppendAt(t.rows, c.Dir, listed{aside: true, line: asideProse(c)})
			continue
		}
		row := listed{cells: rowOf(x, c), newestMs: -1}
		if c.Log != nil {
			row.bytes = jsonline.LogBytes(c.Log)
			if c.Err == nil {
				row.newestMs = c.Log.MaxTimestamp
			}
		}
		lists.AppendAt(t.rows, c.Dir, row)
	}
}

var listHeader = []string{"PARTITION", "STATE", ">START", ">END", ">HIGH WATERMARK", ">EPOCH", ">SEGMENTS", ">BYTES", "NEWEST RECORD"}

func rowOf(x *model.Partition, c *model.Copy) []string {
	cells := []string{visible.Escape(x.Name), stateCell(c.State), "?", "?", "?", "?", "?", "?", "not read"}
	if c.Log == nil {
		return cells
	}
	cells[6], cells[7] = words.Comma(len(c.Log.Segments)), words.Comma(jsonline.LogBytes(c.Log))
	if c.Err != nil {
		return cells
	}
	cells[2], cells[3] = fmt.Sprint(c.Log.LogStartOffset), fmt.Sprint(c.Log.LogEndOffset)
	cells[4] = offsetCell(c.Log.HighWatermark)
	cells[5] = words.NumberOr(c.Log.LatestEpoch(), "-")
	cells[8] = words.TimeOr(c.Log.MaxTimestamp, "-")
	return cells
}

var asideMeaning = map[string]string{
	"deleted":  "waiting for deletion (.deleted)",
	"swap":     "of an unfinished compaction (.swap)",
	"replaced": "that a finished compaction (.swap) will replace",
	"cleaned":  "of unfinished cleaner output (.cleaned)",
	"prestart": "in a file of kafsck prestart",
}

func asideProse(c *model.Copy) string {
	s := fmt.Sprintf("set aside: %s %s, %s", words.Quantity(len(c.Log.Segments), "segment"), asideMeaning[string(c.State)], words.ExactBytes(jsonline.LogBytes(c.Log)))
	if c.Err == nil && c.Log.LogStartOffset < c.Log.LogEndOffset {
		s += ", " + words.Offsets(c.Log.LogStartOffset, c.Log.LogEndOffset)
	}
	return s
}

// Print writes the brokers, their log directories, and the contents of each.
func (t *Listing) Print(w io.Writer) error {
	out := t.lines(false)
	if t.Paths != nil && page.ShouldFold(t.Paths, 0, out) {
		out = append(t.lines(true), page.UnfoldHint(t.Paths, "", "ls")...)
	}
	if t.Describes {
		out = append(t.describe(), out...)
	}
	return page.Write(w, out)
}

// lines lists each partition directory or, if folded, each log directory and each topic.
func (t *Listing) lines(folded bool) []string {
	var out page.Lines
	switch {
	case t.comparesReplicas():
		out = t.replicas
	case folded:
		out = t.summary()
	default:
		for _, b := range t.Case.Brokers {
			out.Add(brokerHead(b))
			for _, d := range b.Dirs {
				out.Add(t.logDir(d)...)
			}
			out.Add("")
		}
	}
	for _, f := range t.Case.Unknown {
		out.Add(unknownProse("", f))
	}
	for _, n := range t.Case.Notes {
		out.Wrap("note   ", n.Text)
	}
	for _, e := range t.errors {
		out.Wrap("NOT READ  ", e.Error())
	}
	if n := len(out); n > 0 && out[n-1] != "" {
		out.Add("")
	}
	return append(out, page.ListedLine(t.Scope))
}

func brokerHead(b *logdir.Broker) string {
	head := words.When(b.IDKnown, "broker ") + visible.Escape(b.String())
	if !b.IDKnown {
		head += " (named after its folder; give its id with --broker ID=PATH)"
	} else if b.IDSource != "" {
		head += " (id from " + visible.Escape(b.IDSource) + ")"
	}
	return head + words.Prefixed(", cluster ", visible.Escape(b.ClusterID))
}

const holdsLock = "A RUNNING BROKER HOLDS ITS LOCK"

// stateOf says how a log directory was left, and what limits its listing.
func stateOf(d *logdir.LogDir) (facts []string) {
	switch {
	case d.Bare:
		facts = append(facts, "without the files of a log directory")
	case d.CleanShutdown:
		facts = append(facts, "clean shutdown")
	case !d.Partial:
		facts = append(facts, "no clean shutdown")
	}
	if d.Partial && !d.Bare {
		facts = append(facts, "only the partitions given are listed")
	}
	if d.Live {
		facts = append(facts, holdsLock)
	}
	if d.Incomplete {
		facts = append(facts, "not everything could be listed")
	}
	return facts
}

// fitted indents a line, and wraps it only on a terminal.
func (t *Listing) fitted(indent, line string) []string {
	if t.Width == 0 {
		return []string{indent + line}
	}
	return page.Wrap(indent, line)
}

// note puts a remark below the last row of a table that is printed with the given indent.
func (t *Listing) note(table *page.Table, indent, text string) {
	indent += "  " // as the table indents its notes
	for _, line := range t.fitted(indent, text) {
		table.Note(strings.TrimPrefix(line, indent))
	}
}

func (t *Listing) logDir(d *logdir.LogDir) []string {
	const tableIndent = "    "
	facts := append([]string{words.Count(len(d.Partitions), "partition directory", "partition directories")}, stateOf(d)...)
	if !d.NewestModTime.IsZero() {
		facts = append(facts, "newest file "+words.Time(d.NewestModTime.UnixMilli()))
	}
	out := page.Wrap("  "+visible.Escape(d.Path)+"  ", strings.Join(facts, ", "))
	rows := page.Table{Header: listHeader}
	for _, p := range d.Partitions {
		list := t.rows[p.Dir]
		for _, r := range list {
			if r.aside {
				continue
			}
			rows.Add(r.cells...)
			if path.Base(p.Dir) != p.Name() {
				t.note(&rows, tableIndent, "in "+visible.Escape(p.Dir))
			}
		}
		for _, r := range list {
			if r.aside {
				t.note(&rows, tableIndent, r.line)
			}
		}
		if len(list) > 0 {
			for _, f := range p.Unknown {
				t.note(&rows, tableIndent, unknownProse("", f))
			}
		}
	}
	if m := d.Metadata; m != nil {
		var n int
		var size int64
		for _, s := range m.Segments {
			if s.Log != nil {
				n, size = n+1, size+max(s.Log.Size, 0)
			}
		}
		rows.Add(logdir.MetadataDir, "metadata", "", "", "", "", words.Comma(n), words.Comma(size), words.Quantity(len(m.Snapshots), "snapshot"))
		for _, f := range m.Unknown {
			t.note(&rows, tableIndent, unknownProse("", f))
		}
	}
	if t.Width > 0 {
		terminal.Fit(&rows, t.Width-len(tableIndent), ">SEGMENTS", "NEWEST RECORD", ">BYTES")
	}
	if len(rows.Rows) > 0 {
		out = append(out, rows.Lines(tableIndent)...)
	}
	for _, f := range d.Unknown {
		out = append(out, t.fitted(tableIndent, unknownProse("", f))...)
	}
	return out
}

func unknownProse(indent string, f *logdir.File) string {
	size := ""
	if f.Size >= 0 && !f.Mode.IsDir() {
		size = " (" + words.Bytes(f.Size) + ")"
	}
	return indent + "unknown: " + visible.Escape(f.Name) + size + words.Prefixed(": ", visible.Escape(f.Why))
}
