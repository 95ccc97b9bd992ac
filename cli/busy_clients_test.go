package cli

import (
	"os"
	"testing"

	"kafsck/internal/testing/busytest"
	"kafsck/internal/testing/fixture"
)

// KAFSCK_BUSY_RECORDING names another recording of conformance/lab/busy.py to judge.
func TestBusyClusterAgainstItsClients(t *testing.T) {
	t.Parallel()
	recording := os.Getenv("KAFSCK_BUSY_RECORDING")
	if recording == "" {
		recording = fixture.Unpack(t, "busy")
	}
	busytest.Check(t, recording, kafsck)
}
