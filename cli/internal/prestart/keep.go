package prestart

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/outfile"
	"kafsck/logdir"
	"kafsck/segment"
)

// freeShare is the inverse of the part of the free space that the files may take.
const freeShare = 20

// earlierFile is a file of an earlier run.
type earlierFile struct {
	path string
	size int64
	ends *bundle.Ends // nil if it cannot be read
}

// files returns the finished files in the folder.
func (f *folder) files() (list []earlierFile, err error) {
	entries, err := os.ReadDir(f.path)
	for _, e := range entries {
		if !bundle.IsPrestartName(e.Name()) || !e.Type().IsRegular() {
			continue
		}
		file := earlierFile{path: filepath.Join(f.path, e.Name())}
		if info, err := e.Info(); err == nil {
			file.size = info.Size()
		}
		if r, err := os.Open(file.path); err == nil {
			if b, err := bundle.Open(io.NewSectionReader(r, 0, file.size), e.Name()); err == nil {
				file.ends = b.Ends
			}
			r.Close()
		}
		list = append(list, file)
	}
	return list, segment.PlainCause(err)
}

// room returns the most bytes that a new file may have. It leaves half of the space to later starts.
func (f *folder) room(earlier []earlierFile, limit int64) int64 {
	var used int64
	for _, e := range earlier {
		used += e.size
	}
	if free, known := outfile.FreeSpace(f.path); known {
		limit = min(limit, (free+used)/freeShare)
	}
	return (limit/f.shares - used) / 2
}

// keep writes a file, if the start can truncate a log whose end no earlier file has. It stops reading when ctx ends.
func (f *folder) keep(ctx context.Context, n *node, opt Options) (*Result, error) {
	r := new(Result)
	outfile.RemoveAbandoned(f.path, bundle.IsPrestartName)
	dirs := lists.Filter(f.dirs, func(d *logDir) bool {
		return slices.ContainsFunc(d.partitions, func(p logdir.DirName) bool { return n.mayTruncate(d, p.Topic, p.Partition) })
	})
	if len(dirs) == 0 {
		return r, nil
	}
	earlier, err := f.files()
	if err != nil {
		return nil, err
	}
	var logs []*logEnd
	var first *logdir.LogDir
	for _, d := range dirs {
		c, err := logdir.Discover([]string{d.path}, logdir.Options{AsBroker: true})
		if err != nil {
			r.fail(d.path, err)
		}
		defer c.Close()
		for p := range c.AllPartitions() {
			if p.State == logdir.Live && p.LogBytes() > 0 && n.mayTruncate(d, p.Topic, p.Partition) {
				logs = append(logs, newLogEnd(p, n.outOfSyncSince(d, p.Topic, p.Partition)))
				first = p.LogDir
			}
		}
	}
	if len(logs) == 0 {
		return r, nil
	}
	ends := &bundle.Ends{Node: first.Broker.PrestartName(), MetadataOffset: -1}
	if n.metadata != nil {
		ends.MetadataOffset = n.metadata.EndOffset
	}
	name := fmt.Sprintf("%s%d-%s%s", bundle.PrestartPrefix, max(dirs[0].id, 0), strings.ToLower(rand.Text()[:8]), bundle.Extension)
	x := &copier{
		path: filepath.Join(f.path, name), owner: first.Self.Owner, room: f.room(earlier, opt.MaxBytes), known: lastBatches(earlier, ends.Node),
		hangTime: opt.Timeout / 3,
		header:   bundle.Header{Writer: opt.Version, StartedMs: time.Now().UnixMilli(), WithRecords: true, Prestart: true},
	}
	defer x.discard()
	x.copyEnds(ctx, logs)

	kept := Kept{File: x.path}
	for _, l := range logs {
		if l.unchanged {
			r.Unchanged++
		}
		if len(l.Segments) > 0 {
			kept.Logs++
		}
		if l.LeftOut != "" {
			kept.LeftOut++
		}
		if len(l.Segments) > 0 || l.LeftOut != "" {
			l.File = name
			ends.Logs = append(ends.Logs, &l.LogEnd)
		}
	}
	switch {
	case x.err != nil:
		return nil, segment.PlainCause(x.err)
	case kept.Logs == 0 && kept.LeftOut > 0:
		r.fail(f.path, errors.New("nothing was kept of "+words.Quantity(kept.LeftOut, "log")+": "+ends.Logs[0].LeftOut))
	case kept.Logs > 0:
		if kept.Bytes, err = x.finish(ends); err != nil {
			return nil, segment.PlainCause(err)
		}
		r.Kept = append(r.Kept, kept)
	}
	return r, nil
}

// logVersion identifies the end of a log at one time.
type logVersion struct {
	partition, topicID string
	last               bundle.LastBatch
}

// lastBatches returns the ends that a node's earlier files have.
func lastBatches(earlier []earlierFile, node string) map[logVersion]bool {
	known := map[logVersion]bool{}
	for _, e := range earlier {
		if e.ends == nil || e.ends.Node != node {
			continue
		}
		for _, l := range e.ends.Logs {
			if len(l.Segments) > 0 {
				known[logVersion{l.Partition, l.TopicID, l.Last}] = true
			}
		}
	}
	return known
}
