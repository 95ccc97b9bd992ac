package cli

import (
	"context"
	"fmt"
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
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/records/registry"
	"kafsck/report/inventory"
	"kafsck/segment"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

type exportOptions struct {
	exportrun.Options
	// valuesGiven is set if --value-format was typed.
	valuesGiven bool
}

func newExportCommand(a *console.App) *cobra.Command {
	o := &exportOptions{}
	cmd := &cobra.Command{
		Use:   "export PATH... [--out FILE|DIR]",
		Short: "Export records, or only the lost ones, as JSON Lines, Parquet or CSV",
		Long: `Write records to a file, or without --out to standard output. After an incident, use
--lost, and give the file to kafsck-restore to send the records to the cluster again.
Records cannot be restored from CSV.

Each record has everything that the log stores about it: offset, leader
epoch, timestamp and its type, key, value, headers, producer id, epoch and
sequence, and the outcome of their transaction. Null stays distinct from empty,
header keys keep their order and bytes, and control records are marked as such.

One replica of each partition is exported: the leader's, unless --from names
another. A damaged batch is reported with its file, position and offsets, and the
rest is exported.

A deleted topic is exported from its -delete or -stray directories. If its name has
been used again, choose it with --topic-id or --deleted. Records that retention removed
are exported from .deleted segments, and from any replica that still has them: alone with
--below-log-start, or with the rest of the log with "--offsets 0..". kafsck-restore can
send all of these to the cluster.

--lost exports the lost records that "kafsck loss" finds in a copy. Each record says
whether it was committed, and whether it is absent from the new log, superseded there
by a newer record with its key, or already present. The new log is the leader's, or
the one in --against.
kafsck-restore writes them to the running cluster again.

--redact replaces keys, values and header values with their sizes and SHA-256, like
dump --value-format redacted. Such a file can be shared and compared, but records
cannot be restored from it.

--format csv writes a table with readable keys and values for a spreadsheet. Import it
with the comma as its only separator. Records cannot be restored from it.

Without --out, the records go to standard output and the report to standard error.
--quiet leaves out only the report.
A FILE ending in .parquet is written as Parquet. An empty folder, or a name ending
in /, gets one file for each partition. Output appears only when it is complete:
an error or an interrupt leaves no file.

` + schemaHelp + dump.WhereHelp() + strings.TrimPrefix(pathHelp, "\n\n") + exitHelp(
			"0  everything requested was exported",
			"1  some records were left out because they are damaged, missing or in no copy, or (with --committed)",
			"   their transaction's outcome is unknown; the rest were exported",
			"2  something could not be read, or a partition has no known leader; --lost then exports the other",
			"   partitions, but without --lost nothing is written (3: both)",
			"4  the output exists, or is inside a PATH"),
		Example: `  kafsck export --lost --out lost.jsonl copies/
  kafsck export copies/broker-2/orders-0 > orders-0.jsonl
  kafsck export --topic orders --committed --out orders/ copies/
  kafsck export --partition orders-3 --from 2 --out orders-3.parquet copies/
  kafsck export --deleted --topic orders --out orders.jsonl copies/
  kafsck export --below-log-start --topic audit --out removed.jsonl copies/
  kafsck export --lost --grade yes,unknown --against fresh/broker-2 --out lost.jsonl copies/
  kafsck export --lost --value-format schema --out lost.jsonl copies/
  kafsck export --lost --topic orders --format csv --out orders.csv copies/
  kafsck export --lost --redact --out lost-redacted.jsonl copies/
  kafsck export --times 2026-11-30T01:00:00Z.. --key order-17 copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.FromSet = cmd.Flags().Changed("from")
			o.valuesGiven = cmd.Flags().Changed("value-format")
			return runVerb(a, cmd, args, o, runExport)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Out, "out", "", "write to the new `FILE`, or one file for each partition into the new DIR/")
	f.Var(&o.Format, "format", "jsonl, parquet or csv (default: parquet or csv if FILE ends so, else jsonl)")
	f.StringVar(&o.From, "from", "", "export the replica of this `BROKER` (id or folder) instead of the leader's")
	addSelectorFlags(f, &o.Selectors)
	f.BoolVar(&o.Missing, "missing", false, "only records that the closing check misses; needs --before or the folder of an incident")
	addClosingFlags(f)
	f.BoolVar(&o.Stray, "stray", false, "export the -stray directories instead of the current replicas")
	f.BoolVar(&o.Deleted, "deleted", false, "only deleted topics whose files remain")
	f.BoolVar(&o.BelowStart, "below-log-start", false, "only records that retention or kafka-delete-records.sh removed, and whose files remain")
	f.Var(&o.TopicIDs, "topic-id", "only the topic with this `ID`, for a name that several topics have had; may be repeated")
	f.StringVar(&o.Against, "against", "", "with --lost: compare with the logs in `LEADER_DIR`; where it has one replica, treat that as the leader")
	f.Var(&o.Grades, "grade", "with --lost: select records by whether they were committed; give one or more of yes,unknown,no. unproved selects the records whose abort or deletion no file proves, also in the leader's log")
	f.Var(&o.MaxBatch, "max-batch-size", "export batches of up to this `SIZE` after decompression; each must fit in memory (default 64MiB)")
	f.BoolVar(&o.Redact, "redact", false, "replace keys, values and header values with their sizes and SHA-256")
	f.Var(&o.Values, "value-format", "\"base64\" writes keys and values as bytes; \"text\" also adds their text, and \"schema\" their decoded form")
	addSchemasFlag(f, &o.Schemas)
	addJudgeFlags(f)
	addBootstrapFlag(f)
	addFullFlag(f)
	return cmd
}

func runExport(ctx context.Context, a *console.App, r *request.Request, own *exportOptions) error {
	o := &own.Options
	if err := o.Check(); err != nil {
		return err
	}
	if err := completeSelectors(ctx, a, r, &o.Selectors); err != nil {
		return err
	}
	if r.Quick && !o.Lost {
		return exit.Usagef("--quick needs --lost, because any other export has to read all records")
	}
	if o.Missing && r.Folder == nil && len(r.Before) == 0 {
		return exit.Usagef("--missing needs --before FIRST, or the folder of an incident as the PATH")
	}
	r.Missing = r.Missing || (o.IsUnproved() && r.Folder != nil) // the closing check finds those records
	opt, err := r.Options(ctx, a)
	if err != nil {
		return err
	}
	inputs := slices.Clone(r.Paths)
	if o.Against != "" {
		if _, err := a.Opener.Stat(o.Against); err != nil {
			return fmt.Errorf("--against %s: %w", o.Against, segment.PlainCause(err))
		}
		if !slices.ContainsFunc(r.Paths, func(p string) bool { return o.Against == p || console.Within(o.Against, p) }) {
			inputs = append(inputs, o.Against)
		}
	}
	t := &exportrun.Target{App: a, Format: o.Format, Redact: o.Redact, Text: o.Text}
	defer t.Discard()
	if o.Out != "" {
		a.Aftermath = console.NothingWritten
	}
	if err := t.Open(o.Out, inputs); err != nil {
		return err
	}
	r.Input.ReadsEnds = o.Limit() > 0
	o.SegmentsOf = r.SegmentsOf
	c, err := r.Discover(a, inputs[len(r.Paths):]...)
	if err != nil {
		return err
	}
	o.Input = r.Input
	if !own.valuesGiven && decodesByDefault(o, c) {
		o.Decode = true
	}
	return exportCase(ctx, a, r, c, o, opt, t)
}

// decodesByDefault reports whether an export without --value-format decodes records. CSV is for people, so it does.
func decodesByDefault(o *exportrun.Options, c *logdir.Case) bool {
	hasSchemas := len(o.Schemas) > 0 || hasSchemaTopic(c)
	return o.Format == exportrun.FormatCSV && !o.Redact && hasSchemas
}

func hasSchemaTopic(c *logdir.Case) bool {
	for p := range c.AllPartitions() {
		if p.Topic == registry.Topic {
			return true
		}
	}
	return false
}

// exportCase runs the verb on discovered inputs.
func exportCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *exportrun.Options, opt incident.Options, t *exportrun.Target) error {
	opt.KeepAtRisk = true
	opt.UndatedLosses = true // Each exported record has its own time.
	isAssumed := func(p *logdir.Partition) bool { return p.Assumed && o.Input.Selects(p.Topic, p.Partition) }
	if (o.Lost || o.Picked == nil) && slices.ContainsFunc(input.AllPartitions(c), isAssumed) {
		c.Close()
		if o.Only != nil {
			return fmt.Errorf("these logs are only assumed to be copies of one partition, so --lost cannot select records. Leave it out, or %s", logdir.CopyLayout)
		}
		return fmt.Errorf("these logs are only assumed to be copies of one partition, so nothing was exported. To save lost records for a restore, %s. "+
			"Without --lost, kafsck export saves every record of each log", logdir.CopyLayout)
	}
	x, err := exportrun.New(c, o, &opt, t)
	if err != nil {
		c.Close()
		return err
	}
	s, err := openCase(ctx, a, r, c, &o.Input, opt)
	if err != nil {
		return err
	}
	defer s.close()
	from, err := s.brokerOf("--from", o.From)
	if err != nil {
		return err
	}
	readsCheck := o.Missing || o.IsUnproved()
	if o.Lost && !readsCheck && o.Against == "" {
		if err := s.turnToKept(ctx); err != nil {
			return err
		}
	}
	s.scope.HotCopies = s.inc.HotCopies
	s.allowTrial(ctx)
	// The steps of the applied plans are done by the time of that check, and must not be listed again.
	flags := r.Without(statement.Saved, statement.Applied).Flags("")
	if r.Bootstrap != "" { // that verdict accounts for the records of the earlier exports
		flags = r.Without(statement.Applied).Flags("")
	}
	confirmWith := slices.Concat(flags, s.paths.Inputs)
	if o.Against != "" && !slices.ContainsFunc(r.Paths, func(p string) bool { return o.Against == p || console.Within(o.Against, p) }) {
		confirmWith = append(confirmWith, input.NotFlag(o.Against))
	}
	source := exportrun.Source{Inc: s.inc, From: from, Paths: s.paths, Scope: s.scope, Progress: s.progress, Errors: s.errors, ConfirmWith: confirmWith}
	source.ConfirmPaths = len(confirmWith) - len(flags)
	if dir := filepath.Dir(filepath.Clean(o.Out)); o.Out != "" && folder.Is(dir) {
		source.Folder = dir
	}
	if o.Lost {
		// The steps believe only what the file has. One in CSV or without values is refused here, and saves nothing.
		source.Written = func() { _ = s.readExport(o.Out, t.Saved) }
	}
	source.Decide = func(text *inventory.Export) {
		s.scope = text.Scope // it has counted the partitions
		text.Scope.Answer = s.decide(text.Question())
	}
	return x.Run(ctx, source)
}

// turnToKept makes the session one on the folder's earlier evidence, if the brokers have started and only that evidence
// has the lost records.
func (s *session) turnToKept(ctx context.Context) error {
	if len(s.req.Before) > 0 {
		return nil
	}
	at, found := runbook.EvidenceToExport(s.scope.Closing, s.paths.Progress)
	if !found { // the steps need no further export, but the operator may want one in another place or format
		at, found = s.scope.Closing.WithLostRecords()
		found = found && !s.showsLaterLoss(ctx)
	}
	if !found {
		return nil
	}
	paths := s.paths.Before[at]
	inc, err := s.earlier.Open(ctx, paths, s.opt.Known.Past())
	if err != nil {
		return err
	}
	s.inc = inc.With(func(o *incident.Options) {
		o.KeepAtRisk = true
		o.UndatedLosses = true
	})
	s.paths.Progress.Folder.FromEarlier = true
	s.paths.Progress.Folder.AppliedThen = s.run.AppliedBefore(s.paths.Applied, paths)
	return nil
}

// showsLaterLoss reports whether the newest evidence has a loss that the earlier evidence does not account for.
func (s *session) showsLaterLoss(ctx context.Context) bool {
	newest := s.inc.With(func(o *incident.Options) {
		o.CountsPartial = true
		o.Progress = nil
		o.ExtraProgress = nil
	})
	for p := range newest.Partitions(ctx) {
		if verdict.HasWorkForExport(p) {
			return true
		}
	}
	return false
}
