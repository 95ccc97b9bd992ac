package remote

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"kafsck/internal/visible"
)

// DefaultVia is the default of --via.
const DefaultVia = "ssh " + placeholder

const placeholder = "{}"

// Via is the words of the command that reaches a host.
type Via []string

// ParseVia splits the value of --via.
func ParseVia(text string) (Via, error) {
	via, err := split(text, inShell)
	switch {
	case err != nil:
		return nil, err
	case len(via) == 0:
		return nil, errors.New("it is empty")
	case strings.Contains(via[0], placeholder):
		return nil, errors.New("its first word has to be a program, and not the host")
	}
	if _, err := exec.LookPath(via[0]); err != nil {
		return nil, fmt.Errorf("cannot run %s: %w", via[0], errors.Unwrap(err))
	}
	return via, nil
}

// Check refuses a host that the command could take for anything but a name.
func (v Via) Check(host string) error {
	for i, word := range v {
		if !strings.Contains(word, placeholder) {
			continue
		}
		// A word with spaces or other syntax may be a script, as in sh -c 'ssh {} "$0"'.
		mayBeScript := !isPlain(strings.ReplaceAll(word, placeholder, "x"))
		mayBeOption := mayBeScript || strings.HasPrefix(word, placeholder) && !slices.Contains(v[:i], "--")
		if mayBeOption && strings.HasPrefix(host, "-") {
			return fmt.Errorf("%s could take the host %q for an option. Correct the name, or put -- before {} in --via", v[0], host)
		}
		if mayBeScript && !isPlain(host) {
			return fmt.Errorf("a shell could take the host %q for a command. Correct the name, or make {} a word of its own in --via", host)
		}
	}
	return nil
}

func isPlain(word string) bool { return visible.Word(word) == word }

// command returns the words that run a script on a host. The appended command is a simple one, so that it can follow
// sudo, and means the same in every login shell.
func (v Via) command(host, script string) (line []string) {
	for _, word := range v {
		line = append(line, strings.ReplaceAll(word, placeholder, host))
	}
	return append(line, visible.Command("sh", "-c", script))
}
