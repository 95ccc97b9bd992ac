package grep

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/records/pattern"
	"kafsck/report/dumptext"
)

// maxPatternFile is the size in bytes of the largest file for -f. It holds about 450,000 UUIDs.
const maxPatternFile = 16 << 20

// readPatterns returns the alternatives that the arguments and the files give. As in grep, each line is one.
func (o *Options) readPatterns(a *console.App) (lines []string, err error) {
	for _, p := range o.Patterns {
		if strings.Contains(p, "\n") {
			p = strings.TrimSuffix(p, "\r") // "$(cat FILE)" leaves half of a last Windows line end.
		}
		lines = append(lines, strings.Split(strings.ReplaceAll(p, "\r\n", "\n"), "\n")...)
	}
	for _, name := range o.PatternFiles {
		inFile, err := readPatternFile(a, name)
		if err != nil {
			return nil, err
		}
		lines = append(lines, inFile...)
	}
	return lines, nil
}

// readPatternFile passes over blank lines, which would match every record. It drops the white space around a line, with
// which an id from a table would silently match nothing.
func readPatternFile(a *console.App, name string) ([]string, error) {
	text, err := input.ReadText(a, name, maxPatternFile)
	if err != nil {
		return nil, fmt.Errorf("-f %w", err)
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		trimmed := strings.TrimSpace(line)
		if strings.HasSuffix(line, `\ `) { // The space is quoted.
			trimmed = strings.TrimLeft(line, " \t")
		}
		if trimmed != "" {
			lines = append(lines, trimmed)
		}
	}
	if len(lines) == 0 {
		return nil, exit.Usagef("-f %s: the file has no pattern", name).Hint("write one on each line")
	}
	return lines, nil
}

// compile returns the pattern for the alternatives and the flags.
func (o *Options) compile(lines []string) (p *pattern.Pattern, err error) {
	opt := pattern.Options{IgnoreCase: o.IgnoreCase, Words: o.Words, Grep: true, JSON: true, Base64: dumptext.ValueFormat(o.Values) == dumptext.ValueBase64}
	if o.Fixed {
		p, err = pattern.Compile(lines, nil, opt)
	} else {
		p, err = pattern.Compile(nil, lines, opt)
	}
	invalid, isInvalid := errors.AsType[*syntax.Error](err)
	switch {
	case errors.Is(err, pattern.ErrCollation):
		return nil, exit.Usagef("in the PATTERN, %v", err).Hint("list the characters themselves")
	case errors.Is(err, pattern.ErrTooMany):
		return nil, exit.Usagef("%v", err).Hint("add -F to search for them as plain texts")
	case errors.Is(err, pattern.ErrTooWide):
		return nil, exit.Usagef("%v", err).Hint("use smaller counts, or + and *")
	case isInvalid:
		return nil, exit.Usagef("%s PATTERN is not a valid regular expression: %s in %.80q", words.If(len(lines) > 1, "a", "the"), invalid.Code, invalid.Expr).
			Hint("add -F to search for it as plain text")
	}
	return p, err
}
