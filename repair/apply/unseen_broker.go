package apply

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

// checkpointWait is a little longer than a running broker takes to write its high watermarks again
// (replica.high.watermark.checkpoint.interval.ms). Its metadata log grows twice a second.
const checkpointWait = 6 * time.Second

// watchedAge is how far the last write may lie from the present for a directory to be watched. It allows for a long pause of the
// broker, and for a file server whose clock cannot be read.
const watchedAge = time.Minute

// refuseIfWritten notices a node whose lock this machine cannot see, as on NFS. A broker that waits for its controller writes
// nothing, and is not noticed.
func (x *run) refuseIfWritten(ctx context.Context, dirs []string) error {
	if x.opt.Wait == nil {
		return nil
	}
	before := map[string][]lastWrite{}
	mustWait := false
	for _, dir := range dirs {
		if isClean, _ := exists(filepath.Join(dir, cleanMarker)); isClean {
			continue
		}
		before[dir] = lastWrites(dir)
		now := presentIn(dir)
		mustWait = mustWait || slices.ContainsFunc(before[dir], func(w lastWrite) bool { return now.Sub(time.Unix(0, w.ns)).Abs() < watchedAge })
	}
	if mustWait {
		x.opt.Wait(ctx, checkpointWait)
	}
	for _, dir := range dirs {
		if writes, isWatched := before[dir]; isWatched && !slices.Equal(lastWrites(dir), writes) {
			return refused("%s: a running node writes to this directory, although this machine does not see its lock; nothing was changed. Run this again once it is down", dir)
		}
	}
	return ctx.Err()
}

// lastWrite is the modification time and the size of a file.
type lastWrite struct{ ns, size int64 }

// lastWrites describes the files that a running node keeps writing. A controller has no high watermarks, and a broker writes them
// only once it has loaded its logs.
func lastWrites(dir string) (list []lastWrite) {
	files := []string{filepath.Join(dir, watermarkFile)}
	entries, _ := os.ReadDir(filepath.Join(dir, logdir.MetadataDir)) // most directories have none
	if segments := lists.Filter(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), ".log") }); len(segments) > 0 {
		files = append(files, filepath.Join(dir, logdir.MetadataDir, lists.Last(segments).Name()))
	}
	for _, name := range files {
		// NFS answers a stat from its cache, but asks the server when a file is opened.
		f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			continue
		}
		if info, err := f.Stat(); err == nil {
			list = append(list, lastWrite{info.ModTime().UnixNano(), info.Size()})
		}
		f.Close()
	}
	return list
}

// presentIn returns the time by the clock of a directory's file server. If no file can be created there, it is this machine's.
func presentIn(dir string) time.Time {
	name := filepath.Join(dir, ".kafsck-clock.tmp")
	os.Remove(name) // a killed run may have left it
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return time.Now()
	}
	defer os.Remove(name)
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return time.Now()
	}
	return info.ModTime()
}
