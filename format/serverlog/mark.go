package serverlog

import (
	"strings"

	"kafsck/internal/lazy"
)

// mark says what a message means for the broker's process.
type mark uint8

const (
	markNone    mark = iota
	markWarning      // also text without a level
	markError        // an error that the broker may survive
	markBegins
	markIDInUse // routine after a kill, until the old session has ended
	markRegistered
	markNoQuorum // repeated ten times a second until the quorum has a leader
	markHasQuorum
	markLoading
	markLoaded
	markStarted
	markSignal
	markOffline // a log directory is taken out of service
	markFatal
)

func (m mark) isError() bool { return m == markError || m == markOffline || m == markFatal }

// repeats reports whether one run can write any number of such messages.
func (m mark) repeats() bool { return m == markError || m == markIDInUse }

func (m mark) isAboutQuorum() bool { return m == markNoQuorum || m == markHasQuorum }

// marks match the beginning of a message. The first that matches applies.
var marks = []struct {
	mark    mark
	pattern pattern
}{
	{markBegins, re("Registered `?kafka:type=kafka.Log4jController|Registered signal handlers|starting \\(.*KafkaServer|Starting controller \\(")},
	{markSignal, re(`Terminating process due to signal`)},
	{markLoading, re(`Loading logs(?:\.| from log dirs)`)},
	{markLoaded, re(`Loaded \d+ logs in|Logs loading complete`)},
	{markRegistered, re(`Successfully registered broker`)},
	{markNoQuorum, re(`\S+: the loader is still catching up because we still don't know the high water mark`)},
	{markHasQuorum, re(`\S+: The loader finished catching up|High watermark set to .* for the first time`)},
	{markOffline, re(`Stopping serving (?:replicas|logs) in dir`)},
	{markFatal, re(`Fatal error during \w+ startup|Exiting Kafka|Encountered fatal fault|Shut(?:down broker|ting down) because|(?:Halting|Exiting) because|Unable to propagate directory failure`)},
	// The controller's reason for refusing a broker is logged as INFO.
	{markIDInUse, re(`Unable to register (?:the )?broker .*returned error DUPLICATE_BROKER_REGISTRATION`)},
	{markError, re(`Unable to register (?:the )?broker .*returned error`)},
}

func markOf(h *head) mark {
	for _, m := range marks {
		if m.pattern().MatchString(h.text) {
			return m.mark
		}
	}
	if c := parseContext(h.context); c.isServer() && strings.HasPrefix(strings.TrimPrefix(h.text, "Kafka Server "), "started") {
		return markStarted
	}
	switch h.level {
	case "ERROR", "FATAL":
		return markError
	case "WARN", "WARNING":
		return markWarning
	}
	return markNone
}

// lineStart matches the start of a line, or the end of the prefix that a container runtime or journald has put there.
const lineStart = `(?:^\s*|[|FPZ:\]] +|"log":")`

// The JVM prints these itself, without Kafka's logger.
var (
	launchFails = lazy.Regexp(lineStart + `((?:Exception in thread \\?"main|Error occurred during initialization of VM|Could not create the Java Virtual Machine|` +
		`Could not find or load main class|Error opening log file|Invalid -Xlog option|Unrecognized (?:VM )?option|Invalid (?:initial|maximum) heap size).*)`)
	jvmEnds = lazy.Regexp(lineStart + `((?:# There is insufficient memory for the Java|# A fatal error has been detected by the Java|` +
		`(?:Terminating|Aborting) due to java\.lang\.OutOfMemoryError).*)`)
	threadEnds = lazy.Regexp(lineStart + `(Exception in thread .*)`)
)
