// Package explain says what the short codes in kafsck's output mean: verdicts, outcomes, actions, states,
// kinds of evidence and so on. Findings, differences between replicas, causes of a loss and reasons for
// disk use need advice as well, so their longer entries are in package check.
//
// A new code needs a row in one of the codes_*.go files. A test collects the codes from their
// declarations, and fails if one has no row.
package explain

import (
	"slices"
	"strings"

	"kafsck/incident/check"
	"kafsck/internal/lists"
)

// group is the codes that can appear in one place of the output.
type group struct {
	name string
	// declared says where the codes are declared, separated by spaces: package.Type, or for untyped
	// constants the package and the first word of their names. It is empty if they are not constants.
	declared string
	entries  []entry
}

type entry struct{ code, meaning string }

var groups = slices.Concat([]group{glossary, headlines}, kafkaGroups, verdictGroups, historyGroups, absenceGroups, clientsGroups, brokerGroups, repairGroups, stepGroups, startGroups, closingGroups)

// Term is one meaning of a code. A word such as "unknown" has several, in different groups.
type Term struct {
	Type    string `json:"type"`
	Code    string `json:"code"`
	Group   string `json:"group"`
	Meaning string `json:"meaning"`
}

// Terms returns every meaning of every code, group by group.
func Terms() (all []Term) {
	for _, g := range groups {
		for _, e := range g.entries {
			all = append(all, Term{Type: "term", Code: e.code, Group: g.name, Meaning: e.meaning})
		}
	}
	return all
}

// Normalize turns what a user typed into the spelling of a code, so that "AT RISK" finds at-risk.
func Normalize(word string) string {
	word = strings.ToLower(strings.NewReplacer("_", "-", " ", "-").Replace(word))
	switch word { // these are not spelled like their code
	case "lost?":
		return "maybe-lost"
	case "leader-epoch":
		return "epoch"
	case "differ":
		return "differs"
	}
	return word
}

// Lookup returns all meanings of a code.
func Lookup(word string) []Term {
	word = Normalize(word)
	return slices.DeleteFunc(Terms(), func(t Term) bool { return Normalize(t.Code) != word })
}

// Near returns the codes that are within two edits of a mistyped one.
func Near(word string) (near []string) {
	word = Normalize(word)
	for _, t := range Terms() {
		if check.Edits(word, t.Code) <= min(2, len(word)/4) {
			near = lists.AppendNew(near, t.Code)
		}
	}
	return near
}
