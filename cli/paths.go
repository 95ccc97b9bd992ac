package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/internal/input"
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
	words = append(words, incidentOf(cmd).withoutSupplied(cmd, carriedFlags(cmd, verbOf(cmd.Root(), words[1:]), extra))...)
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

// carriedValues are the flags with one value that another verb needs for the same answer.
var carriedValues = []string{"down", "dead", "freed", "min-isr", "server-properties", "acks", "known", "server-log-zone", maxTimeoutFlag, "kafka", "command-config", "prefer", "manifest", savedFlag, appliedFlag,
	"running", beforeFlag, acceptFlag, keepLimitFlag}

// portableFlags are the carried flags that name no path, and so hold on another host too.
var portableFlags = []string{"--topic", "--partition", "--leader", "--dead", "--min-isr", "--kafka"}

// carriedFlags returns the flags of this call that another verb needs too. A --partition in extra replaces all filters,
// and a --topic replaces the topic filter.
func carriedFlags(cmd, verb *cobra.Command, extra []string) []string {
	var flags []string
	entire := slices.Contains(extra, "--adopt") || slices.Contains(extra, "--rebuild-metadata") // they refuse filters and --quick
	named := entire || slices.Contains(extra, "--partition")
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if verb.Flags().Lookup(f.Name) == nil {
			return
		}
		switch v := f.Value.(type) {
		case *input.BrokerFlag:
			for _, b := range *v {
				flags = append(flags, "--broker", fmt.Sprint(b.ID)+"="+b.Path)
			}
		case *leaderFlag:
			for name, id := range sorted(*v) {
				flags = append(flags, "--leader", name+"="+fmt.Sprint(id))
			}
		case *input.Patterns:
			if named || f.Name != "topic" && f.Name != "partition" || slices.Contains(extra, "--"+f.Name) {
				return
			}
			for _, g := range *v {
				flags = append(flags, "--"+f.Name, g)
			}
		}
	})
	for _, name := range carriedValues {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed && verb.Flags().Lookup(name) != nil {
			flags = append(flags, furtherValues(f, extra)...)
		}
	}
	for _, name := range []string{"acks-complete", "no-outage", "stopped", quickFlag} {
		if name == quickFlag && (entire || verb.Name() == "export" && !slices.Contains(extra, "--lost") && !slices.Contains(extra, "--missing")) {
			continue // any other export refuses the flag
		}
		if on, _ := cmd.Flags().GetBool(name); on && verb.Flags().Lookup(name) != nil && !slices.Contains(extra, "--"+name) {
			flags = append(flags, "--"+name)
		}
	}
	if f := cmd.Flags().Lookup("server-log"); f != nil && verb.Flags().Lookup(f.Name) != nil {
		if logs, ok := f.Value.(*input.ServerLogFlag); ok {
			for _, l := range *logs {
				word := l.Path
				if l.Broker >= 0 {
					word = fmt.Sprint(l.Broker) + "=" + l.Path
				}
				flags = append(flags, "--server-log", word)
			}
		}
	}
	return flags
}

// furtherValues returns a flag with each of its values that the words in extra neither have nor replace.
func furtherValues(f *pflag.Flag, extra []string) (flags []string) {
	name := "--" + f.Name
	values := []string{f.Value.String()}
	switch list := f.Value.(type) {
	case *input.FileList:
		values = *list
	case *input.Patterns:
		values = *list
	case *brokerIDsFlag:
	default:
		if slices.Contains(extra, name) {
			return nil
		}
	}
	for _, v := range values {
		given := false
		for i := 1; i < len(extra); i++ {
			given = given || extra[i-1] == name && extra[i] == v
		}
		if !given && v != "" {
			flags = append(flags, name, v)
		}
	}
	return flags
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
			carried := carriedFlags(cmd, verbOf(cmd.Root(), own), extra)
			for i := 0; i < len(carried)-1; i++ {
				if slices.Contains(portableFlags, carried[i]) {
					own = append(own, carried[i], carried[i+1])
				}
			}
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

// unusedPaths returns a function that places the files of printed commands in dir. It adds a number to a name that
// is taken, because kafsck never overwrites a file.
func unusedPaths(dir string) func(name string) string {
	return func(name string) string {
		ext := filepath.Ext(name)
		path := filepath.Join(dir, name)
		for n := 2; ; n++ {
			if _, err := os.Lstat(path); err != nil {
				return path
			}
			path = filepath.Join(dir, fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ext), n, ext))
		}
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
