package cli

import (
	"bytes"
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"kafsck/commitment"
	"kafsck/internal/textfile"
)

// acksName matches the files of a folder that must be acks files. Others may be, or are clutter.
var acksName = regexp.MustCompile(`(?i)\back|\.(nd)?json`)

// readAcks reads and joins the files of --acks.
func (a *app) readAcks(values []string, complete bool) (*commitment.AckLog, error) {
	files, err := a.sideFiles(values...)
	if err != nil {
		return nil, usagef("--acks: %v", err)
	}
	var logs []*commitment.AckLog
	for _, file := range files {
		if file.inFolder && !acksName.MatchString(filepath.Base(file.name)) && !a.startsWithJSON(file.name) {
			continue
		}
		f, err := a.openSide(file.name)
		if err != nil {
			return nil, usagef("--acks: %v", err)
		}
		log, err := commitment.ReadAcks(f, file.name, complete)
		f.Close()
		if err != nil {
			return nil, usagef("--acks: %v", err).hint("the format is described in docs/json.md")
		}
		logs = append(logs, log)
	}
	if len(values) > 0 && len(logs) == 0 {
		return nil, usagef("--acks: no file in %s holds JSON Lines", strings.Join(values, ", "))
	}
	return commitment.JoinAcks(logs, complete), nil
}

// startsWithJSON is also true of a file that cannot be read, so that the failure is reported.
func (a *app) startsWithJSON(name string) bool {
	f, err := a.openSide(name)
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
