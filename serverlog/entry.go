package serverlog

import (
	"slices"
	"strings"

	"kafsck/internal/base/lists"
)

// mark says what a message means for the broker's process.
type mark uint8

const (
	markNone  mark = iota
	markError      // an error that the broker may survive
	markBegins
	markStarted
	markSignal
	markOffline // a log directory is taken out of service
	markFatal
)

// marks match the beginning of a message. The first that matches applies.
var marks = []struct {
	mark    mark
	pattern pattern
}{
	{markBegins, re("Registered `?kafka:type=kafka.Log4jController|Registered signal handlers|starting \\(.*KafkaServer|Starting controller \\(")},
	{markSignal, re(`Terminating process due to signal`)},
	{markOffline, re(`Stopping serving (?:replicas|logs) in dir`)},
	{markFatal, re(`Fatal error during \w+ startup|Exiting Kafka|Encountered fatal fault|Shut(?:down broker|ting down) because|(?:Halting|Exiting) because|Unable to propagate directory failure`)},
	// The controller's reason for refusing a broker is logged as INFO.
	{markError, re(`Unable to register (?:the )?broker .*returned error`)},
}

var (
	// jvmFails matches what the JVM prints when it ends without Kafka's logger.
	jvmFails = lazy(`(?:^|[|FP] |"log":")((?:Exception in thread \\?"main|Error occurred during initialization of VM|# There is insufficient memory for the Java).*)`)
	// thrown and frame find the parts of a stack trace in any layout.
	thrown = lazy(`(?:[a-z]\w*\.)+[\w$]*(?:Exception|Error)(?::.*|$)`)
	frame  = lazy(`\bat [\w.$/<>]+\(`)
)

const (
	// maxFrames is how many frames of each exception an Entry keeps. They name the file for an exception without a path.
	maxFrames = 8
	// maxEntryLines bounds an Entry, and keptEntries is how many errors are kept at each end of a file.
	maxEntryLines = 64
	keptEntries   = 256
)

// Entry is a message with the exceptions that follow it. Its text is foreign and must be escaped before it is shown.
type Entry struct {
	File   string
	Line   int64
	TimeMs int64 // -1 unknown
	// Lines are the message and the first line of each exception. Frames are the methods that threw them.
	Lines, Frames []string

	mark   mark
	broker int32
	order  int64 // the latest time of its file so far
}

// entryReader collects the entries of a file.
type entryReader struct {
	list   []Entry
	open   bool // the lines that follow belong to the last entry
	frames int  // since the last exception
	added  int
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
	if h.level == "ERROR" || h.level == "FATAL" {
		return markError
	}
	return markNone
}

// take reads one line. h is the line's own head if it has a level, and otherwise that of the message above.
func (r *entryReader) take(h *head, l *line, hasLevel bool) {
	e := Entry{Line: l.n, TimeMs: h.timeMs, broker: -1}
	if hasLevel {
		e.mark = markOf(h)
		r.open = false
		if e.mark != markNone {
			e.broker = parseContext(h.context).broker
			r.add(e, h.message)
		}
	} else if m := jvmFails().FindSubmatch(l.bytes); m != nil {
		e.mark = markFatal
		r.add(e, string(m[1]))
	}
	// A JSON layout has the stack trace in a field of the same line.
	if r.open && (!hasLevel || l.bytes[0] == '{') {
		for part := range strings.SplitSeq(string(l.bytes), `\n`) {
			r.addTrace(part)
		}
	}
}

func (r *entryReader) add(e Entry, message string) {
	e.Lines = []string{clip(message)}
	r.list = append(r.list, e)
	r.open = true
	r.added++
	if n := len(r.list); r.added%keptEntries == 0 && n > 2*keptEntries { // either end of the file may be the newest
		middle := slices.DeleteFunc(r.list[keptEntries:n-keptEntries], func(e Entry) bool { return e.mark == markError })
		r.list = slices.Delete(r.list, keptEntries+len(middle), n-keptEntries)
	}
}

func (r *entryReader) addTrace(text string) {
	e := lists.LastOrNil(r.list)
	if len(e.Lines)+len(e.Frames) >= maxEntryLines {
		return
	}
	if exception := thrown().FindString(text); exception != "" {
		e.Lines = append(e.Lines, clip(exception))
		r.frames = 0
	} else if r.frames++; r.frames <= maxFrames {
		e.Frames = append(e.Frames, clip(frame().FindString(text)))
	}
}

// clip keeps enough of a line for a message that names two long paths.
func clip(s string) string { return strings.Clone(s[:min(len(s), 2*MaxText)]) }
