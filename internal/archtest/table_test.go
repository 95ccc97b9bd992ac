package archtest

// product holds the rules of this module.
var product = rules{
	// Folders are listed from top to bottom. A folder imports only those below it. The dot stands for main.go.
	Folders: []string{
		"cmd", ".", "cli", "tui", "report", "verdict", "repair", "incident", "records", "diff", "replica", "broker",
		"logdir", "epoch", "format", "segment", "batch", "internal",
	},

	// Restricted packages may be imported only by the packages that are named with them, or lie below those.
	Restricted: map[string]restriction{
		"internal/outfile": {
			[]string{"cmd", "cli", "repair/apply", "format/archive", "format/incidentdir", "internal/spill"},
			"only repair/apply writes log data; a file that the user named is created through cli/console",
		},
	},

	// Independent packages import nothing of their own folder, apart from the packages that are named with them.
	Independent: map[string]restriction{
		"repair/apply": {
			[]string{"repair/plan"},
			"it verifies a result without the code that planned it",
		},
	},

	// Writers are the only packages that may change the file system.
	Writers: []string{"repair/apply", "internal/outfile"},

	// TestSupport packages are imported by tests only. They may import
	// "testing" and write: no product code reaches them.
	TestSupport: []string{"internal/logtest", "internal/fixture", "internal/sweep", "internal/busytest", "incident/scenario", "repair/plantest", "internal/rofstest", "incident/fakecluster",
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
		"github.com/pavlo-v-chernykh/keystore-go/v4": {"cmd/kafsck-restore/clientconfig"},
		"github.com/youmark/pkcs8":                   {"cmd/kafsck-restore/clientconfig"},
		"software.sslmate.com/src/go-pkcs12":         {"cmd/kafsck-restore/clientconfig"},
		"github.com/segmentio/encoding":              {"records/export"},
		"github.com/spf13/cobra":                     {"cli"},
		"github.com/spf13/pflag":                     {"cmd/kafsck-restore/command", "cli"},
		"github.com/dustin/go-humanize":              {"format/archive", "internal/parse", "incident", "replica", "report/restart", "internal/words"},
		"github.com/charmbracelet":                   {"internal/visible", "format/serverlog", "tui"},
		"github.com/axiomhq/hyperloglog":             {"records/stats"},
		"github.com/HdrHistogram/hdrhistogram-go":    {"records/stats"},
		"github.com/expr-lang/expr":                  {"records/query"},
		"github.com/parquet-go/parquet-go":           {"records/export"},
		"github.com/mikelolasagasti/xz":              {"format/archive"},
		"github.com/bufbuild/protocompile":           {"records/registry"},
		"google.golang.org/protobuf":                 {"records/registry"},
		"google.golang.org/genproto":                 {"records/registry"},
		"github.com/zeebo/xxh3":                      {"cmd/kafsck-restore/restore", "cmd/kafsck-restore/match", "diff", "replica", "format/bundle"},
		"golang.org/x/sync":                          {"internal/overlap"},
		"golang.org/x/text":                          {"format/textfile"},
		"golang.org/x/term":                          {"cmd/kafsck-restore/command", "cli/console", "tui"},
		"golang.org/x/sys":                           {"cli", "logdir", "records/literal", "records/search", "repair/apply", "internal/rofs", "internal/outfile"},
		"github.com/google/go-cmp":                   {"incident/scenario"},
		"github.com/rogpeppe/go-internal":            {"internal/logtest"},
	},
}
