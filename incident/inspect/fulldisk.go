package inspect

import (
	"path"
	"slices"

	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// FullDisks returns the log directories that are full, and those that stopped their broker by being full, according to
// its server log.
func FullDisks(inc *model.Inputs) (list []check.FullDisk) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			failed, line := lastFailure(inc.Lines.Others[cl], b)
			for _, d := range b.Dirs {
				x := check.FullDisk{Broker: cl.BrokerRefs[b].Name, Dir: d}
				if d == failed {
					// Free space elsewhere, such as on the disk of a copy, says nothing.
					x.Line, x.Freed = line.Source(), d.Space != nil && !d.Space.Full() && line.Dir == d.Origin()
					x.Freed = x.Freed || b.IDKnown && slices.Contains(inc.Options.Freed, b.ID) && !d.Space.Full()
				}
				if d == failed || d.Space.Full() {
					own := logdir.OwnFiles(d)
					x.OwnBytes = logdir.OwnFileBytes(own)
					x.HasUnfinishedRepair = logdir.HasUnfinishedRepair(own)
					list = append(list, x)
				}
			}
		}
	}
	return list
}

// lastFailure returns the log directory and the line of a broker's last write that found no space. It returns nil
// if the broker has run on that directory since.
func lastFailure(lines []model.LogLine, b *logdir.Broker) (*logdir.LogDir, *model.LogLine) {
	var restart *model.LogLine
	for i := range slices.Backward(lines) {
		l := &lines[i]
		switch {
		case !b.IDKnown || l.Broker != b.ID:
		case l.Kind == serverlog.Started:
			restart = l
		case l.Kind == serverlog.DiskFull:
			at := slices.IndexFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Origin() == l.Dir })
			if at < 0 {
				at = slices.IndexFunc(b.Dirs, func(d *logdir.LogDir) bool { return path.Base(d.Origin()) == path.Base(l.Dir) })
			}
			// A copy may be older than the end of the server log.
			d := b.Dirs[max(at, 0)]
			if restart != nil && (d.Live || d.CleanShutdown || d.NewestModTime.UnixMilli() >= restart.TimeMs) {
				return nil, nil
			}
			return d, l
		}
	}
	return nil, nil
}
