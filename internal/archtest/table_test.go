package archtest

import "slices"

// Groups of folders that several rules name. Each includes the one before it.
var (
	helpers  = []string{"internal/formats", "internal/files", "internal/base"}
	decoders = with(helpers, "batch", "segment", "checkpoint", "epoch", "logdir", "kraft", "internaltopic", "serverlog", "manifest")
	readers  = with(decoders, "replica", "internal/logs", "replica/counterpart", "epoch", "logdir/logseek", "segment/indexrows", "records/registry", "records/readable", "records/recordjson", "broker/clusterstate")
	judges   = with(readers, "finding", "broker", "diff", "commitment", "check", "diff/splice", "replica/stored", "internal/admin", "broker/zkstate", "broker/groupreset", "incident/needs")
	answers  = with(judges, "incident", "repair", "internal/answer", "incident/tails")
)

func with(group []string, more ...string) []string { return slices.Concat(group, more) }

// product holds the rules of this module.
var product = rules{
	// Folders are listed from top to bottom. A rule covers all packages in its folder, except those in
	// a deeper folder that has a rule of its own. They may import each other and the folders that it names.
	Folders: []folder{
		{".", []string{"cli"}},
		{"cli/resident", []string{"cli", "internal/testing"}},
		{"incident/scenario", with(judges, "incident", "internal/testing")},
		{"incident/fakecluster", with(judges, "incident", "broker/fetched", "internal/testing")},
		{"repair/plantest", with(answers, "internal/testing")},
		{"internal/rofstest", []string{"internal/files"}},
		{"cmd/kafsck-restore", with(helpers, "batch", "export", "replica/counterpart", "broker/fetched", "broker/groupreset", "internal/outfile")},

		{"cli", with(answers, "tui", "report", "export", "query", "records/search", "repair/apply", "segment/framing", "internal/outfile")},
		{"tui", with(answers, "query", "export", "records/search")},
		{"records/search", with(readers, "query", "internal/answer")},
		{"report", answers},
		{"export", readers},
		{"internal/answer", with(judges, "incident", "repair", "incident/tails")},

		// Apply verifies a result without the code that planned it, so it does not use repair/internal.
		{"repair/apply", with(readers, "repair", "incident", "check", "broker", "finding", "internal/outfile")},
		{"repair", with(judges, "incident", "repair/internal")},
		{"repair/internal", with(judges, "incident", "incident/tails")},
		{"incident/tails", with(judges, "incident")},
		{"incident", judges},

		{"internal/admin", []string{"broker", "internal/base"}},
		{"incident/needs", []string{"finding"}},
		{"broker/zkstate", with(decoders, "broker", "broker/clusterstate")},
		{"diff/splice", with(readers, "diff")},
		{"replica/stored", with(readers, "broker")},
		{"check", with(readers, "finding", "broker")},
		{"commitment", with(readers, "finding")},
		{"diff", with(readers, "finding")},
		{"finding", nil},

		{"query", with(decoders, "records/registry", "records/readable", "segment/indexrows")},
		{"internal/logs", with(decoders, "replica", "logdir/logseek", "broker/clusterstate")},
		{"broker/clusterstate", with(decoders, "broker")},
		{"broker", with(decoders, "segment/framing")},
		{"segment/indexrows", decoders},
		{"replica", with(decoders, "logdir/logseek", "epoch")},
		{"epoch", decoders},
		{"logdir/logseek", decoders},
		{"records/recordjson", with(decoders, "records/registry")},
		{"records/readable", with(decoders, "records/registry")},
		{"records/registry", decoders},

		{"epoch", with(helpers, "batch", "segment", "checkpoint")},
		{"logdir", with(helpers, "batch", "segment", "checkpoint")},
		{"kraft", with(helpers, "batch", "segment")},
		{"internaltopic", with(helpers, "batch")},
		{"serverlog", helpers},
		{"manifest", helpers},
		{"checkpoint", helpers},
		{"segment", with(helpers, "batch")},
		{"replica/counterpart", nil},
		{"segment/framing", []string{"batch"}},
		{"broker/fetched", with(helpers, "batch")},
		{"batch", helpers},

		{"internal/formats", []string{"internal/files", "internal/base", "broker/groupreset"}},
		{"broker/groupreset", nil},
		{"internal/files", []string{"internal/outfile", "internal/base"}},
		{"internal/outfile", nil},
		{"internal/base", nil},
		{"internal/testing", nil},
	},

	// Remedies says, for some folders, what to do instead of importing them.
	Remedies: map[string]string{
		"finding":          "decoders and readers state facts; check, diff, commitment or incident turn them into findings",
		"internal/outfile": "only repair/apply writes log data; a file that the user named is created through cli/console",
		"internal/testing": "it is for tests only",
	},

	// Writers are the only packages that may change the file system.
	Writers: []string{"repair/apply", "internal/outfile"},

	// TestSupport packages are imported by tests only. They may import
	// "testing" and write: no product code reaches them.
	TestSupport: []string{"internal/logtest", "internal/fixture", "internal/busytest", "incident/scenario", "repair/plantest", "internal/rofstest", "incident/fakecluster",
		"internal/historytest", "cli/resident"},

	// Forbidden packages of the standard library, each with the remedy.
	Forbidden: map[string]string{
		"testing":   "test helpers belong in _test.go files, internal/logtest or internal/fixture",
		"io/ioutil": "use io and os",
		"os/exec":   "only kafsck recover and --bootstrap-server start other programs",
		"plugin":    "kafsck is one static binary",
		"unsafe":    "decode with internal/wire, which checks every bound",
		"net/http":  "kafsck talks to no network",
		"net":       "kafsck talks to no network",
	},

	// Exempt names the packages that may use a forbidden one all the same.
	Exempt: map[string][]string{
		"net":      {"cmd/kafsck-restore/clientconfig"},
		"net/http": {"cmd/kafsck-restore/clientconfig"},
		"os/exec":  {"cli/remote", "cli/recovery", "cli/restorer"},
	},

	// Libraries names each module outside the standard library with the
	// packages that may use it, so that a library can be replaced in one
	// place. Both paths cover everything below them.
	Libraries: map[string][]string{
		"github.com/klauspost/compress":              {"batch", "format/archive", "format/bundle", "cli/demodata", "format/zookeeper", "internal/logtest", "internal/historytest", "internal/fixture"},
		"github.com/pierrec/lz4/v4":                  {"batch", "records/readable", "internal/logtest"},
		"github.com/fxamacker/cbor/v2":               {"cli/shard"},
		"github.com/twmb/franz-go":                   {"cmd/kafsck-restore/restore", "cmd/kafsck-restore/cluster", "cmd/kafsck-restore/clientconfig"},
		"github.com/jcmturner/gokrb5/v8":             {"cmd/kafsck-restore/clientconfig"},
		"github.com/magiconair/properties":           {"cmd/kafsck-restore/clientconfig"},
		"github.com/pavlo-v-chernykh/keystore-go/v4": {"cmd/kafsck-restore/clientconfig"},
		"github.com/youmark/pkcs8":                   {"cmd/kafsck-restore/clientconfig"},
		"software.sslmate.com/src/go-pkcs12":         {"cmd/kafsck-restore/clientconfig"},
		"github.com/segmentio/encoding":              {"export"},
		"github.com/spf13/cobra":                     {"cli"},
		"github.com/spf13/pflag":                     {"cmd/kafsck-restore/command", "cli"},
		"github.com/dustin/go-humanize":              {"format/archive", "internal/parse", "check", "incident", "replica", "report/restart", "internal/words"},
		"github.com/charmbracelet":                   {"internal/visible", "tui", "tui/ui"},
		"github.com/expr-lang/expr":                  {"query"},
		"github.com/parquet-go/parquet-go":           {"export"},
		"github.com/mikelolasagasti/xz":              {"format/archive"},
		"github.com/bufbuild/protocompile":           {"records/registry"},
		"google.golang.org/protobuf":                 {"records/registry"},
		"google.golang.org/genproto":                 {"records/registry"},
		"github.com/zeebo/xxh3":                      {"cmd/kafsck-restore/restore", "cmd/kafsck-restore/match", "diff", "replica", "format/bundle"},
		"golang.org/x/text":                          {"format/textfile"},
		"golang.org/x/term":                          {"cmd/kafsck-restore/command", "cli/console", "tui"},
		"golang.org/x/sys":                           {"cli", "logdir", "records/literal", "records/search", "repair/apply", "internal/rofs", "internal/outfile"},
		"github.com/google/go-cmp":                   {"internal/testing"},
		"github.com/rogpeppe/go-internal":            {"internal/logtest"},
	},
}
