package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"kafsck/internal/historytest"
)

// kafsckEnv makes --quick skip parts of logs as small as these. More threads would only add to the CPU time. The PATH leads
// to the stand-in for kafsck-restore, and to no real one.
func (w *worker) kafsckEnv() []string {
	return append(os.Environ(), "KAFSCK_QUICK_PROBE_BYTES=1", "GOMAXPROCS=1", "PATH="+w.bin)
}

// residentProgram builds the kafsck of this work tree.
var residentProgram = sync.OnceValues(func() (string, error) { return build("../..", "./cli/resident") })

// build compiles a package of the module in a folder, and returns the program.
func build(module, pkg string) (string, error) {
	program, err := filepath.Abs(filepath.Join(target, filepath.Base(pkg)))
	if err != nil {
		return "", err
	}
	return program, runTool(module, "go", "build", "-o", program, pkg)
}

func (w *worker) startResident() (*process, error) {
	program, err := residentProgram()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program)
	cmd.Env = w.kafsckEnv()
	return startProcess(cmd)
}

func (w *worker) runResident(c historytest.Command) (out historytest.Output, err error) {
	err = w.resident.call(c, &out)
	return out, err
}

func (w *worker) runProgram(c historytest.Command) (historytest.Output, error) {
	var stdout, stderr strings.Builder
	cmd := exec.Command(w.program, c.Args...)
	cmd.Dir, cmd.Env = c.Dir, w.kafsckEnv()
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		err = nil
	}
	return historytest.Output{Stdout: stdout.String(), Stderr: stderr.String(), Code: cmd.ProcessState.ExitCode()}, err
}
