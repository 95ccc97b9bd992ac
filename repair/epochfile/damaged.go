package epochfile

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/replica/block"
)

// addFromDamagedBatches uses the batches with a bad CRC that lie directly before the first intact batch of an epoch. The
// CRC does not cover the offset and the epoch, so those fields count if they fit the batches on both sides.
func (d *draft) addFromDamagedBatches() {
	for _, next := range slices.Clone(d.entries) {
		if next.Source != Headers || !d.damaged(next.StartOffset-1, next.StartOffset) {
			continue
		}
		gap := d.gapAt(next.StartOffset - 1)
		from := max(gap.from, d.start)
		if d.log.Lacks(from, next.StartOffset, bundle.Batches) != nil {
			continue
		}
		for _, b := range slices.Backward(slices.Collect(d.Blocks(d.log, from, next.StartOffset))) {
			isAdjacent := b.Flaws == block.BadCRC && b.Next() == next.StartOffset
			if !isAdjacent || b.Epoch <= gap.below || b.Epoch > next.Epoch {
				break
			}
			if known := d.entryOf(b.Epoch); known != nil && known.Source != Headers {
				break
			}
			next.Entry = epoch.Entry{Epoch: b.Epoch, StartOffset: max(b.Base, from)}
			next.Said = fmt.Sprintf("batches: the batch at offset %d has a bad CRC, but its epoch, %d, fits the batches around it", b.Base, b.Epoch)
			if !d.admit(next) {
				break
			}
		}
	}
}
