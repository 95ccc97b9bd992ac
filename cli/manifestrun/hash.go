package manifestrun

import (
	"context"
	"fmt"
	"runtime"
	"sync"

	"kafsck/cli/console"
	"kafsck/format/manifest"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
)

const zerosNote = "the checksum counts them as zeros"

// total counts what was hashed.
type total struct{ files, bytes int64 }

// hashFiles hashes files in parallel, and calls the callback each for every file, in the original order. It reports and
// skips unreadable files. Bad sectors are hashed as zeros, as in a copy made by ddrescue, and are recorded in the
// treeFile.
func hashFiles(ctx context.Context, a *console.App, files []treeFile, each func(l *treeFile, sum string) error) (total, error) {
	var all total
	var bytes int64
	for _, l := range files {
		bytes += l.file.Size
	}
	bar := a.NewProgress(bytes)
	defer bar.Finish()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	type result struct {
		sum string
		err error
	}
	results := make([]chan result, len(files))
	for i := range results {
		results[i] = make(chan result, 1)
	}
	next := make(chan int)
	var workers sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), 8) {
		workers.Go(func() {
			for i := range next {
				sum, err := manifest.Sum(ctx, rofs.ZeroFilled(files[i].tree.fsys, files[i].addBadSector), files[i].file, bar.Add)
				results[i] <- result{sum, err}
			}
		})
	}
	workers.Go(func() {
		defer close(next)
		for i := range files {
			select {
			case next <- i:
			case <-ctx.Done():
				return
			}
		}
	})
	defer workers.Wait()
	defer stop()
	for i := range files {
		select {
		case r := <-results[i]:
			if r.err != nil && ctx.Err() == nil {
				cannotRead(a, files[i].name, r.err)
				continue
			}
			if r.err == nil {
				if bad := files[i].bad; bad != nil {
					cannotRead(a, files[i].name, fmt.Errorf("%v; %s", bad, zerosNote))
				}
				all.files++
				all.bytes += files[i].file.Size
				if err := each(&files[i], r.sum); err != nil {
					return all, err
				}
			}
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return all, exit.ErrInterrupted
		}
	}
	return all, nil
}
