package outfile

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// CloneAt makes the file share whole blocks of another one, which it then keeps even if that one is truncated.
func (r *Resumable) CloneAt(source syscall.Conn, from, size, at int64) error {
	in, err := source.SyscallConn()
	if err != nil {
		return err
	}
	out, err := r.SyscallConn()
	if err != nil {
		return err
	}
	var closed, refused error
	err = in.Control(func(inFD uintptr) {
		closed = out.Control(func(outFD uintptr) {
			blocks := unix.FileCloneRange{Src_fd: int64(inFD), Src_offset: uint64(from), Src_length: uint64(size), Dest_offset: uint64(at)}
			refused = unix.IoctlFileCloneRange(int(outFD), &blocks)
		})
	})
	return cmp.Or(err, closed, refused)
}

// FileSystemOf identifies the file system of a folder, and returns the size of the blocks that it may be able to clone.
// Either is 0 if it is unknown.
func FileSystemOf(dir string) (id uint64, blockSize int64) {
	var file unix.Stat_t
	var system unix.Statfs_t
	if unix.Stat(dir, &file) != nil || unix.Statfs(dir, &system) != nil {
		return 0, 0
	}
	return uint64(file.Dev), int64(system.Bsize)
}
