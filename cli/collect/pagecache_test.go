package collect

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"kafsck/internal/rofs"
)

type countingFile struct {
	rofs.File
	data *bytes.Reader
	read int
}

func (f *countingFile) ReadAt(p []byte, position int64) (int, error) {
	n, err := f.data.ReadAt(p, position)
	f.read += n
	return n, err
}

func TestCachedFileReadsLikeTheFile(t *testing.T) {
	const capacity = cachedPages * pageBytes
	for _, c := range []struct{ records, zeros int }{{100_000, 0}, {100_000, 2 * capacity}, {capacity + capacity/2, 5000}} {
		data := make([]byte, c.records+c.zeros)
		source := rand.NewChaCha8([32]byte{})
		source.Read(data[:c.records])
		random := rand.New(source)
		plain := &countingFile{data: bytes.NewReader(data)}
		cached := cachedFile{gentleFile{plain, new(pacer)}, "segment", new(pageCache)}
		for range 300 {
			got := make([]byte, headerReadBytes+1+random.IntN(len(data)/50))
			want := make([]byte, len(got))
			position := random.Int64N(int64(len(data) + pageBytes))
			n, err := cached.ReadAt(got, position)
			wantN, wantErr := plain.data.ReadAt(want, position)
			if err != wantErr || !bytes.Equal(got[:n], want[:wantN]) {
				t.Fatalf("%+v: %d bytes at %d: read %d (%v), want %d (%v), or they differ", c, len(got), position, n, err, wantN, wantErr)
			}
		}
		if c.records <= capacity && plain.read > len(data) {
			t.Errorf("%+v: %d bytes were read of %d", c, plain.read, len(data))
		}
	}
}
