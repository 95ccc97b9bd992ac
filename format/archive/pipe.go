package archive

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"time"

	"kafsck/internal/rofs"
)

// StdinName stands for standard input.
const StdinName = "-"

const (
	// peekedBytes holds the first block of any compression format.
	peekedBytes = 1 << 20
	// writerTimeout is how long a named pipe may be without a writer. A shell pattern can match one that nobody uses.
	writerTimeout = 2 * time.Second
)

// IsPipe reports whether a name stands for standard input or a pipe.
func IsPipe(name string) bool {
	info, err := os.Stat(name)
	if err != nil {
		return name == StdinName
	}
	return info.Mode()&fs.ModeNamedPipe != 0
}

// Pipe is an input that can be read only once, either as a stream or through Spooled.
type Pipe struct {
	*bufio.Reader
	// Name is that of the only file in the directory that Spooled returns.
	Name string
	// Spooled reads the pipe to its end, within the limit of Expand. Further calls give the same result.
	Spooled func() (rofs.FS, error)
}

// Head returns the beginning of the content, and leaves it unread.
func (p *Pipe) Head() Head {
	front, err := p.Peek(peekedBytes)
	if err != nil && err != io.EOF {
		return Head{Err: err}
	}
	return ReadHead(bytes.NewReader(front))
}

// OpenedPipe returns the pipe that an earlier call of Pipe has opened, or nil.
func (o *Opener) OpenedPipe(name string) *Pipe {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.pipes[name]
}

// Pipe opens a pipe, or returns the one that was opened under this name before.
func (o *Opener) Pipe(name string) (*Pipe, error) {
	if p := o.OpenedPipe(name); p != nil {
		return p, nil
	}
	source, err := o.openPipe(name)
	if err != nil {
		return nil, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	p := &Pipe{Reader: bufio.NewReaderSize(o.interruptible(source), peekedBytes), Name: fmt.Sprintf("pipe %d", len(o.pipes)+1)}
	p.Spooled = sync.OnceValues(func() (rofs.FS, error) { return o.spoolPipe(p) })
	if o.pipes == nil {
		o.pipes = map[string]*Pipe{}
	}
	o.pipes[name] = p
	o.files = append(o.files, source)
	return p, nil
}

// interruptible returns a reader that fails once the context ends, even while ssh stalls and the source delivers nothing.
func (o *Opener) interruptible(source io.Reader) io.Reader {
	r, w := io.Pipe()
	o.files = append(o.files, r)
	go func() {
		_, err := io.Copy(w, source)
		w.CloseWithError(err)
	}()
	if o.Context != nil {
		context.AfterFunc(o.Context, func() { w.CloseWithError(o.interrupted()) })
	}
	return r
}

func (o *Opener) openPipe(name string) (io.ReadCloser, error) {
	if name == StdinName && o.Stdin != nil {
		return o.Stdin()
	}
	var file *os.File
	opened := make(chan error, 1)
	go func() {
		var err error
		file, err = os.Open(name)
		opened <- err
	}()
	select {
	case err := <-opened:
		return file, err
	case <-time.After(writerTimeout):
		return nil, errors.New("no program writes to this pipe")
	}
}

func (o *Opener) spoolPipe(p *Pipe) (rofs.FS, error) {
	switch head := p.Head(); {
	case head.IsArchive(""):
		return nil, errors.New("this pipe has an archive; save it to a file, and give that")
	case len(head.Bytes) == 0 && head.Err == nil:
		return nil, errors.New("the pipe is empty; check the command that writes to it")
	}
	return o.Expand(p, p.Name, nil)
}
