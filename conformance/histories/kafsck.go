package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"kafsck/internal/testing/historytest"
)

// kafsckEnv makes --quick skip parts of logs as small as these. More threads would only add to the CPU time.
var kafsckEnv = append(os.Environ(), "KAFSCK_QUICK_PROBE_BYTES=1", "GOMAXPROCS=1")

// residentProgram builds the kafsck of this work tree.
var residentProgram = sync.OnceValues(func() (string, error) {
	program, err := filepath.Abs(filepath.Join(target, "resident"))
	if err != nil {
		return "", err
	}
	return program, runTool("../..", "go", "build", "-o", program, "./internal/testing/historytest/resident")
})

func startResident() (*process, error) {
	program, err := residentProgram()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program)
	cmd.Env = kafsckEnv
	return startProcess(cmd)
}

// kafsck runs a command of the program under test.
func (w *worker) kafsck(args ...string) (out historytest.Output, err error) {
	if w.resident != nil {
		err = w.resident.call(args, &out)
		return out, err
	}
	var stdout, stderr strings.Builder
	cmd := exec.Command(w.program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = kafsckEnv, &stdout, &stderr
	err = cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		err = nil
	}
	return historytest.Output{Stdout: stdout.String(), Stderr: stderr.String(), Code: cmd.ProcessState.ExitCode()}, err
}
