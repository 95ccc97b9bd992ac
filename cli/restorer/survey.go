package restorer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"kafsck/format/restorecall"
	"kafsck/internal/exit"
)

// Cluster says how to reach a running cluster.
type Cluster struct {
	Bootstrap string
	// CommandConfig is the file with the client properties, or "".
	CommandConfig string
	// Version is that of kafsck.
	Version string
}

// graceTime is how much longer than its own limit the program gets.
const graceTime = 5 * time.Second

// command prepares the call that wants some answer, and returns its standard input too.
func (c Cluster) command(ctx context.Context, want string, stderr io.Writer) (*exec.Cmd, io.Writer, error) {
	path, err := Find(ctx, c.Version)
	if err != nil {
		return nil, nil, err
	}
	args := []string{"--" + restorecall.Flag, want, "--bootstrap-server", c.Bootstrap}
	if c.CommandConfig != "" {
		args = append(args, "--command-config", c.CommandConfig)
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Stderr = stderr
	cmd.WaitDelay = time.Second
	stdin, err := cmd.StdinPipe()
	return cmd, stdin, err
}

// send does not wait, because a program that does not read the question says why.
func send(stdin io.Writer, question any) {
	go func() { _ = json.NewEncoder(stdin).Encode(question) }()
}

// Survey asks the cluster about one broker. The error is an *exit.UsageError if the address or the properties are wrong.
func (c Cluster) Survey(ctx context.Context, q *restorecall.Question) (*restorecall.Survey, error) {
	ctx, cancel := context.WithTimeout(ctx, restorecall.SurveyTime+graceTime)
	defer cancel()
	var stderr bytes.Buffer
	cmd, stdin, err := c.command(ctx, restorecall.WantSurvey, &stderr)
	if err != nil {
		return nil, err
	}
	send(stdin, q)
	out, err := cmd.Output()
	survey := new(restorecall.Survey)
	switch complaint := lastComplaint(stderr.String()); {
	case cmd.ProcessState.ExitCode() == exit.Usage:
		return nil, exit.Usagef("%s", complaint)
	case err != nil && complaint != "":
		return nil, errors.New(complaint)
	case err != nil || json.Unmarshal(out, survey) != nil:
		return nil, fmt.Errorf("%s has ended without a result (%v)", Program, err)
	case q.ClusterID != "" && survey.ClusterID != q.ClusterID:
		return nil, exit.Usagef("--bootstrap-server leads to the cluster %q, but these directories are of %q", survey.ClusterID, q.ClusterID)
	}
	return survey, nil
}

// lastComplaint returns the error with which the program has ended. Notes may precede it, and a hint at its own help may follow.
func lastComplaint(stderr string) (complaint string) {
	for line := range strings.Lines(stderr) {
		if text, found := strings.CutPrefix(line, Program+": "); found {
			complaint = strings.TrimSpace(text)
		}
	}
	return complaint
}
