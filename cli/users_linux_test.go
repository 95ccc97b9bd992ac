package cli

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"kafsck/internal/fixture"
)

// These users need no account.
const operatorUID, brokerUID, strangerUID = 4711, 4712, 4713

// sudoStandIn changes the user and sets the variables as sudo does. Its only option is -u '#UID'.
const sudoStandIn = `#!/bin/sh
export SUDO_UID=$(id -u) SUDO_GID=$(id -g)
user=0
if [ "$1" = -u ]; then user=${2#?}; shift 2; fi
exec setpriv --reuid=$user --regid=$user --clear-groups --inh-caps=-all --ambient-caps=-all "$@"
`

// sharedMachine is a folder in which an operator works on the log directories of another user, which are in disks.
type sharedMachine struct {
	t   *testing.T
	top string
}

func newSharedMachine(t *testing.T, disks string) *sharedMachine {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can act as other users")
	}
	m := &sharedMachine{t, sure(os.MkdirTemp("/tmp", "kafsck-users"))} // TMPDIR may be private
	t.Cleanup(func() { os.RemoveAll(m.top) })
	write(t, filepath.Join(m.top, "bin/sudo"), sudoStandIn)
	setUp := exec.Command("sh", "-ec", `cp "$1" bin; mkdir home; cp -a "$2" disks; chmod 755 bin bin/*; chmod 1777 .
		chown 4711:4711 home; chown -R 4712:4712 disks; chmod -R u=rwX,g=rX,o= disks; chmod 755 disks`, "sh", Program(t), disks)
	setUp.Dir = m.top
	if out, err := setUp.CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	if code, out := m.try(operatorUID, "sudo true"); code != 0 {
		t.Skip("this system lets no user change to another:", out)
	}
	return m
}

// try runs a shell command as a user. The operator may change to other users, but has no further access to files.
func (m *sharedMachine) try(uid uint32, line string) (code int, output string) {
	cmd := exec.Command("sh", "-c", "umask 022; "+line)
	cmd.Dir = m.top
	cmd.Env = []string{"PATH=" + m.top + "/bin:/usr/bin:/bin", "HOME=" + m.top + "/home"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	if uid == operatorUID {
		cmd.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_SETUID, unix.CAP_SETGID}
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return -1, err.Error()
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func (m *sharedMachine) run(uid uint32, want int, line string) string {
	m.t.Helper()
	code, out := m.try(uid, line)
	if code != want {
		m.t.Fatalf("user %d, %s: exit code %d, want %d\n%s", uid, line, code, want, out)
	}
	return out
}

// requireAccess checks the owner, the group and the modes of a file, or of everything in a folder.
func (m *sharedMachine) requireAccess(name string, uid uint32, fileMode, dirMode fs.FileMode) {
	m.t.Helper()
	must(m.t, filepath.WalkDir(filepath.Join(m.top, name), func(path string, _ fs.DirEntry, walkErr error) error {
		info, err := os.Lstat(path)
		if err := errors.Join(walkErr, err); err != nil {
			return err
		}
		want := fileMode
		if info.IsDir() {
			want = dirMode
		}
		if st := info.Sys().(*syscall.Stat_t); info.Mode().Perm() != want || st.Uid != uid || st.Gid != uid {
			m.t.Errorf("%s has mode %v and owner %d:%d, want %v and %d", path, info.Mode(), st.Uid, st.Gid, want, uid)
		}
		return nil
	}))
}

func TestCallerOfSudoFetchesTheOutputs(t *testing.T) {
	t.Parallel()
	m := newSharedMachine(t, fixture.Unpack(t, "unclean-election/stage-b"))
	m.run(operatorUID, 0, "sudo kafsck collect disks/broker-1 --out 1.kafsck")
	m.run(operatorUID, 1, "sudo kafsck --down 1 --keep incident disks")
	m.run(operatorUID, 0, "sudo kafsck report disks --out report.md || test -e report.md")
	for _, name := range []string{"1.kafsck", "incident", "report.md"} {
		m.requireAccess(name, operatorUID, 0o600, 0o700)
		m.run(operatorUID, 0, "cp -r "+name+" home")
		m.run(strangerUID, 1, "cp -r "+name+" stolen")
	}

	out := m.run(operatorUID, 0, "sudo -u '#4712' kafsck collect disks/broker-2 --out 2.kafsck")
	m.requireAccess("2.kafsck", brokerUID, 0o600, 0)
	fetch := regexp.MustCompile(`\(umask .*\)`).FindString(out)
	m.run(operatorUID, 0, fetch+" && kafsck ls home/2.kafsck")
	m.requireAccess("home/2.kafsck", operatorUID, 0o600, 0)
	m.run(operatorUID, 0, "! "+fetch+" && test -s home/2.kafsck")

	m.run(operatorUID, 0, "sudo kafsck --metrics m.prom disks; sudo -u '#4713' grep -q kafsck_ m.prom")
}

func TestRecoverThroughAnotherUser(t *testing.T) {
	t.Parallel()
	m := newSharedMachine(t, afterPowerCut(t).cluster)
	m.run(operatorUID, 0, `for n in 1 2 3; do echo kafka-$n $PWD/disks/broker-$n/d0 $PWD/disks/broker-$n/d1; done > nodes.txt`)
	out := m.run(operatorUID, 1, `kafsck recover incident --yes --nodes nodes.txt --via "sudo -u #4712 env NODE={} sh -c"`)
	if !strings.Contains(out, startAll) {
		t.Errorf("the brokers were not repaired:\n%s", out)
	}
	m.requireAccess("incident", operatorUID, 0o600, 0o700)
	m.run(brokerUID, 0, `test -z "$(find disks ! -user 4712)"`)
}

func TestKafkasFilesStayWithTheBroker(t *testing.T) {
	t.Parallel()
	m := newSharedMachine(t, threeReplicas(t))
	m.run(operatorUID, 0, "sudo kafsck salvage disks --partition orders-0 --out out")
	m.requireAccess("out/salvaged", brokerUID, 0o640, 0o750)
	m.requireAccess("out/gaps.json", operatorUID, 0o600, 0)
	m.run(brokerUID, 2, "ls out")
	m.run(operatorUID, 0, "sudo mv disks/b1/orders-0 old && sudo cp -a out/salvaged/orders-0 disks/b1")
	m.run(brokerUID, 0, "cd disks/b1/orders-0 && for f in *; do test -r $f -a -w $f || exit 1; done && touch new && rm new")

	const epochs = "disks/b2/orders-0/leader-epoch-checkpoint"
	m.run(brokerUID, 0, "echo junk > "+epochs)
	out := m.run(operatorUID, 0, "sudo kafsck repair epochs disks/b2/orders-0 --out epochs")
	for _, command := range regexp.MustCompile(`(?m)^  (mv|cp) .*`).FindAllString(out, -1) {
		m.run(operatorUID, 0, "sudo "+command)
	}
	m.requireAccess(epochs, brokerUID, 0o640, 0)
	m.run(brokerUID, 0, "rm "+epochs+".damaged && echo junk > "+epochs)

	m.run(operatorUID, 0, "sudo kafsck repair plan disks --out plan.json; sudo kafsck repair apply plan.json --patches patches && cp patches/broker-2.patch .")
	if out := m.run(brokerUID, 2, "kafsck repair apply broker-2.patch disks/b2"); !strings.Contains(out, "as root") {
		t.Errorf("no way out is named:\n%s", out)
	}
	m.run(operatorUID, 0, "sudo kafsck repair apply broker-2.patch disks/b2")
	m.requireAccess("disks/b2/orders-0", brokerUID, 0o640, 0o750)
}

func TestHookUnderSudoKeepsTheSegmentsOwner(t *testing.T) {
	t.Parallel()
	m := newSharedMachine(t, fixture.Unpack(t, "unclean-election/stage-b"))
	m.run(operatorUID, 0, "sudo kafsck prestart disks/broker-1")
	m.requireAccess(strings.TrimSpace(m.run(brokerUID, 0, "find disks/broker-1 -name '*.kafsck'")), brokerUID, 0o600, 0)
}
