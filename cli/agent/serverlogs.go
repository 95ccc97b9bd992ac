package agent

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/input"
	"kafsck/format/serverlog"
	"kafsck/internal/lists"
	"kafsck/internal/openfiles"
	"kafsck/logdir"
)

// The newest server logs are read up to maxLogBytesRead, and their entries are sent up to MaxLogBytes.
const (
	maxLogBytesRead = 2 << 30
	MaxLogBytes     = 32 << 20
)

// ServerLog has the entries that kafsck uses of one file.
type ServerLog struct {
	Name string
	Text []byte
}

// setLogsApart moves the server logs from the request's directories to w.logs.
func (w *work) setLogsApart(ctx context.Context) error {
	var dirs []string
	for _, path := range w.request.Dirs {
		path = input.NotFlag(path)
		if files := input.ServerLogsAt(ctx, w.app, path); len(files) > 0 {
			w.logs = append(w.logs, files...)
		} else {
			dirs = append(dirs, path)
		}
	}
	if len(dirs) == 0 {
		return errors.New("its line names only server logs, and no log directory")
	}
	w.request.Dirs = dirs
	return nil
}

// logsOfProcess returns the log files that the holder of the directories' lock has open, and their rotated files. Only
// Linux shows those.
func logsOfProcess(c *logdir.Case) (files []string) {
	for _, d := range c.LogDirs() {
		pid, held := d.LockHolder()
		if !held || pid <= 0 {
			continue
		}
		open, _ := openfiles.Of(pid) // without them, the operator has to name the logs
		for _, f := range open {
			file := f.Name
			name := filepath.Base(file)
			isOutput := filepath.Base(f.Link) == "1" || strings.HasSuffix(name, ".log")
			if !isOutput || logdir.KnownName(name) || !isRegular(file) {
				continue
			}
			entries, _ := os.ReadDir(filepath.Dir(file))
			for _, e := range entries {
				if strings.HasPrefix(e.Name(), name) && !input.IsOtherLog(name) {
					files = lists.AppendNew(files, filepath.Join(filepath.Dir(file), e.Name()))
				}
			}
		}
		break
	}
	return files
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// sendLogs writes the entries of this node's server logs, from the newest file back.
func (w *work) sendLogs(ctx context.Context) error {
	infos := map[string]fs.FileInfo{}
	for _, path := range w.logs {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			infos[path] = info
		}
	}
	paths := lists.SortedKeys(infos)
	lists.SortStableBy(paths, func(path string) int64 { return -infos[path].ModTime().UnixMilli() })
	var logs []ServerLog
	var read, sent int64
	for _, path := range paths {
		text, err := w.condense(ctx, path)
		if err != nil {
			w.app.Complain("warning: %v", err)
		}
		read += infos[path].Size()
		sent += int64(len(text))
		if len(text) > 0 && sent <= MaxLogBytes {
			logs = append(logs, ServerLog{filepath.Base(path), text})
		}
		if sent > MaxLogBytes || read > maxLogBytesRead {
			w.app.Complain("warning: its server logs are too large, so those from %s back may be left out", path)
			break
		}
	}
	return json.NewEncoder(w.app.RawOut).Encode(logs)
}

// condense returns nothing for a file that is of no use, or is of another node.
func (w *work) condense(ctx context.Context, path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	log, text, err := serverlog.Condense(ctx, path, file, serverlog.Options{Broker: -1})
	ofOtherNode := w.reply.ID != nil && len(log.Brokers) > 0 && log.Brokers[*w.reply.ID] == 0
	ofOtherCluster := w.reply.ClusterID != "" && len(log.Clusters) > 0 && !slices.Contains(log.Clusters, w.reply.ClusterID)
	isOfUse := !log.Binary && log.Garbled <= log.Understood && (len(log.Events) > 0 || serverlog.LastRun(log).Begun)
	if ofOtherNode || ofOtherCluster || !isOfUse {
		return nil, err
	}
	return text, err
}
