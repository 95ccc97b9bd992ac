package broker

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"kafsck/internal/releases"
	"kafsck/segment"
)

// Version is a release of Kafka, as far as behaviour depends on it.
type Version struct{ Major, Minor int }

// Latest is the newest release that is modelled. It is assumed where nobody says otherwise, and
// it stands in for later releases.
var Latest = Version{releases.Newest.Major, releases.Newest.Minor}

// ParseVersion reads "4", "3.9", "2.8.2". A missing minor number is the newest known release of
// that major one. Releases after Latest are accepted; see Version.Newer.
func ParseVersion(s string) (Version, error) {
	var numbers []int
	for part := range strings.SplitSeq(s, ".") {
		n, err := strconv.Atoi(part)
		if err != nil || n < 0 || n > 1000 || len(numbers) == 4 {
			return Version{}, errRelease
		}
		numbers = append(numbers, n)
	}
	v := Version{numbers[0], lastMinor(numbers[0])}
	if len(numbers) > 1 {
		v.Minor = numbers[1]
	}
	// A major number of two digits is more likely a slip, such as 39 for 3.9.
	neverReleased := v.Minor > lastMinor(v.Major) && !v.Newer()
	if v.Before(0, 8) || v.Major > 9 || neverReleased {
		return Version{}, errRelease
	}
	return v, nil
}

var errRelease = errors.New("expected a Kafka release of 0.8 or later, such as 3.9")

// lastMinor returns the newest minor release of a major one, or 0.
func lastMinor(major int) (minor int) {
	for _, r := range releases.All {
		if r.Major == major {
			minor = r.Minor
		}
	}
	return minor
}

// Newer reports whether v is later than every release that is modelled.
func (v Version) Newer() bool { return Latest.Before(v.Major, v.Minor) }

func (v Version) String() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

// Before reports whether v is an earlier release than major.minor.
func (v Version) Before(major, minor int) bool {
	return v.Major < major || v.Major == major && v.Minor < minor
}

// DeletesStrays reports whether a KRaft broker of this release may delete a directory that its metadata do
// not assign to it. From 3.6.1 on, such a directory is renamed to -stray.
func (v Version) DeletesStrays() bool { return v.Before(3, 7) }

// RefusesTxnEntry reports whether this release throws at an entry of a .txnindex. Before 4.4 only
// the first byte of the entry's version was looked at.
func (v Version) RefusesTxnEntry(t *segment.AbortedTxn) bool {
	return t.Refused() || t.Version != 0 && !v.Before(4, 4)
}

// Era is how a follower finds where to cut its log when it meets a leader.
type Era uint8

// The eras, oldest first. A follower of message format 0 or 1 has no epochs and
// cuts at its high watermark in every one of them.
const (
	HighWatermarkEra Era = iota // before 0.11: cut to the own high watermark
	KIP101                      // 0.11 to 1.1: asks for the end of its last epoch, once
	KIP279                      // 2.0 to 2.7: asks again until both agree on an epoch
	FetchEra                    // since 2.8 (KIP-595): the fetch itself carries the epoch
)

// Era is how followers of this release truncate, with the inter.broker.protocol.version or
// metadata.version that is the release's own (below 2.7-IV1 later ones are KIP279 still).
func (v Version) Era() Era {
	switch {
	case v.Before(0, 11):
		return HighWatermarkEra
	case v.Before(2, 0):
		return KIP101
	case v.Before(2, 8):
		return KIP279
	}
	return FetchEra
}
