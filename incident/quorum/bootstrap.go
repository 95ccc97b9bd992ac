package quorum

import (
	"fmt"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// readBootstraps fills Cluster.Bootstraps. Discovery has reported the files that it could not list.
func readBootstraps(inc *model.Inputs, cl *model.Cluster) {
	cl.Bootstraps = map[*logdir.LogDir]model.Bootstrap{}
	for _, b := range cl.Brokers {
		for _, d := range b.Dirs {
			if d.Bootstrap == nil || d.Bootstrap.Err != nil {
				continue
			}
			var err error
			if cl.Bootstraps[d], err = readBootstrap(d.Bootstrap); err != nil {
				inc.AddError(d.Bootstrap.Path, err)
			}
		}
	}
}

func readBootstrap(f *logdir.File) (b model.Bootstrap, err error) {
	r, err := f.Open()
	if err != nil {
		return b, err
	}
	defer r.Close()
	file := kraft.File{Name: f.Name, R: r, Size: f.Size}
	if b.Damage, err = kraft.VerifySnapshot(file); err != nil {
		return model.Bootstrap{}, err
	}
	file.Name = fmt.Sprintf("%020d-%010d.checkpoint", 1, 0) // kraft.Read takes only files that are named like snapshots
	log, err := kraft.Read(kraft.Input{Snapshots: []kraft.File{file}})
	if err != nil {
		return b, err
	}
	b.Level, _ = log.MetadataVersion()
	return b, nil
}
