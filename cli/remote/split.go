package remote

import (
	"fmt"
	"strings"
	"unicode"
)

// syntax says how a line is split into words. Nothing is ever expanded.
type syntax int

const (
	// inShell has the quotes and backslashes of a shell.
	inShell syntax = iota
	// inFile has quotes only in a word that begins with one, so that /data/o'brien is a path. A word that begins with #
	// ends the line.
	inFile
)

func split(line string, how syntax) (list []string, err error) {
	for {
		line = strings.TrimLeftFunc(line, unicode.IsSpace)
		if line == "" || how == inFile && line[0] == '#' {
			return list, nil
		}
		var word string
		word, line, err = firstWord(line, how == inShell || isQuote(rune(line[0])))
		if err != nil {
			return nil, err
		}
		list = append(list, word)
	}
}

func isQuote(r rune) bool { return r == '\'' || r == '"' }

func firstWord(line string, hasQuotes bool) (word, rest string, err error) {
	var b strings.Builder
	var quote rune
	kept := 0 // line[kept:] has not been copied yet
	drop := func(at int) {
		b.WriteString(line[kept:at])
		kept = at + 1
	}
	escaped := false
	for at, r := range line {
		switch {
		case escaped:
			escaped = false
		case r == '\\' && escapes(line[at+1:], quote):
			escaped = true
			drop(at)
		case quote != 0 && r == quote:
			quote = 0
			drop(at)
		case quote != 0:
		case hasQuotes && isQuote(r):
			quote = r
			drop(at)
		case unicode.IsSpace(r):
			return b.String() + line[kept:at], line[at:], nil
		}
	}
	if quote != 0 {
		return "", "", fmt.Errorf("the quote %c is not closed", quote)
	}
	return b.String() + line[kept:], "", nil
}

// escapes reports whether a backslash before some text is an escape. Before a letter it is none, as in a Windows path.
func escapes(next string, quote rune) bool {
	special := map[rune]string{0: ` '"\$#`, '"': `"\$`}[quote]
	return next != "" && strings.Contains(special, next[:1])
}
