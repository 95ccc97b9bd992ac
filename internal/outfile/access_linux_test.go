package outfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestModesAndOwners(t *testing.T) {
	const caller = 4711
	t.Setenv("SUDO_UID", "4711")
	t.Setenv("SUDO_GID", "4711")
	for _, umask := range []int{0o002, 0o022, 0o077} {
		top := t.TempDir()
		old := syscall.Umask(umask)
		t.Cleanup(func() { syscall.Umask(old) })
		file, err := Create(filepath.Join(top, "file"))
		must(t, err)
		must(t, file.Commit())
		resumable, err := Resume(filepath.Join(top, "resumable"))
		must(t, err)
		must(t, resumable.Commit())
		dir, err := NewDir(filepath.Join(top, "dir"))
		must(t, err)
		must(t, dir.WriteFile("a/b/c", strings.NewReader(""), time.Time{}))
		must(t, dir.Commit())
		must(t, Replace(filepath.Join(top, "receipt"), nil))
		must(t, Publish(filepath.Join(top, "metrics"), nil))
		for name, mode := range map[string]fs.FileMode{
			"file": 0o600, "resumable": 0o600, "dir": 0o700, "dir/a": 0o700, "dir/a/b/c": 0o600, "receipt": 0o600, "metrics": 0o666 &^ fs.FileMode(umask),
		} {
			info, err := os.Stat(filepath.Join(top, name))
			must(t, err)
			owner := os.Geteuid()
			if owner == 0 && name != "metrics" {
				owner = caller
			}
			if uid := int(info.Sys().(*syscall.Stat_t).Uid); info.Mode().Perm() != mode || uid != owner {
				t.Errorf("umask %o: %s has mode %v and owner %d", umask, name, info.Mode(), uid)
			}
		}
	}
}

func TestResumedFileBecomesPrivate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bundle")
	must(t, os.WriteFile(path+PartialSuffix, []byte("begun"), 0o644))
	file, err := Resume(path)
	must(t, err)
	must(t, file.Keep(5))
	must(t, file.Commit())
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
}

func TestRootGivesFilesToTheOwnerOfAnIncident(t *testing.T) {
	const owner = 4712
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	top := t.TempDir()
	must(t, os.Chown(top, owner, owner))
	must(t, os.Mkdir(filepath.Join(top, "checksums"), 0o700))
	path := filepath.Join(top, "checksums", "1.json")
	for _, want := range []int{0, owner} {
		must(t, Replace(path, nil))
		if uid, _ := ownerOf(path); uid != want {
			t.Errorf("the owner is %d, want %d", uid, want)
		}
		must(t, os.WriteFile(filepath.Join(top, IncidentHeader), nil, 0o600))
	}
}
