package assemble

import (
	"fmt"
	"io"

	"kafsck/logdir"
)

// FileRange is a run of bytes of a file, [from, to).
type FileRange struct {
	File     *logdir.File
	From, To int64
}

// multiReader reads runs of several files as one.
type multiReader struct {
	parts []io.ReaderAt
	sizes []int64
	size  int64
	files []io.Closer
}

func openRanges(list []FileRange) (*multiReader, error) {
	j := &multiReader{}
	open := map[*logdir.File]io.ReaderAt{}
	for _, s := range list {
		if s.File == nil {
			j.close()
			return nil, fmt.Errorf("a piece is of no file that was listed")
		}
		h := open[s.File]
		if h == nil {
			f, err := s.File.Open()
			if err != nil {
				j.close()
				return nil, err
			}
			j.files = append(j.files, f)
			h, open[s.File] = f, f
		}
		j.parts = append(j.parts, io.NewSectionReader(h, s.From, s.To-s.From))
		j.sizes = append(j.sizes, s.To-s.From)
		j.size += s.To - s.From
	}
	return j, nil
}

func (j *multiReader) close() {
	for _, f := range j.files {
		f.Close()
	}
}

func (j *multiReader) ReadAt(b []byte, at int64) (n int, err error) {
	for i, size := range j.sizes {
		if at >= size {
			at -= size
			continue
		}
		k := min(int64(len(b)-n), size-at)
		got, err := j.parts[i].ReadAt(b[n:n+int(k)], at)
		n += got
		if got < int(k) {
			if err == nil || err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return n, err
		}
		if at = 0; n == len(b) {
			return n, nil
		}
	}
	return n, io.EOF
}
