package cli_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// assertJSON is the script command
//
//	[!] json [-count=N] TYPE [FIELD=VALUE | FIELD~REGEXP]...
//
// It asserts that the last command printed a line of that type for which all conditions hold. A string is compared
// without its quotes, and any other value as compact JSON. FIELD is a path such as evidence.kind. A list on the way
// matches if any of its elements does, unless the path names one, as in followers.0.broker.
func assertJSON(ts *testscript.TestScript, neg bool, args []string) {
	want := -1
	if count, ok := strings.CutPrefix(args[0], "-count="); ok {
		var err error
		want, err = strconv.Atoi(count)
		ts.Check(err)
		args = args[1:]
	}
	output := ts.ReadFile("stdout")
	if output == "" {
		ts.Fatalf("the last command printed nothing")
	}
	got := 0
	for text := range strings.Lines(output) {
		var line map[string]json.RawMessage
		ts.Check(json.Unmarshal([]byte(text), &line))
		fails := func(condition string) bool { return !holds(ts, json.RawMessage(text), condition) }
		if plain(line["type"]) == args[0] && !slices.ContainsFunc(args[1:], fails) {
			got++
		}
	}
	if want >= 0 && got != want || want < 0 && neg != (got == 0) {
		ts.Fatalf("%d lines match", got)
	}
}

func holds(ts *testscript.TestScript, line json.RawMessage, condition string) bool {
	at := strings.IndexAny(condition, "=~")
	if at < 0 {
		ts.Fatalf("%q is neither FIELD=VALUE nor FIELD~REGEXP", condition)
	}
	want := condition[at+1:]
	return slices.ContainsFunc(valuesAt(line, strings.Split(condition[:at], ".")), func(got string) bool {
		if condition[at] == '=' {
			return got == want
		}
		matches, err := regexp.MatchString(want, got)
		ts.Check(err)
		return matches
	})
}

func valuesAt(value json.RawMessage, path []string) (values []string) {
	if len(path) == 0 {
		return []string{plain(value)}
	}
	var object map[string]json.RawMessage
	if json.Unmarshal(value, &object) == nil && object[path[0]] != nil {
		return valuesAt(object[path[0]], path[1:])
	}
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil {
		return nil
	}
	for i, element := range list {
		if path[0] == strconv.Itoa(i) {
			return valuesAt(element, path[1:])
		}
		values = append(values, valuesAt(element, path)...)
	}
	return values
}

func plain(value json.RawMessage) string {
	text := string(value)
	if text != "null" && json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}
