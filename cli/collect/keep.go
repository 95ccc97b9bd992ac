package collect

import (
	"context"
	"fmt"
	"io"
	"path"
	"runtime/debug"

	"kafsck/cli/console"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/verdict/keep"
)

// KeepRequests returns requests for the records of a partition that a start could destroy or hide, and for the hashes
// with which an export finds the lost ones among them. Each range has at most limit bytes.
func KeepRequests(ctx context.Context, p *model.Partition, limit int64) (list []Request) {
	for _, x := range keep.ToCollect(ctx, p, limit) {
		wanted := bundle.Range{Partition: p.Name, From: x.From, To: x.To, Detail: bundle.Records}
		if m := x.Copy.Log.Lacks(x.From, x.To, bundle.Batches); m != nil && !m.Anew {
			list = append(list, requestOf(x.Copy, m.Range, false))
		}
		list = append(list, requestOf(x.Copy, wanted, true))
	}
	for _, x := range keep.ToHash(p, limit) {
		list = append(list, requestOf(x.Copy, bundle.Range{Partition: p.Name, From: x.From, To: x.To, Detail: bundle.Hashes}, false))
	}
	return list
}

// Keep writes a quick bundle of every node for which isWanted accepts a directory, and a second one with the records
// that the requests name.
func Keep(ctx context.Context, a *console.App, c *logdir.Case, isWanted func(hostPath string) bool, opt Options, create func(name string) (io.WriteCloser, error)) error {
	defer debug.SetMemoryLimit(allowForSecondListing(c))
	write := func(name string, paths []string, opt Options) error {
		if len(paths) == 0 {
			return nil
		}
		file, err := create(name + bundle.Extension)
		if err != nil {
			return err
		}
		silent := &console.App{RawOut: file, Stdout: io.Discard, Stderr: io.Discard, Quiet: true, Opener: a.Opener, Version: a.Version}
		if err := Run(ctx, silent, paths, Stdout, opt); err != nil {
			return err
		}
		return file.Close()
	}
	copies := map[string]int{}
	for _, b := range c.Brokers {
		var paths []string
		listed := map[string]*logdir.Partition{}
		for _, d := range b.Dirs {
			if d.Collected != nil || !isWanted(d.HostPath) {
				continue
			}
			paths = append(paths, d.HostPath)
			for _, p := range d.Partitions {
				listed[p.HostPath] = p
			}
		}
		outline := Options{Quick: true, QuickProbeBytes: opt.QuickProbeBytes, listed: listed}
		records := Options{Supplement: true, listed: listed, Gone: opt.Gone}
		for _, r := range opt.Ranges {
			if r.holder == b {
				records.Ranges = append(records.Ranges, r)
				r.Detail = bundle.Batches // the second bundle is checked against these
				outline.Ranges = append(outline.Ranges, r)
			}
		}
		name := "broker-" + b.String()
		copies[name]++
		if copies[name] > 1 {
			name += fmt.Sprint(".copy-", copies[name])
		}
		if err := write(name, paths, outline); err != nil {
			return err
		}
		if len(records.Ranges) == 0 {
			continue
		}
		if err := write(name+".tails", paths, records); err != nil {
			return err
		}
	}
	var paths []string
	for _, d := range c.ZooKeeper {
		if d.Bundle == nil && isWanted(d.HostPath) {
			paths = append(paths, d.HostPath)
		}
	}
	return write("zookeeper", paths, Options{})
}

// setAsideIn returns the directories that the caller has recognised although a person has renamed them, such as orders-0.bak. A
// bundle is read by Kafka's names, so each gets that of a stray directory.
func (x *collection) setAsideIn(d *logdir.LogDir) (list []*logdir.Partition) {
	for _, p := range x.listed {
		if !p.Renamed || p.LogDir.HostPath != d.HostPath {
			continue
		}
		name := path.Base(p.Root)
		stray := fmt.Sprintf("%s.%032x-stray", p.Name(), uint64(bundle.Hash([]byte(name))))
		list = append(list, &logdir.Partition{
			LogDir: d, Topic: p.Topic, Partition: p.Partition, State: p.State, Self: p.Self,
			Dir: path.Join(d.Path, stray), Root: path.Join(d.Root, name), HostPath: p.HostPath,
		})
	}
	lists.SortBy(list, func(p *logdir.Partition) string { return p.Dir })
	return list
}

// allowForSecondListing raises Go's soft memory limit, and returns the old one. Keep may list each broker again
// while c stays in memory, so on a large cluster the garbage collector would otherwise run without pause.
func allowForSecondListing(c *logdir.Case) (previous int64) {
	const bytesPerReplica = 9 << 10
	most := 0
	for _, b := range c.Brokers {
		replicas := 0
		for _, d := range b.Dirs {
			replicas += len(d.Partitions)
		}
		most = max(most, replicas)
	}
	limit := min(debug.SetMemoryLimit(-1), budget.MaxHeap())
	return debug.SetMemoryLimit(min(limit+int64(most)*bytesPerReplica, budget.MaxHeap()))
}
