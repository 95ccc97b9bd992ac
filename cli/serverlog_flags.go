package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/serverlog"
)

// serverLogFlag is --server-log FILE or ID=FILE, repeatable.
type serverLogFlag []serverLogFile

type serverLogFile struct {
	path   string
	broker int32 // -1: its lines tell
}

func (f *serverLogFlag) String() string { return "" }
func (f *serverLogFlag) Type() string   { return "FILE" }

func (f *serverLogFlag) Set(s string) error {
	file := serverLogFile{path: s, broker: -1}
	if id, path, found := strings.Cut(s, "="); found {
		if n, err := strconv.ParseInt(id, 10, 32); err == nil && n >= 0 {
			file = serverLogFile{path: path, broker: int32(n)}
		}
	}
	if file.path == "" {
		return fmt.Errorf("want FILE or ID=FILE, such as 2=logs/server.log")
	}
	*f = append(*f, file)
	return nil
}

// readServerLogs reads the logs of --server-log in the zone of --server-log-zone.
func (o *judgeOptions) readServerLogs(cmd *cobra.Command) ([]*serverlog.File, error) {
	zone, err := serverlog.ParseZone(o.serverLogZone)
	if o.serverLogZone == "" {
		zone, err = time.UTC, nil
	}
	if err != nil {
		return nil, usagef("--server-log-zone %s: want UTC, an offset such as +02:00, or a name that this machine knows, such as Europe/Berlin", o.serverLogZone)
	}
	if cmd.Flags().Changed("server-log-zone") && len(o.serverLogs) == 0 {
		return nil, usagef("--server-log-zone needs --server-log FILE")
	}
	return readLogFiles(cmd.Context(), appOf(cmd), o.serverLogs, serverlog.Options{Zone: zone, Match: selectionOf(cmd)})
}

// readLogFiles reads the files and folders of --server-log, each file once. A read that fails midway,
// as in a truncated .gz, keeps the lines before it and sets File.Err.
func readLogFiles(ctx context.Context, a *app, values serverLogFlag, opt serverlog.Options) ([]*serverlog.File, error) {
	var files []sideFile
	var writers []int32
	var total int64
	for _, value := range values {
		found, err := a.sideFiles(value.path)
		if err != nil {
			return nil, usagef("--server-log: %v", err)
		}
		for _, f := range found {
			if slices.ContainsFunc(files, f.same) {
				continue
			}
			if files, writers = append(files, f), append(writers, value.broker); f.info != nil {
				total += f.info.Size()
			}
		}
	}
	bar := a.newProgress(total)
	defer bar.finish()
	var logs []*serverlog.File
	for i, file := range files {
		r, err := a.openSide(file.name)
		if err != nil {
			return nil, usagef("--server-log: %v", err)
		}
		opt.Broker = writers[i]
		log, _ := serverlog.Read(ctx, file.name, counted{r, bar}, opt)
		r.Close()
		if ctx.Err() != nil {
			return nil, errInterrupted
		}
		logs = append(logs, log)
	}
	return withoutClutter(logs, files), nil
}

var (
	// otherLog matches what a broker's logs folder holds beside server.log; these may be empty.
	otherLog = regexp.MustCompile(`(?i)gc\.log|kafka-request|kafka-authorizer|log-cleaner|^controller\.log|state-change|kafkaServer\.out|zookeeper`)
	anyLog   = regexp.MustCompile(`(?i)\.log|\.out\b|server|broker`)
)

// withoutClutter drops the files that are expected to say nothing about partitions, provided that
// another one does. The remaining ones are used, or reported as not used.
func withoutClutter(logs []*serverlog.File, files []sideFile) (kept []*serverlog.File) {
	useful := func(f *serverlog.File) bool { return len(f.Events)+len(f.Brokers) > 0 }
	if !slices.ContainsFunc(logs, useful) {
		return logs
	}
	for i, f := range logs {
		base := filepath.Base(f.Name)
		series, _, _ := strings.Cut(base, ".log")
		quietPeriod := (f.Lines == 0 || f.Dated > 0) && slices.ContainsFunc(logs, func(other *serverlog.File) bool {
			return useful(other) && strings.HasPrefix(other.Name, strings.TrimSuffix(f.Name, base)+series+".log")
		})
		clutter := otherLog.MatchString(base) || quietPeriod || files[i].inFolder && (!anyLog.MatchString(base) || filepath.Ext(base) == ".properties")
		if useful(f) || f.Garbled > 0 || f.Err != nil || !clutter {
			kept = append(kept, f)
		}
	}
	return kept
}

// counted tells a bar of the bytes that are read of a file.
type counted struct {
	r   io.Reader
	bar *progress
}

// Read implements io.Reader.
func (c counted) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.bar.add(int64(n))
	return n, err
}

// selectionOf is what --topic and --partition of a command select.
func selectionOf(cmd *cobra.Command) func(topic string, partition int32) bool {
	patterns := func(flag string) globFlag {
		if f := cmd.Flags().Lookup(flag); f != nil {
			return *f.Value.(*globFlag)
		}
		return nil
	}
	return (&inputOptions{topics: patterns("topic"), partitions: patterns("partition")}).selects
}
