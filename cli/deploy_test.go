package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// kubectl logs fails until the Job's container exists, and the bundle is complete only after it has succeeded.
func TestTheKubernetesExampleWaitsForItsJob(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../deploy/README.md")
	block := regexp.MustCompile("(?s)```sh\n(job=.*?)```").FindSubmatch(readme)
	if block == nil {
		t.Fatal("there is no example", err)
	}
	const stubs = `deploy/kubernetes/collect.sh() { :; }
sleep() { :; }
kubectl() {
	case $3 in
	logs) tries=$((tries + 1)); [ $tries -ge 3 ] ;;
	exec) [ $tries -ge 3 ] && echo bundle ;;
	esac
}
`
	shell := exec.Command("bash", "-c", stubs+string(block[1]))
	shell.Dir = t.TempDir()
	out, err := shell.CombinedOutput()
	if bundle, _ := os.ReadFile(filepath.Join(shell.Dir, "broker-0.kafsck")); err != nil || string(bundle) != "bundle\n" {
		t.Errorf("the bundle is %q: %v %s", bundle, err, out)
	}
}
