package outfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"kafsck/internal/rofs"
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
// who called sudo, and who fetches the file or takes the next step. In the folder of an incident, it is the folder's owner.
//
// It ignores failures: some file systems have no modes or owners, and only root can give a file away.
func makePrivate(f *os.File, isDir bool) {
	_ = f.Chmod(privateMode(isDir))
	if os.Geteuid() != 0 {
		return
	}
	uid, gid, ok := incidentOwner(f.Name())
	if !ok {
		uid, gid, ok = sudoCaller()
	}
	if ok {
		_ = f.Chown(uid, gid)
	}
}

// IncidentHeader is the file that makes a folder that of an incident.
const IncidentHeader = "incident.json"

// incidentOwner returns the owner of the incident's folder that has a path, unless that is root.
func incidentOwner(path string) (uid, gid int, ok bool) {
	for dir, err := filepath.Abs(path); err == nil && dir != filepath.Dir(dir); {
		dir = filepath.Dir(dir)
		if _, err := os.Lstat(filepath.Join(dir, IncidentHeader)); err == nil {
			uid, gid = ownerOf(dir)
			return uid, gid, uid > 0
		}
	}
	return 0, 0, false
}

// ownerOf returns root for a file that cannot be examined.
func ownerOf(path string) (uid, gid int) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, 0
	}
	user, group, _ := rofs.OwnerOf(info)
	return int(user), int(group)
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
