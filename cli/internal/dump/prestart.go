package dump

// PrestartLogs returns the selected segments that kafsck prestart has kept in the directories found so far.
func (in *Inputs) PrestartLogs(schemas *Schemas) (logs []LogFile) {
	for _, c := range in.open {
		for p := range c.AllPartitions() {
			for _, end := range p.Prestart {
				if end.Collected != nil || !in.Input.Selects(p.Topic, p.Partition) {
					continue
				}
				for _, s := range end.Segments {
					t := &target{file: s.Log, kind: kindLog, path: s.Log.Path, baseOffset: s.BaseOffset, owner: ownerOfPartition(end)}
					logs = append(logs, in.logFile(t, c, schemas))
				}
			}
		}
	}
	return logs
}
