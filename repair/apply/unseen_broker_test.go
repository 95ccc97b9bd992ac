//go:build unix

package apply

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestABrokerWithoutAVisibleLock(t *testing.T) {
	const segment = "__cluster_metadata-0/00000000000000000000.log"
	for name, c := range map[string]struct {
		file                     string
		age                      time.Duration
		isClean, runs, isWatched bool
	}{
		"it writes its next checkpoint":   {runs: true, isWatched: true},
		"it was killed a moment ago":      {isWatched: true},
		"the file server's clock is fast": {age: -30 * time.Second, runs: true, isWatched: true},
		"the file server's clock is slow": {age: 30 * time.Second, runs: true, isWatched: true},
		"it is a controller, or starts":   {file: segment, runs: true, isWatched: true},
		"its checkpoint is long overdue":  {age: 2 * time.Minute},
		"it has shut down cleanly":        {isClean: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, cmp.Or(c.file, watermarkFile))
			must(t, os.MkdirAll(filepath.Dir(file), 0o755))
			written := time.Now().Add(-c.age)
			must(t, os.WriteFile(file, nil, 0o644))
			must(t, os.Chtimes(file, written, written))
			if c.isClean {
				must(t, os.WriteFile(filepath.Join(dir, cleanMarker), nil, 0o644))
			}
			var waited time.Duration
			wait := func(_ context.Context, d time.Duration) {
				waited += d
				if c.runs {
					must(t, os.Chtimes(file, written, written.Add(5*time.Second)))
				}
			}
			x := &run{opt: Options{Wait: wait}}
			err := x.refuseIfWritten(t.Context(), []string{dir})
			if errors.As(err, new(*Refused)) != c.runs || (waited > 0) != c.isWatched || waited > checkpointWait {
				t.Errorf("it waits for %v, and returns %v", waited, err)
			}
		})
	}
}
