package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/internal/base/visible"
)

// followUpCommand returns a function that writes the command line of another verb over the same inputs. It
// repeats the flags that select inputs, leaders and evidence, so that both commands give the same answer.
func followUpCommand(cmd *cobra.Command, args []string) func(verb string, extra ...string) string {
	return func(verb string, extra ...string) string {
		words := followUpWords(cmd, verb, extra)
		if incidentOf(cmd) != nil && slices.Contains(extra, "--"+keepFlag) {
			return visible.Command(words...) // that flag names the folder already
		}
		return visible.Command(append(words, typedPaths(cmd, args)...)...)
	}
}

// followUpWords returns the words of a follow-up command, without its PATHs.
func followUpWords(cmd *cobra.Command, verb string, extra []string) []string {
	words := []string{"kafsck"}
	if verb != "" {
		words = append(words, verb)
	}
	words = append(words, extra...)
	words = append(words, carried(toRepeat(cmd), verbOf(cmd.Root(), words[1:]), extra).Words()...)
	for _, name := range resourceFlags {
		if f := cmd.Flag(name); f != nil && f.Value.String() != f.DefValue {
			words = append(words, "--"+name, f.Value.String())
		}
	}
	return words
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

// brokersOf returns the value of --broker.
func brokersOf(cmd *cobra.Command) input.BrokerFlag {
	if f := cmd.Flags().Lookup("broker"); f != nil {
		if brokers, ok := f.Value.(*input.BrokerFlag); ok {
			return *brokers
		}
	}
	return nil
}

// followUpOnDisk is like followUpCommand, but unpacks archives before a verb that needs directories. u is nil if there
// are no archives. With bundles, a verb that needs the files has to run on the broker.
func followUpOnDisk(cmd *cobra.Command, args []string, u *input.Unpacked, bundles bool) func(verb string, extra ...string) string {
	plain := followUpCommand(cmd, args)
	return func(verb string, extra ...string) string {
		if own := append([]string{verb}, extra...); bundles && input.NeedsFiles(strings.Join(own, " ")) {
			portable := statedOf(cmd).Where(func(s statement.Statement) bool { return s.Flag.Row().Portable })
			own = append(own, carried(portable, verbOf(cmd.Root(), own), extra).Words()...)
			return "kafsck " + visible.Command(own...) + " LOGDIR...  # on the stopped broker, or on copies of its files"
		}
		if u == nil || !input.NeedsDisk([]string{verb}, func(name string) bool { return slices.Contains(extra, "--"+name) }) {
			return plain(verb, extra...)
		}
		words := followUpWords(cmd, verb, extra)
		if i := slices.Index(words, "--manifest"); i >= 0 {
			words = slices.Delete(words, i, i+2) // it lists the archives
		}
		for i := 1; i < len(words); i++ {
			if id, dir, ok := strings.Cut(words[i], "="); ok && words[i-1] == "--broker" {
				words[i] = id + "=" + u.BrokerDirs[dir]
			}
		}
		return strings.Join(u.Steps, " && ") + " && " + visible.Command(append(words, u.Paths...)...)
	}
}

// unfilteredCommand returns the verdict on all partitions if this run judges only some of them, and otherwise "".
func unfilteredCommand(cmd *cobra.Command, args []string, in *input.Options) string {
	if len(in.Topics)+len(in.Partitions) == 0 && (shardOf(cmd).Count == 0 || appOf(cmd).JSON) {
		return ""
	}
	words := followUpWords(cmd, "", nil)
	for i := len(words) - 2; i > 0; i-- {
		if words[i] == "--topic" || words[i] == "--partition" {
			words = slices.Delete(words, i, i+2)
		}
	}
	return visible.Command(append(words, typedPaths(cmd, args)...)...)
}
