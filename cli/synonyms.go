package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// A synonym leads from the flags of other tools and commands to what a command has for that purpose.
type synonym struct {
	typed string // without hyphens, and separated by spaces
	// needs is a flag of the commands to which the row applies.
	needs, hint string
}

const (
	brokerFlags = "b bootstrap-server bootstrap-servers broker-list brokers"
	// askingCommands are those that can ask a running cluster.
	askingCommands = "kafsck PATH, kafsck loss, kafsck export, kafsck repair and kafsck recover"
)

// synonyms are tried in their order.
var synonyms = []synonym{
	{"l files-with-matches", "regexp", "each line names its partition, and -c counts the records"},
	{"A B C context", "regexp", "kafsck dump --offsets A..B shows the records around a match"},
	{"a text color colour o only-matching", "regexp", "leave it out: binary data are searched, and a terminal shows each match in colour"},
	{"x line-regexp", "regexp", "use --key KEY, or put the pattern between ^ and $"},
	{"t topics include whitelist", "topic", "use --topic"},
	{"p partitions", "partition", "use --partition"},
	{"o output output-file outfile", "out", "use --out"},
	{"o out output", "aside", "kafsck repair epochs PATH --out DIR writes new leader-epoch-checkpoint files to DIR. For any other repair, kafsck repair plan --out FILE saves a plan"},
	{"o offset", "offsets", "use --offsets A..B, or --last N"},
	{"c count", "first", "kafsck grep -c '' PATH counts the records, and --first N shows only the first N"},
	{"m n limit head max-count max-messages", "first", "use --first N"},
	{"tail", "last", "use --last N"},
	{"n head tail first last max-count", "limit", "use --times A..B for a period, or --limit N for the rows of each table"},
	{"file", "files", "give the FILE as an argument, or use --files for the output of kafka-dump-log"},
	{brokerFlags, "bootstrap-server", "use --bootstrap-server HOST:PORT"},
	{brokerFlags, "topic", "this command only reads a broker's files, so give its log directory as the PATH. --bootstrap-server is a flag of " + askingCommands},
	{"since until from to time", "times", "use --times A..B, A.. or ..B. It takes dates and times (UTC), and no durations: --times '2026-11-30 08:33..'"},
	{"isolation-level", "committed", "use --committed for read_committed"},
	{"from-beginning e C", "offsets", "leave it out: each log is read from its beginning to its end"},
	{"k value header grep search filter", "where", `use --key KEY or --where 'value contains "TEXT"', or find any text with kafsck grep PATTERN PATH`},
	{"f formatter property", "value-format", "use --value-format, or --json for all fields"},
	{"g group group-by count-by", "by", "use --by FIELD"},
	{"J", "json", "use --json"},
	{"r recursive", "topic", "leave it out: folders are always searched"},
	{"u unified", "records", "use --records"},
	{"repair fix y yes", "fail-on", "kafsck repair PATH repairs the files, and asks first"},
	{"n dry-run", "fail-on", "leave it out: this command changes nothing. kafsck repair -n PATH shows the plan of a repair"},
	{"v verbose", "full", "use --full"},
}

// synonymHint returns the hint for an unknown flag, or "".
func synonymHint(cmd *cobra.Command, name string) string {
	for _, s := range synonyms {
		if slices.Contains(strings.Fields(s.typed), name) && cmd.Flag(s.needs) != nil {
			return s.hint
		}
	}
	return ""
}
