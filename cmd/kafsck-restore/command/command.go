// Package command is the command line of kafsck-restore: its flags, its text and its exit codes.
package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"kafsck/cmd/kafsck-restore/clientconfig"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/format/incidentdir"
	"kafsck/internal/buildinfo"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

const program = "kafsck-restore"

// memoryTarget makes the garbage collector work harder before the process passes 256 MiB. An export
// that needs more gets it.
const memoryTarget = 200 << 20

// Main runs the program and returns its exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal kills, which is safe
	return Run(ctx, args, stdout, stderr)
}

// Run is Main with a context whose end interrupts it. network is for a test that replaces the connections.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer, network ...cluster.Option) int {
	o, err := parseArguments(args)
	s := session{options: o, stdout: stdout, stderr: stderr, network: network}
	code := 0
	switch {
	case err != nil:
	case o.help:
		_, err = io.WriteString(stdout, o.usage())
	case o.version:
		_, err = fmt.Fprintln(stdout, program, buildinfo.This())
	case o.answer != "":
		code, err = s.runCalled(ctx)
	default:
		code, err = s.runAll(ctx)
	}
	if ctx.Err() != nil && (err != nil || code == exit.Incomplete) {
		if code = exit.Interrupted; err != nil {
			fmt.Fprintf(stderr, "%s: interrupted; nothing was sent\n", program)
		}
		return code
	}
	if err == nil {
		return code
	}
	fmt.Fprintf(stderr, "%s: %s\n", program, visible.Escape(err.Error()))
	if errors.Is(err, fs.ErrPermission) {
		fmt.Fprintf(stderr, "hint: %s\n", exit.PermissionHint)
	}
	if _, ok := errors.AsType[*exit.UsageError](err); ok {
		fmt.Fprintf(stderr, "Run %s --help for usage.\n", program)
		return exit.Usage
	}
	if failure, ok := errors.AsType[*exit.Failure](err); ok {
		return failure.Bits
	}
	return exit.Incomplete
}

// session is one run of the program.
type session struct {
	*options
	stdout, stderr io.Writer
	network        []cluster.Option
	// files are the plans and exports, and receipts has the path of the receipt of each.
	files, receipts []string
	protocol        string
	// openGroups is as in the receipt.
	openGroups *int
	// asked is the content of askedFile.
	asked []restore.Change

	progress *progress
	lost     *lostfile.Export
	client   *cluster.Client
	restore  *restore.Restore
	groups   []*restore.Group
	state    *restore.State
	aborted  []restore.Hanging
}

// connect prepares the client, which connects on its first request.
func (s *session) connect() (err error) {
	config := &clientconfig.Config{Protocol: "PLAINTEXT"}
	if s.commandConfig != "" {
		if config, err = clientconfig.Load(s.commandConfig); err != nil {
			return &exit.Failure{Bits: exit.Usage, Err: fmt.Errorf("--command-config %s: %w", s.commandConfig, err)}
		}
		if len(config.Ignored) > 0 {
			s.note("%s: ignored, because a restore over %s has no use for them: %s", s.commandConfig, config.Protocol, words.Some(config.Ignored, maxRows))
		}
	}
	s.protocol = config.Protocol
	s.client, err = cluster.New(s.bootstrap, s.timeout, append(config.Options, s.network...)...)
	return err
}

// runAll prints the result of run, and returns its exit code.
func (s *session) runAll(ctx context.Context) (code int, err error) {
	r, err := s.run(ctx)
	if err != nil {
		return 0, err
	}
	return s.print(r), nil
}

// run does all that the command line asks for. It returns an error only if nothing was sent.
func (s *session) run(ctx context.Context) (r result, err error) {
	o := restore.Options{Duplicates: s.duplicates, Spare: s.spare, ResetsGroups: s.resetGroups || !s.execute, ToTopic: s.toTopic,
		Send: s.wantedTopics(), GiveUp: s.giveUp, Rate: s.rate, WholeIncident: s.wholeIncident, Unmoved: s.unmoved}
	if err := s.findFiles(&o); err != nil {
		return r, err
	}
	if len(s.files) == 0 {
		s.lost = new(lostfile.Export)
		return result{[]string{"NOT YET  the folder has no export and no plan; its steps say whether it needs one"}, steps.List{s.closing()}, 0}, nil
	}
	if err := s.connect(); err != nil {
		return r, err
	}
	defer s.client.Close()
	s.progress = startProgress(s.stderr, s.quiet, s.client.Outages)
	defer s.progress.stop()
	opened, err := s.readFiles(ctx, &o)
	for _, file := range opened {
		defer file.Close()
	}
	if err != nil {
		return r, err
	}
	if err := s.readDryRun(&o); err != nil {
		return r, err
	}
	o.Export = s.lost
	o.Progress = &s.progress.Progress
	if o.Partitions, err = s.selectPartitions(s.lost); err != nil {
		return r, err
	}
	limitMemory(s.progress.read.Load())
	s.progress.phase.Store(comparing)
	if err = s.plan(ctx, o); err != nil {
		if _, ok := errors.AsType[*restore.ConnectError](err); ok {
			return r, fmt.Errorf("cannot use %s with %s: %w. %s", strings.Join(s.bootstrap, ","), s.protocol, err, cluster.Advice(err))
		}
		return r, fmt.Errorf("%w. Nothing was sent; run the command again once that is resolved", err)
	}
	defer s.saveAsked()
	if len(s.restore.Problems) > 0 {
		if s.wholeIncident {
			err = s.restore.Ask(ctx)
		}
		return s.refusal(s.client.ConfiguresViaZooKeeper(ctx)), err
	}
	if s.execute {
		return s.send(ctx)
	}
	if err := s.finish(ctx); err != nil {
		return r, err
	}
	return s.dryRun(), nil
}

// plan decides what to send. For an incident's folder, it first ends the hanging transactions, because that changes
// which records are missing.
func (s *session) plan(ctx context.Context, o restore.Options) (err error) {
	if s.restore, err = s.planWithStoppedGroups(ctx, o); err != nil || len(s.restore.Problems) > 0 {
		return err
	}
	if !s.wholeIncident || !s.execute {
		return nil
	}
	state, err := s.restore.Verify(ctx)
	if err != nil || len(state.Hanging) == 0 {
		return err
	}
	if err = s.restore.Abort(ctx, state.Hanging); err != nil {
		return err
	}
	s.aborted = state.Hanging
	s.restore, err = restore.Plan(ctx, s.client, o, true)
	return err
}

// send carries out the plan, and writes the receipt whatever the result.
func (s *session) send(ctx context.Context) (r result, err error) {
	// This finds out in time whether the receipt can be written.
	if _, err := s.writeReceipts(); err != nil {
		return r, &exit.Failure{Bits: exit.Refused, Err: fmt.Errorf("%w. Nothing was sent", err)}
	}
	err = s.restore.MoveOutdated(ctx)
	s.saveDryRun()
	if err != nil {
		return r, &exit.Failure{Bits: exit.Refused, Err: fmt.Errorf("%w. Nothing was sent; run the command again once that is resolved", err)}
	}
	s.progress.total.Store(s.totals().of[receipt.Missing])
	s.progress.phase.Store(sending)
	failure := s.restore.Execute(ctx)
	if failure == nil {
		failure = s.finish(ctx)
	}
	if failure == nil {
		s.openGroups = nil
	}
	if failure == nil && len(s.state.Unknown) == 0 && !s.outageHidesResult() {
		s.openGroups = new(len(lists.Filter(s.groups, (*restore.Group).Open)))
	}
	partial, err := s.writeReceipts()
	if failure != nil || err != nil {
		return s.stopped(ctx, failure, err), nil
	}
	return s.result(partial), nil
}

// finish deals with the groups, checks the running cluster, and sets back the temporary settings if no record is left to send.
func (s *session) finish(ctx context.Context) (err error) {
	if err := s.settleGroups(ctx); err != nil {
		return err
	}
	if s.state, err = s.restore.Verify(ctx); err == nil {
		err = s.restore.FindChanges(ctx, s.state)
	}
	if err != nil {
		return fmt.Errorf("checking the result: %w", err)
	}
	if s.execute && s.totals().of.Open() == 0 {
		s.restore.SetBack(ctx, s.state)
	}
	return nil
}

// print returns the exit code, with the bit of a failed write.
func (s *session) print(r result) int {
	if s.answer != "" {
		return s.printForCaller(r)
	}
	lines := slices.Concat(r.text, []string{""}, r.steps.Lines(true))
	if _, err := io.WriteString(s.stdout, strings.TrimRight(strings.Join(lines, "\n"), "\n")+"\n"); err != nil {
		s.note("writing the result: %v", err)
		return r.code | exit.Incomplete
	}
	return r.code
}

func (s *session) note(format string, args ...any) {
	fmt.Fprintf(s.stderr, "%s: %s\n", program, visible.Escape(fmt.Sprintf(format, args...)))
}

func limitMemory(records int64) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(max(memoryTarget, records*200))
	}
}

// readReceipt returns the receipt of an earlier run, if there is one. Any other file under its
// name is an error, since the receipt would replace it.
func readReceipt(path string) (*receipt.Receipt, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file: name another one with --receipt", path)
	case info.Size() == 0:
		return nil, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	earlier, err := receipt.Read(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w. Move the file away, or name another one with --receipt", path, err)
	}
	return earlier, nil
}

// writeReceipts writes the receipt of each file, and counts the partitions whose export is incomplete.
func (s *session) writeReceipts() (partial int, err error) {
	sent := s.totals().sent
	for i, path := range s.files {
		header := receipt.Header{Program: program + " " + buildinfo.This().Version, WrittenMs: time.Now().UnixMilli(), Export: path, OpenGroups: s.openGroups}
		if sent > 0 {
			header.SentMs = header.WrittenMs
		} else if earlier := s.restore.Earlier[i]; earlier != nil {
			header.SentMs = earlier.SentMs
		}
		for _, c := range cmp.Or(s.state, &restore.State{}).Changes {
			header.ChangedSettings = lists.AppendNew(header.ChangedSettings, c.Setting)
		}
		r, err := s.restore.Receipt(i, header)
		var text bytes.Buffer
		if err == nil {
			err = r.Write(&text)
		}
		if err == nil {
			err = outfile.Replace(s.receipts[i], text.Bytes())
		}
		if err != nil {
			return 0, fmt.Errorf("the receipt %s cannot be written: %w; name another file with --receipt", s.receipts[i], err)
		}
		_ = incidentdir.Record(s.receipts[i]) // without the entry, kafsck goes by the time in the receipt
		partial += partlySaved(r)
	}
	return partial, nil
}
