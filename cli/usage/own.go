package usage

import (
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/narrate"
)

// ownFiles names what kafsck itself has left on the disks.
func (p *printer) ownFiles(b *narrate.Blocks, limit int) {
	var all []logdir.OwnFile
	for _, d := range p.Disks {
		all = append(all, d.Own...)
	}
	if len(all) == 0 {
		return
	}
	lists.SortStableBy(all, func(e logdir.OwnFile) int64 { return -e.Bytes })
	var items narrate.Blocks
	for _, e := range all {
		items.Text(2, "%s (%s): %s", p.Typed(e.Path), words.Bytes(e.Bytes), describeOwn(e))
	}
	b.Gap()
	b.Text(0, "%s", check.OwnFiles(logdir.OwnFileBytes(all), logdir.HasUnfinishedRepair(all)))
	b.List(items, limit, "… and %s more (--full)")
}

func describeOwn(e logdir.OwnFile) string {
	switch {
	case e.IsUnfinished:
		return "the backup of an unfinished repair"
	case e.IsBackup:
		return "the journal of a repair, and the files that it replaced or moved aside"
	}
	return "the ends of logs from before a start"
}
