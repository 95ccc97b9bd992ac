package zookeeper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"io"
)

// Log describes a transaction log that was read.
type Log struct {
	File File
	Txns int
	End  int64 // the position after the last intact transaction
	// BeforeDamage is the highest zxid before the first damage, and Last is the highest of all.
	BeforeDamage, Last int64
	// Blank is set if the file ends within its header or holds only zeros. A full disk or a crash leaves that.
	Blank bool
	// Torn is set if the last transaction was only partly written. A crash or a hot copy leaves that,
	// and ZooKeeper ignores it.
	Torn   bool
	Damage []Damage // at most maxDamage places
	// DamagedEnd is set if no intact transaction follows the last damage.
	DamagedEnd bool
}

const (
	logMagic = "ZKLG"
	// A transaction is framed by an 8-byte checksum, a 4-byte length and a final marker.
	frameBytes = 12
	endMarker  = 'B'
	// maxDamage is the number of damaged places after which the reader stops reading a log.
	maxDamage = 100
	// searchBudget limits the search for the next intact transaction after damage. It is how many
	// bytes may be checksummed for candidates that turn out to be invalid.
	searchBudget = 8 * MaxEntryBytes
	windowBytes  = 256 << 10
	// maxLength is the longest transaction that ZooKeeper reads with the default jute.maxbuffer.
	maxLength = 2 * 0xfffff
)

// ReadLog passes each intact transaction to visit, until visit returns false. Unlike ZooKeeper, it
// continues after damage at the next intact transaction.
func ReadLog(f File, visit func(*Txn) bool) (Log, error) {
	log := Log{File: f}
	file, err := f.Open()
	if err != nil {
		return log, err
	}
	defer file.Close()
	r := logReader{file: file, size: f.Size, budget: searchBudget}
	damaged := func(pos int64, fatal bool, why string) {
		log.Damage, log.DamagedEnd = append(log.Damage, Damage{Path: f.Path, Kind: LogFile, Pos: pos, Why: why, Fatal: fatal}), true
	}

	header := r.at(0, headerBytes)
	hasHeader := len(header) == headerBytes && bytes.HasPrefix(header, []byte(logMagic))
	switch {
	case hasHeader:
	case r.size < headerBytes || r.skipZeros(0) >= r.size:
		log.Blank = r.err == nil
	default:
		damaged(0, true, "the file does not start with the header of a transaction log")
	}
	var txn Txn
	for pos := int64(headerBytes); pos < r.size && r.err == nil && len(log.Damage) < maxDamage; {
		if raw := r.intactAt(pos); raw != nil {
			next := pos + frameBytes + int64(len(raw)) + 1
			if why := txn.decode(raw); why != "" {
				damaged(pos, true, why)
			} else {
				for i := len(log.Damage) - 1; i >= 0 && log.Damage[i].Next == 0; i-- {
					log.Damage[i].Next = pos
				}
				if log.Last = max(log.Last, txn.Zxid); len(log.Damage) == 0 {
					log.BeforeDamage = log.Last
				}
				txn.Pos, log.End, log.DamagedEnd = pos, next, false
				log.Txns++
				if !visit(&txn) {
					break
				}
			}
			pos = next
			continue
		}
		if r.skipZeros(pos) >= r.size {
			break // the preallocated rest of the file
		}
		fatal := r.fatalAt(pos)
		next, marker := r.search(pos+1), r.markerPos(pos)
		switch {
		case r.err != nil:
		case !fatal && next >= r.size && r.skipZeros(max(marker, pos+frameBytes)) >= r.size:
			log.Torn = true
		case marker >= 0 && r.isMarker(marker):
			damaged(pos, fatal, "the checksum of the transaction is wrong")
		default:
			damaged(pos, fatal, "the bytes are not a transaction")
		}
		pos = next
	}
	return log, r.err
}

// logReader reads a log through a window that moves forward.
type logReader struct {
	file   io.ReaderAt
	size   int64
	window []byte
	start  int64 // the position of the window
	budget int
	err    error
}

// at returns n bytes from pos, or fewer at the end of the file. They are valid until the next call.
func (r *logReader) at(pos int64, n int) []byte {
	n = int(min(int64(n), r.size-pos))
	if n <= 0 || r.err != nil {
		return nil
	}
	if pos < r.start || pos+int64(n) > r.start+int64(len(r.window)) {
		want := int(min(int64(max(n, windowBytes)), r.size-pos))
		if cap(r.window) < want {
			r.window = make([]byte, want)
		}
		got, err := r.file.ReadAt(r.window[:want], pos)
		r.window, r.start = r.window[:got], pos
		if got < want {
			r.size = pos + int64(got) // the file has become shorter since it was listed
			if !errors.Is(err, io.EOF) {
				r.err = err
			}
		}
	}
	rest := r.window[pos-r.start:]
	return rest[:min(n, len(rest))]
}

// markerPos returns where the transaction at pos claims to have its end marker, or -1 if its frame is impossible.
func (r *logReader) markerPos(pos int64) int64 {
	frame := r.at(pos, frameBytes)
	if len(frame) < frameBytes || binary.BigEndian.Uint32(frame) != 0 { // Adler-32 fills only the lower half
		return -1
	}
	n := binary.BigEndian.Uint32(frame[8:])
	if n < txnHeaderBytes || n > MaxEntryBytes {
		return -1
	}
	return pos + frameBytes + int64(n)
}

// fatalAt reports whether ZooKeeper exits at bytes that are not an intact transaction. It does so for a length
// that it refuses, and for a wrong checksum if the end marker is in place (FileTxnIterator.next).
func (r *logReader) fatalAt(pos int64) bool {
	frame := r.at(pos, frameBytes)
	if len(frame) < frameBytes {
		return false
	}
	n := int64(binary.BigEndian.Uint32(frame[8:]))
	return n > maxLength || n > 0 && r.isMarker(pos+frameBytes+n)
}

// isMarker reports whether the end marker of a transaction is at a position. It does not move the
// read window, so that a damaged length costs neither memory nor a large read.
func (r *logReader) isMarker(pos int64) bool {
	if i := pos - r.start; i >= 0 && i < int64(len(r.window)) {
		return r.window[i] == endMarker
	}
	if pos >= r.size {
		return false
	}
	var b [1]byte
	if n, err := r.file.ReadAt(b[:], pos); n == 0 && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return b[0] == endMarker
}

// intactAt returns the bytes of the transaction at pos, or nil if its frame or checksum is wrong.
func (r *logReader) intactAt(pos int64) []byte {
	marker := r.markerPos(pos)
	if marker < 0 || !r.isMarker(marker) {
		return nil
	}
	b := r.at(pos, int(marker-pos))
	if len(b) < int(marker-pos) {
		return nil
	}
	if adler32.Checksum(b[frameBytes:]) != binary.BigEndian.Uint32(b[4:]) {
		r.budget -= len(b)
		return nil
	}
	return b[frameBytes:]
}

var zeroPage [4096]byte

// skipZeros returns the position of the first byte from pos on that is not zero, or at least the size of the file.
func (r *logReader) skipZeros(pos int64) int64 {
	for {
		b := r.at(pos, len(zeroPage))
		if len(b) == 0 {
			return max(pos, r.size)
		}
		if !bytes.Equal(b, zeroPage[:len(b)]) {
			for b[0] == 0 {
				b, pos = b[1:], pos+1
			}
			return pos
		}
		pos += int64(len(b))
	}
}

// search returns the position of the first intact transaction from pos on, or the size of the file.
func (r *logReader) search(pos int64) int64 {
	for ; pos < r.size && r.err == nil && r.budget > 0; pos++ {
		if bytes.Equal(r.at(pos, frameBytes), zeroPage[:frameBytes]) {
			pos = r.skipZeros(pos) - frameBytes // every frame has a length that is not zero
		} else if r.intactAt(pos) != nil {
			return pos
		}
	}
	return r.size
}
