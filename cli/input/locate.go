package input

import (
	"path/filepath"
	"strings"

	"kafsck/format/archive"
	"kafsck/logdir"
)

// Locate returns a function that converts a path as kafsck displays it into the path that the user
// would type. Displayed paths are relative to a PATH argument, and begin with that argument's base
// name when there are several.
func Locate(c *logdir.Case) func(string) string {
	dirs := map[string]string{} // the place on this machine, by shown path
	onDisk := false
	for _, d := range c.LogDirs() {
		dirs[d.Path] = d.HostPath
		onDisk = onDisk || d.HostPath != ""
	}
	for _, p := range AllPartitions(c) {
		dirs[p.Dir] = p.HostPath
		for f := range p.AllFiles() {
			if p.IsLoose() && p.HostPath != "" { // the file may be a PATH, whose shown path lacks the folder
				dirs[f.Path] = filepath.Join(p.HostPath, f.Name)
			}
		}
		onDisk = onDisk || p.HostPath != ""
	}
	typed := TypedPaths(c.Inputs)
	return func(shown string) string {
		dir, name := shown, ""
		for {
			if host := dirs[dir]; host != "" {
				if s, ok := typed(filepath.Join(host, filepath.FromSlash(name))); ok {
					return s
				}
			}
			i := strings.LastIndexByte(dir, '/')
			if i < 0 {
				break
			}
			dir, name = dir[:i], shown[i+1:]
		}
		if host := dirs["."]; host != "" {
			if s, ok := typed(filepath.Join(host, filepath.FromSlash(shown))); ok {
				return s
			}
		}
		if len(dirs) > 0 && !onDisk && len(c.Inputs) == 1 {
			return NotFlag(filepath.Join(c.Inputs[0], filepath.FromSlash(shown))) // the inputs are an embedded tree, not on disk
		}
		return shown
	}
}

// TypedPaths returns a function that rewrites an absolute path so that it starts with the PATH
// argument that contains it. The function returns false if no argument does.
func TypedPaths(paths []string) func(host string) (string, bool) {
	type input struct{ typed, host string }
	var inputs []input
	for _, typed := range paths {
		if host, err := archive.RealPath(typed); err == nil {
			inputs = append(inputs, input{typed, host})
		}
	}
	return func(host string) (string, bool) {
		for _, in := range inputs {
			if rest, err := filepath.Rel(in.host, host); err == nil && filepath.IsLocal(rest) {
				return NotFlag(filepath.Join(in.typed, rest)), true
			}
		}
		return "", false
	}
}

// NotFlag keeps a path from being read as a flag.
func NotFlag(path string) string {
	if strings.HasPrefix(path, "-") {
		return "." + string(filepath.Separator) + path
	}
	return path
}
