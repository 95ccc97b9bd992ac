package runbook

import "kafsck/internal/words"

// leftOnDisk returns the lines on what a broker that is back still has from its recovery. None of them is a step.
func (r *facts) leftOnDisk() (lines []string) {
	a := &r.Case.Asked
	if !r.Case.IsDone() {
		return nil
	}
	if a.TruncatedRecords() > 0 {
		lines = append(lines, "If producers with acks=1 wrote the truncated records, export them: "+r.Again("export", "--lost", "--out", r.Out("truncated.jsonl")))
	}
	for _, e := range a.Backups {
		lines = append(lines, "Backup: "+e.Path+" ("+words.Bytes(e.Bytes)+")")
	}
	those := words.Plural(len(a.Backups), "it", "them")
	var only words.Phrases
	for _, x := range a.Replicas {
		if s := x.OnlyInBackup; s.From < s.To {
			only.Addf("%s of %s", words.Offsets(s.From, s.To), x.Name)
		}
	}
	switch {
	case len(a.Backups) == 0:
	case len(only) > 0:
		lines = append(lines, "Keep "+those+", unless a client has deleted "+words.Few(only, examples)+". The leader lacks those, and retention does not explain that.")
	case r.Case.Quick.Used:
		lines = append(lines, "Delete "+those+" only once this says DONE: "+r.verdictOn(r.Paths, false))
	default:
		lines = append(lines, "You may delete "+those+" now.")
	}
	return lines
}
