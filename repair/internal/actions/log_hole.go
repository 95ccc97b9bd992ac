package actions

import (
	"slices"

	"kafsck/incident"
	"kafsck/repair/internal/assemble"
	"kafsck/replica"
)

// maxHoles bounds the places of one log that a plan mends: more are for salvage.
const maxHoles = 4096

// maxDoubles bounds the batches of a hole that are weighed one by one, each by a pass over the log.
const maxDoubles = 64

// hole is a place between two batches that stay, where bytes go or offsets are missing.
//
//	| batch 180–189 | damaged 190–199 | batch 200–209 |
//	  prev            bytes of a hole   next             offsets [190, 200)
type hole struct {
	prev, next *replica.Block  // nil: the log begins, or ends, here
	from, to   int64           // offsets between them; to is what the bytes claim where there is no next
	junk       bool            // at the end of the log: bytes that are no batch, no zeros and no broken-off batch
	lost       bool            // the bytes may have been records: no torn end, no zeros without missing offsets
	records    int64           // claimed by headers, -1 unknown
	blocks     int             // damaged ones
	gap        bool            // no bytes: offsets are missing
	marker     bool            // no bytes: the marker of an aborted transaction, at from, is missing
	unproven   bool            // batches stand in it that may be what a destroyed one held
	soft       bool            // the block stays if nobody has a better one
	epoch      int32           // of a soft one: the highest that its headers claim
	sum        uint32          // of the CRCs of its soft batches, or of its wrecks
	wrecks     []replica.Block // damaged batches whose headers fit
	wrecked    int64           // their bytes
	tooNew     bool            // it was soft, and goes: see unfollowable
	intact     bool            // some batch in it passes its CRC
	doubles    []replica.Block
	more       int             // doubles beyond those
	unread     []replica.Block // whole by their CRC, with records that cannot be read
	bytes      int64
	seg, pos   int64 // where it begins

	source  *incident.Copy // who has it; nil nobody
	taken   []replica.Block
	sources []*incident.Copy // of each of taken, where that is not source
	batches int              // in taken
	// In a compacted log: taken are the very batches that stood here, or may lack some of their records.
	same, fewer bool
}

// formatFits reports whether a sibling's block is of the message format on one side of the hole.
func (h *hole) formatFits(b *replica.Block) bool {
	return b.Legacy == h.next.Legacy || h.prev != nil && b.Legacy == h.prev.Legacy
}

// names reports whether a damaged header in the hole says that it was this very block.
func (h *hole) names(b *replica.Block) bool {
	return slices.ContainsFunc(h.wrecks, func(w replica.Block) bool { return assemble.Twins(b, &w) })
}

// stretch is a run of bytes of a segment's .log that stays, or blocks of a sibling.
type stretch struct {
	position int64 // in the order of the file
	from     int64 // where its bytes lie: the same, unless batches change places
	length   int64
	soft     *hole // it goes where somebody has a better one
}
