package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/cli/statement"
	"kafsck/internal/exit"
)

// This file turns a parsed command line into a request. The flags that several verbs share are read only here. A verb's
// own flags are bound to its options, which its RunE completes.

// verbFunc does the work of a verb whose own flags are in an O.
type verbFunc[O any] func(context.Context, *console.App, *request.Request, O) error

// noOptions are those of a verb that has only shared flags.
type noOptions struct{}

// runVerb reads the command line, and runs a verb on it.
func runVerb[O any](a *console.App, cmd *cobra.Command, args []string, o O, run verbFunc[O]) error {
	r, err := openRequest(a, cmd, args)
	if err != nil {
		return err
	}
	return run(cmd.Context(), a, r, o)
}

// openRequest reads the command line. A verb that reads log directories takes the folder of an incident as its PATH.
func openRequest(a *console.App, cmd *cobra.Command, args []string) (*request.Request, error) {
	r, err := readRequest(cmd, args)
	if err != nil || !r.Takes(statement.Broker) {
		return r, err
	}
	return r, r.Open(a)
}

// readRequest returns what the flags of a command and its PATHs ask for.
func readRequest(cmd *cobra.Command, args []string) (*request.Request, error) {
	flags := cmd.Flags()
	r := &request.Request{
		Verb: verbName(cmd), Verbs: request.Verbs{}, Usage: cmd.UseLine(), Paths: args,
		Purpose: request.PurposeOf(givenIn(flags)),
		Keep:    textOf(flags, keepFlag), Close: isOn(flags, closeFlag), Full: isOn(flags, fullFlag),
		Resources: request.Resources{TmpDir: textOf(flags, "tmp-dir"), Memory: textOf(flags, "memory")},
	}
	listVerbs(cmd.Root(), r.Verbs)
	r.Resources.Jobs, _ = flags.GetInt("jobs")
	if flags.Changed(shardFlag) {
		r.Shard = *flags.Lookup(shardFlag).Value.(*shard.Spec)
	}
	for _, row := range statement.Table {
		// A switch that is set to false is a statement too, because it takes back the one in a folder.
		if !flags.Changed(string(row.Flag)) || !isStatement(cmd, row.Flag) {
			continue
		}
		for _, value := range valuesOf(flags.Lookup(string(row.Flag))) {
			if err := r.State(row.Flag, value); err != nil {
				return nil, exit.Usagef("%v", err)
			}
		}
	}
	if flags.Changed(string(statement.Manifest)) && r.Input.Manifest == "" {
		return nil, exit.Usagef("--manifest needs the name of a checksum file")
	}
	if isStatement(cmd, statement.Bootstrap) && flags.Changed(string(statement.Bootstrap)) && r.Bootstrap == "" {
		return nil, exit.Usagef("--bootstrap-server needs the HOST:PORT of a running broker")
	}
	if flags.Changed(keepFlag) && r.Keep == "" {
		return nil, exit.Usagef("--keep needs the name of a folder, such as incident-1")
	}
	return r, nil
}

// isStatement reports whether a command has a flag of the table. The --bootstrap-server of kafsck recover is its own.
func isStatement(cmd *cobra.Command, flag statement.Flag) bool {
	return cmd.Flags().Lookup(string(flag)) != nil && (flag != statement.Bootstrap || cmd.Name() != "recover")
}

// parseRequest reads flags that were stored as words. The request has no PATHs.
func parseRequest(verb string, flags []string) (*request.Request, error) {
	cmd := verbOf(newRootCommand(&console.App{}), strings.Fields(verb))
	if err := cmd.ParseFlags(flags); err != nil {
		return nil, err
	}
	return readRequest(cmd, nil)
}

// verbName returns the words of a command after "kafsck".
func verbName(cmd *cobra.Command) string {
	return strings.Join(strings.Fields(cmd.CommandPath())[1:], " ")
}

// listVerbs enters a command and all below it.
func listVerbs(cmd *cobra.Command, verbs request.Verbs) {
	takes := map[statement.Flag]bool{}
	for _, row := range statement.Table {
		if isStatement(cmd, row.Flag) {
			takes[row.Flag] = true
		}
	}
	verbs[verbName(cmd)] = takes
	for _, sub := range cmd.Commands() {
		listVerbs(sub, verbs)
	}
}

// verbOf returns the command that the words name, or root if they name none.
func verbOf(root *cobra.Command, words []string) *cobra.Command {
	verb := root
	for _, w := range words {
		i := slices.IndexFunc(verb.Commands(), func(c *cobra.Command) bool { return c.Name() == w })
		if i < 0 {
			break
		}
		verb = verb.Commands()[i]
	}
	return verb
}

// givenIn returns a function that reports whether a flag was typed. A switch counts only if it is true.
func givenIn(flags *pflag.FlagSet) func(name string) bool {
	return func(name string) bool {
		if !flags.Changed(name) {
			return false
		}
		return flags.Lookup(name).Value.Type() != "bool" || isOn(flags, name)
	}
}

// firstGiven returns the first of some flags that was typed, or "".
func firstGiven(flags *pflag.FlagSet, names ...string) string {
	if at := slices.IndexFunc(names, givenIn(flags)); at >= 0 {
		return names[at]
	}
	return ""
}

// textOf returns the value of a flag, or "" if the verb lacks it.
func textOf(flags *pflag.FlagSet, name string) string {
	if f := flags.Lookup(name); f != nil {
		return f.Value.String()
	}
	return ""
}

// valuesOf returns each value of a flag in the form that the flag accepts.
func valuesOf(f *pflag.Flag) (values []string) {
	switch v := f.Value.(type) {
	case *input.FileList:
		return *v
	case *input.RemoteListFlag:
		return v.Values()
	case *input.Patterns:
		return *v
	case pflag.SliceValue:
		return v.GetSlice()
	case *brokerIDsFlag:
		for _, id := range *v {
			values = append(values, fmt.Sprint(id))
		}
	case *brokerSelector:
		return valuesOf(&pflag.Flag{Value: &v.BrokerFlag})
	case *input.BrokerFlag:
		for _, b := range *v {
			values = append(values, fmt.Sprintf("%d=%s", b.ID, b.Path))
		}
	case *request.Leaders:
		return v.Values()
	case *input.ServerLogFlag:
		for _, l := range *v {
			if l.Broker >= 0 {
				l.Path = fmt.Sprintf("%d=%s", l.Broker, l.Path)
			}
			values = append(values, l.Path)
		}
	default:
		return []string{v.String()}
	}
	return values
}
