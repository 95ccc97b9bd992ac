package apply

import (
	"errors"
	"slices"
	"syscall"
	"testing"
)

func TestARepairOnAFullDiskCanBeRepeated(t *testing.T) {
	p := crashPlan(t, slim(t))
	command := []string{"kafsck", "repair", "apply", "plan.json", "--in-place"}
	_, err := Run(t.Context(), p, Options{InPlace: true, Command: command, sys: &dying{system: quick{}, left: 5, fail: syscall.ENOSPC, local: true}})
	full, ok := errors.AsType[*NoSpace](err)
	if !ok || !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the error is %v, want a NoSpace", err)
	}
	if len(full.Dirs) != 1 || full.Bytes <= 0 || !slices.Equal(full.Command, command) {
		t.Errorf("got %+v, want the directory, the size and the command", *full)
	}
	_, err = Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
}
