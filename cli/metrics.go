package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/internal/exit"
)

func addMetricsFlag(f *pflag.FlagSet) {
	f.String("metrics", "", "also write Prometheus metrics to `FILE`, replacing it atomically")
}

// beginMetrics finds --metrics before the command line is validated, so that a mistake in another
// flag does not leave the previous run's metrics in place.
func beginMetrics(a *console.App, root *cobra.Command, args []string) error {
	cmd, args, err := root.Find(args)
	if err != nil || cmd.Flags().Lookup("metrics") == nil {
		return nil
	}
	lenient := pflag.NewFlagSet("", pflag.ContinueOnError)
	lenient.SetOutput(io.Discard)
	lenient.ParseErrorsAllowlist.UnknownFlags = true
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		lenient.StringP(f.Name, f.Shorthand, "", "")
		lenient.Lookup(f.Name).NoOptDefVal = f.NoOptDefVal
	})
	_ = lenient.Parse(args) // cobra reports mistakes
	onlyInforms := isOn(lenient, "help") || isOn(lenient, helpAllFlag) || isOn(lenient, "version")
	if !lenient.Changed("metrics") || onlyInforms {
		return nil
	}
	name, _ := lenient.GetString("metrics")
	if name == "" || strings.HasPrefix(name, "-") {
		return exit.Usagef("--metrics needs the name of a file, such as kafsck.prom")
	}
	if err := a.BeginMetrics(name, lenient.Args()); err != nil {
		return err
	}
	if lenient.Changed("shard") {
		return exit.Usagef("--metrics cannot be used with --shard, because one shard's metrics would look like totals").Hint("give --metrics to kafsck merge")
	}
	return nil
}
