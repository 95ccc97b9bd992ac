package prestart

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"syscall"

	"kafsck/format/bundle"
	"kafsck/internal/outfile"
	"kafsck/logdir"
)

const (
	bufferBytes = 1 << 20
	// flushBytes limits the unflushed bytes, so that finishing the file takes little time.
	flushBytes = 64 << 20
	// minCloneBlocks is the size from which on a clone saves more than its alignment costs.
	minCloneBlocks = 8
	// These bound what the index needs, besides the names of the logs.
	bytesPerFile, bytesPerLog, bytesPerPiece = 768, 128, 48
)

// output is the new file of a folder. Each piece gets its place first, so that several can be written at once.
type output struct {
	*folder
	name   string // its path
	number int    // 0 for the ends of the logs; the further files of a folder have segments that were set aside
	header []byte
	owner  logdir.Owner
	ends   bundle.Ends // without the logs
	room   *room
	// indexBytes is the space that the index needs without any piece.
	indexBytes int64
	clone      func(to *outfile.Resumable, source syscall.Conn, from, size, at int64) error

	// clones is set while the last attempt has succeeded, and cannotClone if the first one has failed.
	clones, cannotClone atomic.Bool
	unflushed           atomic.Int64
	// flushing is held while the file is flushed, and guards flushErr.
	flushing sync.Mutex
	flushErr error

	mu        sync.Mutex // guards the fields below
	file      *outfile.Resumable
	size      int64
	hasCloned bool
	closed    bool
}

// add keeps bytes of a segment, and returns their position in the file.
func (o *output) add(ctx context.Context, label bundle.Label, source *logdir.File, from, size int64, p pass) (at int64, err error) {
	tryClone := o.blockSize > 0 && size >= minCloneBlocks*o.blockSize && !o.cannotClone.Load()
	charged := size + label.Size() + bytesPerPiece
	if tryClone {
		charged += o.blockSize
	}
	if err := o.room.charge(p, charged, tryClone); err != nil {
		return 0, err
	}
	if at, err = o.allocate(p, label, from, size, tryClone); err != nil {
		return 0, errors.Join(err, o.room.charge(p, -charged, tryClone))
	}
	copies := []bundle.Extent{{At: from, Size: size}}
	if tryClone {
		head := (o.blockSize - from%o.blockSize) % o.blockSize
		tail := (from + size) % o.blockSize
		if o.cloneBlocks(source, from+head, size-head-tail, at+head) {
			copies = []bundle.Extent{{At: from, Size: head}, {At: from + size - tail, Size: tail}}
		} else if err := cmp.Or(o.room.charge(p, -charged, true), o.room.charge(p, charged, false)); err != nil {
			return 0, err
		}
	}
	if err := o.copy(ctx, source, copies, at-from); err != nil {
		return 0, err
	}
	_, err = o.file.WriteAt(label.At(at-label.Size()), at-label.Size())
	return at, err
}

// allocate finds the place of a piece. One that is to be cloned lies within its blocks as it does in the segment.
func (o *output) allocate(p pass, label bundle.Label, from, size int64, aligned bool) (at int64, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return 0, errTimeout
	}
	if o.file == nil {
		if err := o.room.take(o.fileSystem, passes[0], int64(len(o.header))+o.indexBytes); err != nil {
			return 0, err
		}
		if err := o.create(); err != nil {
			return 0, err
		}
	}
	at = o.size + label.Size()
	if aligned {
		at += ((from-at)%o.blockSize + o.blockSize) % o.blockSize
	}
	if err := o.room.take(o.fileSystem, p, at+size-o.size+bytesPerPiece); err != nil {
		return 0, err
	}
	o.size = at + size
	return at, nil
}

// createFor begins a file for the owner of the segments, who must be able to read and remove it at the next start.
func createFor(path string, owner logdir.Owner) (*outfile.Resumable, error) {
	file, err := outfile.Resume(path)
	if err != nil {
		return nil, err
	}
	if owner.Known {
		file.GiveTo(owner.UID, owner.GID)
	}
	return file, nil
}

func (o *output) create() error {
	file, err := createFor(o.name, o.owner)
	if err != nil {
		return err
	}
	if _, err := file.Write(o.header); err != nil {
		file.Discard()
		return err
	}
	o.file = file
	o.size = int64(len(o.header))
	return nil
}

// cloneBlocks reports whether it has cloned. The cause of a failure does not matter, because a copy follows.
func (o *output) cloneBlocks(source *logdir.File, from, size, at int64) (done bool) {
	tree, name := source.Source()
	if file, err := tree.Open(name); err == nil {
		defer file.Close()
		onDisk, isOnDisk := file.(syscall.Conn)
		done = isOnDisk && o.clone(o.file, onDisk, from, size, at) == nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hasCloned = o.hasCloned || done
	o.clones.Store(done)
	o.cannotClone.Store(!o.hasCloned)
	return done
}

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// copy writes parts of a segment to their positions plus shift.
func (o *output) copy(ctx context.Context, source *logdir.File, parts []bundle.Extent, shift int64) error {
	file, err := source.Open()
	if err != nil {
		return err
	}
	defer file.Close()
	for _, part := range parts {
		if err := o.copyPart(ctx, file, part, shift); err != nil {
			return err
		}
	}
	return nil
}

func (o *output) copyPart(ctx context.Context, source io.ReaderAt, part bundle.Extent, shift int64) error {
	buffer := buffers.Get().(*[bufferBytes]byte)
	defer buffers.Put(buffer)
	for done := int64(0); done < part.Size; done += bufferBytes {
		data := buffer[:min(bufferBytes, part.Size-done)]
		if n, err := source.ReadAt(data, part.At+done); n < len(data) {
			return err
		}
		if ctx.Err() != nil {
			return errTimeout
		}
		if _, err := o.file.WriteAt(data, part.At+done+shift); err != nil {
			return err
		}
		if o.unflushed.Add(int64(len(data))) >= flushBytes {
			o.flush()
		}
	}
	return nil
}

// flush waits for the previous flush, and lets the next one run while more is read.
func (o *output) flush() {
	o.unflushed.Store(0)
	o.flushing.Lock()
	go func() {
		defer o.flushing.Unlock()
		o.flushErr = cmp.Or(o.flushErr, o.file.Sync())
	}()
}

// finish gives the file its name, from which on it counts, and returns its size. Without logs it removes the file.
func (o *output) finish(logs []*bundle.LogEnd) (int64, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	if o.file == nil && len(logs) > 0 { // the index alone is small, so no limit applies to it
		if err := o.create(); err != nil {
			return 0, err
		}
	}
	if o.file == nil {
		return 0, nil
	}
	defer o.file.Discard()
	if len(logs) == 0 {
		return 0, nil
	}
	ends := o.ends
	ends.Logs = logs
	index := bundle.PrestartIndex(&ends, o.size)
	_, err := o.file.WriteAt(index, o.size)
	size := o.size + int64(len(index))
	o.flushing.Lock()
	defer o.flushing.Unlock()
	if err = cmp.Or(err, o.flushErr); err != nil {
		return 0, err
	}
	return size, o.file.Commit()
}
