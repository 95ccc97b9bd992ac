package request

import (
	"slices"
	"strings"

	"kafsck/cli/statement"
	"kafsck/internal/parse"
)

// Verdict is the long name of kafsck PATH.
const Verdict = "verdict"

// Verbs has the statements that each verb has a flag for. Its keys are the values of Request.Verb.
type Verbs map[string]map[statement.Flag]bool

// Named returns the verb that the first words of a command name, or "" if they name none.
func (v Verbs) Named(words ...string) (verb string) {
	for _, word := range words {
		longer := strings.TrimPrefix(verb+" "+word, " ")
		if _, exists := v[longer]; !exists || word == "" {
			break
		}
		verb = longer
	}
	return verb
}

// Purpose has the flags of single verbs that decide which statements apply.
type Purpose struct {
	// Reinstates is set by --adopt and --rebuild-metadata of repair plan, which read every partition in full.
	Reinstates bool
	// Lost and Missing are the flags of export. Any other export reads all records.
	Lost, Missing bool
	// OpensIncident is set by --keep and --before, whose evidence the running cluster cannot replace.
	OpensIncident bool
}

// PurposeOf returns the purpose of a command that has the flags for which isGiven returns true.
func PurposeOf(isGiven func(name string) bool) Purpose {
	return Purpose{Reinstates: isGiven("adopt") || isGiven("rebuild-metadata"), Lost: isGiven("lost"), Missing: isGiven("missing"),
		OpensIncident: isGiven("keep") || isGiven("before")}
}

// takes reports whether a verb accepts a flag when it is used for some purpose.
func (v Verbs) takes(verb string, flag statement.Flag, p Purpose) bool {
	if !v[verb][flag] {
		return false
	}
	switch flag {
	case statement.Topic, statement.Partition:
		return !p.Reinstates
	case statement.Bootstrap:
		return (verb != "export" || p.Lost) && !p.OpensIncident
	case statement.Quick:
		exportsAll := verb == "export" && !p.Lost && !p.Missing
		return !p.Reinstates && !exportsAll
	}
	return true
}

// Carried returns the statements that a verb takes, and that the words in extra neither have nor replace. A --partition
// in extra replaces all filters, and a --topic replaces the topic filter.
func (v Verbs) Carried(list statement.List, verb string, extra []string) statement.List {
	isGiven, newer := among(extra), statementsIn(extra)
	isReplaced := func(old statement.Statement) bool {
		if old.Flag == statement.Topic || old.Flag == statement.Partition {
			return isGiven(string(old.Flag)) || isGiven(string(statement.Partition))
		}
		return slices.ContainsFunc(newer, func(s statement.Statement) bool { return s.Replaces(old) })
	}
	purpose := PurposeOf(isGiven)
	return list.Where(func(s statement.Statement) bool { return v.takes(verb, s.Flag, purpose) && !isReplaced(s) })
}

// statementsIn returns the statements that the words of a suggested command make.
func statementsIn(words []string) (list statement.List) {
	for i, word := range words {
		name, isFlag := strings.CutPrefix(word, "--")
		if !isFlag {
			continue
		}
		flag := statement.Flag(name)
		values := words[i+1 : min(i+2, len(words))]
		switch flag.Row().Form {
		case statement.Switch:
			values = []string{statement.On}
		case statement.BrokerIDs:
			values = parse.List(strings.Join(values, ""))
		}
		for _, value := range values {
			list = append(list, statement.Statement{Flag: flag, Value: value})
		}
	}
	return list
}

// among returns a function that reports whether some words have a flag.
func among(words []string) func(name string) bool {
	return func(name string) bool { return slices.Contains(words, "--"+name) }
}
