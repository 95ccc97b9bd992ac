package archtest

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
)

// mayReadStoredEpochs lists the files and folders that may read leader-epoch-checkpoint as it is stored, by their reason. All
// others take it as evidence, and so read replica.Log.Credible, or Extent.Listed for its first entry.
var mayReadStoredEpochs = map[string][]string{
	"they judge the file, or correct batch headers by it": {
		"replica/credible.go", "replica/epochindex.go", "replica/read.go", "replica/pass.go", "replica/quick.go", "replica/shortruns.go",
		"incident/compare/checkpoint.go", "incident/compare/epochs.go", "incident/compare/retries.go",
		"replica/placement/log.go",
	},
	"they judge its first entry for Copy.Extent": {
		"incident/logstart", "incident/model/firstentry.go", "logdir/offsets.go", "incident/model/remoteepochs.go",
	},
	"they report what the file has": {
		"incident/check", "incident/inspect/partition.go", "incident/inspect/remote.go",
		"incident/model/epochs.go", "incident/model/hotcopy.go", "incident/history/logevents.go",
	},
	"they predict what Kafka does with the file": {
		"broker", "incident/predict", "incident/model/brokerstate.go", "incident/model/catchup.go",
	},
	"they repair the file, or must fit what Kafka loads from it": {
		"repair/epochfile", "repair/epochs.go", "repair/rebuild", "repair/salvage/line.go", "repair/apply/verify_rebuilt.go",
		"diff/splice/proof.go", "cli/prestart/repair_tiered.go",
	},
	"they store the file": {"cli/collect", "cli/shard/partition.go"},
	"they run without a pass over the batches": {
		"incident/history/partition.go", "incident/model/lostdisks.go",
		"replica/keptend/compare.go", "tui/logmap/evidence.go",
	},
	"they read that of the metadata log": {"incident/quorum"},
}

// storedEpochsIn finds the places at which a file reads the stored checkpoint of a log without being listed.
func storedEpochsIn(t *tree, p *pkg, f *file) (bad []string) {
	if !f.compiled || isListed(mayReadStoredEpochs, f) {
		return nil
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && isStoredEpochs(p.info, s) {
			bad = append(bad, fmt.Sprintf("%s:%d: reads the stored leader-epoch-checkpoint: use replica.Log.Credible", f.name, t.fset.Position(s.Pos()).Line))
		}
		return true
	})
	return bad
}

// isStoredEpochs recognises Log.Checkpoint and Log.Loaded of package replica, and Partition.Epochs.Entries of package logdir.
func isStoredEpochs(info *types.Info, s *ast.SelectorExpr) bool {
	if isField(info, s, "replica", "Checkpoint") || isField(info, s, "replica", "Loaded") {
		return true
	}
	parent, ok := s.X.(*ast.SelectorExpr)
	return ok && s.Sel.Name == "Entries" && isField(info, parent, "logdir", "Epochs")
}

func isField(info *types.Info, s *ast.SelectorExpr, packageName, name string) bool {
	v, ok := info.Uses[s.Sel].(*types.Var)
	isNamed := ok && v.IsField() && v.Name() == name
	return isNamed && v.Pkg().Name() == packageName
}

// mayReadOffsetLines lists the files and folders that may read the lines of an offset checkpoint, by their reason. All others take
// a logdir.Offset, which says what a missing line means.
var mayReadOffsetLines = map[string][]string{
	"they read the file": {"format", "logdir", "replica/unnamed/names.go"},
	"they show the file": {"cli/dump", "cli/dumpcompat", "records/query", "report/dump.go", "report/dumptext", "report/repairs/entries.go", "tui/files/textfile.go"},
	"they check the file": {
		"incident/check/logdir.go", "incident/check/broker.go", "incident/check/offsets.go", "incident/check/scan.go", "incident/logstart/lostlines.go",
	},
	"they predict what Kafka does with the file": {"broker/start.go", "incident/fakecluster"},
	"they repair the file": {
		"repair/aside.go", "repair/checkpoints.go", "repair/recoverypoint.go", "repair/reads.go", "repair/rewrite.go", "repair/plan",
		"cli/prestart/repair_tiered.go",
	},
	"it verifies a repair by rules of its own": {"repair/apply"},
	"they are not part of the product":         {"bench", "conformance", "internal", "tools"},
}

// offsetLinesIn finds the places at which a file reads the lines of an offset checkpoint without being listed.
func offsetLinesIn(t *tree, p *pkg, f *file) (bad []string) {
	if !f.compiled || isListed(mayReadOffsetLines, f) {
		return nil
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && isOffsetLine(p.info, s) {
			bad = append(bad, fmt.Sprintf("%s:%d: reads a line of an offset checkpoint: use a logdir.Offset", f.name, t.fset.Position(s.Pos()).Line))
		}
		return true
	})
	return bad
}

func isOffsetLine(info *types.Info, s *ast.SelectorExpr) bool {
	receiver := info.TypeOf(s.X)
	if receiver == nil || !slices.Contains([]string{"Line", "Lookup", "IntactLine", "Entries", "CompleteEntries"}, s.Sel.Name) {
		return false
	}
	name := types.TypeString(receiver, (*types.Package).Name)
	return name == "*logdir.CheckpointFile" || name == "*checkpoint.OffsetFile"
}

func isListed(byReason map[string][]string, f *file) bool {
	for _, paths := range byReason {
		if slices.ContainsFunc(paths, func(path string) bool { return below(f.name, path) }) {
			return true
		}
	}
	return false
}
