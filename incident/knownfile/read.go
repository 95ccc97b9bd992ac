package knownfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"kafsck/records/receipt"
)

// Read adds a file of either kind. After an error the list must not be used.
func (l *List) Read(name string, in io.Reader) error {
	closed := filepath.Base(name) == closedName
	return l.read(File{Name: name, closed: closed, settles: closed}, in)
}

func (l *List) read(f File, in io.Reader) error {
	f.ClusterIDs = map[string]bool{}
	f.TopicIDs = map[string]bool{}
	f.crashed = map[string]bool{}
	l.Files = append(l.Files, f)
	var head bytes.Buffer
	r, err := receipt.Read(io.TeeReader(in, &head))
	switch {
	case errors.Is(err, receipt.ErrNotReceipt):
		return l.readOutput(io.MultiReader(&head, in))
	case err != nil:
		return err
	}
	l.Files[len(l.Files)-1].receipt = r
	for i := range r.Partitions {
		p := &r.Partitions[i]
		l.add(fmt.Sprintf("%s-%d", p.Topic, p.Number), fromReceipt(&r.Header, p))
	}
	return nil
}

// ReadGone is like Read, but the file never accounts for records that a copy still has.
func (l *List) ReadGone(name string, in io.Reader) error {
	return l.read(File{Name: name, onlyGone: true}, in)
}

func fromReceipt(h *receipt.Header, in *receipt.Partition) *Partition {
	p := &Partition{Receipt: true, Restore: in, WrittenMs: h.WrittenMs, Redirected: in.ToTopic != "",
		ClusterID: h.ClusterID, TopicID: in.TopicID, LeaderEpoch: in.LeaderEpoch, Examined: in.LeaderEpoch != nil}
	for _, c := range in.Crashes {
		p.Crashes = append(p.Crashes, c.Processes)
	}
	for i := range in.Ranges {
		x := &in.Ranges[i]
		r := Range{From: x.From, To: x.To, Epochs: x.Epochs, Restored: x.InLog(), Receipt: x}
		// Exports of earlier releases hold only records, and do not describe the loss.
		r.OnlyData = x.Committed == "" && x.Saved != receipt.Undetermined
		r.Open = x.To == nil || x.Saved == receipt.NoCopy || r.OnlyData
		if e := x.Election; e != nil {
			r.Election = &Election{e.Epoch, e.Leader, e.Offset, e.TimeMs}
		}
		switch {
		case !x.Complete:
			p.Unfinished = append(p.Unfinished, r)
		case x.Saved == receipt.Undetermined:
			p.Undetermined = append(p.Undetermined, r)
		default:
			p.Ranges = append(p.Ranges, r)
		}
	}
	return p
}
