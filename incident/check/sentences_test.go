package check

import (
	"strings"
	"testing"

	"kafsck/format/serverlog"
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

func TestALaterFatalLineWinsOverARoutineOne(t *testing.T) {
	const at = "[2026-03-04 10:15:02,120] "
	const refusal = "Unable to register broker 1 because the controller returned error DUPLICATE_BROKER_REGISTRATION\n"
	const logged = at + "INFO " + refusal + at + "ERROR "
	for text, isRefusal := range map[string]bool{
		logged + "Encountered fatal fault: Error starting ReplicaManager (kafka.Fault)\n":         false,
		logged + "Encountered fatal fault: Error starting GroupCoordinator (kafka.Fault)\n":       false,
		logged + "Encountered fatal fault: Unexpected error in raft IO thread (kafka.Fault)\n":    false,
		logged + "Error starting ReplicaManager (kafka.Fault)\n":                                  false,
		refusal + "Error starting ReplicaManager\n":                                               false,
		logged + "Exiting Kafka due to fatal exception during startup. (kafka.Kafka$)\n":          true,
		logged + "Shutting down because we were unable to register with the controller quorum.\n": true,
	} {
		if got, isKnown := LookupMessage(text); !isKnown || (got.Says == idInUse.Says) != isRefusal {
			t.Errorf("%q: got %q", text, got.Cause)
		}
	}
}

func TestAStartThatDiscardsLogsHasNotSucceeded(t *testing.T) {
	const (
		at      = "[2026-03-04 10:15:02,120] "
		cut     = at + "WARN [LogLoader partition=__cluster_metadata-0, dir=/data] Corruption found in segment 0, truncating to offset "
		stray   = at + "WARN Log in /data/t-0 marked stray and renamed to /data/t-0.66e66e964c474dd18b7fb4709a8244c2-stray (LogManager)\n"
		started = at + "INFO [KafkaRaftServer nodeId=1] Kafka Server started (KafkaRaftServer)\n"
	)
	for text, want := range map[string]string{
		cut + "0 (LogLoader)\n" + stray: "has emptied its metadata log and renamed 1 partition to -stray",
		stray:                           "has renamed 1 partition to -stray",
		cut + "120 (LogLoader)\n":       "the last start succeeded",
	} {
		log, err := serverlog.Read(t.Context(), "server.log", strings.NewReader(text+started), serverlog.Options{Broker: -1})
		if err != nil {
			t.Fatal(err)
		}
		if got := LastStart(log).Summary(); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q in it", text, got, want)
		}
	}
}
