package prestart

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"kafsck/format/mounts"
	"kafsck/logdir"
)

// noteMounts stores on which kernel and file system the broker starts, so that a later verdict can tell a kill from a power cut. A
// failure only leaves that doubt, so it is not reported.
func (n *node) noteMounts(ctx context.Context, opt Options) {
	isNew := !slices.ContainsFunc(n.dirs, func(d *logDir) bool { return d.metadata || len(d.partitions) > 0 })
	if opt.Out != "" || (n.metadata == nil && !isNew) {
		return
	}
	var offset int64
	if n.metadata != nil {
		offset = n.metadata.EndOffset
	}
	inParallel(ctx, n.dirs, func(d *logDir) (done struct{}, err error) {
		mount, found := logdir.MountOf(d.path)
		if !found || d.id < 0 { // kafka-storage.sh has not formatted it yet
			return done, nil
		}
		file := filepath.Join(d.path, mounts.File)
		old, _ := os.ReadFile(file)
		text, err := json.Marshal(mounts.Parse(old).WithStart(mount, offset, opt.now.UnixMilli()))
		if err != nil {
			return done, err
		}
		return done, replaceForKafka(file, text)
	})
}

// replaceForKafka writes a private file for the owner of its log directory.
func replaceForKafka(path string, text []byte) error {
	info, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	out, err := createBeside(path, logdir.OwnerOf(info))
	if err != nil {
		return err
	}
	defer out.Discard()
	if _, err := out.Write(text); err != nil {
		return err
	}
	return out.Replace(path)
}
