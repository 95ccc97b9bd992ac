package explain

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/logdir"
	"kafsck/verdict"
)

// longEntries are the families of codes that package check explains.
var longEntries = strings.Fields("finding.Code diff.Kind model.Cause broker.Reason usage.Reason")

// notCodes are the families of string constants that need no explanation.
var notCodes = slices.Concat(
	// A verb, the values of flags and a field of --where, which --help describes.
	strings.Fields("request.Verdict model.Answer dump.Kind dumptext.ValueFormat exportrun.Format page.Level statement.On statement.Flag restorer.Program query.Key"),
	// Kafka's own words, and the names of files and of JSON lines.
	strings.Fields("model.Delete model.Compact serverprops.Broker serverprops.Controller indexrows.Kind dumprecord.Metadata carve.Carved zookeeper.Current zookeeper.Accepted incidentdir.Checksums"),
	strings.Fields("plan.High plan.Recovery plan.Log plan.Cleaner plan.Plan receipt.Header receipt.Exported receipt.Removed receipt.Confirmation receipt.Pipeline receipt.Committed"),
	// The reasons in a receipt, which kafsck-restore prints as sentences.
	[]string{"receipt.Reason"},
	// What kafsck recover says to its own parts.
	strings.Fields("task.Verb restorecall.Flag restorecall.Want restorecall.Outcome agent.Collect agent.Apply agent.Status agent.Logs remote.Serve remote.Print remote.Ping"),
	// Values that are reported in other words, or not at all.
	strings.Fields("anomaly.Kind bundle.SizeLimit bundle.Stop check.Kind check.Scope commitment.Acked clusterstate.Origin restore.Check restore.Choice closing.Fate steps.Event"),
)

var (
	codeLike  = regexp.MustCompile(`^[a-z][a-zA-Z0-9]*(-[a-z0-9]+)*$`)
	firstWord = regexp.MustCompile(`^[A-Z][a-z]*`)
)

// declaredCodes returns the values of the product's exported string constants that look like codes, by family.
func declaredCodes(t *testing.T) map[string][]string {
	families := map[string][]string{}
	notProduct := strings.Fields("bench conformance deploy packaging testdata tools tui busytest fakecluster fixture historytest logtest plantest rofstest scenario resident")
	err := filepath.WalkDir("../..", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains(notProduct, d.Name()) || d.Name() != ".." && d.Name()[0] == '.'):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, decl := range file.Decls {
			if constants, ok := decl.(*ast.GenDecl); ok && constants.Tok == token.CONST {
				for _, spec := range constants.Specs {
					addCodes(families, file.Name.Name, spec.(*ast.ValueSpec))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	// These two are numbers with a String method.
	for c := verdict.OK; c <= verdict.Lost; c++ {
		families["verdict.Class"] = append(families["verdict.Class"], c.String())
	}
	for k := logdir.NoteSymlink; codeLike.MatchString(k.String()); k++ {
		families["logdir.NoteKind"] = append(families["logdir.NoteKind"], k.String())
	}
	return families
}

func addCodes(families map[string][]string, pkg string, spec *ast.ValueSpec) {
	for i, value := range spec.Values {
		literal, ok := value.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING || !spec.Names[i].IsExported() {
			continue
		}
		family := firstWord.FindString(spec.Names[i].Name)
		switch typ := spec.Type.(type) {
		case *ast.Ident:
			family = typ.Name
		case *ast.SelectorExpr:
			family = typ.Sel.Name
		}
		if code, _ := strconv.Unquote(literal.Value); codeLike.MatchString(code) {
			families[pkg+"."+family] = append(families[pkg+"."+family], code)
		}
	}
}

func TestEveryDeclaredCodeIsExplained(t *testing.T) {
	families := declaredCodes(t)
	explained := map[string][]string{}
	for _, g := range groups {
		var declared []string
		for _, family := range strings.Fields(g.declared) {
			declared = append(declared, families[family]...)
			for _, e := range g.entries {
				explained[family] = append(explained[family], e.code)
			}
		}
		for _, e := range g.entries {
			if g.declared != "" && !slices.Contains(declared, e.code) {
				t.Errorf("%s: %q is not declared in %s", g.name, e.code, g.declared)
			}
		}
	}
	for family, codes := range families {
		for _, code := range codes {
			_, isFinding := check.Lookup(finding.Code(code))
			_, isTerm := check.LookupTerm(code)
			hasLongEntry := slices.Contains(longEntries, family) && (isFinding || isTerm)
			if !hasLongEntry && !slices.Contains(explained[family], code) && !slices.Contains(notCodes, family) {
				t.Errorf("%s %q is not explained: add a row to cli/explain, or list the family in notCodes", family, code)
			}
		}
	}
}

func TestHeadlinesAreFound(t *testing.T) {
	for c := verdict.OK; c <= verdict.Lost; c++ {
		if !slices.ContainsFunc(Lookup(c.Word()), func(term Term) bool { return term.Group == "verdict" }) {
			t.Errorf("%s is not found", c.Word())
		}
	}
	if terms := Lookup("LOST?"); len(terms) != 1 || terms[0].Code != verdict.MaybeLost.String() {
		t.Errorf("LOST?: %v", terms)
	}
	if terms := Lookup("keep_stopped"); len(terms) == 0 {
		t.Error("the headlines of predict start are not found")
	}
	if near := Near("take-from-siblings"); !slices.Equal(near, []string{"take-from-sibling"}) {
		t.Errorf("near: %v", near)
	}
}
