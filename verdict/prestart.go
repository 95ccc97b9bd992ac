package verdict

import (
	"path"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// keptLog names the end of one log in a file of kafsck prestart.
type keptLog struct{ file, partition string }

// prestartFiles records which ends in the files of kafsck prestart the closing check has read.
type prestartFiles struct {
	// isRead has an entry for each end that has batches of an existing topic. One for the partition "" stands for those
	// that a damaged file hides.
	isRead map[keptLog]bool
	listed map[*model.Cluster]bool
}

func (x *prestartFiles) add(p *model.Partition) {
	if x.listed == nil {
		x.listed = map[*model.Cluster]bool{}
		x.isRead = map[keptLog]bool{}
	}
	if !x.listed[p.Cluster] {
		x.listed[p.Cluster] = true
		x.list(p.Cluster)
	}
	for c := range p.ReadableCopies {
		for _, end := range c.Log.Partition.Prestart {
			if len(end.Segments) == 0 && !end.Origin.Repaired {
				x.isRead[keptLog{end.Origin.File, end.Origin.Partition}] = true
			}
		}
		if origin := c.Log.Partition.Origin; origin != nil {
			x.isRead[keptLog{origin.File, origin.Partition}] = true
		}
	}
}

func (x *prestartFiles) list(cl *model.Cluster) {
	isDeleted := map[string]bool{}
	if cl.State != nil {
		for id, t := range cl.State.Topics {
			isDeleted[id.String()] = t.RemovedAt >= 0
		}
	}
	for _, b := range cl.Brokers {
		for _, d := range b.Dirs {
			for _, f := range d.PrestartFiles {
				x.listFile(f, isDeleted)
			}
		}
	}
}

func (x *prestartFiles) listFile(f *logdir.PrestartFile, isDeleted map[string]bool) {
	if f.Ends.Damaged {
		x.isRead[keptLog{file: path.Base(f.Path)}] = false
	}
	for _, l := range f.Ends.Logs {
		key := keptLog{l.File, l.Partition}
		if len(l.Segments) > 0 && !isDeleted[l.TopicID] && !x.isRead[key] {
			x.isRead[key] = false
		}
	}
}

// PrestartFiles returns the names of the files of kafsck prestart of which the evidence had every record. The closing
// check says nothing about the others.
func (x *Permanent) PrestartFiles() (checked, others []string) {
	for l, isRead := range x.prestart.isRead {
		if isRead {
			checked = append(checked, l.file)
		} else {
			others = append(others, l.file)
		}
	}
	others = lists.Distinct(others)
	return lists.Without(lists.Distinct(checked), func(file string) bool { return slices.Contains(others, file) }), others
}
