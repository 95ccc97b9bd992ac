package outfile

import "golang.org/x/sys/unix"

// FreeSpace returns how many bytes the user may still write in dir, if the system says.
func FreeSpace(dir string) (bytes int64, known bool) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil || st.Blocks == 0 {
		return 0, false
	}
	return freeBytes(&st), true
}

// freeBytes counts in Frsize. On Linux, Bsize is only the best size of a transfer.
func freeBytes(st *unix.Statfs_t) int64 { return max(int64(st.Bavail), 0) * int64(st.Frsize) }
