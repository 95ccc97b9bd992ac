package restorer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os/exec"

	"kafsck/format/restorecall"
)

// fetcher is a running kafsck-restore that answers questions about batches.
type fetcher struct {
	cmd       *exec.Cmd
	kill      context.CancelFunc
	questions io.Writer
	answers   *bufio.Reader
	stderr    bytes.Buffer
}

func (c Cluster) startFetcher() (_ *fetcher, err error) {
	ctx, kill := context.WithCancel(context.Background())
	f := &fetcher{kill: kill}
	if f.cmd, f.questions, err = c.command(ctx, restorecall.WantBatches, &f.stderr); err != nil {
		kill()
		return nil, err
	}
	answers, err := f.cmd.StdoutPipe()
	if err == nil {
		err = f.cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}
	f.answers = bufio.NewReader(answers)
	return f, nil
}

// ask copies the batches of one answer to out. After an error, the program has ended.
func (f *fetcher) ask(ctx context.Context, q restorecall.BatchQuestion, out io.Writer) (restorecall.Ending, error) {
	defer context.AfterFunc(ctx, f.kill)()
	send(f.questions, q)
	ending, err := restorecall.ReadBatches(f.answers, out, q.MaxBytes)
	if err != nil {
		f.stop()
	}
	if errors.Is(err, restorecall.ErrNoEnding) {
		err = errors.New(cmp.Or(lastComplaint(f.stderr.String()), Program+" has ended without a result"))
	}
	return ending, err
}

func (f *fetcher) stop() {
	f.kill()
	_ = f.cmd.Wait() // each answer says how it has ended
}
