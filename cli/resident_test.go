package cli

import (
	"encoding/gob"
	"errors"
	"io"
	"log"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/historytest"
)

// On a small recording, a new process costs more than its command. Parallel tests cannot change the directory or the
// environment of this process, so they give their commands to residents, each of which runs one after another.

// ResidentName is the name under which TestMain installs ServeCommands.
const ResidentName = "kafsck-resident"

type residentCommand struct {
	Dir       string
	Env, Args []string
}

// ServeCommands is the main function of a resident.
func ServeCommands() {
	defer runtime.KeepAlive(make([]byte, 16<<20)) // as in fixture.Main
	in, out := gob.NewDecoder(os.Stdin), gob.NewEncoder(os.Stdout)
	for {
		var c residentCommand
		err := in.Decode(&c)
		if errors.Is(err, io.EOF) {
			return
		}
		os.Clearenv()
		for _, variable := range append(c.Env, "PWD="+c.Dir) {
			name, value, _ := strings.Cut(variable, "=")
			err = errors.Join(err, os.Setenv(name, value))
		}
		if err = errors.Join(err, os.Chdir(c.Dir)); err == nil {
			err = out.Encode(historytest.Capture(Main, c.Args))
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

type resident struct {
	process  *exec.Cmd
	pipe     io.Closer
	commands *gob.Encoder
	outputs  *gob.Decoder
}

var idleResidents struct {
	sync.Mutex
	list []*resident
}

// takeResident returns an idle resident, or starts one.
func takeResident() (*resident, error) {
	idleResidents.Lock()
	defer idleResidents.Unlock()
	if last := len(idleResidents.list) - 1; last >= 0 {
		r := idleResidents.list[last]
		idleResidents.list = idleResidents.list[:last]
		return r, nil
	}
	process := exec.Command(residentProgram())
	process.Dir = "/" // that of a test is removed
	process.Stderr = os.Stderr
	in, errIn := process.StdinPipe()
	out, errOut := process.StdoutPipe()
	if err := errors.Join(errIn, errOut); err != nil {
		return nil, err
	}
	return &resident{process, in, gob.NewEncoder(in), gob.NewDecoder(out)}, process.Start()
}

// residentProgram is looked up once, because tests change the PATH.
var residentProgram = sync.OnceValue(func() string { return sure(exec.LookPath(ResidentName)) })

// UsesResidents is false in the long checks, where every command has a process of its own, as it has for users.
// Coverage needs that too, because it is summed up before the residents end.
func UsesResidents() bool {
	return !fixture.Exhaustive() && !testing.Short() && testing.CoverMode() == ""
}

// RunResident runs kafsck in a directory, with an environment and an empty standard input.
func RunResident(dir string, env, args []string) (out historytest.Output, err error) {
	r, err := takeResident()
	if err == nil {
		err = r.commands.Encode(residentCommand{dir, env, args})
	}
	if err == nil {
		err = r.outputs.Decode(&out)
	}
	if err != nil {
		return out, err
	}
	idleResidents.Lock()
	defer idleResidents.Unlock()
	idleResidents.list = append(idleResidents.list, r)
	return out, nil
}

// WithResidents runs the tests, and then waits for the residents to end.
func WithResidents(run func() int) int {
	residentProgram()
	code := run()
	for _, r := range idleResidents.list {
		if err := errors.Join(r.pipe.Close(), r.process.Wait()); err != nil {
			log.Print(err)
			code = 1
		}
	}
	return code
}
