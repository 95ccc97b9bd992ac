package check

import (
	"strings"
	"testing"
)

func TestSentenceGetsTheAnswerOfItsName(t *testing.T) {
	for name, wordings := range sentences {
		for _, context := range []string{"", "fetch failed: "} {
			want, isKnown := LookupMessage(context + name)
			for _, wording := range wordings {
				if got, _ := LookupMessage(context + wording); !isKnown || got.Cause != want.Cause {
					t.Errorf("%q: got %q, want the cause of %s", wording, got.Cause, name)
				}
			}
		}
	}
	if got, isKnown := LookupMessage("fetch failed: Broker: Invalid message size"); isKnown {
		t.Errorf("an invalid size: got %q, want no cause", got.Cause)
	}
}

func TestUnknownFailureNamesItsPart(t *testing.T) {
	const at = "[2026-03-04 10:15:02,120] "
	const routine = at + "INFO [BrokerLifecycleManager id=1] Unable to register broker 1 because the controller returned error DUPLICATE_BROKER_REGISTRATION (kafka.server.BrokerLifecycleManager)\n"
	for text, want := range map[string]string{
		at + "ERROR Disk error while locking directory /data (kafka.server.LogDirFailureChannel)\njava.io.IOException: Not supported\n": "file system",
		at + "ERROR Unable to start acceptor for PLAINTEXT (kafka.network.DataPlaneAcceptor)\n":                                         "listener",
		routine + at + "ERROR Encountered fatal fault: Error starting LogManager (kafka.Fault)\n":                                       "log directory",
		"container shop-kafka-1 exited (137)": "killed",
	} {
		if got, _ := LookupMessage(text); !strings.Contains(got.Cause, want) {
			t.Errorf("%q: got %q, want %q in it", text, got.Cause, want)
		}
	}
}
