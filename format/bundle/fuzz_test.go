package bundle

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"math"
	"slices"
	"testing"
)

// FuzzOpen gives every input a right checksum, so that the container behind it is reached.
func FuzzOpen(f *testing.F) {
	var file bytes.Buffer
	w := NewWriter(&file, Header{})
	listing := &Listing{Facts: w.AddJSON("facts.json", Facts{}), Files: []File{{Size: 3, Chunks: []Ref{w.Add("chunk", []byte("abc"))}}}}
	w.Close(&Index{LogDirs: []*LogDir{{Listings: []Ref{w.AddListing(listing)}}}})
	f.Add(file.Bytes()[:file.Len()-checksumSize])
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, size, _ := Resume(bytes.NewReader(data), io.Discard); size > int64(len(data)) {
			t.Fatalf("resumes after %d of %d bytes", size, len(data))
		}
		sum := sha256.Sum256(data)
		data = hex.AppendEncode(slices.Clip(data), sum[:])
		b, err := Open(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), "b")
		if err != nil {
			return
		}
		for _, d := range b.LogDirs {
			for _, ref := range d.Listings {
				l, _ := d.ReadListing(ref)
				l.ReadFacts()
				for i := range l.Files {
					if r := b.Content(&l.Files[i]); r != nil {
						r.ReadAt(make([]byte, 2), 1)
					}
				}
			}
		}
	})
}

func FuzzTable(f *testing.F) {
	f.Add(EncodeTable([]Record{{Offset: math.MinInt64, Key: Field{-1, 0}}, {Offset: math.MaxInt64, Headers: Hash(nil)}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		rows, _, _ := DecodeTable[Record](data)
		if again, rest, err := DecodeTable[Record](EncodeTable(rows)); err != nil || len(rest) > 0 || !slices.Equal(again, rows) {
			t.Fatalf("%v became %v, %v", rows, again, err)
		}
	})
}

// FuzzPrestart reads the input as a file of kafsck prestart, and also as the content of a label with a right CRC.
func FuzzPrestart(f *testing.F) {
	log := LogEnd{Partition: "t-0"}
	piece := EndSegment{Size: 3}
	file := PrestartHeader("", 0)
	file = append(file, NewLabel(Ends{}, log, piece).At(int64(len(file)))...)
	piece.Extents = []Extent{{int64(len(file)), piece.Size}}
	log.Prepend(piece, false)
	file = append(file, "abc"...)
	f.Add(file)
	f.Add(slices.Concat(file, PrestartIndex(&Ends{Logs: []*LogEnd{&log}}, int64(len(file)))))
	f.Add([]byte(`{"logs":[{"partition":"t-0","segments":[{"size":3,"extents":[{"at":1,"size":3}]}]}]}`))
	f.Add([]byte(`{"logs":[{"partition":"t-0","segments":[{"size":5,"pieces":[1]}]}]}`))
	var zipped bytes.Buffer
	w := NewWriter(&zipped, Header{Prestart: true})
	log.Segments = []EndSegment{{Size: int64(len(deflate(nil))), Pieces: []Ref{w.Add("raw", nil)}}}
	w.Close(&Index{Ends: &Ends{Logs: []*LogEnd{&log}}})
	f.Add(zipped.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		labelled := append(Label{deflate(data)}.At(0), make([]byte, positionSize)...)
		for _, data := range [][]byte{data, labelled} {
			size := int64(len(data))
			b, err := Open(io.NewSectionReader(bytes.NewReader(data), 0, size), "prestart-1-a.kafsck")
			if err == nil && b.Prestart && !(b.Ends.hasValidNames() && b.Ends.fit(size)) {
				t.Fatalf("a file of %d bytes cannot have %+v", size, b.Ends)
			}
		}
	})
}
