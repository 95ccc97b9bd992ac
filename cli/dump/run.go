package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/serverlog"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/records/search"
	"kafsck/report"
	"kafsck/report/dumptext"
)

// Options are the flags of kafsck dump.
type Options struct {
	Selectors
	Input     input.Options
	Records   bool
	Indexes   bool
	Positions ByteRange
	Values    ValueFormat
	Schemas   input.FileList
	Full      bool
	Strict    bool
	As        Kind
	// OnlyValues is --format value.
	OnlyValues bool
	// ServerLogs give the reason and the time of a deletion.
	ServerLogs []*serverlog.File
	// SkipsEarlierEvidence means that the paths are the newest of several in an incident's folder.
	SkipsEarlierEvidence bool
	// InFolder is set if the paths are the newest evidence of an incident's folder. Earlier has the paths of each other.
	InFolder bool
	Earlier  [][]string
	// LostRecords are those that Lost selects.
	LostRecords LostRecords
	// MayMissLost is set if the inputs cannot show that no other record is lost.
	MayMissLost bool
	// Named are the arguments that are files.
	Named []string
	// LeftOut gets what Committed leaves out although it may be committed.
	LeftOut LeftOut
}

// selective reports whether a partition filter or a range was given.
func (o *Options) selective() bool {
	return o.Input.IsFiltered() || o.hasRange() || o.picksRecords()
}

// Run prints the files and directories in args.
func Run(ctx context.Context, a *console.App, args []string, opt *Options) error {
	decode := opt.Values == ValueFormat(dumptext.ValueSchema)
	needsRecords := decode || opt.OnlyValues || opt.picksRecords()
	opt.Records = opt.Records || needsRecords
	where, err := newWhereFilter(opt)
	if where.AsksKeyEffect() {
		err = ErrKeyEffect
	}
	if err != nil {
		return err
	}
	schemas, err := LoadSchemas(ctx, a, opt.Schemas, args, SchemaUse{Shows: decode, Filter: where})
	if err != nil {
		return err
	}
	// A shortened value could hide what another program, or the condition, is looking for.
	searchesValues := where != nil && where.ReadsKeyOrValue()
	opt.Full = opt.Full || searchesValues || !console.IsTerminal(a.RawOut)
	d := New(a, opt)
	d.where = where
	d.schemas = schemas
	if where.filtersRecords() {
		d.search = where.search
	} else if opt.picksRecords() {
		d.search = search.New(search.Query{})
	}
	d.args(ctx, args)
	return d.Finish(ctx)
}

// New returns a Dumper that prints text or JSON, depending on the global flags in a.
func New(a *console.App, opt *Options) *Dumper {
	d := &Dumper{App: a, Options: opt, totals: new(totals)}
	switch {
	case opt.OnlyValues:
		d.values = newValueOutput(a)
		d.values.countsMarkers = opt.Limit() > 0
		d.out = d.values
	case a.JSON && !a.Quiet:
		d.unsearched.JSON = a.JSONWriter("dump")
		d.out = report.NewDumpJSON(d.unsearched.JSON, dumptext.ValueFormat(opt.Values))
	default:
		const fullRow = 120
		isNarrow := !opt.Full && console.IsTerminal(a.RawOut) && words.Width() < fullRow
		d.out = dumptext.NewDumpText(a.Output(), dumptext.DumpTextOptions{Values: dumptext.ValueFormat(opt.Values), Full: opt.Full, Narrow: isNarrow})
	}
	return d
}

// Finish ends the output with its summary.
func (d *Dumper) Finish(ctx context.Context) error {
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	sum := &d.sum
	a := d.App
	foundFiles := sum.Files > 0 || d.skippedFiles || d.explained
	if !foundFiles && sum.Failed == 0 {
		a.Complain("found no file to dump")
		a.Complain("%s", KnownFiles())
		a.Fail(exit.Incomplete)
	}
	hasCondition := d.where != nil || d.Lost || d.Options.Committed
	whereMatchedNothing := hasCondition && !d.printedAnyFile
	rangesMatchedNothing := d.where == nil && d.hasRange() && sum.Batches == 0 && sum.Entries == 0
	if foundFiles && !d.explained && (whereMatchedNothing || rangesMatchedNothing) {
		switch {
		case d.MayMissLost:
			d.out.Note("No match for %s was found, but these inputs may not show every lost record.", d.filterFlags())
		case d.readAnyIndex || d.hasOtherRange() || hasCondition:
			d.out.Note("Nothing %smatches %s", words.When(d.unsearched.Bytes > 0, "that could be searched "), d.filterFlags())
		default:
			d.out.Note("No batch holds any of the offsets %s.", d.Offsets.String())
		}
	}
	if d.SkipsEarlierEvidence && d.where.asksRecords() {
		d.out.Note("Only the newest evidence was searched. kafsck grep '' %s also searches the earlier ones, which have the lost records.", d.where.flag)
	}
	if d.skipsPrestart && d.where.asksRecords() {
		d.out.Note("The records that kafsck prestart has kept were not searched. kafsck grep '' %s also searches those.", d.where.flag)
	}
	if d.SkipsEarlierEvidence && d.mayBeInEarlierEvidence {
		d.out.Note("This is the newest evidence. kafsck grep '' --offsets %s also searches the earlier ones, which have the lost records.", d.Offsets.String())
	}
	if notes := d.changed.Notes(); len(notes) > 0 {
		d.out.Notes(notes)
	}
	for _, f := range d.changed.Failed {
		d.failed(f.Path, f.Err)
	}
	sum.NotAsked = d.where.skippedKinds()
	d.where.printSkipped(d.out)
	d.where.ReportKeys(a)
	d.LeftOut.Report(a)
	d.schemas.Report(a)
	d.schemas.NoteCaveats(a, d.caveats)
	d.unsearched.Report(a)
	sum.Unsearched = d.unsearched.Bytes
	sum.DamageNotShown = d.notShown.frames > 0
	if sum.Unsearched > 0 {
		sum.BadCRC += d.notShown.badCRCs
	}
	sum.Untested = d.schemas.Unsearched()
	if d.where.asksRecords() {
		sum.Searched = new(d.searched - sum.Untested)
	}
	sum.ExitCode = a.Bits
	d.out.Summary(&d.sum)
	err := d.out.Err()
	if errors.Is(err, syscall.EPIPE) {
		return nil // A program such as head closed the pipe, which is not a failure.
	}
	return err
}

// ValueFormat is the value of --value-format.
type ValueFormat dumptext.ValueFormat

func (f *ValueFormat) String() string { return string(*f) }

func (f *ValueFormat) Type() string { return "format" }

func (f *ValueFormat) Set(s string) error {
	if s = parse.Word(s); !slices.Contains(dumptext.ValueFormats, dumptext.ValueFormat(s)) {
		return fmt.Errorf("want %s", words.Join(dumptext.ValueFormats, ", "))
	}
	*f = ValueFormat(s)
	return nil
}
