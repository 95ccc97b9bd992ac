package prestart

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"kafsck/internal/base/lists"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/outfile"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// readers is how many logs are read at once. The others go on if one of them hangs.
	readers = 4
	// firstStep is how much each log gets in the first round, and smallestStep how little it gets if space is short.
	firstStep, smallestStep = 64 << 10, 1 << 10
	pieceBytes              = 1 << 20
	// flushBytes limits the unflushed bytes, so that finishing the file takes little time.
	flushBytes = 64 << 20
	// These bound what the file needs besides the batches.
	bytesPerFile, bytesPerLog, bytesPerPiece = 1 << 10, 256, 192
)

var errNoRoom = errors.New("the size limit was reached")

// copier copies the ends of logs into one file. It works backwards in rounds, so that whenever time or space runs out,
// each log has about the same share, and that share is its newest records.
type copier struct {
	path   string
	header bundle.Header
	owner  logdir.Owner
	known  map[logVersion]bool // the ends that earlier files have
	// hangTime is how long one step may take before the other logs go on without that log.
	hangTime time.Duration

	// mu guards the fields below, and the progress of each log. No read happens while it is held.
	mu        sync.Mutex
	room      int64
	stopped   bool // a reader that returns from now on must change nothing
	file      *outfile.Resumable
	writer    *bundle.Writer
	unflushed int
	err       error // of a write
}

// copyEnds copies the most valuable records first, and notes for each log what stopped it.
func (x *copier) copyEnds(ctx context.Context, logs []*logEnd) {
	x.room -= bytesPerFile + bytesPerLog*int64(len(logs))
	x.fill(ctx, lists.Filter(logs, (*logEnd).isInternal), (*logEnd).hasRecent)
	x.fill(ctx, logs, (*logEnd).hasRecent)
	x.fill(ctx, logs, (*logEnd).hasAll)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.stopped = true
	for _, l := range logs {
		if !l.ended && !l.hasAll() {
			l.LeftOut = errTimeout.Error()
		}
	}
}

// fill extends the logs until each has enough.
func (x *copier) fill(ctx context.Context, logs []*logEnd, enough func(*logEnd) bool) {
	logs = slices.Clone(logs)
	for ctx.Err() == nil {
		x.mu.Lock()
		logs = slices.DeleteFunc(logs, func(l *logEnd) bool { return l.ended || enough(l) || x.err != nil })
		share := max(x.room/int64(max(len(logs), 1))-bytesPerPiece, smallestStep)
		x.mu.Unlock()
		if len(logs) == 0 {
			return
		}
		queue := make(chan *logEnd, len(logs))
		for _, l := range logs {
			queue <- l
		}
		close(queue)
		var wg sync.WaitGroup
		for range readers {
			wg.Go(func() { x.read(ctx, queue, share) })
		}
		wg.Wait()
	}
}

// read takes one step for each log that it gets from the queue.
func (x *copier) read(ctx context.Context, queue <-chan *logEnd, share int64) {
	for l := range queue {
		if ctx.Err() != nil {
			return
		}
		step, cancel := context.WithTimeout(ctx, x.hangTime)
		_, err := await(step, func() (struct{}, error) { return struct{}{}, x.extend(step, l, share) })
		cancel()
		if err != nil {
			x.update(l, func() {
				l.ended = true
				l.LeftOut = segment.PlainCause(err).Error()
			})
		}
	}
}

// update changes the progress of a log, unless the log has been given up meanwhile.
func (x *copier) update(l *logEnd, change func()) (done bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.stopped || l.ended {
		return false
	}
	change()
	return true
}

// reserve takes the space for some bytes of a log.
func (x *copier) reserve(bytes int64) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	bytes += (bytes/pieceBytes + 1) * bytesPerPiece
	if bytes > x.room {
		return errNoRoom
	}
	x.room -= bytes
	return nil
}

// add writes a piece. The first one creates the file.
func (x *copier) add(data []byte) (bundle.Ref, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.stopped {
		return 0, errTimeout
	}
	if x.file == nil && x.err == nil {
		x.err = x.create()
	}
	if x.err != nil {
		return 0, x.err
	}
	ref := x.writer.AddPiece(data)
	x.err = x.writer.Err()
	x.unflushed += len(data)
	if x.unflushed >= flushBytes && x.err == nil {
		x.unflushed = 0
		x.err = x.file.Sync()
	}
	return ref, x.err
}

func (x *copier) create() (err error) {
	if x.file, err = outfile.Resume(x.path); err != nil {
		return err
	}
	x.file.MakePrivate()
	if x.owner.Known {
		x.file.GiveTo(x.owner.UID, x.owner.GID)
	}
	x.writer = bundle.NewWriter(x.file, x.header)
	return nil
}

// finish gives the file its name, from which on it counts, and returns its size.
func (x *copier) finish(ends *bundle.Ends) (int64, error) {
	size, err := x.writer.Close(&bundle.Index{EndedMs: time.Now().UnixMilli(), Ends: ends})
	if err != nil {
		return 0, err
	}
	return size, x.file.Commit()
}

// discard removes the file unless it was finished.
func (x *copier) discard() {
	if x.file != nil {
		x.file.Discard()
	}
}
