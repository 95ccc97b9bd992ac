package console

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// UnusedPaths returns a function that places the files of printed commands in dir. It adds a number to a name that
// is taken, because kafsck never overwrites a file.
func UnusedPaths(dir string) func(name string) string {
	return func(name string) string {
		ext := filepath.Ext(name)
		path := filepath.Join(dir, name)
		for n := 2; ; n++ {
			if _, err := os.Lstat(path); err != nil {
				return path
			}
			path = filepath.Join(dir, fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ext), n, ext))
		}
	}
}
