package reader

import (
	"context"
	"encoding/binary"
	"io"

	"kafsck/incident/model"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

// FetchedCopy reads a file with the batches that a partition's leader has sent. from is the first offset that was asked for.
func FetchedCopy(ctx context.Context, fsys rofs.FS, name string, p *model.Partition, from int64, opt replica.Options) (*model.Copy, error) {
	info, err := fsys.Lstat(name)
	if err != nil {
		return nil, err
	}
	file := logdir.LogFile(fsys, name, from, info.Size())
	if info.Size() > 0 {
		first, err := firstBase(file)
		if err != nil {
			return nil, err
		}
		file.BaseOffset = min(from, first)
	}
	dir := &logdir.Partition{Topic: p.Topic, Partition: p.Number, Root: p.Name, LogDir: new(logdir.LogDir), Segments: []*logdir.Segment{{BaseOffset: file.BaseOffset, Log: file}}}
	log, err := replica.Read(ctx, replica.Source{Partition: dir, State: replica.Live, Segments: dir.Segments}, opt)
	broker := model.NodeRef(p.Asked.State.Leader)
	return &model.Copy{Index: -1, Broker: broker, State: replica.Live, Dir: "the log of " + broker.Label(), Log: log}, err
}

func firstBase(file *logdir.File) (base int64, err error) {
	f, err := file.Open()
	if err != nil {
		return 0, err
	}
	defer f.Close()
	err = binary.Read(io.NewSectionReader(f, 0, file.Size), binary.BigEndian, &base)
	return base, err
}
