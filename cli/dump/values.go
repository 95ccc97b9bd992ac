package dump

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"unicode"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/dumptext"
	"kafsck/segment"
	"kafsck/verdict"
)

// omitsValuesOf reports whether --format value leaves out a log of Kafka's own that nobody asked for. Nothing in that
// format would set its values apart from the user's.
func (o *Options) omitsValuesOf(p *logdir.Partition) bool {
	isOwn := p == p.LogDir.Metadata || verdict.IsInternal(p.Topic)
	selectsByName := len(o.Input.Topics) > 0 || strings.ContainsFunc(o.Input.Partitions.String(), unicode.IsLetter)
	isAskedFor := p.LogDir.Partial || selectsByName
	return o.OnlyValues && isOwn && !isAskedFor
}

// valueOutput is the output of --format value. It writes one value as it is stored, and several with a line feed after each.
// What the text would show beside them goes to standard error.
type valueOutput struct {
	dumptext.Dump // discards everything
	app           *console.App
	out           io.Writer
	terminal      *visible.Writer // nil unless out is a terminal
	err           error

	written, null, secret, withheld, differing, markers int64

	// countsMarkers is set if a marker takes the place of a value, as with --first and --last.
	countsMarkers bool
}

func newValueOutput(a *console.App) *valueOutput {
	v := &valueOutput{Dump: dumptext.NewDumpText(io.Discard, dumptext.DumpTextOptions{}), app: a, out: a.Stdout}
	if console.IsTerminal(a.RawOut) {
		v.terminal = &visible.Writer{Out: a.Stdout}
		v.out = v.terminal
	}
	return v
}

func (v *valueOutput) Frame(*segment.Frame) {}

// add writes the value of a record, given its hits in all copies. isRepeated means that the last record had its offset.
func (v *valueOutput) add(same []*valueHit, isRepeated bool) {
	r := same[0].In
	switch {
	case r.Legacy == nil && r.Frame.Batch.Attributes.Control():
		v.markers++
		return
	case r.Secret:
		v.secret++
		return
	case r.Value == nil:
		v.null++
	}
	// A follower may lack the marker that another copy has.
	if !slices.ContainsFunc(same, func(h *valueHit) bool { return len(h.In.Visibility.Marks()) == 0 }) {
		v.withheld++
	}
	if isRepeated {
		v.differing++
	}
	if v.written > 0 {
		v.write([]byte("\n"))
	}
	v.write(r.Value)
	v.written++
}

func (v *valueOutput) write(b []byte) {
	if v.err == nil {
		_, v.err = v.out.Write(b)
	}
}

func (v *valueOutput) Notes(notes []logdir.Note) {
	for _, n := range notes {
		v.Note("note: %s", n.Text)
	}
}

func (v *valueOutput) Note(format string, args ...any) {
	if !v.app.Quiet {
		v.app.Complain(format, args...)
	}
}

func (v *valueOutput) Summary(s *dumptext.DumpSummary) {
	if v.written > 1 || (v.terminal != nil && v.written > 0) {
		v.write([]byte("\n"))
	}
	if buffered, ok := v.app.Stdout.(interface{ Flush() error }); ok {
		v.err = cmp.Or(v.err, buffered.Flush()) // The notes come after the values.
	}
	note := func(count int64, rest string) {
		if count > 0 {
			v.Note("note: %s %s", words.Count(count, "value is", "values are"), rest)
		}
	}
	note(v.null, "null, which is written as no bytes")
	note(v.secret, "left out, because secrets of the metadata are never shown")
	note(v.withheld, "among those that consumers may not get; the text format says why")
	note(v.differing, "written beside another of the same offset, because the copies differ; give one partition directory to get only its values")
	if v.markers > 0 && (v.written == 0 || v.countsMarkers) {
		v.Note("note: %s no value; --where '!control' selects only data", words.Count(v.markers, "selected record is a marker, which has", "selected records are markers, which have"))
	}
	if s.ExitCode&exit.Findings != 0 {
		v.app.Complain("warning: the log is damaged, so values may be wrong or missing; the text format says where")
	}
}

func (v *valueOutput) Err() error { return v.err }
