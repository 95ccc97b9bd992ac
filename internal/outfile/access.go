package outfile

import (
	"io/fs"
	"os"
	"strconv"
)

// privateMode is the mode of all that kafsck creates, apart from metrics and Kafka's own files. Even an output without
// records has names of users and hosts.
func privateMode(isDir bool) fs.FileMode {
	if isDir {
		return 0o700
	}
	return 0o600
}

// makePrivate keeps a new file or directory from all users but the one who asked for it. Under sudo, that is the user
// who called sudo, and who fetches the file or takes the next step.
//
// It ignores failures: some file systems have no modes or owners, and only root can give a file away.
func makePrivate(f *os.File, isDir bool) {
	_ = f.Chmod(privateMode(isDir))
	if uid, gid, ok := sudoCaller(); ok && os.Geteuid() == 0 {
		_ = f.Chown(uid, gid)
	}
}

// MakeDirPrivate gives a directory that this program has created the mode and owner of an output.
func MakeDirPrivate(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	makePrivate(dir, true)
	return dir.Close()
}

// IsKeptFromCaller reports whether the user who called sudo cannot read the outputs, as after sudo -u kafka.
func IsKeptFromCaller() bool {
	uid, _, ok := sudoCaller()
	return ok && os.Geteuid() > 0 && os.Geteuid() != uid
}

// sudoCaller returns the user who called sudo, unless that is root.
func sudoCaller() (uid, gid int, ok bool) {
	uid, uidErr := strconv.Atoi(os.Getenv("SUDO_UID"))
	gid, gidErr := strconv.Atoi(os.Getenv("SUDO_GID"))
	return uid, gid, uidErr == nil && gidErr == nil && uid > 0
}
