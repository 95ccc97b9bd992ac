package cli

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

	"kafsck/internal/archive"
	"kafsck/internal/parse"
	"kafsck/internal/rofs"
	"kafsck/internal/textfile"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// stdinName stands for standard input.
const stdinName = "-"

// fileList is a repeatable flag that names files, folders or patterns.
type fileList []string

func (f *fileList) String() string { return strings.Join(*f, ",") }
func (f *fileList) Type() string   { return "FILE" }

func (f *fileList) Set(s string) error {
	if s == "" {
		return errors.New("want a file or a folder")
	}
	*f = append(*f, s)
	return nil
}

// sideFile is a text input beside the log directories.
type sideFile struct {
	name string
	info fs.FileInfo // nil for standard input
	// inFolder: it was found in a folder, and may be about something else.
	inFolder bool
}

// sideFiles lists the files that the values of a flag stand for, each once.
func (a *app) sideFiles(values ...string) ([]sideFile, error) {
	var files []sideFile
	for _, value := range values {
		for _, name := range a.namesOf(value) {
			found, err := a.filesAt(name, 0)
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

func (f sideFile) same(other sideFile) bool {
	return f.name == other.name || archive.SameFile(f.info, other.info)
}

// namesOf expands a list or a pattern that the shell left alone, as in --acks=*.jsonl.
func (a *app) namesOf(value string) (names []string) {
	if _, err := a.opener.Stat(value); err == nil {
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

// filesAt lists a file, or the files in a folder or archive outside its log directories.
func (a *app) filesAt(name string, depth int) ([]sideFile, error) {
	const maxDepth = 16
	if name == stdinName {
		return []sideFile{{name: name}}, nil
	}
	info, err := a.opener.Stat(name)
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
	dir, err := a.opener.Dir(name)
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
		below, err := a.filesAt(filepath.Join(name, e.Name()), depth+1)
		if err != nil {
			return nil, err
		}
		files = append(files, below...)
	}
	return files, nil
}

// openSide opens a file on disk or in an archive, a pipe, or standard input.
func (a *app) openSide(name string) (io.ReadCloser, error) {
	if name == stdinName {
		if a.stdinTaken || a.stdin == nil || isTerminal(a.stdin) {
			return nil, errors.New("standard input must be a pipe or a file, and can be read only once")
		}
		a.stdinTaken = true
		return io.NopCloser(a.stdin), nil
	}
	if _, rest, packed := archive.Split(name); !packed || rest == "." {
		return os.Open(name)
	}
	dir, err := a.opener.Dir(filepath.Dir(name))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	member, err := dir.Open(filepath.Base(name))
	if err != nil {
		return nil, err
	}
	return io.NopCloser(io.NewSectionReader(member, 0, math.MaxInt64)), nil
}

// readText returns a side input of at most limit bytes as UTF-8.
func (a *app) readText(name string, limit int64) ([]byte, error) {
	f, err := a.openSide(name)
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
		err = fmt.Errorf("%w: at most %s are read", rofs.ErrTooLarge, words.Bytes(limit))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, segment.PlainCause(err))
	}
	return data, nil
}
