package input

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/console"
	"kafsck/format/serverlog"
	"kafsck/internal/exit"
	"kafsck/internal/lazy"
)

// ServerLogFlag is --server-log FILE or ID=FILE, repeatable.
type ServerLogFlag []serverLogFile

type serverLogFile struct {
	Path   string
	Broker int32 // -1 if the broker id is to be taken from the log's lines
}

func (f *ServerLogFlag) String() string { return "" }
func (f *ServerLogFlag) Type() string   { return "FILE" }

func (f *ServerLogFlag) Set(s string) error {
	file := serverLogFile{Path: s, Broker: -1}
	if id, path, found := strings.Cut(s, "="); found {
		if n, err := strconv.ParseInt(id, 10, 32); err == nil && n >= 0 {
			file = serverLogFile{Path: path, Broker: int32(n)}
		}
	}
	if file.Path == "" {
		return fmt.Errorf("want FILE or ID=FILE, such as 2=logs/server.log")
	}
	*f = append(*f, file)
	return nil
}

// ReadServerLogs reads the files and folders of --server-log, each file once. A read that fails midway,
// as in a truncated .gz, keeps the lines before it and sets File.Err.
func ReadServerLogs(ctx context.Context, a *console.App, values ServerLogFlag, opt serverlog.Options) ([]*serverlog.File, error) {
	var files []sideFile
	var writers []int32
	var total int64
	for _, value := range values {
		found, err := sideFiles(a, value.Path)
		if err != nil {
			return nil, exit.Usagef("--server-log: %v", err)
		}
		for _, f := range found {
			if slices.ContainsFunc(files, f.same) {
				continue
			}
			if files, writers = append(files, f), append(writers, value.Broker); f.info != nil {
				total += f.info.Size()
			}
		}
	}
	bar := a.NewProgress(total)
	defer bar.Finish()
	var logs []*serverlog.File
	for i, file := range files {
		r, err := OpenSide(a, file.name)
		if err != nil {
			return nil, exit.Usagef("--server-log: %v", err)
		}
		opt.Broker = writers[i]
		log, _ := serverlog.Read(ctx, file.name, countingReader{r, bar}, opt)
		r.Close()
		if ctx.Err() != nil {
			return nil, exit.ErrInterrupted
		}
		logs = append(logs, log)
	}
	return dropUnrelated(logs, files), nil
}

var (
	// otherLog matches the files that a broker's logs folder holds besides server.log. It is normal
	// for them to contain no events.
	otherLog = lazy.Regexp(`(?i)gc\.log|kafka-request|kafka-authorizer|log-cleaner|^controller\.log|state-change|kafkaServer\.out|zookeeper`)
	anyLog   = lazy.Regexp(`(?i)\.log|\.out\b|server|broker`)
)

// dropUnrelated drops the files that are not expected to mention partitions, provided that some other file mentions
// them. Every remaining file is either used or reported as not used.
func dropUnrelated(logs []*serverlog.File, files []sideFile) (kept []*serverlog.File) {
	useful := func(f *serverlog.File) bool { return len(f.Events)+len(f.Brokers) > 0 || serverlog.LastRun(f).Begun }
	if !slices.ContainsFunc(logs, useful) {
		return logs
	}
	for i, f := range logs {
		base := filepath.Base(f.Name)
		series, _, _ := strings.Cut(base, ".log")
		quietPeriod := (f.Lines == 0 || f.Dated > 0) && slices.ContainsFunc(logs, func(other *serverlog.File) bool {
			return useful(other) && strings.HasPrefix(other.Name, strings.TrimSuffix(f.Name, base)+series+".log")
		})
		clutter := otherLog().MatchString(base) || quietPeriod || files[i].inFolder && (!anyLog().MatchString(base) || filepath.Ext(base) == ".properties")
		isUnreadLog := f.Garbled > 0 || f.Err != nil && !f.Binary
		if useful(f) || isUnreadLog || !clutter {
			kept = append(kept, f)
		}
	}
	return kept
}

// countingReader reports the bytes read to a progress bar.
type countingReader struct {
	r   io.Reader
	bar *console.Progress
}

// Read implements io.Reader.
func (c countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.bar.Add(int64(n))
	return n, err
}
