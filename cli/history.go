package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/timeline"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

type historyOptions struct {
	all        bool
	csv        bool
	churn      bool
	limit      int
	limitGiven bool
	from, to   timeFlag
	times      string
	skew       skewFlag
}

func newHistoryCommand(a *console.App) *cobra.Command {
	o := &historyOptions{}
	cmd := &cobra.Command{
		Use:   "history PATH...",
		Short: "Show leaders, ISR changes and unclean elections over time",
		Long: `Show a timeline of crashes, restarts and elections. For single partitions, show the
leaders, in-sync replicas (ISR), eligible leader replicas (ELR) and leader epochs
over time. All this comes from the cluster metadata (__cluster_metadata-0)
of any broker or controller. All copies are merged, because an older one may hold
records that newer ones have replaced with a snapshot; a copy that diverges is
reported. Unclean elections are shown with their evidence, and with what they lost
if the partition's directories are among the inputs. The output states how far
back the metadata reach.

With --server-log, the brokers' text logs show how much was lost even if no copy
holds the records any more. Without other inputs, they show what was truncated, and
after which election.

--all merges everything with a timestamp into one timeline: metadata, the first
and last batch of each epoch in each replica, files, --server-log lines and evidence
of lost records. Every row names its clock; --skew corrects a broker's clock.` + pathHelp + exitHelp(
			"0  no unclean election is known to have lost records",
			"1  an unclean election lost records or may have (with --all or --server-log, any event); or the metadata",
			"   is damaged, has a gap, or differs between copies",
			"2  something could not be read, or the loss from an unclean election is unknown because the new or the",
			"   previous leader's disk is not among the inputs (3: both)"),
		Example: `  kafsck history copies/
  kafsck history --partition orders-3 --limit 0 copies/
  kafsck history --times '2026-11-30 03:20..03:40' controller-1/
  kafsck history --server-log logs/broker-1.log --server-log logs/broker-2.log copies/
  kafsck history --all --server-log logs/broker-1.log --skew 2=-1.5s copies/
  kafsck history --all --csv copies/ > timeline.csv`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.limitGiven = cmd.Flags().Changed("limit")
			return runVerb(a, cmd, args, o, runHistory)
		},
	}
	f := cmd.Flags()
	addInputFlags(f)
	f.BoolVar(&o.all, "all", false, "show one timeline of everything that has a timestamp")
	f.BoolVar(&o.csv, "csv", false, "print the --all timeline as CSV; the column \"to\" is exclusive, as in --json")
	f.BoolVar(&o.churn, "churn", false, "show change counts for every partition and broker")
	f.IntVar(&o.limit, "limit", 24, "maximum rows per table, apart from crashes and unclean elections; 0 shows all")
	f.StringVar(&o.times, "times", "", "only what happened in the period `A..B` (inclusive), such as '2026-11-30 03:20..03:40' (UTC)")
	f.Var(&o.from, "from", "only what happened at this time or later, such as 2026-11-30T03:20:00Z or '2026-11-30 03:20' (UTC)")
	f.Var(&o.to, "to", "only what happened before this time")
	f.Var(&o.skew, "skew", "how far a broker's clock was ahead (negative if it was slow), such as 2=-1.5s; corrects its times in --all (repeatable)")
	addJudgeFlags(f)
	addFullFlag(f)
	return cmd
}

func runHistory(ctx context.Context, a *console.App, r *request.Request, o *historyOptions) error {
	a.CSV = o.csv
	o.all = o.all || o.csv
	switch {
	case o.csv && a.JSON:
		return exit.Usagef("--csv and --json cannot be combined")
	case o.csv && o.churn:
		return exit.Usagef("--csv prints the timeline, and has no counts of --churn").Hint("--json has them, in the lines of type churn")
	case o.times != "" && o.from+o.to != "":
		return exit.Usagef("--times cannot be combined with --from or --to")
	case o.limit < 0:
		return exit.Usagef("--limit %d: want a number of rows, 0 for all", o.limit)
	case len(o.skew) > 0 && !o.all:
		return exit.Usagef("--skew needs --all, because it only corrects the timeline")
	}
	if o.all || o.from+o.to != "" || o.times != "" {
		if err := refuseServerLogsAlone(ctx, a, r, "a timeline with --all, --csv, --times, --from or --to"); err != nil {
			return err
		}
	} else if isAnswered, err := answerFromServerLogs(ctx, a, r, "history"); isAnswered || err != nil {
		return err
	}
	c, opt, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	return historyCase(ctx, a, r, c, o, opt)
}

// historyCase runs the verb on discovered inputs.
func historyCase(ctx context.Context, a *console.App, r *request.Request, c *logdir.Case, o *historyOptions, opt incident.Options) error {
	run := &historyRun{app: a, req: r, o: o}
	s, err := run.open(ctx, c, opt)
	if err != nil {
		return err
	}
	defer s.close()
	window, err := o.window(s.inc)
	if err != nil {
		return err
	}
	run.histories = s.inc.Histories(window)
	s.scope.Period = verdict.PeriodOf(run.histories, window)
	run.elections = verdict.NewElections(run.histories)
	if !o.all && len(opt.ServerLogs) > 0 {
		run.elections.NeedTruncated(s.inc, r.Input.Selects)
	}
	if err := run.checkSelection(); err != nil {
		return err
	}
	s.notUsed(r.Input.Unmatched(c, input.MetadataPartitions(s.inc)...))
	s.progress.Adjust(0, input.LogBytes(c, run.reads))
	skew := history.TimelineOptions{Skew: o.skew, FromMs: window.FromMs, ToMs: window.ToMs}
	var line *history.Timeline
	if o.all {
		line = s.inc.NewTimeline(run.histories, skew)
	}
	if s.paths.Full {
		o.limit, o.churn = 0, true
	}
	s.paths.Proof = s.paths.Proof || o.limitGiven
	s.scope.HotCopies = s.inc.HotCopies
	t := &timeline.History{Paths: s.paths, Scope: &s.scope, Histories: run.histories, Limit: o.limit, Churn: o.churn}
	for _, f := range opt.ServerLogs {
		if i := slices.IndexFunc(f.Events, func(e serverlog.Event) bool { return e.Kind == serverlog.TruncatedFully }); i >= 0 && !o.all {
			e := f.Events[i]
			s.c.Notes = append(s.c.Notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{f.Name},
				Text: fmt.Sprintf("server log %q shows that broker %d discarded and rebuilt %s-%d; --all lists every such event", f.Name, e.Broker, e.Topic, e.Partition)})
		}
	}
	var failed []logdir.PathError
	if o.all || len(run.elections.Needed) > 0 {
		add := func(p *model.Partition) verdict.Status { return run.elections.Add(s.scope.Closing.Reopen(p)) }
		for p := range s.partitions(ctx, add) {
			read := len(p.Errors)
			t.Add(p)
			if line != nil {
				line.Add(p)
				s.scope.Errors += len(p.Errors) - read
			}
			if len(p.Errors) > 0 {
				a.Fail(exit.Incomplete)
			}
			failed = append(failed, p.Errors...)
		}
	}
	s.progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	for _, h := range run.histories {
		if len(h.Errors) > 0 {
			a.Fail(exit.Incomplete)
			s.scope.Errors += len(h.Errors)
		}
		a.Fail(verdict.MetadataStatus(h))
	}
	a.Fail(verdict.StatusOf(false, verdict.CrashesOf(run.histories).Open()))
	var rows *timeline.Timeline
	if line != nil {
		line.ServerLogs(ctx)
		rows = &timeline.Timeline{Events: line.Events(), Options: skew, Limit: o.limit}
		for _, id := range skew.Skewed() {
			if !slices.ContainsFunc(rows.Events, func(e history.TimelineEvent) bool { return e.ClockOf == id }) {
				line.Notes = append(line.Notes, fmt.Sprintf("--skew for %d has no effect, because no time shown comes from the clock of broker or controller %d", id, id))
			}
		}
		rows.Notes = line.Notes
	}
	if a.JSON {
		j := a.JSONWriter("history")
		j.Notes(c.Notes)
		j.Errors(s.errors())
		run.lines(j, rows)
		j.Errors(failed)
		return s.endJSON(ctx, j, false)
	}
	a.ComplainAll(failed)
	for _, h := range run.histories {
		a.ComplainAll(h.Errors)
	}
	s.explainErrors()
	switch {
	case a.Quiet:
		return nil
	case o.csv:
		for _, n := range line.Notes {
			a.Complain("note: %s", n)
		}
		return finishError(ctx, rows.CSV(a.Stdout))
	}
	t.Timeline, t.Others = rows, run.elections.Others
	t.Notes(c.Notes)
	s.decide(runbook.Question{Verb: "history"})
	return finishError(ctx, t.Print(a.Stdout))
}

// window returns the selected period. A time without a year or a day is completed from the end of the metadata.
func (o *historyOptions) window(inc *incident.Incident) (w history.HistoryOptions, err error) {
	near := time.Now()
	for _, cl := range inc.Clusters {
		if cl.State != nil && cl.State.EndTimeMs > 0 {
			near = time.UnixMilli(cl.State.EndTimeMs)
		}
	}
	if o.times != "" {
		span, err := parse.TimesOn(o.times, near)
		if err = cmp.Or(err, parse.RefuseClockDigits(o.times)); err != nil {
			return w, exit.Usagef("--times %s: %v", o.times, err)
		}
		w.FromMs = max(span.First, 0)
		if span.Last < math.MaxInt64 {
			w.ToMs = span.Last + 1
		}
		return w, nil
	}
	w.FromMs = o.from.near(near).First
	w.ToMs = o.to.near(near).First
	if parse.IsPeriod(string(o.to)) {
		w.ToMs = o.to.near(near).Last + 1
	}
	if o.to != "" && w.ToMs <= w.FromMs {
		return w, exit.Usagef("--to must be later than --from")
	}
	return w, nil
}

// historyRun is the working state of one run.
type historyRun struct {
	app       *console.App
	req       *request.Request
	o         *historyOptions
	histories []*history.History
	elections *verdict.Elections // nil until the metadata are read
}

// reads reports whether the logs of a partition have to be read.
func (r *historyRun) reads(topic string, partition int32) bool {
	return r.req.Input.Selects(topic, partition) && (r.o.all || r.elections == nil || r.elections.Needed[fmt.Sprintf("%s-%d", topic, partition)])
}

// open reads the metadata. It does not require partition directories, since a controller has none.
func (r *historyRun) open(ctx context.Context, c *logdir.Case, opt incident.Options) (*session, error) {
	s := &session{app: r.app, req: r.req, in: &r.req.Input, c: c, metadataFirst: true}
	if !s.anyLogDir() {
		s.explainErrors()
		c.Close()
		return nil, s.nothingFound()
	}
	opt.Compare, opt.Match = true, r.reads
	return s, s.open(ctx, opt, 0) // historyCase adds the bytes of the logs that it needs
}

// checkSelection makes sure that --topic and --partition name something.
func (r *historyRun) checkSelection() error {
	if !r.req.IsFiltered() {
		return nil
	}
	metadata := false
	for _, h := range r.histories {
		if len(h.Partitions) > 0 {
			return nil
		}
		metadata = metadata || h.State != nil
		for p := range h.Cluster.AllPartitions() {
			if r.req.Input.Selects(p.Topic, p.Partition) {
				return nil
			}
		}
	}
	if metadata {
		return exit.Usagef("no partition in the metadata or the directories matches --topic and --partition")
	}
	return exit.Usagef("no partition directory matches --topic and --partition")
}

// lines writes the JSON lines.
func (r *historyRun) lines(j *report.JSON, rows *timeline.Timeline) {
	for _, h := range r.histories {
		j.MetadataCopies(h)
		j.Errors(h.Errors)
		if h.State == nil {
			continue
		}
		j.LeadershipChanges(h)
		j.MetadataEvents(h)
		for _, p := range h.Partitions {
			j.UncleanElections(p)
			j.CrashHistory(p)
		}
		j.BrokerHistories(h)
	}
	for _, p := range r.elections.Others {
		j.Losses(p)
	}
	if rows != nil {
		j.Timeline(rows.Events)
		j.TimelineNotes(rows.Notes)
	}
}
