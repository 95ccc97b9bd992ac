package archtest

// layers orders the packages from top to bottom. A package may import only
// packages of lower layers: never its neighbours, never upwards. "." is the
// module's root (main.go).
var layers = [][]string{
	{"."},
	{"cli"},
	{"internal/shard", "internal/exportrun"},
	{"internal/dump", "internal/dumpcompat", "internal/manifestrun", "internal/collect", "internal/repairrun"},
	{"internal/input"},
	{"internal/console"},
	{"internal/metrics"},
	{"tui", "report", "repair/apply", "export"},
	{"report/internal/document"},
	{
		"report/internal/diagnosis", "report/internal/election", "report/internal/restart", "report/internal/history",
		"report/internal/clients", "report/internal/recovery", "report/internal/inventory", "report/internal/dumptext",
	},
	{"report/internal/page"},
	{"tui/internal/overview", "tui/internal/analysis", "tui/internal/compare", "tui/internal/files"},
	{"tui/internal/batches"},
	{"tui/internal/state"},
	{"tui/internal/ui"},
	{"internal/narrate"},
	{"internal/verdict"},
	{"repair"},
	{"repair/internal/actions", "repair/internal/salvage", "repair/internal/carve"},
	{"repair/internal/logedit"},
	{"repair/internal/assemble", "repair/internal/epochfile"},
	{"repair/internal/plan"},
	{"incident"},
	{"incident/internal/predict", "incident/internal/findings", "incident/internal/history", "incident/internal/txns"},
	{"incident/internal/loss"},
	{"incident/internal/compare", "incident/internal/topics"},
	{"incident/internal/reader"},
	{"incident/internal/quorum"},
	{"incident/internal/model"},
	{"internal/kafkacmd"},
	{"commitment", "diff", "check", "broker", "internal/copywindow"},
	{"internal/splice"},
	{"internal/placement"},
	{"internal/logread"},
	{"replica", "query"},
	{"internal/registry", "internal/logseek"},
	{"epoch", "logdir", "kraft", "internaltopic", "serverlog", "manifest"},
	{"checkpoint", "segment", "internal/framing"},
	{"batch"},
	{"internal/receipt"},
	{"internal/schema", "internal/textfile"},
	{"internal/archive", "internal/parse", "internal/spill"},
	{"internal/bundle"},
	{"finding", "internal/spans", "internal/exit", "internal/wire", "internal/rofs", "internal/outfile", "internal/demodata", "internal/budget", "internal/visible", "internal/quietterm", "internal/javatext", "internal/words"},
	{"internal/archtest", "internal/logtest", "internal/fixture", "internal/busytest"},
}

// product is the import table: each package with all that it may import from
// this module. An edge that is not here is a decision to be taken: add it only
// when the layering stays true, and say why in docs/ARCHITECTURE.md.
var product = rules{
	Layers: layers,
	Imports: map[string][]string{
		".": {"cli"},

		"tui": {"broker", "internal/logseek", "internal/narrate", "internal/quietterm", "internal/visible", "internal/words", "tui/internal/analysis", "tui/internal/batches", "tui/internal/compare", "tui/internal/files", "tui/internal/overview", "tui/internal/state", "tui/internal/ui"},
		"repair/apply": {
			"repair", "incident", "check", "broker", "replica", "epoch", "logdir", "manifest", "checkpoint", "segment", "batch",
			"finding", "internal/wire", "internal/rofs", "internal/outfile",
		},
		"cli":                       {"internal/registry", "broker", "check", "commitment", "epoch", "finding", "incident", "internal/archive", "internal/budget", "internal/bundle", "internal/collect", "internal/console", "internal/demodata", "internal/dump", "internal/dumpcompat", "internal/exit", "internal/exportrun", "internal/input", "internal/manifestrun", "internal/metrics", "internal/outfile", "internal/parse", "internal/repairrun", "internal/rofs", "internal/shard", "internal/verdict", "internal/visible", "internal/words", "logdir", "manifest", "repair", "repair/apply", "replica", "report", "segment", "serverlog", "tui"},
		"report":                    {"batch", "broker", "check", "checkpoint", "commitment", "diff", "epoch", "finding", "incident", "internal/narrate", "internal/registry", "internal/verdict", "internal/visible", "internal/wire", "internal/words", "kraft", "logdir", "manifest", "repair", "replica", "report/internal/clients", "report/internal/diagnosis", "report/internal/document", "report/internal/dumptext", "report/internal/election", "report/internal/history", "report/internal/inventory", "report/internal/page", "report/internal/recovery", "report/internal/restart", "segment"},
		"report/internal/clients":   {"incident", "internal/kafkacmd", "internal/narrate", "internal/visible", "internal/words", "internaltopic", "replica", "report/internal/page"},
		"report/internal/diagnosis": {"check", "commitment", "diff", "epoch", "finding", "incident", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "logdir", "replica", "report/internal/page"},
		"report/internal/document":  {"diff", "incident", "internal/bundle", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "kraft", "logdir", "replica", "report/internal/diagnosis", "report/internal/page"},
		"report/internal/dumptext":  {"batch", "checkpoint", "incident", "internal/javatext", "internal/registry", "internal/visible", "internal/wire", "internal/words", "internaltopic", "kraft", "logdir", "report/internal/page", "segment"},
		"report/internal/election":  {"broker", "commitment", "incident", "internal/kafkacmd", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "report/internal/page"},
		"report/internal/history":   {"incident", "internal/narrate", "internal/spans", "internal/verdict", "internal/visible", "internal/words", "kraft", "logdir", "report/internal/page"},
		"report/internal/inventory": {"commitment", "incident", "internal/verdict", "internal/visible", "internal/words", "logdir", "manifest", "replica", "report/internal/page"},
		"report/internal/page":      {"broker", "commitment", "diff", "finding", "incident", "internal/kafkacmd", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "logdir", "manifest", "repair", "replica"},
		"report/internal/recovery":  {"broker", "epoch", "finding", "incident", "internal/kafkacmd", "internal/verdict", "internal/visible", "internal/words", "logdir", "repair", "report/internal/page"},
		"report/internal/restart":   {"broker", "commitment", "incident", "internal/kafkacmd", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "logdir", "report/internal/page"},
		"internal/exit":             {},
		"internal/shard": {
			"finding", "incident", "internal/console", "internal/input", "internal/metrics", "internal/textfile", "internal/verdict", "internal/visible",
			"internal/words", "kraft", "logdir", "replica", "report", "segment",
		},
		"internal/metrics": {"finding", "incident", "internal/exit", "internal/outfile", "internal/verdict", "report"},
		"internal/console": {
			"internal/metrics",
			"internal/archive", "internal/exit", "internal/outfile", "internal/verdict", "internal/visible", "internal/words", "logdir", "report",
		},
		"internal/input": {"check", "checkpoint", "commitment", "incident", "internal/archive", "internal/bundle", "internal/console", "internal/exit", "internal/parse", "internal/registry", "internal/rofs", "internal/textfile", "internal/verdict", "internal/visible", "internal/wire", "internal/words", "internaltopic", "logdir", "repair", "segment", "serverlog"},
		"internal/dump": {
			"internal/registry", "batch", "checkpoint", "export", "incident", "internal/archive", "internal/console", "internal/exit", "internal/input", "internal/parse",
			"internal/rofs", "internal/visible", "internal/words", "internaltopic", "kraft", "logdir", "query", "report", "segment",
		},
		"internal/dumpcompat": {
			"internal/framing",
			"batch", "checkpoint", "internal/console", "internal/exit", "internal/javatext", "internal/rofs", "internal/visible", "internal/words",
			"internaltopic", "logdir", "report", "segment",
		},
		"internal/exportrun": {"commitment", "export", "incident", "internal/archive", "internal/bundle", "internal/console", "internal/dump", "internal/exit", "internal/input", "internal/outfile", "internal/parse", "internal/registry", "internal/verdict", "internal/visible", "internal/words", "logdir", "replica", "report", "segment"},
		"internal/manifestrun": {
			"internal/archive", "internal/console", "internal/exit", "internal/input", "internal/rofs", "internal/visible", "internal/words", "logdir",
			"manifest", "report", "segment",
		},
		"internal/repairrun": {
			"internal/console", "internal/exit", "internal/input", "internal/outfile", "logdir", "repair", "repair/apply", "report",
		},
		"internal/framing": {
			"batch",
		},
		"export": {"batch", "internal/bundle", "internal/registry", "replica", "segment"},

		"repair/internal/actions":    {"batch", "broker", "check", "checkpoint", "diff", "epoch", "finding", "incident", "internal/logread", "internal/spans", "internal/splice", "internal/words", "kraft", "logdir", "repair/internal/assemble", "repair/internal/epochfile", "repair/internal/logedit", "repair/internal/plan", "replica", "segment"},
		"repair/internal/assemble":   {"batch", "broker", "checkpoint", "diff", "epoch", "incident", "internal/logread", "internal/placement", "internal/spans", "internal/words", "logdir", "manifest", "repair/internal/plan", "replica", "segment"},
		"repair/internal/carve":      {"batch", "broker", "epoch", "incident", "internal/placement", "internal/words", "logdir", "repair/internal/assemble", "repair/internal/epochfile", "repair/internal/plan", "segment"},
		"repair/internal/epochfile":  {"checkpoint", "epoch", "incident", "internal/logread", "internal/words", "kraft", "logdir", "repair/internal/plan", "replica", "segment"},
		"repair/internal/plan":       {"broker", "checkpoint", "finding", "internal/words", "manifest", "replica"},
		"repair/internal/salvage":    {"broker", "diff", "epoch", "incident", "internal/logread", "internal/logseek", "internal/placement", "internal/spans", "internal/splice", "internal/words", "logdir", "repair/internal/assemble", "repair/internal/epochfile", "repair/internal/plan", "replica"},
		"repair/internal/logedit":    {"diff", "epoch", "finding", "incident", "internal/logread", "internal/placement", "internal/spans", "internal/splice", "internal/words", "logdir", "repair/internal/assemble", "repair/internal/epochfile", "repair/internal/plan", "replica"},
		"internal/splice":            {"epoch", "internal/logread", "internal/placement", "logdir", "replica"},
		"internal/placement":         {"batch", "epoch", "internal/logread", "internal/logseek", "logdir", "replica"},
		"internal/logread":           {"replica"},
		"internal/spans":             {},
		"repair":                     {"broker", "incident", "repair/internal/actions", "repair/internal/assemble", "repair/internal/carve", "repair/internal/epochfile", "repair/internal/plan", "repair/internal/salvage"},
		"internal/kafkacmd":          {"broker"},
		"internal/verdict":           {"broker", "check", "commitment", "diff", "finding", "incident", "internal/bundle", "internal/words", "internaltopic", "kraft", "logdir", "repair", "replica"},
		"internal/copywindow":        {"replica", "logdir", "kraft"},
		"incident":                   {"internal/bundle", "finding", "incident/internal/compare", "incident/internal/findings", "incident/internal/history", "incident/internal/loss", "incident/internal/model", "incident/internal/predict", "incident/internal/quorum", "incident/internal/reader", "incident/internal/topics", "incident/internal/txns", "internaltopic", "kraft", "logdir"},
		"incident/internal/compare":  {"internal/bundle", "internal/spans", "internal/words", "logdir", "diff", "epoch", "incident/internal/model", "incident/internal/reader", "internal/copywindow", "kraft", "replica", "serverlog"},
		"incident/internal/findings": {"broker", "check", "commitment", "diff", "epoch", "finding", "incident/internal/compare", "incident/internal/model", "incident/internal/quorum", "incident/internal/reader", "incident/internal/topics", "internal/budget", "internal/wire", "internal/words", "internaltopic", "kraft", "logdir", "replica", "segment"},
		"incident/internal/history":  {"batch", "commitment", "incident/internal/model", "internal/wire", "internal/words", "kraft", "logdir", "replica", "serverlog"},
		"incident/internal/loss":     {"internal/logread", "internal/spans", "internal/splice", "batch", "commitment", "diff", "epoch", "incident/internal/compare", "incident/internal/model", "incident/internal/topics", "internal/words", "internaltopic", "kraft", "logdir", "replica", "segment", "serverlog"},
		"incident/internal/model":    {"internal/spans", "broker", "check", "checkpoint", "commitment", "diff", "epoch", "finding", "internal/copywindow", "internal/kafkacmd", "internal/words", "kraft", "logdir", "replica", "segment", "serverlog"},
		"incident/internal/predict":  {"internal/spans", "broker", "check", "checkpoint", "commitment", "diff", "epoch", "finding", "incident/internal/compare", "incident/internal/loss", "incident/internal/model", "incident/internal/quorum", "incident/internal/topics", "internal/kafkacmd", "kraft", "logdir", "replica"},
		"incident/internal/quorum":   {"batch", "broker", "check", "finding", "incident/internal/model", "internal/kafkacmd", "internal/wire", "internal/words", "kraft", "logdir", "segment"},
		"incident/internal/reader":   {"commitment", "diff", "incident/internal/model", "incident/internal/quorum", "internal/budget", "internal/copywindow", "internal/wire", "kraft", "logdir", "replica", "segment", "serverlog"},
		"incident/internal/topics":   {"batch", "diff", "epoch", "incident/internal/model", "incident/internal/reader", "internal/budget", "internal/wire", "internaltopic", "kraft", "logdir", "replica", "segment"},
		"incident/internal/txns":     {"finding", "incident/internal/model", "incident/internal/topics", "internal/kafkacmd", "internal/words", "internaltopic", "logdir", "replica"},
		"tui/internal/analysis":      {"broker", "commitment", "epoch", "incident", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "kraft", "logdir", "repair", "replica", "tui/internal/state", "tui/internal/ui"},
		"tui/internal/batches":       {"internal/registry", "batch", "epoch", "finding", "incident", "internal/logseek", "internal/narrate", "internal/parse", "internal/visible", "internal/wire", "internal/words", "internaltopic", "kraft", "logdir", "query", "segment", "tui/internal/state", "tui/internal/ui"},
		"tui/internal/compare":       {"batch", "diff", "incident", "internal/narrate", "internal/visible", "internal/words", "replica", "tui/internal/state", "tui/internal/ui"},
		"tui/internal/files":         {"checkpoint", "finding", "incident", "internal/logseek", "internal/narrate", "internal/visible", "internal/words", "logdir", "repair", "replica", "segment", "tui/internal/batches", "tui/internal/state", "tui/internal/ui"},
		"tui/internal/overview":      {"check", "diff", "epoch", "finding", "incident", "internal/narrate", "internal/visible", "internal/words", "replica", "tui/internal/state", "tui/internal/ui"},
		"tui/internal/state":         {"internal/registry", "broker", "finding", "incident", "internal/narrate", "internal/verdict", "internal/visible", "internal/words", "logdir", "replica", "tui/internal/ui"},
		"tui/internal/ui":            {"internal/logseek", "internal/narrate", "internal/parse", "internal/visible", "internal/words", "logdir", "query", "segment"},
		"internal/narrate":           {"broker", "commitment", "diff", "finding", "incident", "internal/verdict", "internal/visible", "internal/words", "logdir", "replica"},

		"commitment": {"internal/textfile", "internal/words", "replica", "epoch", "logdir", "kraft", "internaltopic", "serverlog", "checkpoint", "segment", "batch", "finding", "internal/wire"},
		"diff":       {"internal/bundle", "internal/spans", "internal/budget", "internal/spill", "replica", "epoch", "logdir", "segment", "batch", "finding"},
		"check":      {"internal/words", "replica", "epoch", "logdir", "kraft", "internaltopic", "serverlog", "checkpoint", "segment", "batch", "finding", "internal/wire"},
		"broker":     {"internal/bundle", "internal/words", "batch", "checkpoint", "epoch", "internal/budget", "internal/framing", "internal/rofs", "internal/wire", "logdir", "segment"},

		"internal/registry": {"batch", "internal/wire", "logdir", "segment"},
		"internal/logseek":  {"logdir", "segment", "batch", "internal/rofs"},

		"replica": {"internal/bundle", "internal/spans", "internal/budget", "internal/spill", "internal/logseek", "epoch", "logdir", "kraft", "checkpoint", "segment", "batch", "internal/wire", "internal/rofs"},
		"query":   {"internal/registry", "internal/parse", "internaltopic", "kraft", "checkpoint", "segment", "batch", "internal/wire"},

		"epoch":         {"internal/words", "checkpoint", "segment", "batch"},
		"logdir":        {"internal/bundle", "internal/archive", "checkpoint", "segment", "batch", "internal/wire", "internal/rofs"},
		"kraft":         {"segment", "batch", "internal/schema", "internal/wire"},
		"internaltopic": {"batch", "internal/schema", "internal/javatext", "internal/wire"},
		"serverlog":     {"internal/textfile"},
		"manifest":      {"internal/textfile", "internal/rofs"},

		"checkpoint": {"internal/wire"},
		"segment":    {"internal/budget", "batch", "internal/wire", "internal/rofs"},
		"batch":      {"internal/wire"},

		"internal/receipt":  {"internal/textfile"},
		"internal/textfile": {"internal/archive"},
		"internal/bundle":   {"internal/visible", "internal/words"},
		"internal/collect":  {"broker", "check", "checkpoint", "internal/budget", "internal/bundle", "internal/console", "internal/copywindow", "internal/exit", "internal/input", "internal/outfile", "internal/parse", "internal/rofs", "internal/schema", "internal/textfile", "internal/visible", "internal/words", "internaltopic", "kraft", "logdir", "replica", "report", "segment"},
		"internal/archive":  {"internal/bundle", "internal/outfile", "internal/rofs"},
		"internal/parse":    {},
		"internal/spill":    {"internal/budget", "internal/outfile"},
		"internal/budget":   {},
		"internal/schema":   {"internal/javatext", "internal/wire"},

		"finding":            {},
		"internal/wire":      {},
		"internal/rofs":      {},
		"internal/outfile":   {},
		"internal/demodata":  {},
		"internal/visible":   {},
		"internal/quietterm": {},
		"internal/javatext":  {},
		"internal/words":     {},

		"internal/archtest": {},
		"internal/logtest":  {},
		"internal/fixture":  {},
		"internal/busytest": {},
	},

	// Remedies says, for some packages, what to do instead of importing them.
	Remedies: map[string]string{
		"finding":          "decoders and readers state facts; check, diff, commitment or incident turn them into findings",
		"internal/outfile": "only repair/apply writes log data; a file that the user named is created through internal/console",
		"internal/logtest": "it is for tests only",
		"internal/fixture": "it is for tests only",
	},

	// Writers are the only packages that may change the file system.
	Writers: []string{"repair/apply", "internal/outfile"},

	// TestSupport packages are imported by tests only. They may import
	// "testing" and write: no product code reaches them.
	TestSupport: []string{"internal/logtest", "internal/fixture", "internal/busytest"},

	// Forbidden packages of the standard library, each with the remedy.
	Forbidden: map[string]string{
		"testing":   "test helpers belong in _test.go files, internal/logtest or internal/fixture",
		"io/ioutil": "use io and os",
		"os/exec":   "kafsck starts no other program",
		"plugin":    "kafsck is one static binary",
		"unsafe":    "decode with internal/wire, which checks every bound",
		"net/http":  "kafsck talks to no network",
		"net":       "kafsck talks to no network",
	},

	// Libraries names each module outside the standard library with the
	// packages that may use it, so that a library can be replaced in one
	// place. A path covers all below it.
	Libraries: map[string][]string{
		"github.com/klauspost/compress":     {"batch", "internal/archive", "internal/bundle", "internal/logtest", "internal/fixture"},
		"github.com/pierrec/lz4/v4":         {"batch", "internal/logtest"},
		"github.com/fxamacker/cbor/v2":      {"internal/shard"},
		"github.com/spf13/cobra":            {"cli"},
		"github.com/spf13/pflag":            {"cli"},
		"github.com/schollz/progressbar/v3": {"internal/console"},
		"github.com/dustin/go-humanize":     {"internal/archive", "internal/parse", "check", "incident", "replica", "report/internal/restart", "internal/words"},
		"github.com/charmbracelet":          {"internal/visible", "tui", "tui/internal/ui"},
		"github.com/expr-lang/expr":         {"query"},
		"github.com/parquet-go/parquet-go":  {"export"},
		"github.com/twmb/avro":              {"internal/registry"},
		"github.com/bufbuild/protocompile":  {"internal/registry"},
		"google.golang.org/protobuf":        {"internal/registry"},
		"google.golang.org/genproto":        {"internal/registry"},
		"github.com/zeebo/xxh3":             {"diff", "replica"},
		"golang.org/x/text":                 {"internal/textfile"},
		"golang.org/x/term":                 {"internal/console", "tui"},
		"golang.org/x/sys":                  {"cli", "logdir", "repair/apply", "internal/rofs", "internal/outfile"},
		"github.com/google/go-cmp":          {"internal/logtest"},
		"github.com/rogpeppe/go-internal":   {"internal/logtest"},
	},
}
