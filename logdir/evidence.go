package logdir

import "kafsck/internal/rofs"

// addEvidence adds the metadata log and the partitions of __remote_log_metadata to each Partial log directory. They
// describe the leader epochs of the partitions that were named.
func (d *discovery) addEvidence() {
	for _, fd := range d.dirs {
		if !fd.Partial || fd.alone {
			continue
		}
		top := &folder{in: fd.in, name: fd.Root, shown: fd.Path}
		for _, name := range fd.names() {
			dn, err := ParseDirName(name)
			describesOthers := dn.Topic == MetadataTopic || isRemoteMetadata(name)
			if err != nil || dn.State != Live || !describesOthers {
				continue
			}
			info, err := rofs.Stat(fd.FS, top.nameOf(name))
			if err != nil {
				d.fail(top.shownOf(name), err)
				continue
			}
			if _, isNamed := d.seen(info); isNamed || !info.IsDir() {
				continue
			}
			f := d.listChild(top, &entry{name: name, info: info})
			d.report(f)
			p := d.partition(f, dn)
			p.OnlyEvidence = true
			d.addPartition(fd.LogDir, p)
		}
	}
}
