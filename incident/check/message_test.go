package check_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/fixture"
)

func TestEveryMessageFindsItsOwnRow(t *testing.T) {
	for _, m := range check.Messages() {
		for _, text := range []string{m.Says, strings.ToUpper(m.Says), "[2026-01-01 10:00:00,000] ERROR " + strings.ReplaceAll(m.Says, " ", "\r\n  ")} {
			if got, _ := check.LookupMessage(text); got.Says != m.Says {
				t.Errorf("%q leads to %q", text, got.Says)
			}
		}
		if len(m.Codes) > 6 || m.Cause == "" || m.Do == "" || m.Keep == "" {
			t.Errorf("%q is incomplete, or has too many codes: %+v", m.Says, m)
		}
	}
}

func TestPastedMessages(t *testing.T) {
	for text, want := range map[string]finding.Code{
		"kafka.common.InconsistentClusterIdException: The Cluster ID a doesn't match stored clusterId Some(b) in meta.properties.": finding.ZooKeeperClusterID,
		"Configured broker.id 2 doesn’t match stored broker.id Some(1) in meta.properties":                                         finding.NodeIDMismatch,
		"No `meta.properties` found in /tmp/kraft-combined-logs (have you run `kafka-storage.sh` to format the directory?)":        finding.MetaPropertiesMissing,
		"java.io.IOException: Malformed line in checkpoint file (/my data/t-0/leader-epoch-checkpoint): '  '":                      finding.EpochFileMalformed,
		"Error while writing to checkpoint file /d/replication-offset-checkpoint java.io.IOException: No space left on device":     finding.DiskFull,
		"Offsets out of range with no configured reset policy for partitions: {t-0=5}":                                             finding.RetentionEmptiesLog,
		"Received exception when fetching the next record from t-0. If needed, please seek past the record to continue":            finding.BatchCRCMismatch,
		"Shutdown broker because all log dirs": finding.DiskFull,
		"below high watermark":                 finding.AckedRecordsOnlyOn,
		"lost+found":                           finding.ForeignDirectory,
	} {
		if m, _ := check.LookupMessage(text); !slices.Contains(m.Codes, want) {
			t.Errorf("%q leads to %v, want %s", text, m.Codes, want)
		}
	}
	for _, text := range []string{"", "the", "qqq zzz", "Completed load of log t-0 with 3 segments"} {
		if m, ok := check.LookupMessage(text); ok {
			t.Errorf("%q leads to %q", text, m.Says)
		}
	}
}

// Each value is a part of the row's typical wording. It is empty for a message that must stay unknown.
func TestAGeneralExceptionNeedsItsContext(t *testing.T) {
	for _, c := range [][2]string{
		{`java.nio.file.AccessDeniedException: C:\k\t-0 -> C:\k\t-0.0a1b-delete`, "another process"},
		{"java.nio.file.AccessDeniedException: /etc/kafka/server.properties", "Permission denied"},
		{"KafkaException: Failed to load SSL keystore /s/k\nCaused by: java.nio.file.NoSuchFileException: /s/k", "keystore"},
		{"java.nio.file.NoSuchFileException: config/server.properties", "No such file"},
		{"java.nio.file.NoSuchFileException: /d/t-0/000000000000\n00000060.log", "NoSuchFileException"},
		{"OffsetOutOfRangeException: Cannot increment the log start offset to 9 of partition __cluster_metadata-0", "in-memory snapshot"},
		{"OffsetOutOfRangeException: Cannot increment the log start offset to 9 of partition t-0", ""},
		{"WARN Got error produce response on t-0. Error: CORRUPT_MESSAGE", "null key"},
		{"Error deserializing key/value for partition t-0. If needed, please seek past the record", ""},
		{"The request failed with UNSUPPORTED_VERSION", ""},
		{"INFO Unable to register broker 1 because the controller returned error UNSUPPORTED_VERSION", "MetadataVersion"},
		{"INFO Unable to register broker 1 because the controller returned error DUPLICATE_BROKER_REGISTRATION", "DUPLICATE"},
		{"java.lang.OutOfMemoryError: Metaspace", ""},
		{`java.lang.NumberFormatException: For input string: "tcp://10.0.0.1:9092"`, "ConfigException"},
		{`java.lang.NumberFormatException: For input string: "x"`, ""},
		{"java.lang.IllegalArgumentException: requirement failed: the size is negative", ""},
		{"KeeperErrorCode = NoNode for /admin", ""},
		{"ERROR Error while flushing log for t-0 in dir /d\njava.nio.channels.ClosedChannelException", ""},
		{`Exception in thread "main" org.apache.kafka.clients.consumer.OffsetOutOfRangeException: t-0`, "Fetch position"},
		{"[0.001s][error][logging] Error opening log file '/l/gc.log': Permission denied\nError: Could not create the Java Virtual Machine.", "gc.log"},
	} {
		if m, known := check.LookupMessage(c[0]); known != (c[1] != "") || !strings.Contains(m.Says, c[1]) {
			t.Errorf("%q leads to %q, want %q", c[0], m.Says, c[1])
		}
	}
}

// docker logs --tail cuts a log anywhere.
func TestNoPartOfAHealthyLogHasACause(t *testing.T) {
	root := fixture.Unpack(t, "failed-starts")
	for _, release := range []string{"4.4.0", "3.9.1"} {
		lines := strings.SplitAfter(readFile(t, root, release, "healthy.log"), "\n")
		for _, size := range []int{5, 50, len(lines)} {
			for part := range slices.Chunk(lines, size) {
				if x := lastStarts(t, strings.Join(part, ""))[0]; x.Quote != "" {
					t.Errorf("%s: %q is taken for %q", release, x.Quote, x.Message.Says)
				}
			}
		}
	}
}

func lastStarts(t *testing.T, logs ...string) []check.FailedStart {
	t.Helper()
	var files []*serverlog.File
	for i, text := range logs {
		f, err := serverlog.Read(t.Context(), fmt.Sprint("server.log.", i), strings.NewReader(text), serverlog.Options{Broker: -1})
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return check.LastStarts(files, func(*serverlog.File) string { return "" })
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// The logs are those of conformance/lab/failedstarts.py. Each value is a part of the row that names the cause.
func TestRecordedFailuresAreNamed(t *testing.T) {
	root := fixture.Unpack(t, "failed-starts")
	for name, want := range map[string]string{
		"watermarks": "replication-offset", "recovery-points": "recovery-point", "cleaner-offsets": "cleaner-offset", "epochs": "leader-epoch",
		"partition-metadata": "partition metadata", "lost-and-found": "lost+found", "segment-name": "NumberFormat", "no-identity": "No readable",
		"other-node": "Stored node", "other-cluster": "cluster.id", "same-directory-id": "directory ID", "partition-twice": "Duplicate log",
		"quorum-state": "quorum-state", "metadata-begins-late": "snapshot state", "locked": ".lock", "port-taken": "bind", "denied": "AccessDenied",
		"not-a-directory": "validate data", "few-files": "open files", "small-heap": "heap", "bad-setting": "ConfigEx", "no-controller": "register with",
	} {
		for _, release := range []string{"4.4.0", "3.9.1"} {
			failed := readFile(t, root, release, name+".log")
			healthy := readFile(t, root, release, "healthy.log")
			inContainer := "2026-12-28T07:00:00.000000000Z stdout F " + strings.ReplaceAll(failed, "\n", "\n2026-12-28T07:00:00.000000000Z stdout F ")
			for form, logs := range map[string][]string{"alone": {failed}, "after a good run": {healthy + failed}, "rotated": {failed, healthy}, "in a container": {inContainer}} {
				if x := lastStarts(t, logs...); len(x) != 1 || x[0].Failure == nil || !x[0].Fatal || !strings.Contains(x[0].Message.Says, want) {
					t.Errorf("%s of %s, %s: %+v", name, release, form, x)
				}
			}
			if x := lastStarts(t, failed+healthy); x[0].Failure != nil {
				t.Errorf("%s of %s is not history after a good start", name, release)
			}
		}
	}
}

func TestHowAStartEnded(t *testing.T) {
	const (
		begins  = "[2026-01-01 10:00:00,000] INFO Registered signal handlers for TERM, INT, HUP (LoggingSignalHandler)\n"
		started = "[2026-01-01 10:00:05,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started (KafkaRaftServer)\n"
		denied  = "[2026-01-01 10:00:06,000] ERROR Error while deleting a file (LogManager)\njava.nio.file.AccessDeniedException: /d/x\n"
		odd     = "[2026-01-01 10:30:00,000] ERROR Exiting Kafka due to fatal exception (Kafka$)\ncom.example.OddException: never seen\n"
		offline = "[2026-01-01 10:00:04,000] WARN Stopping serving logs in dir /d (LogManager)\n"
		signal  = "[2026-01-01 10:00:03,000] INFO Terminating process due to signal SIGTERM (LoggingSignalHandler)\n"
		inUse   = "[2026-01-01 10:00:01,000] INFO Unable to register broker 1 because the controller returned error DUPLICATE_BROKER_REGISTRATION\n"
		joined  = "[2026-01-01 10:00:01,500] INFO Successfully registered broker 1 with broker epoch 5\n"
		loading = "[2026-01-01 10:00:02,000] INFO Loading logs from log dirs [/d]\n"
		strange = "[2026-01-01 10:00:02,000] ERROR Something strange\n"
		gaveUp  = "[2026-01-01 10:00:03,000] ERROR Shutting down because we were unable to register with the controller quorum.\n"
		inJSON  = `{"timestamp":"2026-01-01T10:00:00Z","level":"ERROR","message":"Exiting Kafka due to fatal exception","exception":"java.net.BindException: Address already in use\n\tat a.B.c(B.java:1)"}` + "\n"
	)
	for _, c := range []struct{ name, log, want string }{
		{"an error that the broker survives", begins + started + denied, "the last start succeeded"},
		{"a cause that is not in the table", begins + odd, "the last start failed, at 2026-01-01 10:30:00Z: com.example.OddException: never seen"},
		{"an old error is not the cause", begins + started + denied + odd, "stopped itself after its last start, at 2026-01-01 10:30:00Z: com.example.OddException"},
		{"an unfinished start does not end a failure", begins + odd + begins, "the last start failed"},
		{"one of several disks fails during the start", begins + offline + started, "a log directory went offline"},
		{"a start that was interrupted", begins + signal + odd, "ends before the last start has finished"},
		{"many errors do not hide the start", begins + odd + strings.Repeat(denied, 900) + begins + started + strings.Repeat(denied, 900), "the last start succeeded"},
		{"a client cannot forge a failure", begins + started + "[2026-01-01 10:00:07,000] INFO Member Exiting Kafka has joined (GroupCoordinator)\n", "the last start succeeded"},
		{"an id that stays in use", begins + inUse + gaveUp, "DUPLICATE_BROKER_REGISTRATION"},
		{"an id that was in use for a moment", begins + inUse + joined + gaveUp, "unable to register with"},
		{"an unknown error comes before a routine line and an effect", begins + inUse + strange + gaveUp, "03Z: Something strange"},
		{"starts that are stopped and killed", begins + inUse + loading + signal + odd + begins + loading + begins, "2 starts were stopped during log recovery"},
		{"a start that got its time", begins + loading + signal + begins + loading + started, "the last start succeeded"},
		{"a sentence that begins like a level", "k | [2026-01-01 10:00:02,000] ERROR [KafkaServer id=1] Fatal error during KafkaServer startup\n", "the last start failed"},
		{"the JVM ends on a full heap", begins + started + "Terminating due to java.lang.OutOfMemoryError: Java heap space\n", "stopped itself"},
		{"no JVM after a clean stop", begins + started + signal + "Error: Could not create the Java Virtual Machine.\n", "the last start failed: Could not create"},
		{"copied from a web page", strings.ReplaceAll(odd, " ", "\u00a0"), "the last start failed"},
		{"a JSON layout", inJSON, "10:00:00Z: java.net.BindException: Address already in use"},
		{"the JVM gives up", begins + "Exception in thread \"main\" java.lang.NoClassDefFoundError: a/B\n", "the last start failed"},
	} {
		if got := lastStarts(t, c.log)[0].Summary(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestLogsOfRecordingsShowNoFailedStart(t *testing.T) {
	logs, err := filepath.Glob(filepath.Join(fixture.Unpack(t, "server-logs"), "*", "*.log"))
	if err != nil || len(logs) == 0 {
		t.Fatalf("%d logs: %v", len(logs), err)
	}
	for _, name := range logs {
		if x := lastStarts(t, readFile(t, name))[0]; x.Failure != nil {
			t.Errorf("%s: %s", name, x.Summary())
		}
	}
}

// TestMessagesDocument compares docs/reference/messages.md with the table; run with -update to write it.
func TestMessagesDocument(t *testing.T) {
	var b bytes.Buffer
	fmt.Fprintln(&b, "# Kafka's messages\n\nThese are the errors that stop a start or take a log directory offline, and those that clients get because of a [finding](findings.md).\n"+
		"`kafsck explain TEXT` looks up a pasted message, also in the wordings of other releases. `kafsck server.log` finds the one with which the last start ended.\n\n"+
		"This file is made from the table in package check (`make docs`).")
	for _, m := range check.Messages() {
		var links []string
		for _, code := range m.Codes {
			links = append(links, fmt.Sprintf("[%s](findings.md#%[1]s)", code))
		}
		fmt.Fprintf(&b, "\n### `%s`\n\n%s\n\n* What to do: %s\n* Careful: %s\n* Findings: %s\n", m.Says, m.Cause, m.Do, m.Keep, cmp.Or(strings.Join(links, ", "), "none"))
	}
	path := filepath.Join(fixture.Root(t), "docs", "reference", "messages.md")
	if *update {
		if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if readFile(t, path) != b.String() {
		t.Error("docs/reference/messages.md is not what the table says; make docs writes it")
	}
}
