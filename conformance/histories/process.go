package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// process is a child that exchanges JSON over its standard streams, and ends when its input does.
type process struct {
	cmd     *exec.Cmd
	stdin   io.WriteCloser
	replies *json.Decoder
	stderr  strings.Builder
	ended   error // why it has stopped answering
}

func startProcess(cmd *exec.Cmd) (*process, error) {
	p := &process{cmd: cmd}
	cmd.Stderr = &p.stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.stdin, p.replies = stdin, json.NewDecoder(stdout)
	return p, cmd.Start()
}

func (p *process) call(request, reply any) error {
	if p.ended != nil {
		return p.ended
	}
	err := json.NewEncoder(p.stdin).Encode(request)
	if err == nil {
		err = p.replies.Decode(reply)
	}
	if err != nil {
		err = errors.Join(err, p.close())
		p.ended = fmt.Errorf("%s does not answer: %w\n%s", p.cmd.Args[0], err, &p.stderr)
	}
	return p.ended
}

func (p *process) close() error {
	if p.ended != nil {
		return p.ended
	}
	return errors.Join(p.stdin.Close(), p.cmd.Wait())
}

// runTool runs a program in a directory, and shows its output only if it fails.
func runTool(dir, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	return nil
}
