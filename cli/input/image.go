package input

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"kafsck/format/checkpoint"
	"kafsck/internal/exit"
	"kafsck/internal/lazy"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// Image is a file or block device opened for salvage --scan.
type Image struct {
	io.ReaderAt
	Close  func()
	Size   int64 // negative if unknown
	Device bool
	info   fs.FileInfo
	Hole   func(pos int64) (end int64) // nil if holes cannot be detected

	Within, TopicID string // if the file is a segment: the name and topic id of its partition
	Dir             string // if the file is a segment: its log directory
}

// OpenImage opens the regular file or block device that --scan names.
func OpenImage(name string) (*Image, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	switch mode := info.Mode(); {
	case mode.IsDir():
		return nil, exit.Usagef("--scan %s: it is a directory; give it as a PATH instead. The --scan option takes a file or a disk image", name)
	case mode.IsRegular():
	case mode&fs.ModeDevice != 0 && mode&fs.ModeCharDevice == 0:
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		s := &Image{ReaderAt: f, Close: func() { f.Close() }, Size: -1, Device: true, info: info}
		if end, err := f.Seek(0, io.SeekEnd); err == nil && end > 0 {
			s.Size = end
		}
		return s, nil
	default:
		return nil, exit.Usagef("--scan %s: it is neither a file nor a disk", name)
	}
	host, err := filepath.Abs(name)
	if err == nil {
		host, err = filepath.EvalSymlinks(host)
	}
	if err != nil {
		return nil, err
	}
	folder := filepath.Dir(host)
	fsys, err := rofs.Dir(folder)
	if err != nil {
		return nil, err
	}
	f, err := fsys.Open(filepath.Base(host))
	if err != nil {
		rofs.Close(fsys)
		return nil, err
	}
	s := &Image{ReaderAt: f, Close: func() { f.Close(); rofs.Close(fsys) }, Size: info.Size(), info: info, Hole: rofs.Holes(f)}
	if d, err := logdir.ParseDirName(filepath.Base(folder)); err == nil && segmentLog().MatchString(filepath.Base(host)) {
		s.Within, s.Dir = fmt.Sprintf("%s-%d", d.Topic, d.Partition), filepath.Dir(folder)
		if b, err := rofs.ReadFile(fsys, "partition.metadata", 1<<16); err == nil {
			if m := checkpoint.ParsePartitionMetadata(b); m.Malformed == nil {
				s.TopicID = m.TopicID.String()
			}
		}
	}
	return s, nil
}

// segmentLog matches the name of a segment's .log, also with a suffix.
var segmentLog = lazy.Regexp(`^\d{20}\.log(\.|$)`)

// Changed describes how the file changed during the scan, or returns "".
func (s *Image) Changed(name string) string {
	now, err := os.Stat(name)
	switch {
	case s.Device:
	case err != nil:
		return err.Error()
	case now.Size() != s.info.Size() || !now.ModTime().Equal(s.info.ModTime()):
		return name + " changed during the scan, so the result may be inconsistent"
	}
	return ""
}
