package unnamed

import (
	"cmp"
	"encoding/binary"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// maxText is more than the offset checkpoint of a broker with 100,000 partitions needs.
	maxText = 16 << 20
	// maxDepth is how far below an entry a log directory is looked for.
	maxDepth = 3
	// usualTail is enough to contain the last batch of most segments.
	usualTail = 64 << 10
)

// metadataTopicID is Kafka's Uuid.METADATA_TOPIC_ID.
var metadataTopicID = wire.UUID{15: 1}

// contents is what the entries of a lost+found are.
type contents struct {
	fsys     rofs.FS
	logDirs  []string
	dirs     []*piece
	segments []segmentFile
	metadata *piece
	// topicIDs has the files that were a partition.metadata, and identities those that were a meta.properties.
	topicIDs   map[wire.UUID][]string
	identities map[string]*checkpoint.MetaProperties
	// checkpoints do not show which of a log directory's they were.
	checkpoints []*checkpoint.OffsetFile
	err         error // the first failed read
}

// piece is a partition's directory, or segments that continue each other.
type piece struct {
	dir      string // "" for segments that have lost their directory
	topicID  wire.UUID
	segments []segmentFile
	from, to int64
}

type segmentFile struct {
	name      string
	base, end int64 // end is known only for a segment without a directory
}

func read(fsys rofs.FS, folder string) *contents {
	c := &contents{fsys: fsys, topicIDs: map[wire.UUID][]string{}, identities: map[string]*checkpoint.MetaProperties{}}
	for _, e := range c.list(".") {
		switch {
		case !logdir.IsLostFoundEntry(filepath.Join(folder, e.Name())):
		case e.IsDir():
			c.readDir(e.Name(), 0)
		case e.Type().IsRegular():
			c.readFile(e.Name())
		}
	}
	return c
}

func (c *contents) note(err error) { c.err = cmp.Or(c.err, err) }

func (c *contents) list(dir string) []fs.DirEntry {
	entries, err := c.fsys.ReadDir(dir)
	c.note(err)
	return entries
}

func (c *contents) readDir(dir string, depth int) {
	entries := c.list(dir)
	p := &piece{dir: dir}
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		_, notPartition := logdir.ParseDirName(e.Name())
		base, isSegment := baseOffsetOf(e.Name())
		switch {
		case e.IsDir() && notPartition == nil && c.hasSegment(name):
			c.logDirs = append(c.logDirs, dir)
			return
		case isSegment && e.Type().IsRegular():
			p.segments = append(p.segments, segmentFile{name: name, base: base})
		case e.Name() == "partition.metadata":
			p.topicID = checkpoint.ParsePartitionMetadata(c.text(name)).TopicID
		}
	}
	if len(p.segments) > 0 {
		c.addDir(p)
		return
	}
	for _, e := range entries {
		if e.IsDir() && depth < maxDepth {
			c.readDir(path.Join(dir, e.Name()), depth+1)
		}
	}
}

func (c *contents) hasSegment(dir string) bool {
	return slices.ContainsFunc(c.list(dir), func(e fs.DirEntry) bool {
		_, isSegment := baseOffsetOf(e.Name())
		return isSegment
	})
}

func baseOffsetOf(name string) (base int64, isSegment bool) {
	digits, isLog := strings.CutSuffix(name, ".log")
	base, err := strconv.ParseInt(digits, 10, 64)
	return base, isLog && err == nil && base >= 0
}

func (c *contents) addDir(p *piece) {
	last := lists.Last(p.segments)
	p.from = p.segments[0].base
	p.to = max(last.base, c.endOf(last.name))
	if p.topicID == metadataTopicID && c.metadata == nil {
		c.metadata = p
	} else {
		c.dirs = append(c.dirs, p)
	}
}

func (c *contents) readFile(name string) {
	file, err := c.fsys.Open(name)
	if err != nil {
		c.note(err)
		return
	}
	defer file.Close()
	var head [8]byte
	if n, _ := file.ReadAt(head[:], 0); n < len(head) {
		return
	}
	if head[0] != 0 { // no offset is that high
		c.readText(name)
	} else if logdir.IsData(c.fsys, name) {
		base := int64(binary.BigEndian.Uint64(head[:]))
		if end := c.endOf(name); end > base {
			c.segments = append(c.segments, segmentFile{name, base, end})
		}
	}
}

func (c *contents) readText(name string) {
	text := c.text(name)
	if p := checkpoint.ParsePartitionMetadata(text); p.Malformed == nil {
		lists.AppendAt(c.topicIDs, p.TopicID, name)
	} else if f := checkpoint.ParseOffsets(text); f.Malformed == nil {
		c.checkpoints = append(c.checkpoints, f)
	} else if m := checkpoint.ParseMetaProperties(text); m.Malformed == nil && m.HasNodeID && m.Properties["version"] != "" {
		c.identities[name] = m
	}
}

// text returns the content of a file, or nil if it is too large to be one of Kafka's text files.
func (c *contents) text(name string) []byte {
	if info, err := c.fsys.Lstat(name); err == nil && info.Size() > maxText {
		return nil
	}
	text, err := rofs.ReadFile(c.fsys, name, maxText)
	c.note(err)
	return text
}

func (c *contents) endOf(name string) int64 {
	end, err := endOf(c.fsys, name)
	c.note(err)
	return end
}

// endOf returns the offset after the last intact batch of a segment, or 0. It reads only the end of the file.
func endOf(fsys rofs.FS, name string) (end int64, err error) {
	file, err := fsys.Open(name)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	for _, tail := range []int64{usualTail, segment.MaxRaw} {
		for f, err := range segment.Walk(file, info.Size(), segment.ScanOptions{From: info.Size() - tail, NextOffset: -1}) {
			switch {
			case err != nil:
				return 0, err
			case f.Damage != nil:
			case f.Kind == segment.Batch:
				end = f.Batch.NextOffset()
			case f.Kind == segment.Legacy:
				end = f.Legacy.Offset + 1
			}
		}
		if end > 0 || tail >= info.Size() {
			break
		}
	}
	return end, nil
}

// state replays the metadata log that was found. It returns nil if that cannot be read.
func (c *contents) state() *clusterstate.State {
	var in kraft.Input
	for _, e := range c.list(c.metadata.dir) {
		list := map[string]*[]kraft.File{".log": &in.Logs, ".checkpoint": &in.Snapshots}[path.Ext(e.Name())]
		if list == nil {
			continue
		}
		file, err := c.fsys.Open(path.Join(c.metadata.dir, e.Name()))
		if err != nil {
			return nil
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return nil
		}
		*list = append(*list, kraft.File{Name: e.Name(), R: file, Size: info.Size()})
	}
	log, err := kraft.Read(in)
	if err != nil {
		return nil
	}
	return clusterstate.FromKRaft(log, c.metadata.dir)
}

// chains joins the segments of which exactly one begins where exactly one other ends.
func chains(segments []segmentFile) (list []*piece) {
	begins := map[int64]int{}
	ends := map[int64]int{}
	for _, s := range segments {
		begins[s.base]++
		ends[s.end]++
	}
	lists.SortStableBy(segments, func(s segmentFile) int64 { return s.base })
	byEnd := map[int64]*piece{}
	for _, s := range segments {
		p := byEnd[s.base]
		if p == nil || begins[s.base] > 1 || ends[s.base] > 1 {
			p = &piece{from: s.base}
			list = append(list, p)
		}
		p.segments = append(p.segments, s)
		p.to = s.end
		byEnd[s.end] = p
	}
	return list
}
