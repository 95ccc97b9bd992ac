package cli

import (
	"context"
	"fmt"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// maxBadFiles bounds how many files with bad sectors get a command of their own.
const maxBadFiles = 3

// These end a run that cannot go on reading.
var (
	errFailingDisk = &stopSignal{word: fmt.Sprintf("stopped after more than %d unreadable sectors, because reading on would damage the disk further", rofs.MaxBadSectors), code: exit.Incomplete}
	errOpenFiles   = &stopSignal{word: "stopped, because no more files can be opened (raise ulimit -n, or use --jobs 1)", code: exit.Incomplete}
)

// watchDisks returns a context that ends with errFailingDisk or errOpenFiles.
func watchDisks(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	rofs.WatchDisks(func(cause error) {
		if cause == rofs.ErrFailingDisk {
			cancel(errFailingDisk)
		} else {
			cancel(errOpenFiles)
		}
	})
	return ctx
}

// reportBadSectors says how to rescue what the run could not read, and returns the exit bits for it. It covers
// every read, whichever verb made it.
func reportBadSectors(a *console.App, stopped bool) (bits int) {
	files := rofs.BadFiles()
	if len(files) == 0 {
		return 0
	}
	for _, f := range files[:min(len(files), maxBadFiles)] {
		if stopped {
			a.Complain("%s: %v", f.Path, &f.BadSectors)
		} else {
			a.Complain("hint: to retry %s and copy the file to another disk: %s", f.Bytes(), visible.Command("ddrescue", "-d", "-b", "4096", "-r3", f.Path, "COPY", "COPY.map"))
		}
	}
	if more := len(files) - maxBadFiles; more > 0 {
		a.Complain("%s bad sectors", words.Count(more, "more file has", "more files have"))
	}
	if stopped {
		device := visible.Word(rofs.Device(files[len(files)-1].Path))
		a.Complain("hint: unmount the disk, and copy it to another one: ddrescue -d -b 4096 %s disk.img disk.map", device)
		a.Complain("hint: then mount the copy (mount -o loop disk.img DIR), and run this command on DIR")
	}
	return exit.Incomplete
}
