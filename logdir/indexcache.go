package logdir

import (
	"path"

	"kafsck/internal/rofs"
)

// Cached lists the files in a remote-log-index-cache, by name: indexes of remote segments that
// a broker fetched (RemoteIndexCache).
//
//	OFFSET "_" UUID "." ("index"|"timeindex"|"txnindex") [".deleted"|".tmp"]
//
// OFFSET is the segment's base offset without padding, and UUID is the remote segment's id in URL-safe base64. Every
// file is listed as KindOther, with Err set if it could not be examined. After an error, the files listed so far are
// still returned.
func (f *File) Cached() ([]*File, error) {
	entries, err := f.fsys.ReadDir(f.name)
	var out []*File
	for _, e := range entries {
		file := &File{
			Name: e.Name(), Path: joinShown(f.Path, e.Name()), Size: -1, Mode: e.Type(),
			Kind: KindOther, BaseOffset: -1, Epoch: -1, Suffix: SuffixOf(e.Name()), fsys: f.fsys, name: path.Join(f.name, e.Name()),
		}
		info, statErr := rofs.Stat(f.fsys, file.name)
		if statErr != nil {
			file.Err = plainError(statErr)
		} else {
			file.Size, file.ModTime, file.Mode, file.Owner = info.Size(), info.ModTime(), info.Mode(), OwnerOf(info)
		}
		out = append(out, file)
	}
	return out, plainError(err)
}
