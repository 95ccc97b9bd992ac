//go:build !(linux || darwin || freebsd || windows)

package outfile

// FreeSpace reports that the free space is unknown on this system.
func FreeSpace(string) (bytes int64, known bool) { return 0, false }
