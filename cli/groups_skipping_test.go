package cli

import (
	"testing"

	"kafsck/internal/fixture"
)

func TestGroupsAtADamagedIndexEntry(t *testing.T) {
	t.Parallel()
	// Kafka 4.4.0 let a consumer at offset 20 skip to 48 after the first flip, and fail after the second.
	for _, bit := range []byte{32, 16} {
		dir := fixture.Unpack(t, "skipping/healthy")
		expectProse(t, "groups", dir, 0, "^OK")
		rewrite(t, dir+"/broker-1/visits-0/00000000000000000000.index", func(b []byte) []byte {
			b[47] ^= bit
			return b
		})
		expectProse(t, "groups --group stats", dir, 1, "^SKIPS stats", "fails, or skips offsets 20–47")
		expectProse(t, "groups --group audit", dir, 0, "^OK")
		expectProse(t, "", dir, 1, "offsets 20–22", "No repair brings back a consumer")
	}
}

func TestGroupsWhoseOffsetsHadExpired(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "skipping")
	expectProse(t, "groups", dir+"/expired", 0, "the offsets of 4 groups have expired")
	expectProse(t, "groups", dir+"/resumed", 0, "hourly and nightly came back after an expiry")
	expectProse(t, "groups --group hourly", dir+"/resumed", 1, `^SKIPPED\? hourly`, "offset 60 expired .* next commit was 95")
	expectProse(t, "groups --group steady", dir+"/resumed", 0, "!expir")
}

func TestHowTheLastShutdownEnded(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "skipping")
	expectProse(t, "", dir+"/killed.log", 2, "shutdown began at .* and did not finish", "systemd")
	expectProse(t, "", dir+"/stopped.log", 2, "!did not finish")
	expectProse(t, "", dir+"/new-disk", 1, "!without a clean shutdown", "!uptime")
}

func TestUsageSaysWhyATombstoneStays(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "skipping/expired")
	expectProse(t, "usage --at 2027-01-05T00:00:00Z --topic carts", dir, 0, "1 tombstone of carts-0 is past its delete horizon")
	expectProse(t, "usage --at 2027-01-04T00:00:00Z --topic carts", dir, 0, "!tombstone")
}
