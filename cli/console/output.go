package console

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/incidentdir"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/internal/visible"
)

// CreateFile begins a file that the user named. It must not exist or lie in one of the inputs.
func CreateFile(name string, inputs []string) (*outfile.File, error) {
	return create(name, inputs, outfile.Create)
}

// ResumeFile is CreateFile for a file that outlasts an interrupt. It makes the folder for an incident's next evidence.
func ResumeFile(name string, inputs []string) (*outfile.Resumable, error) {
	if dir := filepath.Dir(name); incidentdir.Is(filepath.Dir(dir)) {
		if made, err := outfile.NewDir(dir); err == nil {
			_ = made.Commit() // Resume reports a folder that is missing
		}
	}
	return create(name, inputs, outfile.Resume)
}

// CreateDir is CreateFile for a directory, which may exist if it is empty.
func CreateDir(name string, inputs []string) (*outfile.Dir, error) {
	return create(name, inputs, outfile.NewDir)
}

func create[T any](name string, inputs []string, begin func(string) (*T, error)) (*T, error) {
	for _, p := range inputs {
		// If the parent of name is missing, begin reports that.
		if inside, _ := outfile.Inside(name, p); inside || Within(name, p) {
			return nil, exit.Refusedf("%s is inside the input %s; choose a path outside it; nothing was written", name, p)
		}
	}
	out, err := begin(name)
	return out, RefuseExisting(name, err)
}

// RefuseExisting turns outfile.ErrExists into a refusal, and returns other errors unchanged.
func RefuseExisting(name string, err error) error {
	if !errors.Is(err, outfile.ErrExists) {
		return err
	}
	parent := filepath.Dir(filepath.Clean(name))
	if folder, found := lists.Find([]string{parent, filepath.Dir(parent)}, incidentdir.Is); found {
		return exit.Refusedf("%s exists; nothing was written. This step has been taken, and %s gives the next one", name, visible.Command("kafsck", folder))
	}
	if entries, _ := os.ReadDir(name); len(entries) > 0 {
		return exit.Refusedf("%s exists and is not empty; nothing was written. Name a new or empty folder", name)
	}
	return exit.Refusedf("%s exists; nothing was written", name)
}

// Within reports whether a path is or lies below a directory, symbolic links resolved.
func Within(path, dir string) bool {
	host, err := archive.RealPath(path)
	root, err2 := archive.RealPath(dir)
	return err == nil && err2 == nil && (host == root || strings.HasPrefix(host, root+string(os.PathSeparator)))
}

// OutsideOf returns the working directory, or its nearest parent that lies in none of the inputs:
// kafsck refuses to write into them.
func OutsideOf(inputs []string) string {
	dir := "."
	for slices.ContainsFunc(inputs, func(in string) bool { return Within(dir, in) }) {
		parent := filepath.Join(dir, "..")
		if Within(parent, dir) { // dir is the root directory
			break
		}
		dir = parent
	}
	return dir
}
