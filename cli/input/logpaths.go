package input

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/serverlog"
	"kafsck/format/textfile"
	"kafsck/incident/check"
	"kafsck/internal/exit"
	"kafsck/logdir"
)

// IsPipe reports whether a name stands for standard input or for the output of a command, which can be read only once.
func IsPipe(name string) bool {
	return name == StdinName || name == "/dev/stdin" || strings.HasPrefix(name, "/dev/fd/") || strings.HasPrefix(name, "/proc/self/fd/")
}

// SplitServerLogs separates the server logs among some PATHs from the others.
func SplitServerLogs(ctx context.Context, a *console.App, names []string) (logs, others []string) {
	for _, name := range names {
		if isServerLog(ctx, a, name) {
			logs = append(logs, name)
		} else {
			others = append(others, name)
		}
	}
	if len(logs) == 0 {
		return nil, others
	}
	// A pattern such as logs/* also matches empty files and the GC log.
	var data []string
	for _, name := range others {
		if !mayBeData(a, name) && strings.Contains(filepath.Base(name), ".log") && sniff(ctx, name) != nil {
			logs = append(logs, name)
		} else {
			data = append(data, name)
		}
	}
	return logs, data
}

// isServerLog reports whether a PATH is a pipe without a segment, a text log or a part of one, or a folder with logs and no Kafka data.
func isServerLog(ctx context.Context, a *console.App, name string) bool {
	if IsPipe(name) {
		return !logdir.IsSegmentPipe(a.Opener, name)
	}
	entries, err := os.ReadDir(name)
	if err != nil {
		return !mayBeData(a, name) && isLogOrMessage(sniff(ctx, name))
	}
	hasData := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return mayBeData(a, filepath.Join(name, e.Name())) })
	return !hasData && slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		log := sniff(ctx, filepath.Join(name, e.Name()))
		return log != nil && (log.TellsOfRun() || log.Understood > 0)
	})
}

// ServerLogsAt returns the server logs that a path is or holds. A folder with any file of a log directory holds none.
func ServerLogsAt(ctx context.Context, a *console.App, path string) (files []string) {
	entries, err := os.ReadDir(path)
	if err != nil {
		// A log that has just been rotated is empty.
		if !mayBeData(a, path) && sniff(ctx, path) != nil {
			return []string{path}
		}
		return nil
	}
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return logdir.KnownName(e.Name()) }) {
		return nil
	}
	for _, e := range entries {
		if file := filepath.Join(path, e.Name()); anyLog().MatchString(e.Name()) && !IsOtherLog(e.Name()) && !mayBeData(a, file) {
			files = append(files, file)
		}
	}
	if !slices.ContainsFunc(files, func(file string) bool { return isLogOrMessage(sniff(ctx, file)) }) {
		return nil
	}
	return files
}

// IsOtherLog reports whether a file's name is that of one of the logs that Kafka writes beside server.log.
func IsOtherLog(name string) bool { return otherLog().MatchString(name) }

func mayBeData(a *console.App, file string) bool {
	info, err := a.Opener.Stat(file) // an archive counts as a folder
	return err != nil || !info.Mode().IsRegular() || logdir.KnownName(filepath.Base(file))
}

func isLogOrMessage(log *serverlog.File) bool {
	if log == nil {
		return false
	}
	if log.IsLog() || log.TellsOfRun() || log.Understood > 0 {
		return true
	}
	isOwnOutput := strings.HasPrefix(filepath.Ext(log.Name), ".json") // plans and findings quote Kafka's messages
	return !isOwnOutput && check.LastStart(log).Source() != ""
}

// sniff reads the beginning of a file. It returns nil unless that is text: records can hold the lines of a log too.
func sniff(ctx context.Context, name string) *serverlog.File {
	const sniffedBytes = 1 << 20
	f, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer f.Close()
	log, _ := serverlog.Read(ctx, name, io.LimitReader(f, sniffedBytes), serverlog.Options{Broker: -1})
	if log.Binary {
		return nil
	}
	return log
}

// CheckPiped refuses a pipe that has brought no text.
func CheckPiped(log *serverlog.File) error {
	switch {
	case !IsPipe(log.Name):
	case log.Binary:
		return exit.Usagef("the pipe has neither a segment nor a server log").Hint("save it to a file, and give that as the PATH; a log must be in UTF-8, or in UTF-16 with a byte order mark")
	case log.Lines == 0 && log.Err == nil:
		return exit.Usagef("the pipe is empty").Hint("include standard error, as in: docker logs kafka 2>&1 | kafsck -")
	}
	return nil
}

// Pasted reads the words of a command line as a log, or standard input if the only word is StdinName. It also returns
// the beginning of the text, which may be a code.
func Pasted(ctx context.Context, a *console.App, args []string) (beginning string, log *serverlog.File, err error) {
	typed := strings.Join(args, " ")
	name := "the text"
	var source io.Reader = strings.NewReader(typed)
	if typed == StdinName {
		name = StdinName
		if source, err = OpenSide(a, StdinName); err != nil {
			return "", nil, err
		}
		if source, err = textfile.NewUncheckedReader(source); err != nil {
			return "", nil, err
		}
	}
	text := bufio.NewReader(source)
	front, err := text.Peek(serverlog.MaxText)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", nil, err
	}
	beginning = strings.TrimSpace(string(front))
	log, err = serverlog.Read(ctx, name, text, serverlog.Options{Broker: -1})
	if err != nil {
		return "", nil, err
	}
	return beginning, log, CheckPiped(log)
}
