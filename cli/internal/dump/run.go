package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/parse"
	"kafsck/internal/base/words"
	"kafsck/report"
)

// Options are the flags of kafsck dump.
type Options struct {
	Input     input.Options
	Records   bool
	Indexes   bool
	Offsets   OffsetRange
	Positions ByteRange
	Times     TimeRange
	Epochs    EpochRange
	Where     Expression
	Values    ValueFormat
	Schemas   input.FileList
	Full      bool
	Strict    bool
	As        Kind
}

// selective reports whether a partition filter or a range was given.
func (o *Options) selective() bool {
	return len(o.Input.Topics) > 0 || len(o.Input.Partitions) > 0 || o.hasRange()
}

// Run prints the files and directories in args.
func Run(ctx context.Context, a *console.App, args []string, opt *Options) error {
	decode := opt.Values == ValueFormat(report.ValueSchema)
	opt.Records = opt.Records || decode
	where, err := newWhereFilter(opt)
	if err != nil {
		return err
	}
	schemas, err := LoadSchemas(ctx, a, opt.Schemas, args, decode, where)
	if err != nil {
		return err
	}
	d := New(a, opt)
	d.where, d.schemas = where, schemas
	d.args(ctx, args)
	return d.Finish(ctx)
}

// New returns a Dumper that prints text or JSON, depending on the global flags in a.
func New(a *console.App, opt *Options) *Dumper {
	d := &Dumper{App: a, Options: opt}
	if a.JSON && !a.Quiet {
		d.out = report.NewDumpJSON(a.JSONWriter("dump"), opt.Values == ValueFormat(report.ValueRedacted))
	} else {
		d.out = report.NewDumpText(a.Output(), report.DumpTextOptions{Values: report.ValueFormat(opt.Values), Full: opt.Full})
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
	if sum.Files == 0 && sum.Failed == 0 {
		a.Complain("found no file to dump")
		a.Complain("%s", KnownFiles())
		a.Fail(exit.Incomplete)
	}
	whereMatchedNothing := d.where != nil && !d.printedAnyFile
	rangesMatchedNothing := d.where == nil && d.hasRange() && sum.Batches == 0 && sum.Entries == 0
	if sum.Files > 0 && (whereMatchedNothing || rangesMatchedNothing) {
		if d.readAnyIndex || d.Positions.Given || d.Times.Given || d.Epochs.Given || d.where != nil {
			d.out.Note("Nothing matches %s", d.filterFlags())
		} else {
			d.out.Note("No batch holds any of the offsets %s.", d.Offsets.String())
		}
	}
	if notes := d.changed.Notes(); len(notes) > 0 {
		d.out.Notes(notes)
	}
	for _, f := range d.changed.Failed {
		d.failed(f.Path, f.Err)
	}
	sum.NotAsked = d.where.skippedKinds()
	d.where.printSkipped(d.out)
	d.schemas.Report(a)
	sum.ExitCode = a.Bits
	d.out.Summary(&d.sum)
	err := d.out.Err()
	if errors.Is(err, syscall.EPIPE) {
		return nil // A program such as head closed the pipe, which is not a failure.
	}
	return err
}

// ValueFormat is the value of --value-format.
type ValueFormat report.ValueFormat

func (f *ValueFormat) String() string { return string(*f) }

func (f *ValueFormat) Type() string { return "format" }

func (f *ValueFormat) Set(s string) error {
	if s = parse.Word(s); !slices.Contains(report.ValueFormats, report.ValueFormat(s)) {
		return fmt.Errorf("want %s", words.Join(report.ValueFormats, ", "))
	}
	*f = ValueFormat(s)
	return nil
}
