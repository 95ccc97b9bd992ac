package serverlog

import "kafsck/internal/base/lazy"

var refusedFirst = lazy.Regexp(`Out of order sequence number for producer(?:Id)? \d+ at offset \d+ in partition (\S+): 0 \(incoming`)

// RefusedFirstBatch returns an error in which the leader of a partition refuses sequence 0 of a producer, or nil.
func (f *File) RefusedFirstBatch(partition string) *Entry {
	for i, e := range f.entries.list {
		for _, line := range e.Lines {
			if m := refusedFirst().FindStringSubmatch(line); m != nil && m[1] == partition {
				return &f.entries.list[i]
			}
		}
	}
	return nil
}
