package collect

import (
	"context"
	"path"

	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/keptend"
)

// describePrestartFiles stores what a check needs to say why each file of kafsck prestart stays.
func describePrestartFiles(ctx context.Context, d *logdir.LogDir) (list []bundle.PrestartFile) {
	for _, f := range d.PrestartFiles {
		file := bundle.PrestartFile{Name: path.Base(f.Path), Ends: *f.Ends}
		file.Logs = nil
		for _, l := range f.Logs {
			described := l.Described()
			described.Now = keptend.Compare(ctx, l)
			file.Logs = append(file.Logs, described)
		}
		list = append(list, file)
	}
	return list
}

// describeEnds returns what the files of kafsck prestart have of a partition.
func describeEnds(ends []*logdir.Partition) (list []*bundle.LogEnd) {
	for _, end := range ends {
		list = append(list, end.Origin.Described())
	}
	return list
}

// trimEnds leaves out of a quick bundle what the kept ends share with the directory's own log, which is the first source.
func (x *collection) trimEnds(l *bundle.Listing, sources []replica.Source) {
	own := sources[0].Partition
	ends := keptend.Trimmed(x.ctx, own)
	l.Ends = describeEnds(ends)
	for i, end := range ends {
		for k := range sources {
			if sources[k].Partition == own.Prestart[i] {
				sources[k].Partition = end
				sources[k].Segments = end.Segments
			}
		}
	}
}
