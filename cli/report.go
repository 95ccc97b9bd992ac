package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/exportrun"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/diagnosis"
	"kafsck/report/document"
	"kafsck/report/dumptext"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

type reportOptions struct {
	out    string
	failOn finding.Severity
	// valuesGiven is set if --value-format was typed.
	valuesGiven bool
	records     int
	values      dump.ValueFormat
	schemas     input.FileList
}

var reportFormats = map[string]func(*document.Document, io.Writer) error{
	".html": (*document.Document).HTML, ".htm": (*document.Document).HTML, ".md": (*document.Document).Markdown,
}

func newReportCommand(a *console.App) *cobra.Command {
	o := &reportOptions{values: dump.ValueFormat(dumptext.ValueAuto)}
	cmd := &cobra.Command{
		Use:   "report PATH... --out FILE",
		Short: "Write an incident report as one HTML or Markdown file",
		Long: `Write the verdict for people who were not on call: what happened, what was lost,
what would have prevented it and what to do, followed by a timeline, the affected
partitions and consumer groups, and the evidence. The file loads nothing from a
network, and holds no keys or values unless you add --records.

After a recovery, give it the incident's folder. It then adds what was restored and
when, what was lost for good, and what each application has to know.` + pathHelp + exitHelp(
			"0  written; all clear",
			"1  written; it reports findings, differences or loss",
			"2  something could not be read, determined or written (3: both)",
			"4  FILE exists, or is inside a PATH"),
		Example: `  kafsck report copies/ --out incident.html
  kafsck report copies/ --out ticket.md
  kafsck report incident-1 --out postmortem.html
  kafsck report copies/ --topic orders --records 20 --value-format schema --out orders.html`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.valuesGiven = cmd.Flags().Changed("value-format")
			return runVerb(a, cmd, args, o, runReport)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.out, "out", "", "write the new `FILE`, whose name ends in .html or .md")
	f.IntVar(&o.records, "records", 0, "show the keys and values of the first `N` lost records of each partition")
	f.Var(&o.values, "value-format", "how --records shows them: "+words.Join(dumptext.ValueFormats, ", "))
	addSchemasFlag(f, &o.schemas)
	addInputFlags(f)
	addManifestFlag(f)
	addJudgeFlags(f)
	addFailOnFlag(f, &o.failOn)
	addMaxTimeoutFlag(f)
	return cmd
}

func runReport(ctx context.Context, a *console.App, r *request.Request, o *reportOptions) error {
	write := reportFormats[strings.ToLower(filepath.Ext(o.out))]
	switch {
	case write == nil:
		return exit.Usagef("report needs --out with a name that ends in .html or .md")
	case a.JSON:
		return exit.Usagef("report has no --json").Hint("%s", r.Command("", "--json"))
	case o.records < 0 || (o.records == 0 && o.valuesGiven):
		return exit.Usagef("to show keys and values, give --records a number above 0")
	}
	a.Aftermath = console.NothingWritten
	file, err := console.CreateFile(o.out, r.Paths)
	if err != nil {
		return err
	}
	defer file.Discard()
	doc, err := collectReport(ctx, a, r, o)
	if err != nil {
		return err
	}
	if err := finishError(ctx, write(doc, file)); err != nil {
		return err
	}
	if err := file.Commit(); err != nil {
		return err
	}
	if a.Finished = true; !a.Quiet {
		fmt.Fprintf(a.Stdout, "%s\nWrote %s\n", doc.Headline(), visible.Escape(o.out))
	}
	return nil
}

func collectReport(ctx context.Context, a *console.App, r *request.Request, o *reportOptions) (*document.Document, error) {
	format := dumptext.ValueFormat(o.values)
	schemas, err := dump.LoadSchemas(ctx, a, o.schemas, r.Paths, dump.SchemaUse{Shows: format == dumptext.ValueSchema})
	if err != nil {
		return nil, err
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return nil, err
	}
	s, err := openCase(ctx, a, r, c, &r.Input, withVerdictChecks(c, opt))
	if err != nil {
		return nil, err
	}
	defer s.close()
	defer s.noteDemoRetention()
	if s.run == nil && s.opt.Known != nil {
		s.opt.Known.BeganMs = folder.MomentOf(s.inc).TimeMs
	}
	s.scope.HotCopies = s.inc.HotCopies
	s.allowTrial(ctx)
	s.openVerdict(verdict.Question{FailOn: o.failOn})
	newDocument := func(inc *incident.Incident) *document.Document {
		t := &diagnosis.Triage{Paths: s.paths, Scope: &s.scope, OneBroker: s.scope.Verdict.OneBroker}
		doc := &document.Document{Triage: t, Version: a.Version, Topics: r.Input.Topics, Partitions: r.Input.PartitionPatterns(), Acks: opt.Acks != nil, SinceMs: s.opt.Known.PastUntilMs()}
		doc.Begin(inc)
		return doc
	}
	add := func(doc *document.Document, p *model.Partition) {
		if o.records == 0 {
			narrate.DropKeys(p)
		}
		doc.Add(p)
		records, err := exportrun.SampleLost(ctx, p, o.records, format, schemas)
		doc.AddRecords(p, records, err)
		a.Fail(verdict.StatusOf(false, err != nil))
	}
	defer schemas.Report(a)
	// whole is the report on the entire incident, if the inputs no longer report all of it.
	var whole *document.Document
	ofWhole := verdict.Open(s.inputs, verdict.Question{FailOn: finding.Warning})
	var findingsOfWhole []finding.Finding
	addToWhole := func(p *model.Partition) {
		ofWhole.Add(p)
		add(whole, p)
	}
	began := s.inc
	if s.hasClosingCheck() {
		began = s.firstEvidence()
		whole = newDocument(began)
		whole.Onset = s.scope.Closing.Check.Onset
		for p := range began.Partitions(ctx) {
			addToWhole(verdict.Since(whole.Onset, p))
		}
		findingsOfWhole = began.Findings()
		whole.Triage.Findings(findingsOfWhole)
	} else if s.opt.Known.HasPresent() {
		whole = newDocument(began)
	}
	bitsOfFirst := a.Bits
	gone := &verdict.Permanent{Known: s.opt.Known}
	doc := newDocument(s.inc)
	tracer := s.inc.Tracer(false)
	for p := range s.partitions(ctx, noBits) {
		add(doc, p)
		if s.hasClosingCheck() {
			whole.AddLater(verdict.Since(whole.Onset, verdict.BeforeKnown(p)))
		} else if whole != nil {
			before := verdict.BeforeKnown(p)
			addToWhole(before)
			gone.Add(before)
		}
		tracer.Add(ctx, p)
	}
	doc.Trace = tracer.Finish(ctx)
	a.ComplainAll(doc.Trace.Errors)
	a.Fail(verdict.StatusOf(false, len(doc.Trace.Errors) > 0))
	if ctx.Err() != nil {
		return nil, exit.ErrInterrupted
	}
	later := s.inc.LaterFindings()
	s.addNodeFaults(later)
	changes := s.changes()
	v := s.decide(runbook.Question{Verb: "report"}).Case
	a.Fail(verdict.StatusOfEvidence(v))
	doc.Triage.Findings(slices.Concat(s.findings, later))
	doc.Triage.Notes(slices.Concat(s.c.Notes, s.inc.LaterNotes(), changes))
	doc.Triage.Errors(s.errors())
	doc.Finish(s.inc, a.Bits)
	s.progress.Finish()
	s.explainErrors()
	if whole == nil {
		return doc, nil
	}
	ending := s.ending(findingsOfWhole)
	ending.Unread = ofWhole.Unread
	whole.Triage.Scope = new(s.scope)
	whole.Triage.Scope.Answer = &runbook.Answer{Case: verdict.Finish(ofWhole, ending), Steps: s.scope.Answer.Steps}
	whole.Finish(began, exit.Findings)
	if s.isClosed() {
		a.Bits = bitsOfFirst // the closing check has accepted the newest evidence
	} else if !s.isRestored(v) {
		doc.Recall(whole, s.recovery(gone))
		a.Fail(v.Status())
		return doc, nil
	}
	whole.Conclude(doc, s.recovery(gone))
	return whole, nil
}
