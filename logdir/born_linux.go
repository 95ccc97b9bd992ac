package logdir

import (
	"time"

	"golang.org/x/sys/unix"
)

// bornAt returns when a file was created on its file system. If that is not recorded, it returns a later time.
func bornAt(path string) (born time.Time, exists bool) {
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME|unix.STATX_CTIME, &stat) != nil {
		return born, false
	}
	if stat.Mask&unix.STATX_BTIME == 0 {
		return time.Unix(stat.Ctime.Sec, int64(stat.Ctime.Nsec)), true
	}
	return time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)), true
}
