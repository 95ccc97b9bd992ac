package apply

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"

	"kafsck/repair/plan"
)

// chunk is the read size. It is small enough for the data to stay in a core's cache while they are hashed and written.
const chunk = 256 << 10

// block is the unit in which file systems allocate space.
const block = 4 << 10

// sumOf returns the SHA-256 of a file.
func sumOf(ctx context.Context, path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return "", err
	}
	return sumOfRange(ctx, f, 0, size)
}

// sumOfInput returns the SHA-256 of an input from a position on.
func (x *run) sumOfInput(ctx context.Context, in *plan.PlanInput, from int64) (string, error) {
	f, err := x.l.roots[in.Root].open(in.File)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return sumOfRange(ctx, f, from, in.Size-from)
}

func sumOfRange(ctx context.Context, r io.ReaderAt, from, length int64) (string, error) {
	hash := sha256.New()
	// With the limit, a small file gets a small buffer.
	_, err := io.Copy(hash, io.LimitReader(&stoppable{ctx, io.NewSectionReader(r, from, length)}, length))
	return hex.EncodeToString(hash.Sum(nil)), err
}

func sumOfBytes(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

func readFull(r io.ReaderAt, b []byte, at int64) error {
	n, err := r.ReadAt(b, at)
	if n == len(b) {
		return nil
	}
	if err == nil || err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return err
}

type stoppable struct {
	ctx context.Context
	r   io.Reader
}

func (s *stoppable) Read(p []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	return s.r.Read(p)
}

// writePieces creates a file from pieces of the inputs. Unless as is nil, the file gets its owner, mode and time. It
// returns the file's SHA-256 and the number of its bytes that occupy disk space.
func (x *run) writePieces(ctx context.Context, at string, pieces []plan.Piece, stamp *plan.Stamp, as fs.FileInfo) (sum string, stored int64, err error) {
	f, err := x.sys.Create(at)
	if err != nil {
		return "", 0, err
	}
	hash, out := sha256.New(), &sparseWriter{file: f}
	err = x.readPieces(ctx, io.MultiWriter(hash, out), pieces, stamp)
	if err == nil {
		err = out.finish()
	}
	if err = errors.Join(err, f.Close()); err == nil && as != nil {
		err = x.sys.CopyAttributes(at, as)
	}
	return hex.EncodeToString(hash.Sum(nil)), out.stored, err
}

// readPieces sends bytes of the inputs to w. stamp may be nil.
func (x *run) readPieces(ctx context.Context, w io.Writer, pieces []plan.Piece, stamp *plan.Stamp) error {
	for _, p := range pieces {
		if err := x.readPiece(ctx, w, p, newStamper(stamp, p)); err != nil {
			return err
		}
	}
	return nil
}

func (x *run) readPiece(ctx context.Context, w io.Writer, p plan.Piece, s *stamper) error {
	f, err := x.l.roots[p.Root].open(p.File)
	if err != nil {
		return err
	}
	defer f.Close()
	buffer := make([]byte, min(chunk, p.Length))
	for at, end := p.Position, p.Position+p.Length; at < end && ctx.Err() == nil; at += chunk {
		b := buffer[:min(chunk, end-at)]
		if err := readFull(f, b, at); err != nil {
			return err
		}
		if s != nil {
			if err := s.stamp(f, b, at); err != nil {
				return err
			}
		}
		if _, err := w.Write(b); err != nil {
			return err
		}
		x.progress(int64(len(b)))
	}
	return ctx.Err()
}

// sparseWriter writes from the end of a file on, and leaves holes for blocks of zeros. Kafka's active indexes and
// preallocated segments are mostly holes.
type sparseWriter struct {
	file   writer
	at     int64 // the position of the next byte
	inHole bool  // the last bytes were skipped
	stored int64
}

func (w *sparseWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := 0
		w.inHole = isZeroBlock(rest)
		for n < len(rest) && isZeroBlock(rest[n:]) == w.inHole {
			n = min(n+block, len(rest))
		}
		if !w.inHole {
			if _, err := w.file.WriteAt(rest[:n], w.at); err != nil {
				return 0, err
			}
			w.stored += int64(n)
		}
		w.at, rest = w.at+int64(n), rest[n:]
	}
	return len(p), nil
}

func isZeroBlock(b []byte) bool { return len(b) >= block && bytes.Equal(b[:block], zeros[:block]) }

// finish gives the file its size if it ends with a hole.
func (w *sparseWriter) finish() error {
	if !w.inHole {
		return nil
	}
	return w.file.Truncate(w.at)
}
