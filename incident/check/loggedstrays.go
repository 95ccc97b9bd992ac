package check

import (
	"fmt"
	"strings"

	"kafsck/format/serverlog"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// noteDiscarded finds what the starts of a node have put out of service without failing: its metadata log, and the
// partitions that the metadata did not have. A later start does not bring either back.
func (x *FailedStart) noteDiscarded(files []*serverlog.File) {
	var emptied, renamed *serverlog.Entry
	strays := map[string]bool{}
	for _, f := range files {
		for _, e := range f.Events {
			entry := serverlog.Entry{File: f.Name, Line: e.Line, TimeMs: e.TimeMs, Lines: []string{e.Text}}
			switch {
			case e.Kind == serverlog.DamageTruncated && e.Topic == logdir.MetadataTopic && e.Offset == 0:
				emptied = new(entry)
			case e.Kind == serverlog.DirRenamed && strings.HasSuffix(e.Dir, "-stray"):
				renamed = new(entry)
				strays[fmt.Sprint(e.Topic, "-", e.Partition)] = true
			}
		}
	}
	var effects []string
	if emptied != nil {
		effects = append(effects, "emptied its metadata log")
		x.blame(metadataEmptied, emptied)
	}
	if renamed != nil {
		effects = append(effects, "renamed "+words.Partitions(len(strays))+" to -stray")
		if x.Quote == "" {
			x.blame(topicUnknown, renamed)
		}
	}
	x.discarded = words.List(effects)
}
