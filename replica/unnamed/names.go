package unnamed

import (
	"fmt"
	"path"
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

const identityFile = "meta.properties"

// partition is one that the broker should have, and that has no directory.
type partition struct {
	name, topic string
	topicID     wire.UUID // zero if it is not known
	// lines are its offsets in the checkpoints.
	lines []int64
	// flushed is its recovery point, or nil if the log directory has none.
	flushed *int64
}

// namer matches the contents of a lost+found with what a place lacks.
type namer struct {
	Place
	found   *contents
	topics  map[wire.UUID]string
	missing []*partition
	// names has the partition of each piece that has one. Those in fills belong into a directory that exists.
	names map[*piece]*partition
	fills map[*piece]string
}

func newNamer(p Place, found *contents) *namer {
	n := &namer{Place: p, found: found, topics: map[wire.UUID]string{}, names: map[*piece]*partition{}, fills: map[*piece]string{}}
	if p.State != nil {
		for id, t := range p.State.Topics {
			n.topics[id] = t.Name
		}
	}
	exists := map[string]bool{}
	if p.Dir != nil {
		for dir := range (&logdir.Case{Brokers: []*logdir.Broker{p.Dir.Broker}}).AllPartitions() {
			exists[dir.Name()] = exists[dir.Name()] || dir.State == logdir.Live
			if dir.HasTopicID && p.State == nil {
				n.topics[dir.TopicID] = dir.Topic
			}
		}
	}
	if p.Dir == nil || !p.Dir.Partial {
		n.findMissing(exists)
	}
	return n
}

// findMissing takes the partitions from the metadata, or else from the checkpoints.
func (n *namer) findMissing(exists map[string]bool) {
	byName := map[string]*partition{}
	add := func(topic string, number int32, id wire.UUID) {
		name := fmt.Sprint(topic, "-", number)
		// The name becomes a path, and its source may be damaged.
		_, err := logdir.ParseDirName(name)
		isValid := err == nil && path.Base(name) == name
		if isValid && !exists[name] && byName[name] == nil {
			byName[name] = &partition{name: name, topic: topic, topicID: id}
		}
	}
	node, isKnown := n.nodeID()
	if n.State != nil {
		for id, p := range n.State.Partitions {
			t := n.State.Topics[id.Topic]
			isAssigned := !isKnown || slices.Contains(lists.Last(p.Changes).Replicas, node)
			if t != nil && t.RemovedAt < 0 && isAssigned {
				add(t.Name, id.Partition, id.Topic)
			}
		}
	}
	for _, f := range n.checkpoints() {
		for _, e := range f.Entries {
			if n.State == nil {
				add(e.Topic, e.Partition, wire.UUID{})
			}
			if p := byName[fmt.Sprint(e.Topic, "-", e.Partition)]; p != nil {
				p.lines = append(p.lines, e.Offset)
				if n.isRecoveryPoints(f) {
					p.flushed = &e.Offset
				}
			}
		}
	}
	for _, name := range lists.SortedKeys(byName) {
		n.missing = append(n.missing, byName[name])
	}
}

func (n *namer) nodeID() (id int32, isKnown bool) {
	if n.Dir != nil && n.Dir.Broker.IDKnown {
		return n.Dir.Broker.ID, true
	}
	if name := n.identity(); name != "" {
		return n.found.identities[name].NodeID, true
	}
	return 0, false
}

// identity returns the entry that was the only meta.properties, or "".
func (n *namer) identity() string {
	if names := lists.SortedKeys(n.found.identities); len(names) == 1 {
		return names[0]
	}
	return ""
}

func (n *namer) checkpoints() []*checkpoint.OffsetFile {
	files := slices.Clone(n.found.checkpoints)
	if n.Dir == nil {
		return files
	}
	for _, f := range []*logdir.CheckpointFile{n.Dir.HighWatermarks, n.Dir.RecoveryPoints} {
		if f != nil && f.Malformed == nil {
			files = append(files, f.OffsetFile)
		}
	}
	return files
}

func (n *namer) isRecoveryPoints(f *checkpoint.OffsetFile) bool {
	return n.Dir != nil && n.Dir.RecoveryPoints != nil && n.Dir.RecoveryPoints.OffsetFile == f
}

// logs names all that was found.
func (n *namer) logs() []Log {
	loose := chains(n.found.segments)
	n.fillHoles(loose)
	var byTopic lists.Groups[string, *piece]
	for _, p := range n.found.dirs {
		if !n.isDeleted(p.topicID) {
			byTopic.Add(n.topics[p.topicID], p)
		}
	}
	var unknown []*piece
	for topic, pieces := range byTopic.All {
		if topic == "" {
			unknown = pieces
		} else {
			n.nameInTopic(topic, pieces)
		}
	}
	// With metadata, a directory with an unknown topic id belongs to none of their partitions.
	unknown = lists.Filter(unknown, func(p *piece) bool { return n.State == nil || p.topicID.IsZero() })
	unplaced := lists.Filter(loose, func(p *piece) bool { return n.fills[p] == "" })
	if whole := n.onlyLog(unplaced); whole != nil && len(unknown) == 0 {
		loose = append(lists.Without(loose, func(p *piece) bool { return n.fills[p] == "" }), whole)
		n.names[whole] = n.free()[0]
	} else {
		n.match(slices.Concat(unknown, unplaced), n.free(), endsAtLine)
	}
	var logs []Log
	for _, p := range slices.Concat(n.found.dirs, loose) {
		if p.to > 0 && !n.isDeleted(p.topicID) {
			logs = append(logs, n.describe(p))
		}
	}
	lists.SortStableBy(logs, func(l Log) string { return l.Name })
	return append(n.nodeFiles(len(logs) > 0), logs...)
}

func (n *namer) isDeleted(id wire.UUID) bool {
	return n.State != nil && n.State.Topics[id] != nil && n.State.Topics[id].RemovedAt >= 0
}

// free returns the missing partitions that no piece has been given yet.
func (n *namer) free() []*partition {
	taken := map[*partition]bool{}
	for _, p := range n.names {
		taken[p] = true
	}
	return lists.Filter(n.missing, func(p *partition) bool { return !taken[p] })
}

// nameInTopic finds the numbers of a topic's directories, which no file in them has.
func (n *namer) nameInTopic(topic string, pieces []*piece) {
	candidates := lists.Filter(n.missing, func(p *partition) bool { return p.topic == topic })
	if len(pieces) == 1 && len(candidates) == 1 {
		n.match(pieces, candidates, n.fitsRecoveryPoint)
	} else if !n.match(pieces, candidates, endsAtLine) {
		n.match(pieces, candidates, rollsAtLine)
	}
}

// fitsRecoveryPoint rules out a log that an earlier check of the file system has left there. A partition had at least what
// it had flushed, and after a clean shutdown no more than that.
func (n *namer) fitsRecoveryPoint(p *piece, to *partition) bool {
	switch {
	case to.flushed == nil:
		return true
	case n.Dir.CleanShutdown:
		return p.to == *to.flushed
	}
	return p.to >= *to.flushed
}

// endsAtLine holds after a clean shutdown, and for a partition that was idle.
func endsAtLine(p *piece, to *partition) bool {
	return len(to.lines) > 0 && slices.Max(to.lines) == p.to
}

// rollsAtLine holds after a crash, because the recovery point moves to the start of each new segment.
func rollsAtLine(p *piece, to *partition) bool {
	return slices.ContainsFunc(p.segments, func(s segmentFile) bool { return s.base > 0 && slices.Contains(to.lines, s.base) })
}

// match names the pieces that fit only one partition, which no other piece fits. It names none, and returns false, if some
// piece with records fits no partition. The checkpoints are then outdated, so that the others may fit by chance.
func (n *namer) match(pieces []*piece, candidates []*partition, fits func(*piece, *partition) bool) bool {
	choices := map[*piece][]*partition{}
	rivals := map[*partition]int{}
	for _, p := range pieces {
		choices[p] = lists.Filter(candidates, func(to *partition) bool { return fits(p, to) })
		if len(choices[p]) == 0 && p.to > 0 {
			return false
		}
		for _, to := range choices[p] {
			rivals[to]++
		}
	}
	for p, list := range choices {
		if len(list) == 1 && rivals[list[0]] == 1 {
			n.names[p] = list[0]
		}
	}
	return true
}

// onlyLog joins segments that do not overlap, if only one partition is missing, and its topic id or its end was found too.
// Compaction may have left gaps between them.
func (n *namer) onlyLog(pieces []*piece) *piece {
	free := n.free()
	if len(free) != 1 || len(pieces) == 0 {
		return nil
	}
	joined := &piece{from: pieces[0].from}
	for _, p := range pieces {
		if p.from < joined.to {
			return nil
		}
		joined.segments = append(joined.segments, p.segments...)
		joined.to = p.to
	}
	hasTopicID := len(n.found.topicIDs[free[0].topicID]) > 0 && n.fitsRecoveryPoint(joined, free[0])
	if !hasTopicID && !endsAtLine(joined, free[0]) {
		return nil
	}
	return joined
}

// fillHoles finds the segments that are exactly what one existing log lacks.
func (n *namer) fillHoles(pieces []*piece) {
	if n.Dir == nil || len(pieces) == 0 {
		return
	}
	choices := map[*piece][]string{}
	for _, dir := range n.Dir.Partitions {
		if dir.State != logdir.Live || !slices.Contains(n.Short, dir.Name()) {
			continue
		}
		fitting := lists.Filter(pieces, func(p *piece) bool { return n.fitsInto(p, dir.Listed()) })
		for _, p := range fitting {
			hasRival := slices.ContainsFunc(fitting, func(o *piece) bool { return o != p && o.from < p.to && p.from < o.to })
			lists.AppendAt(choices, p, dir.Name())
			if hasRival {
				lists.AppendAt(choices, p, "")
			}
		}
	}
	for p, names := range choices {
		mayBeOfMissing := p.from == 0 && len(n.missing) > len(n.found.dirs)
		if len(names) == 1 && !mayBeOfMissing {
			n.fills[p] = names[0]
		}
	}
}

// fitsInto reports whether segments begin where the log's previous one ends, and end where its next one begins. Where it has
// no such segment, an index or the high watermark has to show that they belong there.
func (n *namer) fitsInto(p *piece, dir *logdir.Partition) bool {
	var before, after *logdir.Segment
	hasIndex := false
	for _, s := range dir.Segments {
		switch {
		case !s.HasCurrentLog():
			hasIndex = hasIndex || (s.BaseOffset == p.from && s.Log == nil)
		case s.BaseOffset < p.from:
			before = s
		case after == nil:
			after = s
		}
	}
	if before != nil {
		if end, err := endOf(before.Log.Source()); err != nil || end != p.from {
			return false
		}
	}
	if after != nil {
		return after.BaseOffset == p.to && (before != nil || hasIndex)
	}
	return hasIndex || dir.HighWatermark().Is(p.to)
}

func (n *namer) describe(p *piece) Log {
	l := Log{Name: n.fills[p], Topic: n.topics[p.topicID], From: p.from, To: p.to}
	to := n.names[p]
	if to != nil {
		l.Name = to.name
		l.Topic = to.topic
		l.NeedsDir = p.dir == ""
	}
	move := func(entry, name string) {
		l.Entries = append(l.Entries, entry)
		if l.Name != "" {
			l.Moves = append(l.Moves, Move{entry, path.Join(l.Name, name)})
		}
	}
	if p.dir != "" {
		move(p.dir, "")
		return l
	}
	for _, s := range p.segments {
		move(s.name, fmt.Sprintf("%020d.log", s.base))
	}
	if to != nil && len(n.found.topicIDs[to.topicID]) > 0 { // all partitions of a topic have the same file
		files := n.found.topicIDs[to.topicID]
		move(files[0], "partition.metadata")
		n.found.topicIDs[to.topicID] = files[1:]
	}
	return l
}

// nodeFiles returns the entire log directories, the metadata log and meta.properties. They are not mixed with the files of a
// disk that has been formatted since.
func (n *namer) nodeFiles(hasLogs bool) (logs []Log) {
	isFormatted := n.Dir != nil && n.Dir.MetaFile != nil
	hasMetadata := n.Dir != nil && n.Dir.Broker.HasMetadataLog()
	add := func(l Log, isFree bool) {
		if isFree {
			l.Moves = []Move{{l.Entries[0], l.Name}}
		}
		logs = append(logs, l)
	}
	for _, dir := range n.found.logDirs {
		add(Log{Entries: []string{dir}, IsLogDir: true}, n.Dir == nil && len(n.found.logDirs) == 1)
	}
	isPartial := n.Dir != nil && n.Dir.Partial
	if p := n.found.metadata; p != nil {
		wasFormattedAgain := isFormatted && n.identity() != ""
		add(Log{Name: logdir.MetadataDir, Entries: []string{p.dir}}, !hasMetadata && !wasFormattedAgain && !isPartial)
	}
	isOfInterest := hasLogs || len(logs) > 0 || n.Dir != nil
	lacksIdentity := !isFormatted && !isPartial
	if name := n.identity(); name != "" && lacksIdentity && isOfInterest {
		node, _ := n.nodeID()
		add(Log{Name: identityFile, Entries: []string{name}}, n.found.identities[name].NodeID == node)
	}
	return logs
}
