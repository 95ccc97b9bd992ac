package input

import (
	"fmt"
	"path"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/place"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// DiscoverWithMetadata is Discover with the metadata that lie beside a partition PATH, so that a repair gives the same
// result as on its log directory. It keeps in from selecting that evidence.
func DiscoverWithMetadata(a *console.App, paths []string, in *Options) (*logdir.Case, error) {
	c, err := DiscoverSelected(a, paths, &Options{Brokers: in.Brokers, withEvidence: true})
	if err != nil {
		return nil, err
	}
	named := map[PartitionID]bool{}
	hasEvidence := false
	for _, d := range c.LogDirs() {
		hasEvidence = hasEvidence || (d.Metadata != nil && d.Metadata.OnlyEvidence)
		for _, p := range d.Partitions {
			if p.OnlyEvidence {
				hasEvidence = true
			} else {
				named[PartitionID{p.Topic, p.Partition}] = true
			}
		}
	}
	in.named = nil
	if hasEvidence {
		in.named = named
	}
	return c, nil
}

// SelectParts makes a filter of the partition directories that were named in their log directories.
func (o *Options) SelectParts(parts []place.Place) {
	o.parts = parts
	o.named = map[PartitionID]bool{}
	o.Brokers = slices.Clone(o.Brokers)
	for _, p := range parts {
		o.named[PartitionID{p.Name.Topic, p.Name.Partition}] = true
		for i, b := range o.Brokers {
			if console.Within(b.Path, p.Dir) {
				o.Brokers[i].Path = p.LogDir
			}
		}
	}
}

// NamesReplicas reports whether some PATHs are partition directories with evidence beside them.
func (o *Options) NamesReplicas() bool { return o.named != nil }

// NamesPartitions reports whether --partition or the PATHs select partitions.
func (o *Options) NamesPartitions() bool { return len(o.Partitions)+len(o.parts) > 0 }

// IsFiltered reports whether a flag or the PATHs select topics or partitions.
func (o *Options) IsFiltered() bool { return len(o.Topics) > 0 || o.NamesPartitions() }

// PartitionPatterns returns --partition, or else the names of the partitions that the PATHs select.
func (o *Options) PartitionPatterns() Patterns {
	if len(o.Partitions) > 0 {
		return o.Partitions
	}
	var names []string
	for _, p := range o.parts {
		names = append(names, fmt.Sprint(p.Name.Topic, "-", p.Name.Partition))
	}
	return lists.Distinct(names)
}

// excuseEvidence turns the failed reads in the folders that nobody has named into notes.
func (o *Options) excuseEvidence(c *logdir.Case) {
	if len(o.parts) == 0 || len(c.Errors) == 0 {
		return
	}
	isEvidence := map[string]bool{}
	for _, d := range c.LogDirs() {
		for _, p := range d.Partitions {
			isEvidence[p.Dir] = !o.named[PartitionID{p.Topic, p.Partition}]
		}
		for _, f := range d.Unknown {
			isEvidence[f.Path] = !logdir.IsKafkaFile(f.Name)
		}
	}
	c.Errors = slices.DeleteFunc(c.Errors, func(e logdir.PathError) bool {
		if !isEvidence[e.Path] && !isEvidence[path.Dir(e.Path)] {
			return false
		}
		c.Notes = append(c.Notes, logdir.Note{Kind: logdir.NoteLimit, Paths: []string{e.Path}, Text: fmt.Sprintf("%q was not used as evidence: %v", e.Path, e.Err)})
		return true
	})
}
