package incident_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/incident/finding"
	"kafsck/internal/fixture"
)

// raisedElsewhere names the test of each code that TestEveryCode cannot raise by one change to a recording. An entry is
// either the path of a script, or DIRECTORY.FUNCTION. That test must raise the finding itself and fail without it; an
// anomaly of package replica, or a sentence in the output, is not enough.
var raisedElsewhere = map[finding.Code]string{
	"missed-tombstone":               "cli/testdata/script/missed.txtar",
	"log-of-other-cluster":           "cli/testdata/script/other-cluster.txtar",
	"checkpoint-not-a-file":          "cli/testdata/script/checkpoint-choices.txtar",
	"missed-marker":                  "cli/testdata/script/missed.txtar",
	"deletion-undone":                "internal/historytest.TestUndoneDeletionOfATieredLogIsNamed",
	"log-starts-differ":              "incident.TestReplicasMayBeginApartOnlyIfKafkaExplainsIt",
	"removed-segments-open":          "incident/check.TestOpenSegments",
	"embedded-batch":                 "incident/check.TestEmbeddedBatch",
	"epoch-file-lacks-remote":        "cli.TestShortCheckpointOfTieredLog",
	"index-span-missing":             "incident/check.TestIndexesThatLackEntries",
	"txnindex-behind":                "incident/check.TestIndexesThatLackEntries",
	"not-compared":                   "incident/check.TestLimitsOfTheComparison",
	"producers-not-compared":         "incident/check.TestLimitsOfTheComparison",
	"message-format-falls-back":      "incident/check.TestLogs",
	"batch-attributes-unknown":       "incident/check.TestProducers",
	"batch-header-impossible":        "incident/check.TestProducers",
	"records-missing-in-batches":     "incident/check.TestProducers",
	"sequence-repeat":                "incident/check.TestProducers",
	"sequence-start":                 "incident/check.TestProducers",
	"timestamp-negative":             "incident/check.TestProducers",
	"transaction-marker-invalid":     "incident/check.TestProducers",
	"voter-directory-mismatch":       "incident/check.TestQuorum",
	"timestamp-in-seconds":           "incident/check.TestTimestampsInSeconds",
	"disk-full":                      "cli.TestFullDiskInTheServerLog",
	"records-not-decoded":            "cli.TestRecordsNotDecoded",
	"retention-empties-log":          "cli.TestStartPredictsExpiry",
	"partition-marked-failed":        "cli/testdata/script/failed-partitions.txtar",
	"start-failed":                   "cli/testdata/script/failed_start.txtar",
	"journal-read-offset":            "cli/testdata/script/field_errors.txtar",
	"metadata-stale":                 "cli/testdata/script/pairs.txtar",
	"prestart-file-stays":            "cli/testdata/script/prestart.txtar",
	"truncated-at-start":             "cli/testdata/script/prestart.txtar",
	"zookeeper-migration-left":       "incident.TestControllerThatBeginsAMigration",
	"bootstrap-checkpoint-damaged":   "incident.TestDirectoriesAndNodes",
	"directory-id":                   "incident.TestDirectoriesAndNodes",
	"metadata-snapshot-conflict":     "incident.TestDirectoriesAndNodes",
	"metadata-snapshot-missing":      "incident.TestDirectoriesAndNodes",
	"metadata-snapshot-unusable":     "incident.TestDirectoriesAndNodes",
	"node-id-mismatch":               "incident.TestDirectoriesAndNodes",
	"quorum-leader-conflict":         "incident.TestDirectoriesAndNodes",
	"remote-segments-not-checked":    "incident.TestDirectoriesAndNodes",
	"replicas-missing":               "incident.TestMissingReplicas",
	"producer-blocked":               "incident.TestProducerBlocked",
	"committed-by-later-transaction": "cli/testdata/script/later-commit.txtar",
	"transaction-partly-visible":     "cli/testdata/script/unseen-faults.txtar",
	"quorum-lost":                    "incident.TestQuorumLost",
	"zookeeper-damaged":              "incident.TestStartOfZooKeeper",
	"zookeeper-epoch":                "incident.TestStartOfZooKeeper",
	"zookeeper-incomplete":           "incident.TestStartOfZooKeeper",
	"zookeeper-members-differ":       "incident.TestStartOfZooKeeper",
	"zookeeper-broker-id":            "incident.TestZooKeeperAgreement",
	"zookeeper-cluster-id":           "incident.TestZooKeeperAgreement",
	"zookeeper-older":                "incident.TestZooKeeperAgreement",
	"zookeeper-topic-deleting":       "incident.TestZooKeeperAgreement",
	"zookeeper-topic-id":             "incident.TestZooKeeperAgreement",
	"zookeeper-topic-missing":        "incident.TestZooKeeperAgreement",
}

// TestCodesRaisedElsewhere checks that each of those tests exists, names its code, and does not skip itself.
func TestCodesRaisedElsewhere(t *testing.T) {
	root := fixture.Root(t)
	functions := map[string]map[string]*ast.FuncDecl{} // by directory and name
	for code, test := range raisedElsewhere {
		if strings.HasSuffix(test, ".txtar") {
			script, err := os.ReadFile(filepath.Join(root, test))
			if err != nil {
				t.Fatal(err)
			}
			if !regexp.MustCompile(`(?m)^json finding code=` + string(code) + `\s`).Match(script) {
				t.Errorf("%s does not demand the finding %s", test, code)
			}
			continue
		}
		dir, name, _ := strings.Cut(test, ".")
		if functions[dir] == nil {
			functions[dir] = testFunctions(t, filepath.Join(root, dir))
		}
		switch f := functions[dir][name]; {
		case f == nil:
			t.Errorf("%s: there is no test %s", code, test)
		case !namesCode(f, code):
			t.Errorf("%s does not name %s", test, code)
		case maySkip(f):
			t.Errorf("%s may be skipped, so an ordinary run need not raise %s", test, code)
		}
	}
}

func testFunctions(t *testing.T, dir string) map[string]*ast.FuncDecl {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	functions := map[string]*ast.FuncDecl{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
				functions[f.Name.Name] = f
			}
		}
	}
	return functions
}

// namesCode reports whether a function has a code in a string or as a constant. A comment does not count.
func namesCode(f *ast.FuncDecl, code finding.Code) bool {
	word := regexp.MustCompile(`[^a-z!-]` + string(code) + `[^a-z-]`)
	constant := strings.ReplaceAll(string(code), "-", "")
	return slices.ContainsFunc(slices.Collect(ast.Preorder(f.Body)), func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.BasicLit:
			return word.MatchString(n.Value)
		case *ast.SelectorExpr:
			return strings.EqualFold(n.Sel.Name, constant)
		}
		return false
	})
}

func maySkip(f *ast.FuncDecl) bool {
	return slices.ContainsFunc(slices.Collect(ast.Preorder(f.Body)), func(node ast.Node) bool {
		call, ok := node.(*ast.SelectorExpr)
		return ok && strings.HasPrefix(call.Sel.Name, "Skip")
	})
}
