package apply

import (
	"os/exec"
	"testing"
)

// A new process has copies of all descriptors until it has started its program.
func TestAFolderIsReleasedWhileProgramsStart(t *testing.T) {
	dir := t.TempDir()
	done := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 50 && err == nil; i++ {
			err = exec.Command("true").Run()
		}
		done <- err
	}()
	for len(done) == 0 {
		release, err := holdDirs([]string{dir})
		if err != nil {
			t.Fatal(err)
		}
		release()
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}
