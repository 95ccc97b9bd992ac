package outfile

import (
	"path/filepath"
	"strings"
)

// Inside reports whether name lies in dir or below it, after resolving symbolic links. name need
// not exist, but its parent directory must. If dir does not exist, the result is false.
func Inside(name, dir string) (bool, error) {
	parent, err := real(filepath.Dir(filepath.Clean(name)))
	if err != nil {
		return false, err
	}
	root, err := real(dir)
	if err != nil {
		return false, nil
	}
	rel, err := filepath.Rel(root, parent)
	return err == nil && rel != ".." && !strings.HasPrefix(rel, ".."+string(filepath.Separator)), nil
}

// real is the absolute path without symbolic links.
func real(path string) (string, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(abs)
}
