package outfile

import (
	"context"
	"os"
	"time"
)

// Lock waits until no other kafsck has locked a directory, and locks it until the result is closed. It writes nothing.
// On a system without such locks, it does not wait.
func Lock(ctx context.Context, dir string) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for lockedByOther(f) {
		select {
		case <-ctx.Done():
			f.Close()
			return nil, ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
	return f, nil
}
