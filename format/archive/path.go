package archive

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"kafsck/internal/rofs"
)

// Split splits a path that is, or leads into, an archive on disk. It returns the archive's path and
// the slash-separated path inside it.
func Split(name string) (file, rest string, ok bool) {
	for file, rest = filepath.Clean(name), "."; file != filepath.Dir(file); file, rest = filepath.Dir(file), path.Join(filepath.Base(file), rest) {
		info, err := os.Stat(file)
		if err != nil {
			continue
		}
		if !info.Mode().IsRegular() {
			break
		}
		f, err := os.Open(file)
		if err != nil {
			break
		}
		ok = ReadHead(f).IsArchive(file)
		f.Close()
		break
	}
	return file, rest, ok
}

// RealPath makes name absolute and resolves the symbolic links of the part that is on disk.
func RealPath(name string) (string, error) {
	file, rest, ok := Split(name)
	if !ok {
		file, rest = name, "."
	}
	file, err := filepath.Abs(file)
	if err == nil {
		file, err = filepath.EvalSymlinks(file)
	}
	if err != nil {
		return "", err
	}
	return filepath.Join(file, filepath.FromSlash(rest)), nil
}

// SameFile is like os.SameFile, but also works for members of archives.
func SameFile(a, b fs.FileInfo) bool {
	if m, ok := a.(*member); ok {
		return b == fs.FileInfo(m)
	}
	return os.SameFile(a, b)
}

// resolve opens each archive that the path name passes through. ok is false if there is none, or if
// o is nil.
func (o *Opener) resolve(name string) (at tree, ok bool, err error) {
	if o == nil {
		return at, false, nil
	}
	file, rest, ok := Split(name)
	if !ok {
		return at, false, nil
	}
	if file, err = RealPath(file); err != nil {
		return at, true, err
	}
	disk, err := rofs.Dir(filepath.Dir(file))
	if err != nil {
		return at, true, err
	}
	defer rofs.Close(disk)
	fsys, err := o.Enter(disk, filepath.Base(file), file)
	for _, part := range split(rest) {
		if err != nil {
			break
		}
		dir := fsys.(tree)
		file = filepath.Join(file, part)
		if f, openErr := dir.Open(part); openErr == nil && ReadHead(f).IsArchive(part) {
			fsys, err = o.Enter(dir, part, file)
		} else {
			fsys = tree{dir.archive, path.Join(dir.dir, part)}
		}
	}
	at, _ = fsys.(tree)
	return at, true, err
}

// Stat is like os.Stat, but treats an archive as a directory. A nil Opener sees only the disk.
func (o *Opener) Stat(name string) (fs.FileInfo, error) {
	at, ok, err := o.resolve(name)
	if !ok {
		return os.Stat(name)
	}
	if err != nil {
		return nil, err
	}
	return at.Stat(".")
}

// Dir is like rofs.Dir, but treats an archive as a directory. A nil Opener sees only the disk.
func (o *Opener) Dir(name string) (rofs.FS, error) {
	at, ok, err := o.resolve(name)
	if !ok {
		return rofs.Dir(name)
	}
	if err != nil {
		return nil, err
	}
	return at, nil
}
