package logdir

import (
	"fmt"
	"io/fs"
	"path"
	"time"

	"kafsck/internal/rofs"
)

// WithRecoveredFiles returns a view of fsys, in which the directory is dir. The files that were recognised although they are
// compressed or renamed have Kafka's names and their plain content there, so a reader that goes by names finds them too.
func (p *Partition) WithRecoveredFiles(fsys rofs.FS, dir string) rofs.FS {
	files := map[string]rofs.Added{}
	for _, f := range p.files {
		name, isCompressed := uncompressedName(f.Name)
		if f.Why != "" || !f.Renamed && !isCompressed {
			continue
		}
		if f.Renamed {
			name = fmt.Sprintf("%020d.log", f.BaseOffset)
		}
		open := func() (rofs.File, error) { return f.fsys.Open(f.name) }
		files[path.Join(dir, name)] = rofs.Added{Info: recoveredInfo{f}, Open: open, Hides: f.Name}
	}
	if len(files) == 0 {
		return fsys
	}
	return rofs.Overlay(fsys, files)
}

type recoveredInfo struct{ file *File }

func (i recoveredInfo) Name() string       { return i.file.Name }
func (i recoveredInfo) Size() int64        { return i.file.Size }
func (i recoveredInfo) Mode() fs.FileMode  { return i.file.Mode }
func (i recoveredInfo) ModTime() time.Time { return i.file.ModTime }
func (i recoveredInfo) IsDir() bool        { return false }
func (i recoveredInfo) Sys() any           { return nil }
