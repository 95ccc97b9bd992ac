package bundle

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"strings"
)

// localHeaderSize is the length of a member's header in a zip file, up to its name.
const localHeaderSize = 30

// nextMember reads the next member of a zip file from its local header, without using the central
// directory at the end of the file.
func nextMember(r io.Reader) (name string, stored packed, data []byte, err error) {
	var head [localHeaderSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", packed{}, nil, err
	}
	le := binary.LittleEndian
	crc, size, nameSize := le.Uint32(head[14:]), int64(le.Uint32(head[18:])), int64(le.Uint16(head[26:]))
	if string(head[:4]) != "PK\x03\x04" || size > 2*MaxMember {
		return "", packed{}, nil, errors.New("not a member")
	}
	body, err := io.ReadAll(io.LimitReader(r, nameSize+size))
	if int64(len(body)) < nameSize+size {
		return "", packed{}, nil, errors.Join(io.ErrUnexpectedEOF, err)
	}
	name = string(body[:nameSize])
	stored = packed{le.Uint16(head[8:]), body[nameSize:]}
	err = unpack(stored.method, bytes.NewReader(stored.bytes), func(unpacked []byte) { data = bytes.Clone(unpacked) })
	if err == nil && crc32.ChecksumIEEE(data) != crc {
		err = errors.New("wrong CRC")
	}
	return name, stored, data, err
}

// Done is a directory that an interrupted collection has completed.
type Done struct {
	Ref    Ref
	State  string
	Errors []Failure
}

// Resume reads the intact start of an unfinished bundle, which is size bytes long, and returns a
// Writer that continues after it. done has the completed directories by path. The Writer is nil if
// there is nothing to resume.
func Resume(unfinished io.Reader, out io.Writer) (w *Writer, size int64, done map[string]Done) {
	in, done := bufio.NewReader(unfinished), map[string]Done{}
	// Writing the members again to io.Discard rebuilds the zip directory and the running checksum.
	w = newWriter(io.Discard, Header{})
	read := newWriter(io.Discard, Header{}).out
	var intact []byte
	for {
		name, stored, data, err := nextMember(io.TeeReader(in, &read))
		if err != nil || w.members == 0 && json.Unmarshal(data, &w.Header) != nil {
			break
		}
		ref := w.put(name, stored, data)
		intact = read.sum.Sum(intact[:0])
		if l := new(Listing); strings.HasSuffix(name, listingName) && json.Unmarshal(data, l) == nil {
			done[l.Path] = Done{ref, l.State, l.Errors}
		}
	}
	if w.zip.Flush() != nil || w.Header.Version != w.Header.lowestVersion() || !bytes.Equal(w.out.sum.Sum(nil), intact) {
		return nil, 0, nil
	}
	w.out.to = out
	return w, w.out.size, done
}
