package cli_test

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/zeebo/xxh3"

	"kafsck/cli"
	"kafsck/internal/fixture"
	"kafsck/internal/historytest"
)

var update = flag.Bool("update", false, "write what the scripts' commands print into the scripts")

func TestMain(m *testing.M) {
	testscript.Main(prepared{m}, map[string]func(){
		"kafsck":         func() { os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr)) },
		cli.ResidentName: cli.ServeCommands,
	})
}

// prepared defers fixture.Main until testscript knows that this process runs the tests, and not a command.
type prepared struct{ *testing.M }

func (m prepared) Run() int {
	defer cli.RemoveProgram()
	return cli.WithResidents(func() int { return fixture.Main(m.M) })
}

// TestScripts runs what a user types. Beside testscript's own commands there
// are:
//
//	fixture NAME ...  puts the recording testdata/fixtures/NAME.tar.zst, or a part NAME/SUB of it, at that path, read-only
//	exits N PROG ...  runs a program that must end with exit code N, and gives the commands that it prints to the parser
//	inputs DIR ...    takes directories of the script itself as inputs
//	parses            gives the parser the commands that the last program printed, if exits has not run it
//	json TYPE F=V ... asserts fields of the JSON lines that the last program printed; see assertJSON
//
// exits gives kafsck to a resident, which has no standard input and only scriptVariables. Otherwise write "exits N env kafsck".
//
// Assert facts with json. Each verb has one golden text, which shows its layout. Match other text only where the
// text itself is under test: usage errors, help, hints, escaping, and what has no JSON field.
//
// The condition [exhaustive] is fixture.Exhaustive. After every script all inputs must be as they were:
// names, modes, sizes, times and contents.
func TestScripts(t *testing.T) {
	var mu sync.Mutex
	inputs := map[string]map[string]string{} // tree by directory
	take := func(ts *testscript.TestScript, dir string) {
		tree, err := treeOf(dir)
		ts.Check(err)
		mu.Lock()
		defer mu.Unlock()
		inputs[dir] = tree
	}
	path := cli.SearchPath(t)
	parser := newParser()
	params := testscript.Params{
		Dir:           "testdata/script",
		UpdateScripts: *update,
		// An update should not stop at the first pattern that is out of date.
		ContinueOnError: *update,
		Condition: func(name string) (bool, error) {
			if name != "exhaustive" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return fixture.Exhaustive(), nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"fixture": func(ts *testscript.TestScript, neg bool, args []string) {
				for _, name := range args {
					dir := ts.MkAbs(name)
					fixture.UnpackTo(t, name, ts.MkAbs("."))
					ts.Check(makeReadOnly(dir))
					take(ts, dir)
				}
			},
			"json":   assertJSON,
			"parses": func(ts *testscript.TestScript, _ bool, _ []string) { wantCommandsAccepted(ts, parser, lastOutput(ts)) },
			"inputs": func(ts *testscript.TestScript, neg bool, args []string) {
				for _, name := range args {
					take(ts, ts.MkAbs(name))
				}
			},
			"exits": func(ts *testscript.TestScript, neg bool, args []string) {
				want, err := strconv.Atoi(args[0])
				ts.Check(err)
				out := runInScript(ts, args[1], args[2:])
				if out.Code != want {
					ts.Fatalf("exit code %d, want %d", out.Code, want)
				}
				ts.Check(cli.ValidateOutput(out.Stdout))
				wantCommandsAccepted(ts, parser, out)
			},
		},
		Setup: func(env *testscript.Env) error {
			env.Setenv("PATH", path)
			env.Setenv("GOGC", strconv.Itoa(fixture.GCPercent))
			work := env.WorkDir
			env.Defer(func() {
				mu.Lock()
				defer mu.Unlock()
				for dir, before := range inputs {
					if rel, err := filepath.Rel(work, dir); err != nil || !filepath.IsLocal(rel) {
						continue
					}
					after, err := treeOf(dir)
					if err != nil {
						env.T().Fatal(err)
					}
					if d := cmp.Diff(before, after); d != "" {
						env.T().Fatal("the inputs were changed:\n" + d)
					}
					delete(inputs, dir)
				}
			})
			return nil
		},
	}
	if testing.Short() {
		params.Dir = ""
		for _, name := range raced {
			params.Files = append(params.Files, filepath.Join("testdata/script", name+".txtar"))
		}
	}
	testscript.Run(t, params)
}

// scriptVariables are those that kafsck reads, and that a script has or may set.
var scriptVariables = []string{"PATH", "HOME", "TMPDIR", "LANG", "KAFSCK_QUICK_PROBE_BYTES"}

func runInScript(ts *testscript.TestScript, program string, args []string) historytest.Output {
	if program != "kafsck" || !cli.UsesResidents() {
		err := ts.Exec(program, args...)
		out := lastOutput(ts)
		if exit, hasExited := errors.AsType[*exec.ExitError](err); hasExited {
			out.Code, err = exit.ExitCode(), nil
		}
		ts.Check(err)
		return out
	}
	var env []string
	for _, name := range scriptVariables {
		env = append(env, name+"="+ts.Getenv(name))
	}
	out, err := cli.RunResident(ts.MkAbs("."), env, args)
	ts.Check(err)
	fmt.Fprint(ts.Stdout(), out.Stdout)
	fmt.Fprint(ts.Stderr(), out.Stderr)
	return out
}

func lastOutput(ts *testscript.TestScript) historytest.Output {
	return historytest.Output{Stdout: ts.ReadFile("stdout"), Stderr: ts.ReadFile("stderr")}
}

// raced are the scripts that the race detector watches: one a verb. The others run the same
// goroutines on other inputs.
var raced = []string{"verdict", "loss", "diff", "check", "epochs", "repair-epochs", "history", "predict_leader_epochs", "predict_start", "own_start", "txns_marker", "loss_groups", "dump", "incomplete"}

// treeOf describes every entry below dir.
func treeOf(dir string) (map[string]string, error) {
	tree, hash, buf := map[string]string{}, xxh3.New(), make([]byte, 64<<10)
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		says := fmt.Sprint(info.Mode(), " ", info.ModTime().UnixNano())
		if info.Mode().IsRegular() {
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			defer file.Close()
			hash.Reset()
			if _, err := io.CopyBuffer(hash, io.LimitReader(file, info.Size()), buf); err != nil {
				return err
			}
			says += fmt.Sprintf(" %d %x", info.Size(), hash.Sum128())
		}
		tree[path] = says
		return nil
	})
	return tree, err
}

// makeReadOnly removes the write permissions of a tree.
func makeReadOnly(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.Chmod(path, 0o555)
		}
		return os.Chmod(path, 0o444)
	})
}
