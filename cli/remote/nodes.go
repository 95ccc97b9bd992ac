// Package remote runs kafsck on other machines through a command of the user's, such as ssh. It opens no connection
// itself. A host is only ever an argument of that command, and all other data travel on standard input.
package remote

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kafsck/format/textfile"
)

// Node is a line of the file of nodes.
type Node struct {
	Host string   `json:"host"`
	Dirs []string `json:"dirs"`
}

// Equal reports whether two lines say the same.
func (n Node) Equal(other Node) bool { return n.Host == other.Host && slices.Equal(n.Dirs, other.Dirs) }

// MaxNodes is far above any real cluster. Each node takes a process.
const MaxNodes = 4096

// ReadNodes reads a file of nodes.
func ReadNodes(r io.Reader) (nodes []Node, err error) {
	text, err := textfile.NewReader(r)
	if err != nil {
		return nil, err
	}
	lineOf := map[[2]string]int{}
	lines := bufio.NewScanner(text)
	for number := 1; lines.Scan(); number++ {
		n, err := parseNode(lines.Text())
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if n == nil {
			continue
		}
		for _, dir := range n.Dirs {
			place := [2]string{n.Host, dir}
			if first, repeated := lineOf[place]; repeated {
				return nil, fmt.Errorf("line %d: %s of %s is in line %d already", number, dir, n.Host, first)
			}
			lineOf[place] = number
		}
		if len(nodes) == MaxNodes {
			return nil, fmt.Errorf("it has more than %d nodes", MaxNodes)
		}
		nodes = append(nodes, *n)
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, errors.New("a line is longer than 64 KiB")
	case err != nil:
		return nil, err
	case len(nodes) == 0:
		return nil, errors.New("it names no node")
	}
	return nodes, nil
}

// parseNode returns nil for an empty line or a comment.
func parseNode(line string) (*Node, error) {
	fields, err := split(line, inFile)
	if err != nil || len(fields) == 0 {
		return nil, err
	}
	n := &Node{Host: fields[0], Dirs: fields[1:]}
	return n, n.Check()
}

// Check returns what is wrong with a node, if anything.
func (n Node) Check() error {
	for _, field := range append([]string{n.Host}, n.Dirs...) {
		switch {
		case field == "":
			return errors.New("a host or a directory is empty")
		case !utf8.ValidString(field):
			return fmt.Errorf("%q is not UTF-8", field)
		case strings.ContainsFunc(field, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Cf) }):
			return fmt.Errorf("%q has an invisible character", field)
		case strings.HasSuffix(field, ",") || strings.Contains(field, ",/"): // Kafka allows no comma in a log directory
			return fmt.Errorf("%q has a comma where a space belongs", field)
		}
	}
	if len(n.Dirs) == 0 {
		return fmt.Errorf("no log directory follows the host %q", n.Host)
	}
	return nil
}
