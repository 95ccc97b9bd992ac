package apply

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// checkpointWait is a little longer than a running broker takes to write its high watermarks again
// (replica.high.watermark.checkpoint.interval.ms).
const checkpointWait = 6 * time.Second

// maxClockSkew is how far the clock of a file server may be ahead. A later time is not that of a write.
const maxClockSkew = time.Minute

// refuseIfWritten notices a broker whose lock this machine cannot see, as on NFS. It waits only while a checkpoint is so new
// that its broker may be about to write the next one.
func (x *run) refuseIfWritten(ctx context.Context, dirs []string) error {
	if x.opt.Wait == nil {
		return nil
	}
	before := map[string]time.Time{}
	var wait time.Duration
	for _, dir := range dirs {
		if isClean, _ := exists(filepath.Join(dir, cleanMarker)); isClean {
			continue
		}
		before[dir] = checkpointedAt(dir)
		if age := time.Since(before[dir]); age > -maxClockSkew {
			wait = max(wait, checkpointWait-age)
		}
	}
	if wait > 0 {
		x.opt.Wait(ctx, min(wait, checkpointWait))
	}
	for _, dir := range dirs {
		if at, isWatched := before[dir]; isWatched && !checkpointedAt(dir).Equal(at) {
			return refused("%s: a running broker writes to this directory, although this machine does not see its lock; nothing was changed. Run this again once it is down", dir)
		}
	}
	return ctx.Err()
}

// checkpointedAt returns when the high watermarks of a log directory were written, or the zero time.
func checkpointedAt(dir string) time.Time {
	// NFS answers a stat from its cache, but asks the server when a file is opened.
	f, err := os.OpenFile(filepath.Join(dir, watermarkFile), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return time.Time{}
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
