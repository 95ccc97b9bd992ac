package serverlog

import (
	"bytes"
	"strings"

	"kafsck/internal/lazy"
	"kafsck/internal/lists"
)

var (
	// noSpace matches the text of ENOSPC as the message of an exception. A client id or topic name cannot
	// make a broker write that at the start of a line.
	noSpace = lazy.Regexp(`^(?:\S+ \w+ [FP] )?(?:Caused by: )?java\.(?:io|nio\.file)\.\w+Exception: .*No space left on device`)
	// failedDir finds the log directory in the messages of LogDirFailureChannel.
	failedDir = lazy.Regexp(` in dir (\S+)`)
)

// isNoSpace reports whether a line is that of an exception about a full disk. It follows the line of its
// message, or is a field of the same line in a JSON layout.
func isNoSpace(line []byte) bool {
	return bytes.Contains(line, []byte("No space left on device")) && (line[0] == '{' && bytes.Contains(line, []byte("Exception")) || noSpace().Match(line))
}

// takeDiskFull records a failed write. message is the one that the exception belongs to. Of a series of
// failures it keeps the first, and any that names another directory.
func (f *File) takeDiskFull(message *head, line int64, opt *Options) {
	e := newEvent(DiskFull)
	e.Line, e.TimeMs, e.Text = line, message.timeMs, strings.Clone(message.message[:min(len(message.message), MaxText)])
	if m := failedDir().FindStringSubmatch(e.Text); m != nil {
		e.Dir = m[1]
	}
	if last := lists.LastOrNil(f.Events); last != nil && last.Kind == DiskFull && (e.Dir == "" || e.Dir == last.Dir) {
		return
	}
	if len(f.Events) >= opt.MaxEvents && !f.makeRoom(true) {
		f.Dropped++
		return
	}
	f.Events = append(f.Events, e)
}
