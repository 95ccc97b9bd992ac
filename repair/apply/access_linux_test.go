package apply

import (
	"bytes"
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBackupIsAsPrivateAsTheLogs(t *testing.T) {
	t.Parallel()
	c := newInPlaceCase(t)
	for folder, mode := range map[string]fs.FileMode{".": 0o750, "tx-orders-0": 0o700} {
		root, p := c.fresh(t)
		defer os.RemoveAll(filepath.Dir(root))
		must(t, os.Chmod(filepath.Join(root, folder), mode))
		owner := os.Geteuid()
		if owner == 0 {
			owner = 1001
			must(t, os.Chown(root, owner, owner))
		}
		done, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
		must(t, err)
		for _, name := range []string{".", oldFolder, "old/tx-orders-0", journalName, reportName} {
			info, err := os.Stat(filepath.Join(done.Backups[0], name))
			must(t, err)
			if uid := int(info.Sys().(*syscall.Stat_t).Uid); info.Mode().Perm()&^mode != 0 || uid != owner {
				t.Errorf("%s has mode %v and owner %d, although %s has mode %v and owner %d", name, info.Mode(), uid, folder, mode, owner)
			}
		}
	}
}

// aclFor encodes the ACL u::rwx,u:USER:r,g::r,m::r,o::- as the kernel stores it.
func aclFor(user uint32) []byte {
	b := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range [][3]uint32{{1, 7, 0}, {2, 4, user}, {4, 4, 0}, {16, 4, 0}, {32, 0, 0}} {
		b = binary.LittleEndian.AppendUint32(b, e[0]|e[1]<<16)
		b = binary.LittleEndian.AppendUint32(b, e[2])
	}
	return b
}

func TestNewFilesHaveTheACLOfTheirPlace(t *testing.T) {
	t.Parallel()
	c := newInPlaceCase(t)
	root, p := c.fresh(t)
	defer os.RemoveAll(filepath.Dir(root))
	const own = "tx-orders-0/00000000000000000017.index"
	if err := unix.Setxattr(root, "system.posix_acl_default", aclFor(4711), 0); err != nil {
		t.Skip("this file system has no ACLs:", err)
	}
	must(t, unix.Setxattr(filepath.Join(root, own), "system.posix_acl_access", aclFor(4712), 0))
	_, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
	for name, user := range map[string]uint32{"made-0/leader-epoch-checkpoint": 4711, watermarkFile: 4711, own: 4712} {
		acl := make([]byte, 100)
		_, err := unix.Getxattr(filepath.Join(root, name), "system.posix_acl_access", acl)
		if err != nil || !bytes.Contains(acl, binary.LittleEndian.AppendUint32(nil, user)) {
			t.Errorf("%s has no entry for user %d: %v", name, user, err)
		}
	}
}
