package verdict

import (
	"kafsck/incident"
	"kafsck/internal/base/lists"
)

func (x *Permanent) addPrestartFiles(p *incident.Partition) {
	for c := range p.ReadableCopies {
		for _, end := range c.Log.Partition.Prestart {
			x.PrestartFiles = lists.AppendNew(x.PrestartFiles, end.Origin.File)
		}
	}
}
