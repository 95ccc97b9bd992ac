package cli

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// kubectl logs fails while the container is being created. Shell functions stand in for the cluster.
func TestTheKubernetesGuideDeletesTheJobOnlyAfterFetchingItsBundle(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../deploy/README.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("```sh\n([^`]*kubernetes/collect.sh[^`]*)```").FindStringSubmatch(string(guide))[1]
	const cluster = `sleep() { created=yes; }
kubectl() { echo $3 >&2; case $3 in logs) test "$created";; exec) $fetch;; esac; }
`
	for fetch, want := range map[string]string{"true": "logs logs exec delete", "false": "logs logs exec"} {
		shell := exec.Command("sh", "-c", "fetch="+fetch+"\n"+cluster+strings.Replace(block, "deploy/kubernetes/collect.sh", "true", 1))
		shell.Dir = t.TempDir()
		if out, _ := shell.CombinedOutput(); strings.Join(strings.Fields(string(out)), " ") != want {
			t.Errorf("got %q, want %q", out, want)
		}
	}
}
