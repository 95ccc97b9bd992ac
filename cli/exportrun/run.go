package exportrun

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/receipt"
	"kafsck/records/search"
	"kafsck/repair/plan"
	"kafsck/report"
	"kafsck/report/inventory"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

// Exporter is one run of export.
type Exporter struct {
	Source
	app     *console.App
	o       *Options
	known   *knownfile.List
	target  *Target
	judge   *txns.TransactionJudge
	ranges  search.Log
	where   *dump.RecordFilter
	schemas *dump.Schemas
	// around has the outcomes of the current log if that is named segments of a partition directory, and is nil otherwise.
	around  *dump.Around
	isLoose bool // the current log is only named or piped segments
	leftOut dump.LeftOut
	against string // the real path of the --against directory
	lacking int    // partitions that are left out, in full or in part, because a bundle lacks detail
	// hasHeldLoss is set if some copy has lost records that may have been committed.
	hasHeldLoss bool
	// filtered counts the restorable records that a filter dropped from an export with --lost.
	filtered      int64
	window        dump.Window
	unjudged      search.Caveats // the records that lack what --times or --epochs tests
	lost          []*receipt.ExportedPartition
	removed       []*receipt.RemovedPartition
	removedTopics map[string]bool
	committed     []receipt.CommittedTransaction
	proved        map[string][]plan.CrashTxn // see committedByPlans
	trace         *txns.Trace                // with --lost, once every partition has been judged
	pipelines     []*topics.Pipeline
	text          inventory.Export
	lines         *report.JSON // the --json output when the export goes to --out; otherwise nil
}

// Source holds the opened inputs of an export.
type Source struct {
	Inc   *incident.Incident
	From  []*logdir.Broker // named by --from, else nil
	Paths *page.Paths
	// Scope has the counts of the inputs, before any partition is added.
	Scope    page.Scope
	Progress *console.Progress
	Errors   func() []logdir.PathError // failed reads that belong to no partition
	// ConfirmWith holds the flags and paths that make kafsck give its verdict on the same inputs.
	ConfirmWith []string
	// ConfirmPaths is how many of those words are paths.
	ConfirmPaths int
	// Folder is the incident's folder in which the export lies, or "".
	Folder string
	// Written, if not nil, is called once the output is complete.
	Written func()
	// Decide, if not nil, gives the text of a finished export the answer of the run.
	Decide func(*inventory.Export)
}

// New validates --where and --against, and sets the options in opt that the export needs for
// opening the incident.
func New(c *logdir.Case, o *Options, opt *incident.Options, t *Target) (x *Exporter, err error) {
	x = &Exporter{app: t.App, o: o, known: opt.Known, ranges: o.Ranges(), target: t, removedTopics: map[string]bool{}}
	if o.Format == FormatCSV && o.Out == "" && t.App.JSON {
		return nil, exit.Usagef("--format csv and --json both write to standard output").Hint("give --out FILE for the CSV")
	}
	opt.Transactions, opt.Compare = true, o.Lost
	opt.Quick = opt.Quick || (o.Limit() > 0 && !o.Lost)
	c.Errors = append(c.Errors, o.AbsentBrokers(c)...)
	if x.where, err = dump.NewRecordFilter(o.Selectors, ""); err == nil && o.Against != "" {
		err = x.applyAgainst(c, opt)
	}
	opt.CountsKeys = x.where.AsksKeyEffect()
	if opt.CountsKeys && (!o.Lost || o.Missing) {
		return nil, dump.ErrKeyEffect
	}
	return x, err
}

// Run exports every partition, commits the target and prints the report.
func (x *Exporter) Run(ctx context.Context, s Source) error {
	a, o, t := x.app, x.o, x.target
	var err error
	if x.schemas, err = dump.LoadSchemas(ctx, a, o.Schemas, s.Inc.Case.Inputs, dump.SchemaUse{Shows: o.Decode, Filter: x.where}); err != nil {
		return x.abort(err)
	}
	x.Source, x.judge = s, s.Inc.TransactionJudge(txns.TransactionOptions{})
	x.text = inventory.Export{Out: o.Out, Lost: o.isForRestore(), Unproved: o.IsUnproved(), Redacted: o.Redact, Full: s.Paths.Full || s.Paths.Proof, Unread: len(s.Errors()),
		Next: func(p string) string { return s.Paths.Again("check", "--partition", p) }}
	text := &x.text
	text.Paths, text.CSV = s.Paths, o.Format == FormatCSV
	text.Selected = o.Input.IsFiltered() || len(o.TopicIDs)+len(o.Brokers) > 0
	text.Scope = s.Scope
	text.Folder = s.Folder
	text.PendingDeletes = pendingDeletes(s.Inc)
	keep, err := x.selectPartitions()
	if err != nil {
		return x.abort(err)
	}
	t.begin(x)
	partitions := 0
	for p := range x.partitions(ctx, keep) {
		partitions++
		p.Work.Expect(x.bytesToExport(p))
		err := x.partition(ctx, p)
		if p.Work.Expect(0); err != nil {
			s.Progress.Finish()
			if ctx.Err() != nil {
				return exit.ErrInterrupted
			}
			return x.abort(x.explainChangedFile(err))
		}
	}
	x.findPipelines(ctx)
	s.Progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	a.ComplainAll(s.Errors())
	x.where.ReportKeys(a)
	x.schemas.Report(a)
	x.schemas.NoteCaveats(a, x.unjudged)
	text.Unsearched = x.schemas.Unsearched()

	if n := len(text.Untold); n > 0 && !text.SavedAll() { // partitions without a leader have lost nothing yet
		a.Fail(exit.Incomplete)
		for _, line := range text.LeftOutLines() {
			a.Complain("left out: %s", line)
		}
		how := "name the replica with --from BROKER, or choose the others with --topic and --partition"
		if o.Lost {
			how = "name their leaders with --leader, or export again once each partition has a leader"
		}
		if o.Only != nil { // dump and grep have no --leader
			how = "add the log directories of their leaders, or try again once each partition has a leader"
		}
		if text.Unread > 0 {
			how = "make the files above readable" + words.If(o.Lost, "", ", or name a readable replica with --from BROKER")
		}
		if x.lacking > 0 && (o.Lost || x.lacking == n) {
			how = bundleHint
		}
		// Lost records, and records in a bundle, may be the last ones in existence. They are
		// therefore saved even if other partitions are left out.
		needsReplicaChoice := !o.Lost && x.lacking < n
		nothingToSave := len(text.List) == 0 && (n == partitions || x.lacking > 0)
		if t.writes() && (needsReplicaChoice || nothingToSave && !x.isForApplications()) {
			return x.abort(fmt.Errorf("%s cannot be exported: %s", words.Partitions(n), how))
		}
		a.Complain("hint: %s", how)
	}
	if o.BelowStart && len(text.List)+len(text.Untold)+text.Unread == 0 {
		return x.abort(errors.New("--below-log-start: the selected partitions have no files with records below their log start offset"))
	}
	return x.finish()
}

// partitions yields the selected partitions. With --lost it also traces their transactions. A partition whose export
// can depend on the markers in other partitions comes after that.
func (x *Exporter) partitions(ctx context.Context, keep []bool) iter.Seq[*model.Partition] {
	all := x.Inc.SomePartitions(ctx, func(i int) bool { return keep[i] })
	if !x.o.isForRestore() {
		return all
	}
	return func(yield func(*model.Partition) bool) {
		tracer := x.Inc.Tracer(true)
		var later []*model.Partition
		for p := range all {
			if tracer.Add(ctx, p); p.PendingCrash() == nil && tracer.MayHaveUnmarked(p) {
				later = append(later, p)
				release(p)
			} else if !yield(p) {
				return
			}
		}
		x.trace = tracer.Finish(ctx)
		x.addCommitted(x.trace.Unmarked)
		x.text.UndecidedTransactions = x.trace.Undecided
		for _, p := range later {
			if !yield(p) {
				return
			}
		}
	}
}

// explainChangedFile adds the likely cause to a failed read of a running broker's directory. The log cleaner and
// retention replace and delete segments at any time.
func (x *Exporter) explainChangedFile(err error) error {
	changed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, fs.ErrNotExist)
	if !changed || len(x.Paths.Nodes.Locked()) == 0 {
		return err
	}
	err = fmt.Errorf("%w. A running broker may have replaced that file. Try again, or export from copies", err)
	return &exit.Failure{Bits: exit.Incomplete, Err: err, Steps: runbook.ToVerdict(page.Commands(x.Paths))}
}

// abort gives an error its exit code, and adds that nothing was written.
func (x *Exporter) abort(err error) error {
	if _, usage := errors.AsType[*exit.UsageError](err); usage {
		return err
	}
	if errors.Is(err, outfile.ErrExists) {
		return &exit.Failure{Bits: exit.Refused, Err: err}
	}
	if x.target.writes() {
		err = fmt.Errorf("%w; nothing was written", err)
	}
	failure := &exit.Failure{Bits: exit.Incomplete, Err: err}
	_, isLacking := errors.AsType[*bundle.Missing](err)
	if f, ok := errors.AsType[*exit.Failure](err); ok {
		failure.Bits = f.Bits
		failure.Steps = f.Steps
	} else if (isLacking || x.lacking > 0) && x.Folder != "" {
		failure.Steps = runbook.AfterLackingBundle(page.Commands(x.Paths))
	}
	if x.lines != nil && x.target.writes() { // once the JSON output has begun, nothing else adds them
		x.lines.Steps(failure.Steps)
	}
	return failure
}

// finish commits the output and prints the report.
func (x *Exporter) finish() error {
	a := x.app
	text := &x.text
	for _, p := range text.List {
		if p.SkippedN-p.TooLarge+p.MissingN+p.Undecided.Records+p.Overlaps.Records > 0 || p.Against != nil && p.Against.NoCopy+p.Against.Untold > 0 {
			a.Fail(exit.Findings)
		}
	}
	if err := x.target.commit(x); err != nil {
		return x.abort(err)
	}
	if x.o.Limits != nil {
		x.o.Limits(text.ComparisonLimits())
	}
	a.Finished = true
	a.Warnings = text.TransactionWarnings()
	if x.Written != nil && x.target.writes() {
		x.Written()
	}
	if !x.showsReport() {
		x.reportLeftOut()
	}
	if x.Decide != nil && text.Lost && !a.Quiet {
		x.Decide(text)
	}
	switch {
	case a.Quiet:
		return nil
	case !x.target.writes(): // the records went to standard output
		if a.JSON {
			return nil
		}
		return text.Print(a.Stderr)
	case x.lines != nil:
		x.lines.LeftOut(&x.text)
		x.lines.Steps(text.Steps())
		x.lines.ScopedExportSummary(a.Bits, text.List, text.Unread, x.o.Redact, &text.Scope)
		return x.lines.Err()
	}
	return text.Print(a.Stdout)
}

// showsReport reports whether the text of the report goes to standard error or to a terminal.
func (x *Exporter) showsReport() bool {
	a := x.app
	return !a.Quiet && !a.JSON && (!x.target.writes() || console.IsTerminal(a.RawOut))
}

// reportLeftOut says on standard error what the selection has passed over, for a user who may not see the report.
func (x *Exporter) reportLeftOut() {
	if x.o.Only != nil { // dump and grep say that themselves
		return
	}
	var skipped []inventory.ExportSkipped
	var incomplete []string
	var count int64
	for _, p := range x.text.List {
		skipped = append(skipped, p.Skipped...)
		count += p.SkippedN
		if p.Undecided.Records > 0 {
			x.leftOut.AddUnknown(p.Dir, p.Undecided.From)
		}
		if p.MissingN > 0 {
			incomplete = append(incomplete, p.Dir)
		}
	}
	x.leftOut.Report(x.app)
	if count > 0 {
		k := skipped[0]
		x.app.Complain("could not export %s; the first is in %s at position %d: %s", words.Count(count, "part of the logs", "parts of the logs"), k.File, k.Position, k.Reason)
	}
	if len(incomplete) > 0 {
		x.app.Complain("some offsets are missing from %s", words.Some(incomplete, 3))
	}
}

// bytesToExport estimates for the progress bar how much of a partition will be read again.
func (x *Exporter) bytesToExport(p *model.Partition) (bytes int64) {
	var lost int64
	for _, l := range p.Losses {
		if len(l.Copies) > 0 && l.Records != nil {
			lost += *l.Records
		}
	}
	for _, c := range p.Copies {
		switch {
		case !c.Readable():
		case !x.o.Lost:
			bytes = max(bytes, c.Log.Bytes)
		case c.Log.Records > 0:
			bytes = max(bytes, c.Log.Bytes/c.Log.Records*min(lost, c.Log.Records))
		}
	}
	return bytes
}
