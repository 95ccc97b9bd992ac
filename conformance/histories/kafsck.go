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

func (w *worker) runResident(c historytest.Command) (out historytest.Output, err error) {
	err = w.resident.call(c, &out)
	return out, err
}

func runProgram(program string) func(historytest.Command) (historytest.Output, error) {
	return func(c historytest.Command) (historytest.Output, error) {
		var stdout, stderr strings.Builder
		cmd := exec.Command(program, c.Args...)
		cmd.Dir, cmd.Env = c.Dir, kafsckEnv
		cmd.Stdout, cmd.Stderr = &stdout, &stderr
		err := cmd.Run()
		if _, exited := errors.AsType[*exec.ExitError](err); exited {
			err = nil
		}
		return historytest.Output{Stdout: stdout.String(), Stderr: stderr.String(), Code: cmd.ProcessState.ExitCode()}, err
	}
}
