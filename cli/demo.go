package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/demodata"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/report/inventory"
)

// demoName is what the embedded directories are called in the demo's commands.
const demoName = "unclean-election"

type demoOptions struct {
	extract  string
	extracts bool // --extract was typed, even if empty
	browse   bool
}

func newDemoCommand(a *console.App) *cobra.Command {
	o := &demoOptions{}
	cmd := &cobra.Command{
		Use:   "demo [[EXAMPLE] --extract DIR | --tui]",
		Short: "Walk through a recorded incident",
		Long: `Walk through an incident recorded on a real Kafka 4.3.1 cluster: an unclean
leader election that cost 100 acknowledged records. The brokers' directories are
embedded in this program, and every answer is computed from them as it runs.
--extract writes them to DIR, so that you can try the commands. It writes another
example if EXAMPLE, or else DIR itself, names one:
` + listExamples() + `

The examples' records do not age: without other brokers, kafsck takes 2027-01-01 as today.
--tui opens the incident in the browser, with a one-screen tour.
--json prints the JSON Lines of "kafsck loss" for it.` + exitHelp(
			"0  done",
			"4  DIR exists and is not empty"),
		Example: `  kafsck demo
  kafsck demo --tui
  kafsck demo --extract unclean-election && kafsck unclean-election
  kafsck demo power-cut --extract disks`,
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: demodata.Examples,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.extracts = cmd.Flags().Changed("extract")
			return runVerb(a, cmd, args, o, runDemo)
		},
	}
	cmd.Flags().BoolVar(&o.browse, "tui", false, "browse it on the terminal, with a tour")
	cmd.Flags().StringVar(&o.extract, "extract", "", "write the recorded directories to `DIR`")
	return cmd
}

func runDemo(ctx context.Context, a *console.App, r *request.Request, o *demoOptions) error {
	switch {
	case o.extracts && o.browse:
		return exit.Usagef("--extract and --tui cannot be combined")
	case o.extracts:
		return runExtract(a, o.extract, append(r.Paths, o.extract)[0])
	case len(r.Paths) > 0:
		return exit.Usagef("demo %s needs --extract DIR", r.Paths[0])
	case o.browse:
		return demoBrowse(ctx, a, r.For("tui", demoName))
	}
	return printDemo(ctx, a, r)
}

const demoStory = `
An incident, recorded from a real Kafka 4.3.1 cluster. Topic unclean-demo has one partition on brokers 1 and 2
and min.insync.replicas=1; broker 3 only keeps the metadata. All producers used acks=all.
  1. Broker 1 leads. 100 records are acknowledged; both brokers have them: offsets 0–99.
  2. Broker 2 is killed. Alone in the ISR, broker 1 acknowledges 100 more: offsets 100–199.
  3. Broker 1 is killed, broker 2 comes back. Its log ends at 100, so it may not lead: the partition is offline.
  4. Somebody forces an unclean election. Broker 2 leads and appends 20 new records: offsets 100–119.
Then, with broker 1 still down, the three disks were copied. These are kafsck's answers, computed from the copies now:
`

const (
	demoSaysVerdict = "The verdict: acknowledged records are missing from the leader's log. Broker 1's disk still holds them."
	demoSaysDiff    = "Why: from offset 100 on, the two logs were written under different leaders and hold different records."
)

// demoStep is a command of the demo.
type demoStep struct {
	says string
	line string
	run  func(ctx context.Context, sub *console.App, c *logdir.Case) error
}

// printDemo prints the demo. It exits with 0, although the story is about lost records.
func printDemo(ctx context.Context, a *console.App, r *request.Request) error {
	acks, err := demoAcks()
	if err != nil {
		return err
	}
	if a.JSON {
		return demoJSON(ctx, a, r, acks)
	}
	d := &inventory.Demo{}
	d.Story(demoStory)
	for _, step := range demoSteps(r) {
		c, err := demoCase()
		if err != nil {
			return err
		}
		var out bytes.Buffer
		// Each step has its own exit bits and progress.
		sub := &console.App{Stdin: a.Stdin, Stdout: &out, Stderr: a.Stderr, RawOut: &out, RawErr: io.Discard}
		if err := step.run(ctx, sub, c); err != nil {
			return err
		}
		d.Command(step.says, step.line, out.Bytes())
	}
	acked, err := demoAcked(ctx, r, acks)
	if err != nil {
		return err
	}
	d.Lesson(int64(len(acks.Of(demoPartition, 0, math.MaxInt64))), acked, visible.Command("kafsck", "demo", "--extract", demoName))
	if a.Quiet {
		return nil
	}
	return d.Print(a.Stdout)
}

const demoPartition = "unclean-demo-0"

func demoAcks() (*commitment.AckLog, error) {
	f, err := demodata.Recording().Open(demodata.Acks)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return commitment.ReadAcks(f, demoName+"/"+demodata.Acks, false)
}

func demoCase() (*logdir.Case, error) {
	return logdir.DiscoverFS(rofs.FromFS(demodata.Recording()), demoName, logdir.Options{})
}

// demoSteps are the commands of the demo. They run the same code as the verbs do on directories on disk.
func demoSteps(r *request.Request) []demoStep {
	return []demoStep{
		{demoSaysVerdict, visible.Command("kafsck", demoName), func(ctx context.Context, sub *console.App, c *logdir.Case) error {
			o := &verdictOptions{failOn: finding.Warning}
			return verdictCase(ctx, sub, r.For("", demoName), c, o, incident.Options{})
		}},
		{demoSaysDiff, visible.Command("kafsck", "diff", demoName), func(ctx context.Context, sub *console.App, c *logdir.Case) error {
			return diffCase(ctx, sub, r.For("diff", demoName), c, &diffOptions{}, incident.Options{})
		}},
	}
}

// demoAcked counts the lost records that were acknowledged to a producer.
func demoAcked(ctx context.Context, r *request.Request, acks *commitment.AckLog) (int64, error) {
	s, err := demoSession(ctx, &console.App{Stdout: io.Discard, Stderr: io.Discard, RawErr: io.Discard, Quiet: true}, r, acks)
	if err != nil {
		return 0, err
	}
	defer s.close()
	acked := int64(0)
	for p := range s.inc.Partitions(ctx) {
		for i := range p.Losses {
			if l := &p.Losses[i]; l.Acknowledged == commitment.AckedAll && l.Records != nil {
				acked += *l.Records
			}
		}
	}
	return acked, nil
}

// demoJSON is loss --json on the embedded directories, with exit code 0.
func demoJSON(ctx context.Context, a *console.App, r *request.Request, acks *commitment.AckLog) error {
	s, err := demoSession(ctx, a, r, acks)
	if err != nil {
		return err
	}
	defer s.close()
	if a.Quiet {
		return s.endQuiet(ctx, noBits)
	}
	j := a.JSONWriter("demo")
	for p := range s.partitions(ctx, noBits) {
		j.Ruling(p)
		j.Losses(p)
	}
	return s.endJSON(ctx, j, true)
}

func demoSession(ctx context.Context, sub *console.App, r *request.Request, acks *commitment.AckLog) (*session, error) {
	c, err := demoCase()
	if err != nil {
		return nil, err
	}
	return openCase(ctx, sub, r.For("loss", demoName), c, &input.Options{}, incident.Options{Compare: true, Acks: acks})
}

func listExamples() string {
	var rows []string
	for _, name := range demodata.Examples {
		rows = append(rows, fmt.Sprintf("  %-16s %s", name, demodata.Descriptions[name]))
	}
	return strings.Join(rows, "\n")
}

// runExtract writes the recorded directories to dir. It takes those of the demo unless an example has the given name.
func runExtract(a *console.App, dir, name string) (err error) {
	if a.JSON {
		return exit.Usagef("demo --extract has no JSON output")
	}
	if dir == "" {
		return exit.Usagef("--extract needs the name of a directory to write")
	}
	recording := demodata.Recording()
	isExample := slices.Contains(demodata.Examples, name)
	if isExample {
		if recording, err = demodata.Example(name); err != nil {
			return err
		}
	}
	err = console.RefuseExisting(dir, extractDemo(dir, recording))
	if a.Finished = err == nil; err != nil || a.Quiet {
		return err
	}
	dir = input.NotFlag(dir)
	if dir == "demo" {
		dir = "./demo" // a bare "demo" would be read as the command
	}
	in := func(words ...string) string { return visible.Command(append([]string{"kafsck"}, words...)...) }
	if isExample {
		try := in(dir)
		if name == "restored" { // without the receipt, the verdict would begin the recovery again
			try = in("--known", dir+"/lost.jsonl.receipt", dir+"/copies")
		}
		_, err = fmt.Fprintf(a.Stdout, "Wrote the example %s to %s. Try:\n  %s\n", name, visible.Escape(dir), try)
		return err
	}
	acks := dir + "/" + demodata.Acks
	for _, line := range []string{
		fmt.Sprintf("Wrote broker-1, broker-2, broker-3 and %s to %s. Try:", demodata.Acks, visible.Escape(dir)),
		"  " + in(dir),
		"  " + in("diff", dir),
		"  " + in("loss", "--acks", acks, "--acks-complete", dir),
		"  " + in("dump", "--records", "--offsets", "95..104", dir+"/broker-1/"+demoPartition, dir+"/broker-2/"+demoPartition),
	} {
		if _, err := fmt.Fprintln(a.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}

func extractDemo(dir string, recording fs.FS) error {
	out, err := outfile.NewDir(dir)
	if err != nil {
		return err
	}
	defer out.Discard()
	err = fs.WalkDir(recording, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		f, err := recording.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		return out.WriteFile(name, f, info.ModTime())
	})
	if err != nil {
		return err
	}
	return out.Commit()
}
