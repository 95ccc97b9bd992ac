package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"testing"
)

// nextMark matches a label in place of a numbered step.
var nextMark = regexp.MustCompile(`\b(Next|Then):`)

// startsOrStops matches an instruction, at the beginning of a sentence or a clause, to start or stop a broker.
var startsOrStops = regexp.MustCompile(`(?:^|[.:;,] |then |and |or )` +
	`(?:[Kk]eep [^.]*stopped|[Dd]o not (?:re)?start|(?:[Ss]top|[Ss]tart|[Rr]estart) (?:(?:the|this|that|all|each|every|any|both|those|these|another|no|other|stopped) )*(?:brokers?|nodes?|controllers?|it|them|none)\b)`)

// runbookFolders choose the steps and lay them out.
var runbookFolders = []string{"verdict/runbook", "internal/steps"}

// mayMentionStarts names the files and folders that may mention a start or a stop, with the reason. None of them may
// print Next.
var mayMentionStarts = map[string]string{
	"incident":           "the remedies of findings, which the runbook shows as manual steps",
	"repair":             "why a plan or its application is refused while a broker runs",
	"cli/usage":          "the remedies of a full disk",
	"cmd/kafsck-restore": "why a restore is refused",
	"internal/outfile":   "another kafsck process, not a broker",
	"cli/explain":        "the reference",
}

// adviceIn returns the strings of a file that do the runbook's job.
func adviceIn(t *tree, f *file) (bad []string) {
	mayMention := false
	for _, folder := range runbookFolders {
		if below(f.name, folder) {
			return nil
		}
	}
	for folder := range mayMentionStarts {
		mayMention = mayMention || below(f.name, folder)
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		literal, ok := n.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING || literal.Value[0] == '`' { // raw strings are help texts
			return true
		}
		text, _ := strconv.Unquote(literal.Value)
		if nextMark.MatchString(text) || !mayMention && startsOrStops.MatchString(text) {
			bad = append(bad, fmt.Sprintf("%s:%d: %.60q", f.name, t.fset.Position(literal.Pos()).Line, text))
		}
		return true
	})
	return bad
}

func TestAdviceIsRecognised(t *testing.T) {
	for text, want := range map[string]bool{
		"Keep brokers 1 and 3 stopped.": true, "It is damaged; stop the broker first": true, "Do not start it": true, "Save it, then start all nodes": true,
		"the start of the broker truncates it": false, "a stopped broker keeps its files": false,
	} {
		if got := startsOrStops.MatchString(text); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
