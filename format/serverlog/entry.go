package serverlog

import (
	"bytes"
	"slices"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

var (
	// thrown and frame find the parts of a stack trace in any layout.
	thrown = lazy.Regexp(`(?:[a-z]\w*\.)+[\w$]*(?:Exception|Error)(?::.*|\s*$)`)
	frame  = lazy.Regexp(`(?:\b|\\t)at [\w.$/<>]+\(`)
	// setting matches a line of the configuration that Kafka lists at its start.
	setting = lazy.Regexp(`(?:^|\s|\\t)[a-z]+(?:\.\w+)+ =(?: |$)`)
)

const (
	// maxFrames is how many frames of each exception an Entry keeps. They name the file for an exception without a path.
	maxFrames = 8
	// maxContinued is how many further lines of a message or an exception it keeps.
	maxContinued = 24
	// maxEntryBytes bounds an Entry, and keptEntries is how many errors are kept at each end of a file.
	maxEntryBytes = 2 * maxLine
	keptEntries   = 256
	// maxExcerpt is the largest number of a broker's messages in a text that counts as an excerpt.
	maxExcerpt = 20
)

// Entry is a message with the exceptions that follow it. Its text is foreign and must be escaped before it is shown.
type Entry struct {
	File   string
	Line   int64
	TimeMs int64 // -1 unknown
	// Lines are the message and the first line of each exception. Frames are the methods that threw them.
	Lines, Frames []string
	// Text has both in the order of the file, with the logger's name and the lines that continue them.
	Text []string
	// Unlogged is set if a JVM has printed the message while launching a program, which need not be a broker.
	Unlogged bool

	mark   mark
	broker int32
	order  int64 // the latest time of its file so far
	bytes  int   // of Text
}

// entryReader collects the entries of a file.
type entryReader struct {
	list []Entry
	// remarks are the last messages that are neither errors nor stages of a start. They are kept only of an excerpt.
	remarks []Entry
	open    *Entry // the entry to which the following lines belong

	frames, continued int // since the last message or exception
	added             int
	logged, ofBroker  int  // messages with a level, and those of them with one of a broker's contexts
	pastStart         bool // the latest start has succeeded, failed or been stopped
}

func (r *entryReader) isExcerpt() bool { return r.ofBroker <= maxExcerpt }

// take reads one line. h is the line's own head if it has a level, and otherwise that of the message above.
func (r *entryReader) take(h *head, l *line, hasLevel bool) {
	e := Entry{Line: l.n, TimeMs: h.timeMs, broker: -1}
	if hasLevel {
		r.takeLogged(e, h)
	} else if r.logged == 0 || !bytes.Contains(l.bytes, []byte{'\t'}) { // frames and settings, most such lines, have a tab
		r.takeUnlogged(e, plainText(l.bytes))
	}
	if r.open == nil {
		return
	}
	text := string(plainText(l.bytes))
	if !strings.HasPrefix(text, "{") {
		r.addText(text)
		return
	}
	// A JSON layout has the stack trace in a field of the same line.
	for part := range strings.SplitSeq(text, `\n`) {
		r.addText(part)
	}
}

func (r *entryReader) takeLogged(e Entry, h *head) {
	r.logged++
	if h.context != "" {
		r.ofBroker++
	}
	e.mark = markOf(h)
	if e.mark > markWarning {
		e.broker = parseContext(h.context).broker
	}
	r.add(e, h.message)
}

// takeUnlogged begins an entry for a line without a level, unless the line continues the one above.
func (r *entryReader) takeUnlogged(e Entry, text []byte) {
	if m := launchFails().FindSubmatch(text); m != nil {
		if r.pastStart { // this is another process, which has logged nothing
			r.add(Entry{Line: e.Line, TimeMs: -1, mark: markBegins}, "")
		}
		if last := lists.LastOrNil(r.list); last != nil && last.TimeMs < 0 {
			e.TimeMs = -1
		}
		e.mark = markFatal
		e.Unlogged = true
		r.add(e, string(m[1]))
	} else if m := jvmEnds().FindSubmatch(text); m != nil {
		e.mark = markFatal
		r.add(e, string(m[1]))
	} else if m := threadEnds().FindSubmatch(text); m != nil {
		e.mark = markError
		r.add(e, string(m[1]))
	} else if r.logged == 0 {
		r.takePlain(e, strings.TrimSpace(string(text)))
	}
}

// takePlain reads a line of a text that has had no level so far, such as a message that was pasted without its head.
func (r *entryReader) takePlain(e Entry, text string) {
	var h head
	h.setMessage(text)
	e.mark = max(markOf(&h), markWarning)
	continues := r.open != nil && e.mark == markWarning && r.continued < maxContinued
	if text != "" && !continues {
		r.add(e, text)
	}
}

func (r *entryReader) add(e Entry, message string) {
	r.open = nil
	r.frames = 0
	r.continued = 0
	isRemark := e.mark <= markWarning
	if isRemark && !r.isExcerpt() {
		return
	}
	e.Lines = []string{clip(message)}
	if isRemark {
		r.remarks = append(r.remarks[max(0, len(r.remarks)-keptEntries):], e)
		r.open = lists.LastOrNil(r.remarks)
		return
	}
	switch e.mark {
	case markBegins:
		r.pastStart = false
	case markStarted, markSignal, markFatal:
		r.pastStart = !e.Unlogged
	case markNoQuorum:
		r.dropRepeatedWait()
	}
	r.list = append(r.list, e)
	r.added++
	if n := len(r.list); r.added%keptEntries == 0 && n > 2*keptEntries { // either end of the file may be the newest
		middle := slices.DeleteFunc(r.list[keptEntries:n-keptEntries], func(e Entry) bool { return e.mark.repeats() })
		r.list = slices.Delete(r.list, keptEntries+len(middle), n-keptEntries)
	}
	r.open = lists.LastOrNil(r.list)
}

// dropRepeatedWait removes the latest message about a missing quorum, unless it is the first of its series. The first and
// the last one show how long the node has waited.
func (r *entryReader) dropRepeatedWait() {
	latest := -1
	for i := range slices.Backward(r.list) {
		switch m := r.list[i].mark; {
		case m == markNoQuorum && latest >= 0:
			r.list = slices.Delete(r.list, latest, latest+1)
			return
		case m == markNoQuorum:
			latest = i
		case !m.repeats():
			return
		}
	}
}

// addText adds a line to the open entry.
func (r *entryReader) addText(text string) {
	e := r.open
	if e.bytes >= maxEntryBytes || strings.TrimSpace(text) == "" {
		return
	}
	if exception := exceptionIn(text); exception != "" {
		e.Lines = append(e.Lines, clip(exception))
		r.frames = 0
		r.continued = 0
	} else if len(e.Text) > 0 && !r.keepsTrace(text) {
		return
	}
	e.Text = append(e.Text, text)
	e.bytes += len(text)
}

func exceptionIn(line string) string {
	if !strings.Contains(line, "Exception") && !strings.Contains(line, "Error") {
		return ""
	}
	return thrown().FindString(line)
}

// keepsTrace counts a line that follows a message or an exception, and reports whether the entry keeps it.
func (r *entryReader) keepsTrace(text string) bool {
	if r.frames >= maxFrames {
		return false
	}
	if method := frame().FindString(text); method != "" {
		r.frames++
		r.open.Frames = append(r.open.Frames, clip(method))
		return true
	}
	if r.frames > 0 || setting().MatchString(text) {
		return false
	}
	r.continued++
	return r.continued <= maxContinued
}

// clip keeps enough of a line for a message that names two long paths.
func clip(s string) string { return strings.Clone(s[:min(len(s), 2*MaxText)]) }
