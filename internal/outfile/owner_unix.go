//go:build unix

package outfile

import "golang.org/x/sys/unix"

// ownerOf returns root for a file that cannot be examined.
func ownerOf(path string) (uid, gid int) {
	var file unix.Stat_t
	if unix.Stat(path, &file) != nil {
		return 0, 0
	}
	return int(file.Uid), int(file.Gid)
}
