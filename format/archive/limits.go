package archive

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
)

// These are the documented input limits. Sizes are checked in a member's header, before the member is decompressed.
const (
	maxMembers = 500_000
	maxNesting = 3    // archives inside one another
	maxPath    = 4096 // bytes of a member's path or a link's target
	maxNames   = 64 << 20
	maxExtents = 4_000_000

	// No file of Kafka's exceeds 2 GiB. A larger member, such as a heap dump or an inner
	// archive, is accepted if it compresses like real data.
	largeMember = 4 << 30
	memberRatio = 100

	largeTotal = 16 << 30
	totalRatio = 2000
	// Preallocated index files consist of zeros, which compress extremely well. An index file of up
	// to this size does not count towards the total.
	largeIndex = 32 << 20
)

// refusal marks an error whose cause is not a corrupt archive, such as an exceeded limit.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

func overLimit(format string, args ...any) error {
	return refusal{fmt.Errorf("over kafsck's limit for archives: %s; if you trust it, unpack it and give the directory", fmt.Sprintf(format, args...))}
}

var errTooManyMembers = overLimit("more than %s members", humanize.Comma(maxMembers))

func inBytes(n int64) string { return humanize.IBytes(uint64(n)) }

// budget counts the bytes that one file on disk expands to, including inner archives.
type budget struct {
	packed                  int64 // size of that file
	expanded                int64
	members, names, extents int
}

func (b *budget) addMember(nameBytes int) error {
	if b.members++; b.members > maxMembers {
		return errTooManyMembers
	}
	return b.addName(nameBytes)
}

func (b *budget) addName(nameBytes int) error {
	if b.names += nameBytes; b.names > maxNames {
		return overLimit("more than %s of member names", inBytes(maxNames))
	}
	return nil
}

func (b *budget) addSize(name string, size int64) error {
	if size < 0 || size > largeMember && size/memberRatio > b.packed {
		return overLimit("member %q expands to %s, over %d times the size of the archive", name, inBytes(size), memberRatio)
	}
	if size <= largeIndex && strings.HasSuffix(name, "index") {
		return nil
	}
	if b.expanded += size; b.expanded > largeTotal && b.expanded/totalRatio > b.packed {
		return overLimit("it expands to more than %s, over %d times its size", inBytes(largeTotal), totalRatio)
	}
	return nil
}

func (b *budget) addExtents(n int) error {
	if b.extents += n; b.extents > maxExtents {
		return overLimit("more than %s fragments of sparse files", humanize.Comma(maxExtents))
	}
	return nil
}
