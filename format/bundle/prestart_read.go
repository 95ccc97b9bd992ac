package bundle

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"io/fs"
	"slices"
	"strings"

	"kafsck/internal/lists"
)

// readEnds reads what a file of kafsck prestart has. Nobody can write such a file again, so damage is no error.
func readEnds(file *io.SectionReader) *Ends {
	if ends := ReadPrestartIndex(file); ends != nil {
		return ends
	}
	return readLabels(file)
}

// ReadPrestartIndex returns the index of a file of kafsck prestart, or nil if that is damaged.
func ReadPrestartIndex(file *io.SectionReader) *Ends {
	var position [positionSize]byte
	if _, err := file.ReadAt(position[:], file.Size()-positionSize); err == nil {
		ends, end := readLabel(file, int64(binary.BigEndian.Uint64(position[:])))
		if ends != nil && end == file.Size()-positionSize && ends.fit(file.Size()) {
			return ends
		}
	}
	if ends := readZippedEnds(file); ends != nil && ends.fit(file.Size()) {
		return ends
	}
	return nil
}

// fit reports whether the extents are inside a file, and are together no larger than it.
func (e *Ends) fit(size int64) bool {
	unused := size
	for _, l := range e.Logs {
		for _, s := range l.Segments {
			rest := s.Size
			for _, x := range s.Extents {
				if x.At < 0 || x.Size <= 0 || x.Size > min(size-x.At, unused) {
					return false
				}
				unused -= x.Size
				rest -= x.Size
			}
			if rest != 0 {
				return false
			}
		}
	}
	return true
}

// hasValidNames reports whether each log has a name that a directory can have.
func (e *Ends) hasValidNames() bool {
	return !slices.ContainsFunc(e.Logs, func(l *LogEnd) bool {
		return l == nil || !fs.ValidPath(l.Partition) || strings.Contains(l.Partition, "/")
	})
}

// readLabel returns the content of the label at a position and its end, or nil if there is no intact label.
func readLabel(file *io.SectionReader, at int64) (ends *Ends, end int64) {
	var head [labelHeaderSize]byte
	if _, err := file.ReadAt(head[:], at); err != nil || !bytes.HasPrefix(head[:], []byte(labelMagic)) {
		return nil, 0
	}
	numbers := head[len(labelMagic):]
	size := int64(min(binary.BigEndian.Uint32(numbers), MaxMember))
	from := at + int64(labelHeaderSize)
	packed, err := io.ReadAll(io.NewSectionReader(file, from, size))
	if err != nil || int64(len(packed)) < size || labelCRC(at, packed) != binary.BigEndian.Uint32(numbers[4:]) {
		return nil, 0
	}
	ends = new(Ends)
	var invalid error
	err = inflate(bytes.NewReader(packed), func(data []byte) { invalid = json.Unmarshal(data, ends) })
	if err != nil || invalid != nil || !ends.hasValidNames() {
		return nil, 0
	}
	return ends, from + size
}

// readLabels finds the pieces of a file without its index. Each becomes a segment, since any other may be missing.
func readLabels(file *io.SectionReader) *Ends {
	found := &Ends{MetadataOffset: -1, Damaged: true}
	logs := map[string]*LogEnd{}
	window := make([]byte, 4<<10)
	for at := int64(0); at < file.Size(); {
		n, _ := file.ReadAt(window, at) // the search goes on after an unreadable sector
		i := bytes.Index(window[:n], []byte(labelMagic))
		if i < 0 {
			at += int64(len(window) - len(labelMagic))
			continue
		}
		at += int64(i)
		label, end := readLabel(file, at)
		if label == nil || !label.describesPiece() || end == file.Size() {
			at++
			continue
		}
		found.Node = label.Node
		l := label.Logs[0]
		piece := l.Segments[0]
		piece.Size = min(piece.Size, file.Size()-end)
		piece.Extents = []Extent{{end, piece.Size}}
		if logs[l.Partition] == nil {
			l.Segments = nil
			logs[l.Partition] = l
			found.Logs = append(found.Logs, l)
		}
		l = logs[l.Partition]
		l.Prepend(piece, len(l.Segments) > 0 && l.Segments[0].Base == piece.Base)
		at = end + piece.Size
	}
	for _, l := range found.Logs {
		lists.SortStableBy(l.Segments, func(s EndSegment) int64 { return s.Base })
	}
	return found
}

func (e *Ends) describesPiece() bool {
	if len(e.Logs) != 1 || len(e.Logs[0].Segments) != 1 {
		return false
	}
	s := e.Logs[0].Segments[0]
	return s.Size > 0 && len(s.Extents) == 0
}

// Prepend adds the piece that precedes what a log has so far, either to its first segment or as another one.
func (l *LogEnd) Prepend(piece EndSegment, sameSegment bool) {
	later := l.Segments
	if sameSegment {
		piece.Size += later[0].Size
		piece.Extents = slices.Concat(piece.Extents, later[0].Extents)
		later = later[1:]
	}
	l.Segments = slices.Concat([]EndSegment{piece}, later)
}

// readZippedEnds reads the index of version 4, which has a CRC of its own. It returns nil if that fails.
func readZippedEnds(file *io.SectionReader) *Ends {
	members := listedMembers(file)
	if members == nil {
		members = chainedMembers(file)
	}
	if len(members) < 2 {
		return nil
	}
	lastPiece := members[len(members)-2]
	_, _, data, err := nextMember(io.NewSectionReader(file, lastPiece.At+lastPiece.Size, file.Size()))
	var index Index
	if err != nil || json.Unmarshal(data, &index) != nil {
		return nil
	}
	if index.Ends == nil || !index.Ends.hasValidNames() {
		return nil
	}
	for _, l := range index.Ends.Logs {
		for s := range lists.Pointers(l.Segments) {
			for _, ref := range s.Pieces {
				if ref <= 0 || int(ref) >= len(members) {
					return nil
				}
				s.Extents = append(s.Extents, members[ref])
			}
		}
	}
	return index.Ends
}

// listedMembers returns the members in a zip file's directory, or nil if that is damaged. They follow each other
// without a gap, so no local header needs to be read.
func listedMembers(file *io.SectionReader) (members []Extent) {
	z, err := zip.NewReader(file, file.Size())
	if err != nil {
		return nil
	}
	var lastHeader, at int64
	for _, f := range z.File {
		lastHeader = at
		x := Extent{at + localHeaderSize + int64(len(f.Name)), int64(min(f.CompressedSize64, 2*MaxMember))}
		members = append(members, x)
		at = x.At + x.Size
	}
	if sum, err := readChecksum(file); err != nil || verify(file, lastHeader, sum) != nil {
		return nil
	}
	return members
}

// chainedMembers follows the local headers of a zip file as far as they are intact.
func chainedMembers(file *io.SectionReader) (members []Extent) {
	var head [localHeaderSize]byte
	for at := int64(0); ; {
		if _, err := file.ReadAt(head[:], at); err != nil || string(head[:4]) != "PK\x03\x04" {
			return members
		}
		x := Extent{at + localHeaderSize + int64(binary.LittleEndian.Uint16(head[26:])), int64(binary.LittleEndian.Uint32(head[18:]))}
		members = append(members, x)
		at = x.At + x.Size
	}
}
