package prestart

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/segment"
)

// node is what a look at the top of the log directories and at the metadata log shows.
type node struct {
	dirs []*logDir
	// metadata is nil if they cannot tell which replicas are in sync, as with ZooKeeper.
	metadata *kraft.Log
	topics   map[string]*kraft.Topic // those that exist, by name
	timing   clusterstate.Timing
}

type logDir struct {
	path       string
	id         int32 // of the node; -1 if unknown
	clean      bool  // the broker was shut down cleanly
	running    bool
	metadata   bool
	partitions []logdir.DirName
}

// inspect looks at the log directories.
func (r *Result) inspect(ctx context.Context, paths []string) *node {
	n := new(node)
	for _, done := range inParallel(ctx, paths, readLogDir) {
		if done.err != nil {
			r.fail(done.item, segment.PlainCause(done.err))
			continue
		}
		n.dirs = append(n.dirs, done.value)
		r.Running = r.Running || done.value.running
	}
	d, found := lists.Find(n.dirs, func(d *logDir) bool { return d.metadata })
	if !found {
		return n
	}
	// Without metadata every log is kept, so a failure needs no report.
	m, err := await(ctx, func() (*kraft.Log, error) { return readMetadata(filepath.Join(d.path, logdir.MetadataDir)) })
	if err != nil || len(m.Damaged)+len(m.Gaps) > 0 {
		return n
	}
	n.metadata = m
	n.topics = map[string]*kraft.Topic{}
	for _, t := range m.Topics {
		if t.RemovedAt < 0 {
			n.topics[t.Name] = t
		}
	}
	return n
}

func readLogDir(path string) (*logDir, error) {
	const maxMetaProperties = 1 << 20
	tree, err := rofs.Dir(path)
	if err != nil {
		return nil, err
	}
	defer rofs.Close(tree)
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	d := &logDir{path: path, id: -1}
	_, d.running = (&logdir.LogDir{FS: tree, Root: "."}).LockHolder()
	if text, err := rofs.ReadFile(tree, "meta.properties", maxMetaProperties); err == nil {
		if meta := checkpoint.ParseMetaProperties(text); meta.HasNodeID {
			d.id = meta.NodeID
		}
	}
	for _, e := range entries {
		name, err := logdir.ParseDirName(e.Name())
		switch {
		case e.Name() == ".kafka_cleanshutdown":
			d.clean = true
		case e.Name() == logdir.MetadataDir:
			d.metadata = true
		case err == nil && name.State == logdir.Live && !e.Type().IsRegular():
			d.partitions = append(d.partitions, name)
		}
	}
	isEmpty := !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
	if !isEmpty && len(d.partitions) == 0 && !logdir.IsLogDir(os.DirFS(path)) {
		return nil, errors.New("not a log directory; give those of log.dirs, or the broker's server.properties")
	}
	return d, nil
}

func readMetadata(dir string) (*kraft.Log, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var in kraft.Input
	for _, e := range entries {
		list := &in.Logs
		if strings.HasSuffix(e.Name(), ".checkpoint") {
			list = &in.Snapshots
		} else if !strings.HasSuffix(e.Name(), ".log") {
			continue
		}
		f, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}
		*list = append(*list, kraft.File{Name: e.Name(), R: f, Size: info.Size()})
	}
	return kraft.Read(in)
}

func (n *node) paths() (list []string) {
	for _, d := range n.dirs {
		list = append(list, d.path)
	}
	return list
}

// changesOf returns the history of a partition, or nil if the metadata do not have it.
func (n *node) changesOf(topic string, partition int32) []kraft.Change {
	t := n.topics[topic]
	if t == nil {
		return nil
	}
	if p := n.metadata.Partitions[kraft.PartitionID{Topic: t.ID, Partition: partition}]; p != nil {
		return p.Changes
	}
	return nil
}
