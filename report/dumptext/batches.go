package dumptext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"kafsck/batch"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/recordtext"
	"kafsck/segment"
)

// DumpTextOptions control the text output of dump.
type DumpTextOptions struct {
	Values ValueFormat
	Full   bool // do not shorten long keys, values and lists
	// Narrow leaves out the codec and the details of a producer, so that each row fits 80 columns.
	Narrow bool
}

// Without Full, a line shows at most this many bytes of each value, and this many headers.
const (
	maxShownKey     = 100
	maxShownValue   = 240
	maxShownHeader  = 40
	maxShownHeaders = 8
)

// NewDumpText returns a Dump that prints text for people. It shortens long values unless opt.Full
// is set.
func NewDumpText(w io.Writer, opt DumpTextOptions) Dump {
	return &dumpText{w: w, opt: opt}
}

type dumpText struct {
	w   io.Writer
	opt DumpTextOptions
	err error

	buf    []byte // reused for each line
	files  int
	widths [columns]int // the widest cell so far in each column of the batch table
	header bool         // the batch table's header has been printed for the current file
	rows   rowTable     // of the current index file or snapshot
	// ignored means that a broker does not read the current file.
	ignored bool
	// entries counts all entries of the current offset checkpoint.
	entries int
}

// The aligned columns of a batch line. The producer and the flags follow them without alignment.
const (
	colPosition = iota
	colSize
	colOffsets
	colEpoch
	colRecords
	colCodec
	colTime
	colCRC
	columns
)

var (
	columnNames = [columns]string{"position", "size", "offsets", "epoch", "records", "codec", "max timestamp", "crc"}
	columnRight = [columns]bool{colPosition: true, colSize: true, colEpoch: true, colRecords: true}
)

func (t *dumpText) Err() error { return t.err }

func (t *dumpText) line(s string) {
	if t.err == nil {
		_, t.err = io.WriteString(t.w, s+"\n")
	}
}

func (t *dumpText) linef(format string, args ...any) { t.line(fmt.Sprintf(format, args...)) }

func (t *dumpText) File(f *DumpFile) {
	if t.files++; t.files > 1 {
		t.line("")
	}
	what := ""
	if f.Partition != "" {
		what = visible.Escape(f.Partition) + ", "
	}
	if f.Broker != nil {
		what += words.If(f.Broker.Known, "broker ", "in ") + visible.Escape(f.Broker.Name) + ", "
	}
	name := visible.Escape(f.Path)
	what = "(" + what + words.ExactBytes(f.Size) + ")"
	isTooWide := t.opt.Narrow && visible.Width(name+" "+what) > words.Width()
	t.line(name + words.If(isTooWide, "\n  ", " ") + what)
	t.header, t.ignored = false, f.Ignored
	for i, name := range columnNames {
		t.widths[i] = len(name)
	}
	t.widths[colPosition] = max(t.widths[colPosition], len(decimal(f.Size)))
	t.widths[colTime] = len(recordtext.Time(0))
	t.widths[colCodec] = len("snappy")
}

func (t *dumpText) row(cells [columns]string, rest string) {
	if !t.header {
		t.header = true
		t.row(columnNames, words.If(t.opt.Narrow, "flags", "producer, flags"))
	}
	b := t.buf[:0]
	for i, c := range cells {
		if t.opt.Narrow && i == colCodec {
			continue
		}
		t.widths[i] = max(t.widths[i], visible.Width(c))
		b = append(append(b, "  "...), visible.Pad(c, t.widths[i], columnRight[i])...)
	}
	t.writeBuffer(bytes.TrimRight(append(append(b, "  "...), rest...), " "))
}

// nonBatchRow prints the position, size and description of bytes that are not a batch.
func (t *dumpText) nonBatchRow(f *segment.Frame, description string) {
	t.linef("  %*d  %*d  %s", t.widths[colPosition], f.Pos, t.widths[colSize], f.Len, description)
}

func (t *dumpText) Frame(f *segment.Frame) {
	switch f.Kind {
	case segment.Batch:
		t.batch(f)
	case segment.Legacy:
		t.legacy(f)
	case segment.Zeros:
		t.nonBatchRow(f, "zeros: no batch here (preallocated, not written before a crash, or a hole)")
	case segment.Torn:
		t.nonBatchRow(f, "torn: the file ends in the middle of this batch"+damageSuffix(f.Damage))
	case segment.Junk:
		t.nonBatchRow(f, "junk: not recognisable as a batch"+damageSuffix(f.Damage))
	case segment.Embedded:
		t.nonBatchRow(f, embedded(f))
	}
}

func damageSuffix(err error) string {
	switch {
	case err == nil, errors.Is(err, segment.ErrNoBatch):
		return ""
	case errors.Is(err, segment.ErrBudget):
		return "; kafsck stopped searching for the next batch"
	}
	return ": " + visible.Escape(err.Error())
}

func embedded(f *segment.Frame) string {
	const prefix = "embedded: intact, but not part of this log: "
	if f.Batch.Raw == nil && f.Batch.Length == 0 {
		return prefix + fmt.Sprintf("a message of format %d, offset %d", f.Legacy.Magic, f.Legacy.Offset)
	}
	h := &f.Batch.Header
	return prefix + fmt.Sprintf("offsets %s, epoch %d", words.Inclusive(h.BaseOffset, h.LastOffset()), h.PartitionLeaderEpoch)
}

func (t *dumpText) batch(f *segment.Frame) {
	h := &f.Batch.Header
	crc, remark := "ok", ""
	switch {
	case errors.Is(f.Damage, batch.ErrCRC):
		crc, remark = "BAD", badCRC(f)
	case f.Damage != nil:
		remark = visible.Escape(f.Damage.Error())
	}
	t.row([columns]string{
		decimal(f.Pos), decimal(f.Len), words.Inclusive(h.BaseOffset, h.LastOffset()),
		strconv.Itoa(int(h.PartitionLeaderEpoch)), strconv.Itoa(int(h.RecordCount)), h.Attributes.Codec().String(), recordtext.Time(h.MaxTimestamp), crc,
	}, t.flags(h))
	if remark != "" {
		t.line("      " + remark)
	}
}

func (t *dumpText) flags(h *batch.Header) string {
	switch {
	case !t.opt.Narrow:
		return recordtext.Flags(h)
	case h.Attributes.Control():
		return "ctrl"
	}
	return words.When(h.Attributes.Transactional(), "txn")
}

func badCRC(f *segment.Frame) string {
	if f.Raw == nil {
		return fmt.Sprintf("CRC mismatch: stored 0x%08x", f.Batch.CRC)
	}
	return fmt.Sprintf("CRC mismatch: stored 0x%08x, computed 0x%08x", f.Batch.CRC, f.Batch.ComputedCRC())
}

func (t *dumpText) legacy(f *segment.Frame) {
	h := &f.Legacy
	crc := words.If(f.Damage != nil, "BAD", "ok")
	rest := fmt.Sprintf("message format %d", h.Magic)
	if h.Codec() != batch.None {
		rest += ", compressed wrapper (shown with its last offset)"
	}
	if t.opt.Narrow {
		rest = fmt.Sprint("v", h.Magic)
	}
	t.row([columns]string{
		decimal(f.Pos), decimal(f.Len), decimal(h.Offset), "-", "-", h.Codec().String(), recordtext.Time(h.Timestamp), crc,
	}, rest)
	if f.Damage != nil {
		t.line("      " + visible.Escape(f.Damage.Error()))
	}
}

// limit returns n, or 0 for no limit if Full is set.
func (t *dumpText) limit(n int) int {
	if t.opt.Full {
		return 0
	}
	return n
}

func (t *dumpText) Record(r *DumpRecord) {
	b := field(t.buf[:0], "      offset ", r.Offset)
	b = append(recordtext.AppendTime(append(b, "  "...), r.Timestamp), "  "...)
	if marks := r.Visibility.Marks(); len(marks) > 0 {
		b = append(b, "("+strings.Join(marks, ", ")+")  "...)
	}
	decoded := r.Decoded
	opt := &t.opt
	if opt.Values == ValueRedacted {
		decoded = Redact(decoded)
	}
	switch {
	case r.Control != nil && r.Why == "" && r.Control.Type != batch.ControlKRaftVoters:
		b = append(b, visible.Escape(recordtext.Control(r.Control))...)
	case decoded != nil && r.Why == "":
		b = t.decoded(b, decoded)
	default:
		if decoded != nil {
			b = append(t.decoded(b, decoded), "\n"+decodedIndent...)
		}
		b = opt.Values.appendDecoded(append(b, "key "...), r.Key, r.Schema.Key, r.Readable.Key, t.limit(maxShownKey))
		values := opt.Values
		if r.Secret {
			values = ValueRedacted
		}
		b = values.appendDecoded(append(b, "  value "...), r.Value, r.Schema.Value, r.Readable.Value, t.limit(maxShownValue))
	}
	for i, h := range r.Headers {
		if i == 0 {
			b = append(b, "  headers "...)
		} else {
			b = append(b, ", "...)
		}
		if i == maxShownHeaders && !opt.Full {
			b = fmt.Appendf(b, "… (%s)", words.Quantity(len(r.Headers), "header"))
			break
		}
		b = append(valueBare.append(b, []byte(h.Key), t.limit(maxShownHeader)), '=')
		b = opt.Values.append(b, h.Value, t.limit(maxShownHeader))
	}
	if r.Why != "" {
		b = append(append(append(b, "  ("...), visible.Escape(r.Why)...), ')')
	}
	if r.BadCRC {
		b = append(b, "  CRC BAD"...)
	}
	t.writeBuffer(b)
}

// writeBuffer writes a line that was built in t.buf, and keeps the buffer for the next one.
func (t *dumpText) writeBuffer(b []byte) {
	t.buf = append(b, '\n')
	if t.err == nil {
		_, t.err = t.w.Write(t.buf)
	}
}

func (t *dumpText) Undecoded(why string, limit bool) {
	what := words.If(limit, "the records are not shown", "the records cannot be decoded")
	t.linef("      %s: %s", what, visible.Escape(why))
}

func (t *dumpText) Failed(path string, err error) {
	if t.files > 0 {
		t.line("")
	}
	t.linef("NOT READ: %s: %s", visible.Escape(path), visible.Escape(err.Error()))
}

func (t *dumpText) Notes(notes []logdir.Note) {
	for _, n := range notes {
		t.linef("Note: %s", visible.Escape(n.Text))
	}
}

func (t *dumpText) Note(format string, args ...any) {
	t.line(visible.Escape(fmt.Sprintf(format, args...)))
}

func (t *dumpText) Summary(s *DumpSummary) {
	line := words.Quantity(s.Files, "file")
	if s.Batches > 0 || s.Other > 0 {
		line += ", " + words.Batches(s.Batches) + ", " + words.Records(s.Records)
		if s.Shown > 0 && s.Shown != s.Records {
			line += " (" + words.Comma(s.Shown) + " shown)"
		}
	}
	if s.Entries > 0 {
		line += ", " + words.Count(s.Entries, "entry", "entries")
	}
	line += ", " + words.ExactBytes(s.Bytes)
	if s.Searched != nil {
		line += "; searched " + words.Records(*s.Searched)
	}
	if s.Untested > 0 {
		line += "; " + words.Records(s.Untested) + " could not be searched"
	}
	if s.Unsearched > 0 {
		line += "; " + words.ExactBytes(s.Unsearched) + " could not be searched"
	} else if s.DamageNotShown {
		line += "; a part that is not shown is damaged"
	}
	if s.BadCRC > 0 {
		line += "; CRC mismatch in " + words.Batches(s.BadCRC)
	} else if s.Batches > 0 && s.Unsearched == 0 && !s.DamageNotShown {
		line += "; every CRC verifies"
	}
	if s.Flawed > 0 {
		line += "; " + words.Count(s.Flawed, "batch has", "batches have") + " a wrong length or magic, which the CRC does not cover"
	}
	if s.Unknown > 0 {
		line += "; " + words.Count(s.Unknown, "record has", "records have") + " a type or version that kafsck does not know"
	}
	if s.Undecoded > 0 {
		line += "; " + words.Records(s.Undecoded) + " cannot be decoded"
	}
	if s.Other > 0 {
		line += "; " + words.Count(s.Other, "byte is", "bytes are") + " outside any batch"
	}
	if s.Failed > 0 {
		line += "; " + words.Quantity(s.Failed, "file") + " not read to the end"
	}
	t.line("")
	t.line(line)
}
