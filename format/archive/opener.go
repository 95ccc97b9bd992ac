package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"sync"

	"github.com/klauspost/compress/zstd"

	"kafsck/format/bundle"
	"kafsck/internal/rofs"
)

// Opener opens directories and archives by path, and opens each archive only once. The zero value is ready for use. The
// directories that it returns stay readable until Close.
type Opener struct {
	// Context, if not nil, can cancel decompression.
	Context context.Context
	// TmpDir holds the spool; "" is the system's temporary directory.
	TmpDir string
	// Progress, if not nil, is called before a file of size bytes is decompressed.
	Progress func(name string, size int64) (advance func(bytes int64), done func())
	// Stdin, if not nil, opens standard input.
	Stdin func() (io.ReadCloser, error)
	// Memo, if not nil, remembers which bundles have been verified.
	Memo bundle.Memo

	mu      sync.Mutex
	opened  map[string]result // by Archive.Path
	pipes   map[string]*Pipe  // by the name that was given
	files   []io.Closer
	spool   spool
	bundles bundle.Set
}

type result struct {
	archive *Archive
	err     error
}

// Close closes all archives and removes the spool.
func (o *Opener) Close() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	var errs []error
	for _, f := range o.files {
		errs = append(errs, f.Close())
	}
	if o.spool.file != nil {
		errs = append(errs, o.spool.file.Close())
	}
	o.pipes = nil
	o.opened, o.files, o.spool = nil, nil, spool{}
	return errors.Join(errs...)
}

func (o *Opener) interrupted() error {
	if o.Context != nil && o.Context.Err() != nil {
		return refusal{o.Context.Err()}
	}
	return nil
}

// Enter opens the archive called name in fsys as a directory. realPath is the archive's path as
// [RealPath] returns it.
func (o *Opener) Enter(fsys rofs.FS, name, realPath string) (rofs.FS, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	r, known := o.opened[realPath]
	if !known {
		r.archive, r.err = o.load(fsys, name, realPath)
		if o.opened == nil {
			o.opened = map[string]result{}
		}
		o.opened[realPath] = r
	}
	if r.err != nil {
		return nil, r.err
	}
	return tree{r.archive, "."}, nil
}

func (o *Opener) load(fsys rofs.FS, name, realPath string) (*Archive, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	o.files = append(o.files, f)
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	a := &Archive{Path: realPath, root: newDir(info.Name()), budget: &budget{packed: info.Size()}}
	if a.Outer = Of(fsys); a.Outer != nil {
		if a.budget, a.depth = a.Outer.budget, a.Outer.depth+1; a.depth >= maxNesting {
			return nil, overLimit("more than %d archives inside one another", maxNesting)
		}
	}
	if bundle.Recognize(name, ReadHead(f).Bytes) {
		return a, o.scanBundle(a, io.NewSectionReader(f, 0, info.Size()))
	}
	if err := o.scan(a, io.NewSectionReader(f, 0, info.Size())); err != nil {
		return nil, explain("archive", err)
	}
	return a, nil
}

func (o *Opener) scan(a *Archive, file *io.SectionReader) error {
	switch head := ReadHead(file); {
	case head.IsZip():
		a.Zip = true
		return o.scanZip(a, file)
	case head.Err != nil:
		return head.Err
	case !head.isTar():
		return refusal{errors.New("not a tar or zip archive, or its start is missing; unpack or mount it and give the directory")}
	case !head.Compressed:
		return (&tarScan{opener: o, archive: a, stream: file, plain: file}).scan()
	}
	// The expanded size is not known in advance, but it is at least the compressed size.
	if err := o.reserve(file.Size()); err != nil {
		return err
	}
	counted, done := o.withProgress(a.Path, file)
	defer done()
	stream, _, err := Decompress(counted)
	if err != nil {
		return err
	}
	defer release(stream)
	return (&tarScan{opener: o, archive: a, stream: stream}).scan()
}

// explain rewrites an error to say what the failure means and what to do about it.
func explain(what string, err error) error {
	if r, ok := errors.AsType[refusal](err); ok {
		return errors.New(r.Error())
	}
	if _, failedRead := errors.AsType[*fs.PathError](err); failedRead {
		return err
	}
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		return overLimit("a zstd window above %s", inBytes(maxWindow))
	}
	state := "corrupt"
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		state = "truncated"
	}
	return fmt.Errorf("the %s is %s (%v), so none of it is used; copy it again, or unpack what is left of it", what, state, err)
}

// Expand copies a single file into the spool, decompressing it if necessary, and returns a
// directory that holds it under name. The file gets the modification time and permissions of like,
// which is nil for a pipe.
func (o *Opener) Expand(r io.Reader, name string, like fs.FileInfo) (rofs.FS, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	m := &member{name: name, mode: 0o444}
	if like != nil {
		m.mode, m.modified = like.Mode().Perm(), like.ModTime().UnixMicro()
	}
	content, _, err := Decompress(r)
	if err == nil {
		m.size, err = o.store(m, content, 0, math.MaxInt32+1)
		release(content)
	}
	if m.size > math.MaxInt32 {
		err = refusal{errors.New("it has or expands to 2 GiB or more, which is over the size limit for a Kafka file")}
	}
	if err != nil {
		return nil, explain("compressed file", err)
	}
	root := newDir(".")
	root.children = map[string]*member{name: m}
	return tree{&Archive{root: root, budget: &budget{packed: m.size}}, "."}, nil
}

// withProgress returns a reader of file that reports how much was read.
func (o *Opener) withProgress(name string, file *io.SectionReader) (counted *io.SectionReader, done func()) {
	if o.Progress == nil {
		return file, func() {}
	}
	advance, done := o.Progress(filepath.Base(name), file.Size())
	return io.NewSectionReader(countingReader{file, advance}, 0, file.Size()), done
}

type countingReader struct {
	r       io.ReaderAt
	advance func(int64)
}

func (c countingReader) ReadAt(p []byte, pos int64) (int, error) {
	n, err := c.r.ReadAt(p, pos)
	c.advance(int64(n))
	return n, err
}
