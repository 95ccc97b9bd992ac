package archtest

import "slices"

// Groups of folders that several rules name. Each includes the one before it.
var (
	helpers  = []string{"internal/formats", "internal/files", "internal/base"}
	decoders = with(helpers, "batch", "segment", "checkpoint", "epoch", "logdir", "kraft", "internaltopic", "serverlog", "manifest")
	readers  = with(decoders, "replica", "internal/logs", "internal/logs/counterpart", "internal/logs/epochentries", "internal/logs/logseek", "internal/logs/indexrows", "internal/formats/registry", "internal/formats/readable", "internal/formats/recordjson", "internal/admin/clusterstate")
	judges   = with(readers, "finding", "broker", "diff", "commitment", "check", "internal/logs/splice", "internal/logs/stored", "internal/admin", "internal/admin/zkstate", "internal/admin/groupreset", "internal/admin/needs")
	answers  = with(judges, "incident", "repair", "internal/answer", "internal/answer/tails")
)

func with(group []string, more ...string) []string { return slices.Concat(group, more) }

// product holds the rules of this module.
var product = rules{
	// Folders are listed from top to bottom. A rule covers all packages in its folder, except those in
	// a deeper folder that has a rule of its own. They may import each other and the folders that it names.
	Folders: []folder{
		{".", []string{"cli"}},
		{"internal/testing/historytest/resident", []string{"cli", "internal/testing"}},
		{"internal/testing/scenario", with(judges, "incident", "internal/testing")},
		{"internal/testing/fakecluster", with(judges, "incident", "internal/logs/fetched", "internal/testing")},
		{"internal/testing/plantest", with(answers, "internal/testing")},
		{"internal/testing/rofstest", []string{"internal/files"}},
		{"cmd/kafsck-restore", with(helpers, "batch", "export", "internal/logs/counterpart", "internal/logs/fetched", "internal/admin/groupreset", "internal/files/outfile")},

		{"cli", with(answers, "tui", "report", "export", "query", "internal/search", "repair/apply", "internal/logs/framing", "internal/files/outfile")},
		{"tui", with(answers, "query", "export", "internal/search")},
		{"internal/search", with(readers, "query", "internal/answer")},
		{"report", answers},
		{"export", readers},
		{"internal/answer", with(judges, "incident", "repair", "internal/answer/tails")},

		// Apply verifies a result without the code that planned it, so it does not use repair/internal.
		{"repair/apply", with(readers, "repair", "incident", "check", "broker", "finding", "internal/files/outfile")},
		{"repair", with(judges, "incident", "repair/internal")},
		{"repair/internal", with(judges, "incident", "internal/answer/tails")},
		{"internal/answer/tails", with(judges, "incident")},
		{"incident", judges},

		{"internal/admin", []string{"broker", "internal/base"}},
		{"internal/admin/needs", []string{"finding"}},
		{"internal/admin/zkstate", with(decoders, "broker", "internal/admin/clusterstate")},
		{"internal/logs/splice", with(readers, "diff")},
		{"internal/logs/stored", with(readers, "broker")},
		{"check", with(readers, "finding", "broker")},
		{"commitment", with(readers, "finding")},
		{"diff", with(readers, "finding")},
		{"finding", nil},

		{"query", with(decoders, "internal/formats/registry", "internal/formats/readable", "internal/logs/indexrows")},
		{"internal/logs", with(decoders, "replica", "internal/logs/logseek", "internal/admin/clusterstate")},
		{"internal/admin/clusterstate", with(decoders, "broker")},
		{"broker", with(decoders, "internal/logs/framing")},
		{"internal/logs/indexrows", decoders},
		{"replica", with(decoders, "internal/logs/logseek", "internal/logs/epochentries")},
		{"internal/logs/epochentries", decoders},
		{"internal/logs/logseek", decoders},
		{"internal/formats/recordjson", with(decoders, "internal/formats/registry")},
		{"internal/formats/readable", with(decoders, "internal/formats/registry")},
		{"internal/formats/registry", decoders},

		{"epoch", with(helpers, "batch", "segment", "checkpoint")},
		{"logdir", with(helpers, "batch", "segment", "checkpoint")},
		{"kraft", with(helpers, "batch", "segment")},
		{"internaltopic", with(helpers, "batch")},
		{"serverlog", helpers},
		{"manifest", helpers},
		{"checkpoint", helpers},
		{"segment", with(helpers, "batch")},
		{"internal/logs/counterpart", nil},
		{"internal/logs/framing", []string{"batch"}},
		{"internal/logs/fetched", with(helpers, "batch")},
		{"batch", helpers},

		{"internal/formats", []string{"internal/files", "internal/base", "internal/admin/groupreset"}},
		{"internal/admin/groupreset", nil},
		{"internal/files", []string{"internal/files/outfile", "internal/base"}},
		{"internal/files/outfile", nil},
		{"internal/base", nil},
		{"internal/testing", nil},
	},

	// Remedies says, for some folders, what to do instead of importing them.
	Remedies: map[string]string{
		"finding":                "decoders and readers state facts; check, diff, commitment or incident turn them into findings",
		"internal/files/outfile": "only repair/apply writes log data; a file that the user named is created through cli/console",
		"internal/testing":       "it is for tests only",
	},

	// Writers are the only packages that may change the file system.
	Writers: []string{"repair/apply", "internal/files/outfile"},

	// TestSupport packages are imported by tests only. They may import
	// "testing" and write: no product code reaches them.
	TestSupport: []string{"internal/testing/logtest", "internal/testing/fixture", "internal/testing/busytest", "internal/testing/scenario", "internal/testing/plantest", "internal/testing/rofstest", "internal/testing/fakecluster",
		"internal/testing/historytest", "internal/testing/historytest/resident"},

	// Forbidden packages of the standard library, each with the remedy.
	Forbidden: map[string]string{
		"testing":   "test helpers belong in _test.go files, internal/testing/logtest or internal/testing/fixture",
		"io/ioutil": "use io and os",
		"os/exec":   "only kafsck recover and --bootstrap-server start other programs",
		"plugin":    "kafsck is one static binary",
		"unsafe":    "decode with internal/formats/wire, which checks every bound",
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
		"github.com/klauspost/compress":              {"batch", "internal/files/archive", "internal/files/bundle", "internal/files/demodata", "internal/formats/zookeeper", "internal/testing/logtest", "internal/testing/historytest", "internal/testing/fixture"},
		"github.com/pierrec/lz4/v4":                  {"batch", "internal/formats/readable", "internal/testing/logtest"},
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
		"github.com/dustin/go-humanize":              {"internal/files/archive", "internal/base/parse", "check", "incident", "replica", "report/restart", "internal/base/words"},
		"github.com/charmbracelet":                   {"internal/base/visible", "tui", "tui/ui"},
		"github.com/expr-lang/expr":                  {"query"},
		"github.com/parquet-go/parquet-go":           {"export"},
		"github.com/mikelolasagasti/xz":              {"internal/files/archive"},
		"github.com/bufbuild/protocompile":           {"internal/formats/registry"},
		"google.golang.org/protobuf":                 {"internal/formats/registry"},
		"google.golang.org/genproto":                 {"internal/formats/registry"},
		"github.com/zeebo/xxh3":                      {"cmd/kafsck-restore/restore", "cmd/kafsck-restore/match", "diff", "replica", "internal/files/bundle"},
		"golang.org/x/text":                          {"internal/files/textfile"},
		"golang.org/x/term":                          {"cmd/kafsck-restore/command", "cli/console", "tui"},
		"golang.org/x/sys":                           {"cli", "logdir", "internal/base/literal", "internal/search", "repair/apply", "internal/files/rofs", "internal/files/outfile"},
		"github.com/google/go-cmp":                   {"internal/testing"},
		"github.com/rogpeppe/go-internal":            {"internal/testing/logtest"},
	},
}
