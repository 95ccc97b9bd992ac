package grep

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"kafsck/cli/dump"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/records/search"
)

// log is a partition, or a file whose offsets are not those of a partition.
type log struct {
	name      string
	topic     string
	partition int32
	copies    []*logCopy
}

// logCopy is the segments of a log that have the same directory and suffix, in the order of their offsets.
type logCopy struct {
	dir     string
	broker  *model.BrokerRef // nil if unknown
	topicID string           // "" if unknown
	aside   string           // why Kafka does not serve these files, such as ".deleted"; "" if it does
	chain   int              // see chains
	files   []dump.LogFile
	names   map[string]bool // of the files
	caveats search.Caveats  // of the files that were searched so far
	// lastFrom is the lowest offset that --last selects in this copy.
	lastFrom int64
}

// caveats returns the counts of the copy that has most, so that replicas do not multiply them.
func (l *log) caveats() (most search.Caveats) {
	for _, c := range l.copies {
		most.AddCopy(c.caveats)
	}
	return most
}

// groupLogs sorts files into logs and copies. The copies that Kafka serves come first.
func groupLogs(ctx context.Context, files []dump.LogFile) (logs []*log) {
	byName := map[string]*log{}
	known := chains{}
	for _, f := range files {
		name := logName(f)
		l := byName[name]
		if l == nil {
			l = &log{name: name}
			if f.Dir != nil {
				l.topic = f.Dir.Topic
				l.partition = f.Dir.Partition
			}
			byName[name] = l
			logs = append(logs, l)
		}
		l.add(f, known.of(ctx, f))
	}
	slices.SortStableFunc(logs, func(a, b *log) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	})
	for _, l := range logs {
		slices.SortStableFunc(l.copies, func(a, b *logCopy) int { return cmp.Compare(a.aside, b.aside) })
		for _, c := range l.copies {
			slices.SortStableFunc(c.files, func(a, b dump.LogFile) int { return cmp.Compare(a.BaseOffset, b.BaseOffset) })
		}
	}
	return logs
}

func logName(f dump.LogFile) string {
	switch {
	case f.At.Partition == "":
		return f.At.File
	case f.Content.Kind != logdir.KindLog: // such as a snapshot of the metadata
		return f.At.Partition + "/" + f.Content.Name
	}
	return f.At.Partition
}

func (l *log) add(f dump.LogFile, chain int) {
	dir := path.Dir(f.At.File)
	if f.Dir != nil {
		dir = cmp.Or(f.Dir.HostPath, dir) // Different arguments can be shown with the same path.
	}
	aside := f.Content.Suffix.String()
	if f.Dir != nil && f.Dir.State != logdir.Live {
		aside = strings.TrimSpace(f.Dir.State.String() + " " + aside)
	}
	if f.Dir != nil && f.Dir.Origin != nil {
		dir = f.Dir.Origin.Path
		aside = "prestart"
	}
	if f.Dir != nil && f.Dir.LogDir.Broker != nil && f.Dir.LogDir.Broker.IsEarlier {
		aside = strings.TrimSpace("earlier copy " + aside)
	}
	aside = strings.TrimSpace(f.Evidence + " " + aside)
	i := slices.IndexFunc(l.copies, func(c *logCopy) bool {
		isSameLog := c.dir == dir && c.aside == aside && c.chain == chain
		return isSameLog && !c.names[f.Content.Name]
	})
	if i < 0 {
		i = len(l.copies)
		l.copies = append(l.copies, &logCopy{dir: dir, broker: f.Heading.Broker, topicID: f.At.TopicID, aside: aside, chain: chain, names: map[string]bool{}})
	}
	l.copies[i].names[f.Content.Name] = true
	l.copies[i].files = append(l.copies[i].files, f)
}
