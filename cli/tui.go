package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/report/page"
	"kafsck/tui"
	"kafsck/tui/state"
)

// tuiOptions are the flags of kafsck tui.
type tuiOptions struct {
	theme   string
	schemas browserSchemas
	offsets dump.OffsetRange
	times   dump.TimeRange
}

// beginningOf returns where a range begins, or its end if it is open at the beginning. It is nil if there is neither.
func beginningOf(r search.Range) *int64 {
	switch {
	case !r.Given:
		return nil
	case r.First > math.MinInt64:
		return &r.First
	case r.Last < math.MaxInt64:
		return &r.Last
	}
	return nil
}

func newTUICommand(a *console.App) *cobra.Command {
	o := &tuiOptions{}
	cmd := &cobra.Command{
		Use:   "tui PATH...",
		Short: "Browse an incident on the terminal",
		Long: `Browse the inputs on the terminal: the verdict by topic, the lost records, what
differs between replicas, and the bytes of a batch. You can search records and save
them. It opens on the quick verdict and verifies every CRC in the background.
A single file that is no segment is shown as dump prints it.
? shows the main keys, x the command that gives the same as text, q quits.` + pathHelp + exitHelp(
			"0  the browser was closed normally",
			"2  the inputs could not be opened"),
		Example: `  kafsck tui copies/
  kafsck tui --topic 'orders*' copies/
  kafsck tui --partition orders-3 --offsets 4711 copies/
  kafsck demo --tui                   the embedded incident`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runTUI) },
	}
	addInputFlags(cmd.Flags())
	addJudgeFlags(cmd.Flags())
	addKafkaFlag(cmd.Flags(), "the `RELEASE` of Kafka to assume for predictions, such as 3.9 or 2.8")
	o.schemas.addFlags(cmd.Flags())
	cmd.Flags().Var(&o.offsets, "offsets", "open the records at offset `N`, or where a range A..B begins")
	cmd.Flags().Var(&o.times, "times", "open the records at a `TIME`, or where a range A..B begins: a date, a time, or seconds or milliseconds since 1970")
	cmd.Flags().StringVar(&o.theme, "theme", "", "colours for a `BACKGROUND`: dark, light, or plain for none (default: by NO_COLOR and COLORFGBG, else dark)")
	return cmd
}

func runTUI(ctx context.Context, a *console.App, r *request.Request, o *tuiOptions) error {
	opt, err := r.Options(ctx, a)
	if err != nil {
		return err
	}
	for _, path := range r.Paths {
		if _, err := os.Lstat(path); os.IsNotExist(err) && path != input.StdinName {
			return exit.Usagef("%s: there is no such file or directory", path)
		}
	}
	if err := o.schemas.load(ctx, a, r.Paths); err != nil {
		return err
	}
	if err := o.times.FindDay(ctx, a, r.Paths, &r.Input); err != nil {
		return err
	}
	// Discover stores the selection in its request. An export lists again while the analysis reads that, so it gets a copy.
	var isListed atomic.Bool
	return runBrowser(ctx, a, browse{
		req: r, judge: opt, theme: parse.Word(o.theme), schemas: o.schemas,
		place: state.Place{Offset: beginningOf(o.offsets.Range), TimeMs: beginningOf(o.times.Range)},
		discover: func() (*logdir.Case, error) {
			if isListed.Swap(true) {
				return new(*r).Discover(silenced(a))
			}
			return r.Discover(silenced(a))
		},
	})
}

// browse holds the inputs and options of the browser.
type browse struct {
	req      *request.Request
	judge    incident.Options // of the analysis
	theme    string
	tour     []string
	schemas  browserSchemas
	place    state.Place
	discover func() (*logdir.Case, error)
}

// runBrowser opens the browser and waits for its end.
func runBrowser(ctx context.Context, a *console.App, b browse) error {
	name := b.req.Name()
	if b.tour != nil {
		name = "kafsck demo --tui"
	}
	in, inOK := a.Stdin.(*os.File)
	if slices.Contains(b.req.Paths, input.StdinName) || slices.Contains(b.req.Paths, "/dev/stdin") {
		keyboard, err := os.Open("/dev/tty") // standard input has the segment
		if err == nil {
			defer keyboard.Close()
			in = keyboard
		}
	}
	out, outOK := a.RawOut.(*os.File)
	switch {
	case a.JSON || a.Quiet:
		return exit.Usagef("%s is interactive and does not support --json or --quiet", name).Hint("%s", textVerbs(b))
	case !inOK || !outOK || !console.IsTerminal(in) || !console.IsTerminal(out):
		return exit.Usagef("%s needs a terminal", name).Hint("%s", textVerbs(b))
	}
	if b.theme != "" && b.theme != "dark" && b.theme != "light" && b.theme != "plain" {
		return exit.Usagef("--theme %s: want dark, light or plain", b.theme)
	}
	files := b.loneFiles(a)
	if files != nil && b.place != (state.Place{}) {
		return exit.Usagef("--offsets and --times open a list of records, and %s has none", files.Name).Hint("give its directory, or use kafsck dump with the same flags")
	}
	input.OpenArchivesEarly(a, b.req.Paths)
	a.Aftermath = "the browser was closed"
	// Unlike other verbs, the browser is of no use without its terminal, even under nohup.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	err := tui.Run(ctx, tui.Options{
		Open:    func(opening context.Context) (*state.Source, error) { return b.open(ctx, opening, a) },
		Files:   files,
		Command: b.req.Command,
		Save:    func(name string, write func(io.Writer) error) error { return saveBeside(name, b.req.Paths, write) },
		Export: func(ctx context.Context, name string, chosen state.Selection) (string, error) {
			return b.export(ctx, a, name, chosen)
		},
		Theme: b.theme,
		Kafka: b.req.Kafka,
		Tour:  b.tour,
		In:    in,
		Out:   out,
	})
	var crash *tui.Crash
	switch {
	case errors.As(err, &crash):
		a.Complain("internal error: %v", crash.Value)
		a.Complain("nothing was changed; please report this bug and include the lines below")
		fmt.Fprintf(a.Stderr, "%s", crash.Stack)
		return &exit.Failure{Bits: exit.Bug, Err: errors.New("the browser ended")}
	case ctx.Err() != nil: // Main reports any signal that it handles itself
		return &exit.Failure{Bits: exit.HungUp, Err: errors.New("hung up (SIGHUP); " + a.Aftermath)}
	case errors.Is(err, tui.ErrClosed):
		return nil // the terminal is gone
	}
	return err
}

// textVerbs names the verbs that give the same information without a terminal.
func textVerbs(b browse) string {
	if b.tour != nil {
		return "kafsck demo shows the same as text"
	}
	return fmt.Sprintf("for text or --json output, use %s, or the commands ls, check, diff, loss, epochs, dump and history (see kafsck --help)", b.req.Command(""))
}

// silenced returns a console that prints nothing and has no exit bits, for a caller that reports errors itself.
func silenced(a *console.App) *console.App {
	return &console.App{Stdout: io.Discard, Stderr: io.Discard, RawOut: io.Discard, RawErr: io.Discard, Quiet: true, Opener: a.Opener, Verb: a.Verb, Compares: a.Compares}
}

// open finds the inputs and reads their metadata; nothing is judged yet. browsing lasts as long as the browser, and ctx only
// for this call.
func (b browse) open(browsing, ctx context.Context, a *console.App) (*state.Source, error) {
	c, err := b.discover()
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		c.Close()
		return nil, err
	}
	quiet := silenced(a)
	opt := withChecks(b.judge, page.LevelBatches, b.req, c)
	opt.Background = true
	s, err := openCase(ctx, quiet, b.req, c, &b.req.Input, opt)
	if err != nil {
		return nil, err
	}
	s.allowTrial(browsing)
	schemas := b.schemas.orFound(ctx, quiet, c)
	around := &surroundings{app: quiet, cases: map[string]*logdir.Case{}}
	closeAll := func() {
		around.close()
		s.close()
	}
	return &state.Source{
		Quick: true, Selects: b.req.Input.Selects, Commands: page.Commands(s.paths), Closing: s.scope.Closing, BeforeRepair: s.scope.BeforeRepair,
		Incident: s.inc, Findings: s.findings, Bytes: input.LogBytes(c, b.req.Input.Selects),
		Typed: s.paths.Typed, Close: closeAll, Schemas: schemas.registry, SchemaFlags: schemas.dumpFlags,
		Named: namedDirectory(c, b.req.Paths), DirectoryOf: around.of, Place: b.place,
	}, nil
}

// saveBeside writes a file that the user named, which must not exist and must not lie in
// an input.
func saveBeside(name string, inputs []string, write func(io.Writer) error) error {
	f, err := console.CreateFile(name, inputs)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(f); err != nil {
		return err
	}
	return f.Commit()
}
