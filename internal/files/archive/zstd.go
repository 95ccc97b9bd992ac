package archive

import (
	"io"
	"sync"
	"weak"

	"github.com/klauspost/compress/zstd"
)

// maxWindow bounds the memory of the zstd decoder. It is the default of zstd --long.
const maxWindow = 128 << 20

// idle is the last released decoder, until it is collected. Reusing it keeps a second window from
// being allocated while the first still occupies memory.
var idle struct {
	sync.Mutex
	decoder weak.Pointer[zstd.Decoder]
}

func newZstdReader(r io.Reader) (io.Reader, error) {
	idle.Lock()
	d := idle.decoder.Value()
	idle.decoder = weak.Pointer[zstd.Decoder]{}
	idle.Unlock()
	if d != nil {
		return d, d.Reset(r)
	}
	// Without concurrency the decoder starts no goroutine and needs no Close.
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
}

// release offers a reader from Decompress for reuse.
func release(r io.Reader) {
	if d, ok := r.(*zstd.Decoder); ok {
		idle.Lock()
		defer idle.Unlock()
		idle.decoder = weak.Make(d)
	}
}
