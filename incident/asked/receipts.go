package asked

import (
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
)

// No closing check follows the recovery of one broker, so this file reads from the receipts of --known what a restore has left.

func (c *comparison) knownFiles() []*knownfile.Partition {
	return c.opt.Known.Of(c.p.Cluster.ID, c.p.TopicID, c.p.Name)
}

// neverSaved returns the lost offsets that a restore could not send. The files that showed them may be gone by now.
func (c *comparison) neverSaved() (list []replica.Span) {
	for _, file := range c.knownFiles() {
		for _, r := range file.Ranges {
			isBounded := r.From != nil && r.To != nil
			if isBounded && r.Receipt != nil && r.Receipt.Saved == receipt.NoCopy {
				list = append(list, replica.Span{From: *r.From, To: *r.To})
			}
		}
	}
	return spans.Merge(list)
}

// unfinishedRestore returns what the partition's newest receipt has left to do, or nil.
func (c *comparison) unfinishedRestore() *model.UnfinishedRestore {
	lines := c.knownFiles()
	for _, r := range slices.Backward(c.opt.Known.Receipts()) {
		line, found := lists.Find(lines, func(line *knownfile.Partition) bool { return line.Receipt && line.WrittenMs == r.WrittenMs })
		if !found {
			continue
		}
		left := &model.UnfinishedRestore{Export: r.Export}
		for _, x := range line.Unfinished {
			left.Unproved += x.Receipt.Unproved
		}
		isDue := func(at receipt.Position) bool { return at.Due && at.Topic == c.p.Topic && at.Partition == c.p.Number }
		for _, g := range r.Groups {
			if slices.ContainsFunc(g.Positions, isDue) {
				left.Groups = append(left.Groups, g.ID)
			}
		}
		if left.Unproved > 0 || len(left.Groups) > 0 {
			return left
		}
		break
	}
	return nil
}
