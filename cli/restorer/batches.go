package restorer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"kafsck/format/restorecall"
	"kafsck/internal/outfile"
	"kafsck/internal/rofs"
)

// maxFetched limits what one repair keeps in its temporary file. Anything below 2 GiB fits into one segment.
const maxFetched = 2<<30 - 1

// Batches fetches parts of the leaders' logs, and keeps them until Close. They are records, so they lie in one file that only its
// owner can read, and that has no name.
type Batches struct {
	rofs.Sections
	cluster Cluster
	file    *outfile.Scratch
	size    int64
	// spent is the time of all fetches, and failure is set once the program has not answered. Either ends the asking.
	spent   time.Duration
	failure string
}

// NewBatches returns an empty store.
func (c Cluster) NewBatches() *Batches { return &Batches{Sections: rofs.Sections{}, cluster: c} }

// Close removes the batches.
func (b *Batches) Close() error {
	if b.file == nil {
		return nil
	}
	return b.file.Close()
}

// Fetch adds a file with the answer to a question, if that is complete.
func (b *Batches) Fetch(ctx context.Context, file string, q restorecall.BatchQuestion) restorecall.Ending {
	if b.failure != "" {
		return restorecall.Ending{Outcome: restorecall.Failed, Failure: b.failure}
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, restorecall.FetchTime-b.spent)
	defer cancel()
	ending, err := b.fetch(ctx, file, &q)
	b.spent += time.Since(began)
	if err == nil {
		return ending
	}
	b.failure = err.Error()
	if ctx.Err() != nil {
		b.failure = fmt.Sprint("the batches did not arrive within ", restorecall.FetchTime)
	}
	return restorecall.Ending{Outcome: restorecall.Failed, Failure: b.failure}
}

func (b *Batches) fetch(ctx context.Context, file string, q *restorecall.BatchQuestion) (ending restorecall.Ending, err error) {
	if b.file == nil {
		if b.file, err = outfile.NewScratch(""); err != nil {
			return ending, fmt.Errorf("%w; TMPDIR chooses that folder", err)
		}
	}
	q.MaxBytes = min(q.MaxBytes, maxFetched-b.size)
	free, isKnown := outfile.FreeSpace(os.TempDir())
	isLimitedByDisk := isKnown && free/2 < q.MaxBytes
	if isLimitedByDisk {
		q.MaxBytes = free / 2
	}
	out := io.NewOffsetWriter(b.file, b.size)
	ending, err = b.cluster.batches(ctx, q, out)
	if errors.Is(err, syscall.ENOSPC) || (ending.Outcome == restorecall.TooLarge && isLimitedByDisk) {
		return restorecall.Ending{Outcome: restorecall.Failed, Failure: os.TempDir() + " has no room for them; TMPDIR chooses that folder"}, nil
	}
	if err != nil || ending.Outcome != restorecall.Complete {
		return ending, err // the next answer overwrites this one
	}
	written, err := out.Seek(0, io.SeekCurrent)
	b.Sections[file] = io.NewSectionReader(b.file, b.size, written)
	b.size += written
	return ending, err
}

// probeTime limits one question of Prober.
const probeTime = 3 * restorecall.AnswerTime

// Prober returns the function for questions whose answers fit into memory. It may be called concurrently. Once the program
// has not answered, it asks no more, so that thousands of logs do not wait one after the other.
func (c Cluster) Prober() func(context.Context, restorecall.BatchQuestion) ([]byte, restorecall.Ending) {
	var hasFailed atomic.Bool
	return func(ctx context.Context, q restorecall.BatchQuestion) ([]byte, restorecall.Ending) {
		if !hasFailed.Load() {
			ctx, cancel := context.WithTimeout(ctx, probeTime)
			defer cancel()
			var batches bytes.Buffer
			if ending, err := c.batches(ctx, &q, &batches); err == nil {
				return batches.Bytes(), ending
			}
			hasFailed.Store(true)
		}
		return nil, restorecall.Ending{Outcome: restorecall.Failed}
	}
}

// batches copies the batches of one answer to out.
func (c Cluster) batches(ctx context.Context, q *restorecall.BatchQuestion, out io.Writer) (ending restorecall.Ending, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stderr bytes.Buffer
	cmd, err := c.command(ctx, restorecall.WantBatches, q, &stderr)
	if err != nil {
		return ending, err
	}
	answer, err := cmd.StdoutPipe()
	if err != nil {
		return ending, err
	}
	if err := cmd.Start(); err != nil {
		return ending, err
	}
	ending, err = restorecall.ReadBatches(answer, out, q.MaxBytes)
	cancel()
	_ = cmd.Wait() // the answer says how it has ended
	if errors.Is(err, restorecall.ErrNoEnding) {
		err = errors.New(cmp.Or(lastComplaint(stderr.String()), Program+" has ended without a result"))
	}
	return ending, err
}
