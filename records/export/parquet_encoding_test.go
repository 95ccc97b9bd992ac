package export

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

func TestParquetHasOnlyEncodingsThatEveryReaderKnows(t *testing.T) {
	known := []format.Encoding{format.Plain, format.RLE, format.RLEDictionary}
	for _, redact := range []bool{false, true} {
		var out bytes.Buffer
		p := NewParquet(&out, "test", redact)
		writeErr := errors.Join(p.Write(&Record{Key: []byte("k"), Value: []byte("v")}), p.Close())
		file, err := parquet.OpenFile(bytes.NewReader(out.Bytes()), int64(out.Len()))
		if writeErr != nil || err != nil {
			t.Fatalf("got %v and %v, want a file", writeErr, err)
		}
		for _, column := range file.Metadata().RowGroups[0].Columns {
			for _, encoding := range column.MetaData.Encoding {
				if !slices.Contains(known, encoding) {
					t.Errorf("%v has %v, want one of %v", column.MetaData.PathInSchema, encoding, known)
				}
			}
		}
	}
}
