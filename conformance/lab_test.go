package conformance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"kafsck/conformance/internal/ports"
)

// TestLiveDrill runs one short seed of the drill, an unclean election with a restore. It needs neither root nor Kafka 3.9.
func TestLiveDrill(t *testing.T) {
	t.Parallel()
	runDrill(t, "8 --by-hand")
}

func runDrill(t *testing.T, arguments string) {
	runInLab(t, "-m drill --bin $BIN --out $WORK --port $PORT "+arguments)
}

// runInLab runs Python in lab/, and returns the folder $WORK. The command can use these variables:
//
//	$BIN   the folder with kafsck and kafsck-restore
//	$JARS  the folder with the jars of the newest Kafka, which $JARS-3.9.1 and the like have of others
//	$WORK  an empty folder
//	$PORT  the first of some free ports
func runInLab(t *testing.T, command string) string {
	t.Helper()
	programs, err := buildPrograms()
	if err != nil {
		t.Fatal(err)
	}
	variables := map[string]string{
		"BIN":  programs,
		"JARS": filepath.Join(filepath.Dir(programs), "lab"),
		"WORK": labFolder(t),
		"PORT": strconv.Itoa(ports.Block(t)),
	}
	cmd := exec.Command("python3", "-B", "-u")
	for word := range strings.FieldsSeq(command) {
		cmd.Args = append(cmd.Args, os.Expand(word, func(name string) string { return variables[name] }))
	}
	cmd.Dir = "lab"
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	t.Log(cmd)
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
	return variables["WORK"]
}

// buildPrograms returns the folder with kafsck and kafsck-restore.
var buildPrograms = sync.OnceValues(func() (string, error) {
	folder, err := filepath.Abs("target/bin")
	if err != nil {
		return "", err
	}
	build := exec.Command("go", "-C", "..", "build", "-o", folder+"/", ".", "./cmd/kafsck-restore")
	build.Stderr = os.Stderr
	return folder, build.Run()
})

// labFolder returns an empty folder for a run in the lab. A seed does not fix the timing, so the folder stays if the test fails.
func labFolder(t *testing.T) string {
	folder, err := os.MkdirTemp("", "kafsck-lab-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the files of this run are in %s", folder)
		} else if err := os.RemoveAll(folder); err != nil {
			t.Error(err)
		}
	})
	return folder
}
