package historytest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Parser gives printed commands to the real program, to see whether it accepts their flags. Some flags are checked against
// each other only once the inputs are open. So each command really runs, but in a new folder, and on an example in place of
// its inputs. Commands that differ only in those inputs and in numbers run once. Several goroutines may use a Parser.
type Parser struct {
	// Run must reach no cluster and no node.
	Run func(Command) (Output, error)

	answers sync.Map // of func() (Output, error), by the arguments
}

const (
	exitUsage     = 64
	exampleBroker = "broker-1"
	exampleFolder = "example-incident"
)

// exampleValues replace the values that have to fit the inputs.
var exampleValues = map[string]string{
	"--bootstrap-server": "example.invalid:9092", "--broker": "1=" + exampleBroker, "--leader": "orders-0=1", "--topic": "orders",
	"--partition": "0", "--down": "1", "--dead": "2", "--running": "1", "--follower": "1", "--aside": ".",
}

// inputFlags name something that the example lacks. If kafsck complains about such a value, the command runs again without it.
var inputFlags = []string{
	"--accept-loss", "--acks", "--adopt", "--against", "--applied", "--before", "--confirm", "--dead", "--disputed", "--freed", "--from", "--gone", "--known",
	"--manifest", "--new-disk", "--nodes", "--only", "--saved", "--scan", "--server-log", "--server-properties", "--tails", "--topic-id", "--verify", "--with",
}

// withoutPaths are the verbs whose first argument is no PATH.
var withoutPaths = []string{"completion", "demo", "explain", "grep", "help", "merge", "recover", "repair apply"}

var (
	verbWord    = regexp.MustCompile(`^[a-z]+$`)
	placeholder = regexp.MustCompile(`^[A-Z][-A-Z.,=]*$`)
	number      = regexp.MustCompile(`\d+`)
)

// Refusals returns a line for each command in an output that kafsck refuses as bad usage. dir is where it was printed.
func (p *Parser) Refusals(dir string, out Output) (refusals []string, err error) {
	for _, args := range printedCommands(out) {
		c, err := p.onExample(dir, args)
		if err != nil {
			return nil, err
		}
		why, err := p.whyRefused(c)
		if err != nil {
			return nil, err
		}
		if why != "" {
			refusals = append(refusals, fmt.Sprintf("the printed command \"kafsck %s\" is refused: %s", strings.Join(args, " "), why))
		}
	}
	return refusals, nil
}

// exampleCommand is a command on the example. Each of its flags is a name, or a name and a value.
type exampleCommand struct {
	verb, operands []string
	flags          [][]string
}

func (p *Parser) onExample(dir string, args []string) (c exampleCommand, err error) {
	help, err := p.answer("--help-all")
	for len(args) > 0 && verbWord.MatchString(args[0]) && err == nil {
		longer := append(slices.Clone(c.verb), args[0])
		var known Output
		if known, err = p.answer(slices.Concat([]string{"help"}, longer)...); known.Code != 0 || err != nil {
			break
		}
		c.verb = longer
		args = args[1:]
		help, err = p.answer(slices.Concat(longer, []string{"--help-all"})...)
	}
	var operands []string
	for i := 0; i < len(args); i++ {
		name, value, isJoined := strings.Cut(args[i], "=")
		takesValue := regexp.MustCompile(`(?m)^ +(-\w, )?` + regexp.QuoteMeta(name) + `(, \S+)? [^ \[]+(  |$)`).MatchString(help.Stdout)
		switch {
		case !strings.HasPrefix(name, "-") || name == "-":
			operands = append(operands, args[i])
		case takesValue && (isJoined || i+1 < len(args)):
			if !isJoined {
				i++
				value = args[i]
			}
			if name == "--keep" && isIncidentFolder(dir, value) {
				value = exampleFolder
			}
			c.flags = append(c.flags, []string{name, cmp.Or(exampleValues[name], local(value))})
		default:
			c.flags = append(c.flags, []string{args[i]})
		}
	}
	c.setOperands(dir, operands, len(operands) > 0 && args[0] == operands[0])
	return c, err
}

// setOperands replaces the PATHs. isFirst says that no flag precedes them, so that the first may be a misspelt verb.
func (c *exampleCommand) setOperands(dir string, operands []string, isFirst bool) {
	if len(operands) == 0 {
		return
	}
	first := operands[0]
	isNoPath := isFirst && len(c.verb) == 0 && verbWord.MatchString(first) && !exists(dir, first)
	if isNoPath || slices.Contains(withoutPaths, strings.Join(c.verb, " ")) {
		c.operands = []string{local(first)}
		operands = operands[1:]
	}
	switch {
	case len(operands) == 0:
	case isIncidentFolder(dir, operands[0]), c.has("--close"), c.has("--keep-limit"):
		c.operands = append(c.operands, exampleFolder)
	default:
		c.operands = append(c.operands, exampleBroker)
	}
}

func exists(dir, path string) bool {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	_, err := os.Stat(path)
	return err == nil
}

func isIncidentFolder(dir, path string) bool { return exists(dir, filepath.Join(path, "evidence-1")) }

func (c *exampleCommand) has(flag string) bool {
	return slices.ContainsFunc(c.flags, func(f []string) bool { return f[0] == flag })
}

// local keeps a file that the command may write inside the new folder.
func local(value string) string {
	isFolder := strings.HasSuffix(value, "/")
	switch {
	case !strings.Contains(value, "/"), strings.HasSuffix(value, "B/s"):
		return value
	case isFolder:
		return filepath.Base(value) + "/"
	}
	return filepath.Base(value)
}

// whyRefused returns the complaint about the flags of a command, or "".
func (p *Parser) whyRefused(c exampleCommand) (string, error) {
	if verb := strings.Join(c.verb, " "); verb == "tui" || verb == "recover" || c.has("--tui") {
		c.flags = append(c.flags, []string{"--help"}) // It needs a terminal or nodes, so its flags are only parsed.
	}
	var removed []string
	for {
		out, err := p.answer(slices.Concat(c.verb, slices.Concat(c.flags...), c.operands)...)
		if out.Code != exitUsage || err != nil {
			return "", err
		}
		complaint := lastComplaint(out.Stderr)
		mentions := func(word string) bool {
			return regexp.MustCompile(`[ "]` + regexp.QuoteMeta(strings.TrimSuffix(word, "/")) + `([ ":,/]|$)`).MatchString(complaint)
		}
		at := slices.IndexFunc(c.flags, func(f []string) bool {
			return len(f) == 2 && (slices.Contains(inputFlags, f[0]) || placeholder.MatchString(f[1])) && mentions(f[1])
		})
		switch {
		case at >= 0:
			removed = append(removed, c.flags[at][0])
			c.flags = slices.Delete(c.flags, at, at+1)
		case slices.ContainsFunc(removed, mentions):
			return "", nil // Another flag needs the one that was removed.
		case len(c.verb) > 0 && len(c.operands) > 0 && c.operands[0] != exampleFolder && mentions(c.operands[0]):
			return "", nil // The verb has come to its input.
		default:
			return complaint, nil
		}
	}
}

// lastComplaint returns the error with which a command has ended. Notes may precede it, and hints may follow.
func lastComplaint(stderr string) string {
	text, _, _ := strings.Cut(stderr, "\nkafsck: hint: ")
	return strings.TrimSpace(text[strings.LastIndex(text, "\nkafsck: ")+1:])
}

// answer runs a command on a new example, unless one that differs only in its numbers has run before.
func (p *Parser) answer(args ...string) (Output, error) {
	key := strings.Join(args, " ")
	if !slices.ContainsFunc(args, func(arg string) bool { return slices.Contains(inputFlags, arg) }) { // A complaint would quote the numbers.
		key = number.ReplaceAllString(key, "0")
	}
	once, _ := p.answers.LoadOrStore(key, sync.OnceValues(func() (Output, error) { return p.runOnExample(args) }))
	return once.(func() (Output, error))()
}

func (p *Parser) runOnExample(args []string) (out Output, err error) {
	dir, err := os.MkdirTemp("", "kafsck-example")
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	log := filepath.Join(dir, exampleBroker, "orders-0")
	err = errors.Join(os.MkdirAll(log, 0o755),
		os.WriteFile(filepath.Join(log, "00000000000000000000.log"), nil, 0o644),
		os.WriteFile(filepath.Join(dir, exampleBroker, "meta.properties"), []byte("version=1\nnode.id=1\ncluster.id=ZXhhbXBsZS1vZi1hLWxvZw\n"), 0o644))
	if err == nil && slices.Contains(args, exampleFolder) {
		_, err = p.Run(Command{Dir: dir, Args: []string{"--keep", exampleFolder, exampleBroker}})
	}
	if err != nil {
		return out, err
	}
	return p.Run(Command{Dir: dir, Args: args})
}
