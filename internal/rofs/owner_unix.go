//go:build unix

package rofs

import (
	"io/fs"
	"syscall"
)

// OwnerOf extracts a file's owner from the information that the operating system returned.
func OwnerOf(info fs.FileInfo) (uid, gid uint32, isKnown bool) {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return st.Uid, st.Gid, true
	}
	return 0, 0, false
}
