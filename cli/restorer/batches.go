package restorer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"kafsck/format/restorecall"
	"kafsck/internal/outfile"
	"kafsck/internal/rofs"
)

// maxFetched limits what one command keeps in its temporary file. Anything below 2 GiB fits into one segment.
const maxFetched = 2<<30 - 1

// probeTime limits a question whose answer stays in memory.
const probeTime = 3 * restorecall.AnswerTime

// Batches fetches parts of the leaders' logs, and keeps them until Close. They are records, so they lie in one file that only its
// owner can read, and that has no name. Probe and FetchLog may be called concurrently.
type Batches struct {
	// Sections has the files of Fetch.
	rofs.Sections
	cluster Cluster

	mu      sync.Mutex
	fetcher *fetcher // nil until the first question
	file    *outfile.Scratch
	size    int64
	// spent is the time of all fetches, and failure is set once the program has not answered. Either ends the asking, so that
	// thousands of logs do not wait one after the other.
	spent   time.Duration
	failure string
}

// NewBatches returns an empty store.
func (c Cluster) NewBatches() *Batches { return &Batches{Sections: rofs.Sections{}, cluster: c} }

// Close removes the batches. b may be nil.
func (b *Batches) Close() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stopFetcher()
	if b.file != nil {
		_ = b.file.Close() // it has no name, and was only read
	}
}

func (b *Batches) stopFetcher() {
	if b.fetcher != nil {
		b.fetcher.stop()
		b.fetcher = nil
	}
}

// Probe returns the batches of a small answer, as far as they have arrived.
func (b *Batches) Probe(ctx context.Context, q restorecall.BatchQuestion) ([]byte, restorecall.Ending) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var batches bytes.Buffer
	ending := b.ask(ctx, q, &batches, probeTime)
	return batches.Bytes(), ending
}

// Fetch adds a file with the answer to a question, if that is complete.
func (b *Batches) Fetch(ctx context.Context, file string, q restorecall.BatchQuestion) restorecall.Ending {
	batches, ending := b.FetchLog(ctx, q)
	if batches != nil {
		b.Sections[file] = batches
	}
	return ending
}

// FetchLog returns the answer to a question if that is complete, and otherwise nil.
func (b *Batches) FetchLog(ctx context.Context, q restorecall.BatchQuestion) (*io.SectionReader, restorecall.Ending) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.file == nil {
		file, err := outfile.NewScratch("")
		if err != nil {
			return nil, failed(err.Error() + "; TMPDIR chooses that folder")
		}
		b.file = file
	}
	q.MaxBytes = min(q.MaxBytes, maxFetched-b.size)
	free, isKnown := outfile.FreeSpace(os.TempDir())
	isLimitedByDisk := isKnown && free/2 < q.MaxBytes
	if isLimitedByDisk {
		q.MaxBytes = free / 2
	}
	out := io.NewOffsetWriter(b.file, b.size)
	ending := restorecall.Ending{Outcome: restorecall.TooLarge}
	if q.ExpectedBytes <= q.MaxBytes {
		ending = b.ask(ctx, q, out, restorecall.FetchTime)
	}
	if ending.Outcome == restorecall.TooLarge && isLimitedByDisk {
		return nil, noRoom()
	}
	if ending.Outcome != restorecall.Complete {
		return nil, ending // the next answer overwrites this one
	}
	written, _ := out.Seek(0, io.SeekCurrent) // only a negative offset fails
	b.size += written
	return io.NewSectionReader(b.file, b.size-written, written), ending
}

func failed(why string) restorecall.Ending {
	return restorecall.Ending{Outcome: restorecall.Failed, Failure: why}
}

func noRoom() restorecall.Ending {
	return failed(os.TempDir() + " has no room for them; TMPDIR chooses that folder")
}

// ask copies the batches of one answer to out.
func (b *Batches) ask(ctx context.Context, q restorecall.BatchQuestion, out io.Writer, limit time.Duration) (ending restorecall.Ending) {
	if b.failure != "" {
		return failed(b.failure)
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, min(limit, restorecall.FetchTime-b.spent))
	defer cancel()
	var err error
	if b.fetcher == nil {
		b.fetcher, err = b.cluster.startFetcher()
	}
	if err == nil {
		ending, err = b.fetcher.ask(ctx, q, out)
	}
	b.spent += time.Since(began)
	if err == nil && ending.Outcome == restorecall.TooLarge { // the rest of that answer may still come
		b.stopFetcher()
	}
	if err == nil {
		return ending
	}
	b.fetcher = nil
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return noRoom()
	case ctx.Err() != nil:
		b.failure = fmt.Sprint("the batches did not arrive within ", limit)
	default:
		b.failure = err.Error()
	}
	return failed(b.failure)
}
