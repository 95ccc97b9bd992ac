package recovery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"kafsck/cli/input"
	"kafsck/cli/restorer"
	"kafsck/format/restorecall"
	"kafsck/internal/exit"
)

func (r *recovery) findRestorer(ctx context.Context) (err error) {
	if r.restorer == "" {
		r.restorer, err = restorer.Find(ctx, r.app.Version)
	}
	return err
}

// runRestorer decodes the answer of kafsck-restore, and returns its exit code.
func (r *recovery) runRestorer(ctx context.Context, e *evidence, want string, args []string, stderr io.Writer, answer any) (code int, err error) {
	args = append(args, "--"+restorecall.Flag, want, "--bootstrap-server", r.Bootstrap)
	for _, file := range []string{r.Stated.Last("command-config"), e.stated.Last("command-config")} {
		if file != "" {
			args = append(args, "--command-config", file)
			break
		}
	}
	cmd := exec.CommandContext(ctx, r.restorer, args...)
	cmd.Stderr = stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return 0, err
	}
	cmd.Cancel = stdin.Close // it then writes its receipt
	cmd.WaitDelay = time.Minute
	if runtime.GOOS != "windows" {
		cmd.ExtraFiles = []*os.File{r.lock} // two restores at once could send a record twice
	}
	out, err := cmd.Output()
	code = cmd.ProcessState.ExitCode()
	if json.Unmarshal(out, answer) != nil {
		return code, fmt.Errorf("%s has ended without a result (%v)", restorer.Program, err)
	}
	return code, ctx.Err()
}

// callRestore runs kafsck-restore, which shows its own progress and errors.
func (r *recovery) callRestore(ctx context.Context, e *evidence, path string, flags []string) (result restorecall.Result, code int, err error) {
	args := append([]string{input.NotFlag(path)}, flags...)
	if r.app.Quiet {
		args = append(args, "--quiet")
	}
	code, err = r.runRestorer(ctx, e, restorecall.WantResult, args, r.app.RawErr, &result)
	if err != nil && (code == exit.Refused || code == exit.Usage) {
		err = &exit.Failure{Bits: code, Err: err}
	}
	return result, code, err
}

// askCluster returns an *exit.UsageError if asking again cannot help.
func (r *recovery) askCluster(ctx context.Context, e *evidence) (*restorecall.Cluster, error) {
	var complaint bytes.Buffer
	cluster := new(restorecall.Cluster)
	code, err := r.runRestorer(ctx, e, restorecall.WantCluster, []string{r.Folder}, &complaint, cluster)
	switch text := strings.TrimSpace(complaint.String()); {
	case code == exit.Usage:
		return nil, exit.Usagef("%s", text)
	case err != nil && text != "":
		return nil, errors.New(text)
	}
	return cluster, err
}
