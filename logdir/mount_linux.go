package logdir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"kafsck/format/mounts"
)

// MountOf identifies the kernel and the mount under a directory. It finds none on a network file system, on which the broker can have
// run elsewhere, or if the kernel uses its identifiers again.
func MountOf(dir string) (m mounts.Mount, found bool) {
	boot, errBoot := os.ReadFile("/proc/sys/kernel/random/boot_id")
	var fileSystem unix.Statfs_t
	var stat unix.Statx_t
	if errBoot != nil || unix.Statfs(dir, &fileSystem) != nil {
		return m, false
	}
	if unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_INO|unix.STATX_MNT_ID_UNIQUE, &stat) != nil {
		return m, false
	}
	m = mounts.Mount{BootID: strings.TrimSpace(string(boot)), Inode: stat.Ino}
	const zfsMagic = 0x2fc12fc1
	switch uint32(fileSystem.Type) {
	case unix.EXT4_SUPER_MAGIC:
		m.FileSystem = superblockOf("ext4", &stat)
	case unix.XFS_SUPER_MAGIC:
		m.FileSystem = superblockOf("xfs", &stat)
	case unix.BTRFS_SUPER_MAGIC, zfsMagic, unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC:
	default:
		return m, false
	}
	if m.FileSystem == "" && stat.Mask&unix.STATX_MNT_ID_UNIQUE != 0 { // since Linux 6.8
		m.FileSystem = fmt.Sprint("mount ", stat.Mnt_id)
	}
	return m, m.FileSystem != ""
}

// superblockOf identifies a file system by the folder that the kernel makes in sysfs when it is first mounted. Unlike a mount id, that
// is the same in every container. An error that ext4 has counted changes the result.
func superblockOf(kind string, stat *unix.Statx_t) string {
	device, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", stat.Dev_major, stat.Dev_minor))
	folder := filepath.Join("/sys/fs", kind, filepath.Base(device))
	var own unix.Stat_t
	// Old kernels use the inode numbers of sysfs again. Those with mount ids, since 5.8, do not.
	hasNewInodes := stat.Mask&(unix.STATX_MNT_ID|unix.STATX_MNT_ID_UNIQUE) != 0
	if err != nil || !hasNewInodes || unix.Stat(folder, &own) != nil {
		return ""
	}
	failures, _ := os.ReadFile(filepath.Join(folder, "errors_count")) // XFS has no such file
	return strings.TrimSpace(fmt.Sprintf("%s %d %s", kind, own.Ino, failures))
}
