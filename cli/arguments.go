package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/input"
	"kafsck/internal/exit"
)

var (
	// fileListFlags take the files that follow them, as a shell pattern leaves them.
	fileListFlags = []string{"server-log", "acks", "server-properties"}
	// singleFlags name one input or filter. A second value would silently replace the first.
	singleFlags = []string{"manifest", "verify", "against", "scan", "offsets", "positions", "times", "epochs", "where", "by", "from", "to", "as-of", "follower"}
)

// groupArguments turns "--server-log a b" into "--server-log a --server-log b" if b cannot be a PATH. It also refuses
// two values for one of singleFlags.
func groupArguments(root *cobra.Command, args []string) ([]string, error) {
	cmd, _, err := root.Find(args)
	if err != nil {
		return args, nil // cobra reports it
	}
	out, values := make([]string, 0, len(args)), map[string]string{}
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			return append(out, args[i:]...), nil
		}
		out = append(out, args[i])
		flag, isFlag := strings.CutPrefix(args[i], "--")
		name, value, joined := strings.Cut(flag, "=")
		if f := cmd.Flags().Lookup(name); !isFlag || f == nil || f.NoOptDefVal != "" || !joined && i+1 == len(args) {
			continue
		}
		if !joined {
			i++
			value, out = args[i], append(out, args[i])
		}
		if earlier, repeated := values[name]; repeated && earlier != value && slices.Contains(singleFlags, name) {
			return nil, exit.Usagef("--%s is given twice, as %q and %q; it takes one value", name, earlier, value)
		}
		values[name] = value
		for slices.Contains(fileListFlags, name) && i+1 < len(args) && input.IsSideInput(args[i+1], value) {
			i++
			out = append(out, "--"+name, args[i])
		}
	}
	return out, nil
}
