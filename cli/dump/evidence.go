package dump

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"

	"kafsck/cli/input"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/replica"
)

// EvidenceLogs is like Logs for one evidence of an incident's folder. Of a bundle it returns the batches whose records
// were collected. hasBundles reports that there is one, so that other records cannot be searched.
func (in *Inputs) EvidenceLogs(ctx context.Context, paths []string, schemas *Schemas) (logs []LogFile, hasBundles bool, unmatched []logdir.PathError) {
	c, _ := logdir.Discover(paths, input.DiscoveryOptions(in.App, in.Input.Brokers)) // The error is also in c.Errors.
	in.open = append(in.open, c)
	in.NewestEvidence = cmp.Or(in.NewestEvidence, c)
	for _, e := range c.Errors {
		in.Failed(e.Path, e.Err)
	}
	input.WarnOfUnfinishedRepairs(in.App, c)
	in.findEarlierCopies(c)
	targets := slices.DeleteFunc(in.logsOf(c), func(t *target) bool { return t.owner.dir.Collected != nil })
	hasBundles = slices.ContainsFunc(input.AllPartitions(c), func(p *logdir.Partition) bool { return p.Collected != nil })
	if hasBundles {
		targets = append(targets, in.collectedLogs(ctx, c)...)
	}
	for _, t := range targets {
		logs = append(logs, in.logFile(t, c, schemas))
	}
	return logs, hasBundles, append(in.Input.Unmatched(c), in.AbsentBrokers(c)...)
}

func (in *Inputs) collectedLogs(ctx context.Context, c *logdir.Case) (targets []*target) {
	for p := range incident.Open(c, incident.Options{Quick: true, Match: in.Input.Selects}).Partitions(ctx) {
		for _, x := range p.Copies {
			if x.Err != nil {
				in.Failed(x.Dir, x.Err)
			}
			if !x.Readable() || x.Log.Partition.Collected == nil {
				continue
			}
			if t, err := in.unpack(x.Log); err != nil {
				in.Failed(x.Dir, err)
			} else if t.file.Size > 0 {
				targets = append(targets, t)
			}
			x.Log.Release()
		}
	}
	return targets
}

// unpack joins the collected batches of a log into one temporary segment.
func (in *Inputs) unpack(l *replica.Log) (*target, error) {
	const name = "kept records"
	r, w := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { w.CloseWithError(writeCollected(w, l)) })
	fsys, err := in.Opener.Expand(r, name, nil)
	r.Close()
	writer.Wait()
	if err != nil {
		return nil, err
	}
	c, _ := logdir.DiscoverFS(fsys, name, logdir.Options{}) // Listing a tree in memory cannot fail.
	in.open = append(in.open, c)
	file := onlyFile(c)
	file.Kind = logdir.KindLog
	return &target{file: file, kind: kindLog, path: l.Partition.Dir + "/" + name, baseOffset: -1, owner: ownerOfPartition(l.Partition), keptOf: l}, nil
}

func writeCollected(w io.Writer, l *replica.Log) error {
	var current *bundle.Bundle
	var currentMember bundle.Ref
	var content []byte
	for b, err := range l.Outline(0, l.LogEndOffset) {
		if bundle.IsMissing(err) || b.Summary {
			continue
		}
		if err != nil {
			return err
		}
		from, member, at, err := l.Locate(&b)
		if bundle.IsMissing(err) {
			continue
		}
		if err == nil && (from != current || member != currentMember) {
			current = from
			currentMember = member
			content, err = from.Read(member)
		}
		if err != nil {
			return err
		}
		if min(at, b.Length) < 0 || b.Length > int64(len(content))-at {
			return bundle.Malformed(io.ErrUnexpectedEOF)
		}
		if _, err := w.Write(content[at : at+b.Length]); err != nil {
			return err
		}
	}
	return nil
}
