package prestart

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"kafsck/format/mounts"
	"kafsck/internal/outfile"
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
		return done, outfile.Publish(file, text)
	})
}
