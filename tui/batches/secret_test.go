package batches

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/format/kraft"
	"kafsck/internal/fixture"
	"kafsck/logdir/logseek"
	"kafsck/report/jsonline"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/recordview"
	"kafsck/tui/ui"
)

// TestSecretsAreNotShown: of the users that a recorded cluster has, no salt and no key stands in a
// row, in a record in full, in its fields or in its JSON. What they are, kafka-dump-log's form says.
func TestSecretsAreNotShown(t *testing.T) {
	met := 0
	for path, file := range fixture.Tree(t, "metadata") {
		if !strings.Contains(path, "__cluster_metadata-0/") || !strings.HasSuffix(path, ".log") {
			continue
		}
		for f, err := range segment.Scan(bytes.NewReader(file.Data), int64(len(file.Data)), segment.ScanOptions{}) {
			if err != nil {
				t.Fatal(err)
			}
			if f.Kind != segment.Batch || f.Damage != nil || f.Batch.Attributes.Control() {
				continue
			}
			d := &batchData{frame: logseek.FrameOf(&f), raw: f.Raw, start: f.Raw[:batch.HeaderSize], selected: -1, decoder: record.Decoders{}.For("__cluster_metadata")}
			d.decode(&f)
			for i := range d.records {
				r := d.records[i].Record
				m, err := kraft.DecodeRecord(r.Value)
				if err != nil || m.Type() != "USER_SCRAM_CREDENTIAL_RECORD" {
					continue
				}
				var plain struct {
					Data struct{ Salt, StoredKey, ServerKey []byte }
				}
				if err := json.Unmarshal(m.AppendKafkaJSON(nil), &plain); err != nil {
					t.Fatal(err)
				}
				whole := &record.Record{Record: r, Frame: &f}
				line, err := json.Marshal(d.decoder.JSON(whole, jsonline.Place{}))
				if err != nil {
					t.Fatal(err)
				}
				var fields map[string]any
				if err := json.Unmarshal(line, &fields); err != nil || fields["valueSha256"] == nil || fields["value"] != nil {
					t.Errorf("%s", line)
				}
				detail := recordview.Of(&d.decoder, whole, 120, &ui.Theme{}, nil).Lines
				shown := string(line) + fmt.Sprint(detail) + fmt.Sprint(d.fieldsOf(i)) + d.decoder.Line(whole)
				if !strings.Contains(shown, "not shown: it holds a secret") || !strings.Contains(shown, "USER_SCRAM_CREDENTIAL_RECORD") {
					t.Errorf("%s", shown)
				}
				for _, secret := range [][]byte{plain.Data.Salt, plain.Data.StoredKey, plain.Data.ServerKey} {
					met++
					if len(secret) < 8 {
						t.Fatalf("%x", secret)
					}
					for _, s := range []string{string(secret), base64.StdEncoding.EncodeToString(secret), hex.EncodeToString(secret[:8]), fmt.Sprintf("% x", secret[:8])} {
						if strings.Contains(shown, s) {
							t.Errorf("%s offset %d shows %q", path, r.Offset, s)
						}
					}
				}
			}
		}
	}
	if met < 3 {
		t.Errorf("%d secrets were met", met)
	}
}
