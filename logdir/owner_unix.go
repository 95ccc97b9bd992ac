//go:build unix

package logdir

import (
	"io/fs"
	"syscall"
)

// OwnerOf extracts a file's owner from the information that the operating system returned.
func OwnerOf(info fs.FileInfo) Owner {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return Owner{UID: st.Uid, GID: st.Gid, Known: true}
	}
	return Owner{}
}
