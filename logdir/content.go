package logdir

import (
	"encoding/binary"
	"io"
	"path"
	"strings"

	"kafsck/batch"
	"kafsck/format/archive"
	"kafsck/internal/rofs"
)

// content is what the first bytes say of a file whose name is not one of Kafka's.
type content struct {
	archive     bool
	appleDouble bool
	compressed  bool
	segment     bool  // it starts with a record batch, or may: it is named after a segment and unreadable
	firstOffset int64 // of that batch; -1 unknown
}

func contentOf(fsys rofs.FS, name, base string) content {
	var head archive.Head
	if f, err := fsys.Open(name); err != nil {
		head.Err = err
	} else {
		head = archive.ReadHead(f)
		f.Close()
	}
	c := content{archive: head.IsArchive(base), appleDouble: head.IsAppleDouble(), compressed: head.Compressed, firstOffset: -1}
	if startsWithBatch(head.Bytes) {
		c.segment, c.firstOffset = true, int64(binary.BigEndian.Uint64(head.Bytes))
	} else if head.Err != nil && !c.archive {
		c.segment = namedBase(base) >= 0
	}
	return c
}

// startsWithBatch checks that the fields of the first header are consistent. It does not check the CRC, because a
// renamed segment is often a damaged one.
func startsWithBatch(b []byte) bool {
	const maxOffset = 1 << 56 // text never starts with a zero byte
	if h, err := batch.ParseHeader(b); err == nil {
		return 0 <= h.BaseOffset && h.BaseOffset < maxOffset && h.PartitionLeaderEpoch >= -1 && h.ProducerID >= -1 &&
			b[21] == 0 && h.RecordCount >= 0 && h.RecordCount-1 <= h.LastOffsetDelta
	}
	// Magic 0 and 1: the lengths of key and value add up to that of the message.
	if len(b) < 26 || b[0] != 0 || b[16] > 1 {
		return false
	}
	at := 18 + 8*int64(b[16])
	for range 2 {
		if at+4 > int64(len(b)) {
			return false
		}
		at += 4 + int64(max(int32(binary.BigEndian.Uint32(b[at:])), 0))
	}
	return at == batch.LogOverhead+int64(binary.BigEndian.Uint32(b[8:]))
}

// namedBase returns the base offset of the segment that a name such as D20.log.1.gz starts with, or -1.
func namedBase(name string) int64 {
	prefix, _, found := strings.Cut(name, ".log")
	if !found {
		return -1
	}
	base, _ := parseBaseOffset(prefix)
	return base
}

// KnownName reports whether a broker gives a file name a meaning.
func KnownName(name string) bool {
	kind := parseFileName(name).kind
	return kind != KindOther && kind != KindBadSegmentName || parseLogDirFile(name).kind != KindOther
}

// inspect recognises a regular file of an unknown name, if the discovery looks at content.
func (d *discovery) inspect(f *folder, e *entry) content {
	if d.Opener == nil || e.info == nil || !e.info.Mode().IsRegular() || KnownName(e.name) || archive.BundleOf(f.in.fsys) != nil {
		return content{}
	}
	if d.readsOnlyKnownNames(f) {
		return content{}
	}
	if e.content == nil {
		e.content = new(contentOf(f.in.fsys, f.nameOf(e.name), e.name))
	}
	return *e.content
}

// readsOnlyKnownNames reports whether a folder is only evidence beside a named partition. See Options.Around.
func (d *discovery) readsOnlyKnownNames(f *folder) bool {
	if !f.in.isAround {
		return false
	}
	name, err := ParseDirName(path.Base(f.name))
	return err != nil || !d.needs(name)
}

// IsData reports whether a regular file in the top of fsys is one of a log directory, a segment
// under any name, or an archive.
func IsData(fsys FS, name string) bool {
	if KnownName(name) {
		return true
	}
	c := contentOf(fsys, name, name)
	return c.archive || c.segment
}

// expand points e at the decompressed content of its file.
func (d *discovery) expand(f *folder, e *entry) {
	file, err := f.open(e.name)
	if err == nil {
		defer file.Close()
		e.expanded, err = d.Opener.Expand(io.NewSectionReader(file, 0, e.info.Size()), e.name, e.info)
	}
	if e.info, e.err = nil, err; err == nil {
		e.info, e.err = e.expanded.Lstat(e.name)
	}
}
