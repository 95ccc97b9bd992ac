package bundle

import (
	"bytes"
	"errors"
	"io"
	"strings"
)

// ChunkSize is the size of the pieces in which a large file is stored.
const ChunkSize = 256 << 10

// ErrNoContent is the result of opening a file that a bundle only lists.
var ErrNoContent = errors.New("the bundle does not include the contents of this file; run kafsck on the broker, or copy the partition directory")

// AddChunks stores the first size bytes of r.
func (w *Writer) AddChunks(r io.ReaderAt, size int64) (chunks []Ref, err error) {
	buf := make([]byte, min(ChunkSize, size))
	for at := int64(0); at < size; at += ChunkSize {
		data := buf[:min(ChunkSize, size-at)]
		if n, err := r.ReadAt(data, at); n < len(data) {
			return nil, err
		}
		var ref Ref
		if bytes.Count(data, []byte{0}) < len(data) {
			ref = w.Add("chunk", data)
		}
		chunks = append(chunks, ref)
	}
	return chunks, nil
}

// AddContent stores what write produces as the content of f, and sets the size of f.
func (w *Writer) AddContent(f *File, write func(io.Writer) error) error {
	pieces := chunkWriter{out: w, file: f}
	if err := write(&pieces); err != nil {
		return err
	}
	return pieces.store(len(pieces.pending))
}

type chunkWriter struct {
	out     *Writer
	file    *File
	pending []byte
}

func (c *chunkWriter) Write(p []byte) (int, error) {
	if c.pending = append(c.pending, p...); len(c.pending) < ChunkSize {
		return len(p), nil
	}
	return len(p), c.store(len(c.pending) / ChunkSize * ChunkSize)
}

// store moves the first n pending bytes into the bundle.
func (c *chunkWriter) store(n int) error {
	chunks, err := c.out.AddChunks(bytes.NewReader(c.pending), int64(n))
	file := c.file
	file.Chunks, file.Size = append(file.Chunks, chunks...), file.Size+int64(n)
	c.pending = append(c.pending[:0], c.pending[n:]...)
	return err
}

// Content returns the bytes of a file, or nil if the bundle only lists it.
func (b *Bundle) Content(f *File) io.ReaderAt {
	switch {
	case f.Text != nil:
		return strings.NewReader(*f.Text)
	case f.Chunks != nil:
		return &chunked{b, f.Chunks}
	}
	return nil
}

type chunked struct {
	bundle *Bundle
	chunks []Ref
}

var errChunk = Malformed(errors.New("a file is shorter than listed"))

func (c *chunked) ReadAt(p []byte, position int64) (done int, err error) {
	for done < len(p) {
		at := position + int64(done)
		if at/ChunkSize >= int64(len(c.chunks)) {
			return done, errChunk
		}
		skip := int(at % ChunkSize)
		part := p[done:min(len(p), done+ChunkSize-skip)]
		clear(part)
		if ref := c.chunks[at/ChunkSize]; ref != 0 {
			data, err := c.bundle.Read(ref)
			if err != nil {
				return done, err
			}
			if len(data) < skip+len(part) {
				return done, errChunk
			}
			copy(part, data[skip:])
		}
		done += len(part)
	}
	return done, nil
}
