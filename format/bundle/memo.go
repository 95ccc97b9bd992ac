package bundle

import (
	"encoding/hex"
	"io"

	"github.com/zeebo/xxh3"

	"kafsck/internal/budget"
)

// Memo remembers results between runs. A key is a checksum, in hex, of all that the result depends on.
type Memo interface {
	// Load reads a result as JSON, and reports whether there is an intact one.
	Load(kind, key string, into any) bool
	Store(kind, key string, value any)
}

const verifiedKind = "bundle"

// worthRemembering is the size from which the SHA-256 of a bundle takes a noticeable time.
var worthRemembering = budget.Threshold[int64](4<<20, 4<<10)

// verifyOnce computes the SHA-256 of a large bundle only once. Later calls still read every byte, but compare a
// checksum that is many times faster.
func verifyOnce(file *io.SectionReader, want string, memo Memo) error {
	_, invalid := hex.DecodeString(want)
	if memo == nil || invalid != nil || file.Size() < worthRemembering {
		return verify(file, 0, want)
	}
	fast := xxh3.New()
	var known string
	if memo.Load(verifiedKind, want, &known) {
		_, err := io.Copy(fast, checksummedPart(file, 0))
		if err != nil || hex.EncodeToString(fast.Sum(nil)) == known {
			return err
		}
		fast.Reset()
	}
	if err := verifyContent(io.TeeReader(checksummedPart(file, 0), fast), want); err != nil {
		return err
	}
	memo.Store(verifiedKind, want, hex.EncodeToString(fast.Sum(nil)))
	return nil
}
