package restore

import (
	"context"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// An export from one broker sees only the groups whose commits that broker has. This file finds the others on the cluster.

// fork is where a partition has lost its end, as a reader without a group.
type fork struct {
	groupreset.Reader
	partition *Partition
	place     cluster.Place
}

// unlistedReaders returns the groups that have a position in a forked partition, and that the export does not list there. The live
// check names the groups and the partitions that cannot be read.
func (r *Restore) unlistedReaders(ctx context.Context, listed map[string]cluster.Membership) (readers []fork, err error) {
	forks, err := r.forksWithUnseenGroups(ctx)
	if len(forks) == 0 {
		return nil, err
	}
	var places []cluster.Place
	for _, f := range forks {
		places = lists.AppendNew(places, f.place)
	}
	for _, id := range lists.SortedKeys(listed) {
		live, err := r.client.Positions(ctx, cluster.Group{ID: id, Kind: listed[id].Kind}, places)
		if err != nil {
			continue
		}
		for _, f := range forks {
			f.Group = id
			f.Kind = listed[id].Kind
			f.Position = live[f.place].Offset
			f.Risk = groupreset.Safe
			if f.Position > f.Fork {
				f.Risk = groupreset.Open
			}
			if f.Position >= 0 && !slices.ContainsFunc(f.partition.Lost.Readers, func(x groupreset.Reader) bool { return x.ID() == id && x.Rewind == nil }) {
				readers = append(readers, f)
			}
		}
	}
	return readers, ctx.Err()
}

func (r *Restore) forksWithUnseenGroups(ctx context.Context) (forks []fork, err error) {
	var names []string
	for p := range r.All() {
		if _, found := p.fileLackingGroups(); found {
			names = lists.AppendNew(names, p.Lost.Topic)
		}
	}
	if len(names) == 0 {
		return nil, nil
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	for p := range r.All() {
		file, found := p.fileLackingGroups()
		if t := topics[p.Lost.Topic]; found && t.Partitions != nil && p.isIn(t) {
			forks = append(forks, p.forksIn(ctx, cluster.Place{Topic: t, Number: p.Lost.Number}, file)...)
		}
	}
	return forks, nil
}

func (p *Partition) fileLackingGroups() (file int, found bool) {
	return lists.Find(p.Lost.Files(), func(file int) bool {
		d := p.Lost.Parts[file].Described
		return d != nil && d.MayLackGroups && !p.topic.Internal
	})
}

// forksIn asks the leader where the epochs of the lost ranges end. That tells a fork from a hole, and from the first records of a
// transaction that has lost its marker.
func (p *Partition) forksIn(ctx context.Context, at cluster.Place, file int) (forks []fork) {
	log := p.run.client.Log(at.Topic, at.Number)
	for _, l := range p.Lost.Ranges() {
		if l.IsTail || l.Saved == receipt.Undetermined || len(l.Epochs) == 0 {
			continue
		}
		epoch := slices.Max(l.Epochs)
		end, _, err := log.EndOfEpoch(ctx, epoch)
		isCut := err == nil && end >= 0 && (l.To == nil || end < *l.To)
		if isCut && !slices.ContainsFunc(forks, func(f fork) bool { return f.Fork == end && f.Epoch == epoch+1 }) {
			reader := groupreset.Reader{File: file, Topic: p.Lost.Topic, TopicID: p.Lost.TopicID, Partition: at.Number, Fork: end, Epoch: epoch + 1}
			forks = append(forks, fork{reader, p, at})
		}
	}
	return forks
}
