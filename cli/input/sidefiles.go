package input

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/archive"
	"kafsck/format/textfile"
	"kafsck/internal/parse"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// StdinName stands for standard input.
const StdinName = archive.StdinName

// FileList is a repeatable flag that names files, folders or patterns.
type FileList []string

func (f *FileList) String() string { return strings.Join(*f, ",") }
func (f *FileList) Type() string   { return "FILE" }

func (f *FileList) Set(s string) error {
	if s == "" {
		return errors.New("want a file or a folder")
	}
	*f = append(*f, s)
	return nil
}

// sideFile is a text file that is given in addition to the log directories, such as an acks file or
// a server log.
type sideFile struct {
	name string
	info fs.FileInfo // nil for standard input
	// inFolder is set if the file was found in a folder rather than named, so it may be unrelated.
	inFolder bool
}

// sideFiles lists the files that the values of a flag stand for, each once.
func sideFiles(a *console.App, values ...string) ([]sideFile, error) {
	var files []sideFile
	for _, value := range values {
		for _, name := range expandPatterns(a, value) {
			found, err := filesAt(a, name, 0)
			if err != nil {
				return nil, err
			}
			if len(found) == 0 {
				return nil, fmt.Errorf("%s holds no text file", name)
			}
			for _, f := range found {
				if !slices.ContainsFunc(files, f.same) {
					files = append(files, f)
				}
			}
		}
	}
	return files, nil
}

// TextFiles lists the files that a file name, folder, archive or pattern stands for. The error message does not include
// value.
func TextFiles(a *console.App, value string) (names []string, err error) {
	files, err := sideFiles(a, value)
	if err != nil {
		return nil, errors.New(strings.TrimPrefix(strings.TrimPrefix(err.Error(), value+": "), value+" "))
	}
	for _, f := range files {
		names = append(names, f.name)
	}
	return names, nil
}

func (f sideFile) same(other sideFile) bool {
	return f.name == other.name || archive.SameFile(f.info, other.info)
}

// expandPatterns expands a list or a pattern that the shell left alone, as in --acks=*.jsonl.
func expandPatterns(a *console.App, value string) (names []string) {
	if _, err := a.Opener.Stat(value); err == nil {
		return []string{value}
	}
	for _, item := range parse.List(value) {
		matches, _ := filepath.Glob(item)
		if len(matches) == 0 {
			matches = []string{item}
		}
		names = append(names, matches...)
	}
	return names
}

// filesAt returns the file called name or, for a folder or archive, the files in it. It skips the
// files and directories that belong to a Kafka log directory.
func filesAt(a *console.App, name string, depth int) ([]sideFile, error) {
	const maxDepth = 16
	if name == StdinName {
		return []sideFile{{name: name}}, nil
	}
	info, err := a.Opener.Stat(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", name, segment.PlainCause(err))
	case info.Mode().IsRegular() || !info.IsDir() && depth == 0:
		return []sideFile{{name, info, depth > 0}}, nil
	case !info.IsDir():
		return nil, nil
	case depth > maxDepth:
		return nil, fmt.Errorf("%s is nested too deep", name)
	}
	dir, err := a.Opener.Dir(name)
	if err != nil {
		return nil, err
	}
	defer rofs.Close(dir)
	entries, err := dir.ReadDir(".")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, segment.PlainCause(err))
	}
	var files []sideFile
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") || e.Name() == "lost+found" || logdir.KnownName(e.Name()) {
			continue
		}
		below, err := filesAt(a, filepath.Join(name, e.Name()), depth+1)
		if err != nil {
			return nil, err
		}
		files = append(files, below...)
	}
	return files, nil
}

// OpenSide opens a file on disk or in an archive, a pipe, or standard input.
func OpenSide(a *console.App, name string) (io.ReadCloser, error) {
	if pipe := a.Opener.OpenedPipe(name); pipe != nil { // a PATH that has turned out to be text
		return io.NopCloser(pipe), nil
	}
	if name == StdinName {
		if a.StdinTaken || a.Stdin == nil || console.IsTerminal(a.Stdin) {
			return nil, errors.New("standard input must be a pipe or a file, and can be read only once")
		}
		a.StdinTaken = true
		return io.NopCloser(a.Stdin), nil
	}
	if _, rest, packed := archive.Split(name); !packed || rest == "." {
		return os.Open(name)
	}
	dir, err := a.Opener.Dir(filepath.Dir(name))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	member, err := dir.Open(filepath.Base(name))
	if err != nil {
		return nil, err
	}
	return io.NopCloser(io.NewSectionReader(member, 0, math.MaxInt64)), nil
}

// ReadText returns a side input of at most limit bytes as UTF-8.
func ReadText(a *console.App, name string, limit int64) ([]byte, error) {
	f, err := OpenSide(a, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var data []byte
	text, err := textfile.NewReader(f)
	if err == nil {
		data, err = io.ReadAll(io.LimitReader(text, limit+1))
	}
	if int64(len(data)) > limit {
		err = fmt.Errorf("%w: the limit is %s", rofs.ErrTooLarge, words.Bytes(limit))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, segment.PlainCause(err))
	}
	return data, nil
}

// IsSideInput reports whether name is a file that is not Kafka data, or a folder that contains only
// such files and has the same parent directory as first.
func IsSideInput(name, first string) bool {
	name = filepath.Clean(name)
	info, err := os.Stat(name)
	if err != nil || strings.HasPrefix(name, "-") || info.IsDir() && (filepath.Dir(name) != filepath.Dir(filepath.Clean(first)) || filepath.Dir(name) == ".") {
		return false
	}
	if info.Mode()&fs.ModeNamedPipe != 0 {
		return true
	}
	if name, err = filepath.EvalSymlinks(name); err != nil {
		return false
	}
	files := 0
	err = filepath.WalkDir(name, func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		dir, err := rofs.Dir(filepath.Dir(file))
		if err != nil {
			return err
		}
		defer rofs.Close(dir)
		if files++; !e.Type().IsRegular() || logdir.IsData(dir, e.Name()) {
			return fs.ErrInvalid
		}
		return nil
	})
	return err == nil && files > 0
}
