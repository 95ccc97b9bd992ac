package historytest

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// This file finds the commands of kafsck in an output.

var (
	stepLine = regexp.MustCompile(`^\s*\$ (.*)`)
	// hintLine matches a command that has a line of its own, or follows a label such as "hint:".
	hintLine = regexp.MustCompile(`(?:^\s+|\w: (?:run )?|^next +)(kafsck .*--.*)`)
	// prose matches a sentence, and a synopsis.
	prose = regexp.MustCompile(`\w[.,;:)]( |$)|\w \(|[\[{]`)
	// shellWord has a group for the words that end a command.
	shellWord = regexp.MustCompile(`(&&|\|\|?|;|>>?|\(\w)|\$\([^)]*\)|(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\;])+`)
	quoting   = regexp.MustCompile(`'([^']*)'|"([^"]*)"|\\(.)`)
)

// printedCommands returns the arguments of each kafsck command in the steps and the hints of an output.
func printedCommands(out Output) (commands [][]string) {
	var lines []string
	for line := range strings.Lines(out.Stdout + "\n" + out.Stderr) {
		if !strings.Contains(line, "kafsck ") {
			continue
		}
		var value any
		if strings.HasPrefix(line, `{"type":`) && json.Unmarshal([]byte(line), &value) == nil {
			lines = append(lines, commandFields("", value)...)
		} else if m := stepLine.FindStringSubmatch(line); m != nil {
			lines = append(lines, m[1])
		} else if m := hintLine.FindStringSubmatch(line); m != nil && !isProse(line, m[1]) {
			lines = append(lines, m[1])
		}
	}
	for _, line := range lines {
		commands = append(commands, kafsckCalls(line)...)
	}
	return commands
}

func isProse(line, command string) bool {
	return strings.HasPrefix(line, "kafsck: kafsck ") || prose.MatchString(quoting.ReplaceAllString(command, ""))
}

func commandFields(name string, value any) (lines []string) {
	switch v := value.(type) {
	case string:
		if name == "command" || name == "resume" {
			return []string{v}
		}
	case []any:
		for _, element := range v {
			lines = append(lines, commandFields(name, element)...)
		}
	case map[string]any:
		for field, inner := range v {
			lines = append(lines, commandFields(field, inner)...)
		}
	}
	return lines
}

// kafsckCalls splits a line for a shell. It leaves out the words that the shell would take from another program.
func kafsckCalls(line string) (calls [][]string) {
	var words []string
	for _, m := range shellWord.FindAllStringSubmatch(line+" ;", -1) {
		switch {
		case m[1] != "":
			if at := slices.Index(words, "kafsck"); at >= 0 {
				calls = append(calls, words[at+1:])
			}
			words = nil
		case !strings.HasPrefix(m[0], "$("):
			words = append(words, quoting.ReplaceAllString(m[0], "$1$2$3"))
		}
	}
	return calls
}
