package input

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/textfile"
	"kafsck/incident/commitment"
	"kafsck/internal/exit"
	"kafsck/internal/lazy"
)

// acksName matches the names of files in a folder that must be acks files. A file with another name
// is used only if its content looks like JSON.
var acksName = lazy.Regexp(`(?i)\back|\.(nd)?json`)

// ReadAcks reads and joins the files of --acks.
func ReadAcks(a *console.App, values []string, complete bool) (*commitment.AckLog, error) {
	files, err := sideFiles(a, values...)
	if err != nil {
		return nil, exit.Usagef("--acks: %v", err)
	}
	var logs []*commitment.AckLog
	for _, file := range files {
		if file.inFolder && !acksName().MatchString(filepath.Base(file.name)) && !startsWithJSON(a, file.name) {
			continue
		}
		f, err := OpenSide(a, file.name)
		if err != nil {
			return nil, exit.Usagef("--acks: %v", err)
		}
		log, err := commitment.ReadAcks(f, file.name, complete)
		f.Close()
		if err != nil {
			return nil, exit.Usagef("--acks: %v", err).Hint(`write one line for each record: {"topic":"orders","partition":0,"offset":17,"value":"order-17","acks":"all"}`)
		}
		logs = append(logs, log)
	}
	if len(values) > 0 && len(logs) == 0 {
		return nil, exit.Usagef("--acks: no file in %s holds JSON Lines", strings.Join(values, ", "))
	}
	return commitment.JoinAcks(logs, complete), nil
}

// startsWithJSON reports whether a file begins with a JSON object. It also returns true for a file
// that cannot be read, so that the caller reports the failure.
func startsWithJSON(a *console.App, name string) bool {
	f, err := OpenSide(a, name)
	if err != nil {
		return true
	}
	defer f.Close()
	text, err := textfile.NewReader(f)
	if err != nil {
		return true
	}
	head, err := io.ReadAll(io.LimitReader(text, 512))
	return err != nil || bytes.HasPrefix(bytes.TrimSpace(head), []byte("{"))
}
