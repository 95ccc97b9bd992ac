package replica

import (
	"kafsck/format/bundle"
	"kafsck/replica/block"
)

// MinBundledTransactions is how many of a log's newest finished transactions every bundle lists.
const MinBundledTransactions = 256

// Locate returns the bundle, the member and the position at which the bytes of a block are saved. The log must be
// from a bundle. The error is a *segment.ReadError.
func (l *Log) Locate(b *block.Block) (in *bundle.Bundle, member bundle.Ref, position int64, err error) {
	d, stored, err := l.findStored(b, bundle.HasRaw)
	if err != nil {
		return nil, 0, 0, err
	}
	return d.in, bundle.Ref(d.Raw), stored.rawAt, nil
}
