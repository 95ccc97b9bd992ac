package conformance

import (
	"encoding/json"
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"kafsck/kraft"
)

// This file recognises the known kinds of difference from kafka-dump-log on damaged bytes.
// docs/formats/README.md lists them for users. Any other difference fails a test.

var brokenZstd = regexp.MustCompile(`position: (\d+) .* compresscodec: zstd .* isvalid: false`)

// withoutGarbled leaves out the records of zstd batches with a wrong CRC of which kafsck said that it cannot
// decompress them: Kafka's library makes something of some streams that ours refuses.
func withoutGarbled(lines []string, path, said string) (out []string) {
	garbled := false
	for _, line := range lines {
		if isBatch(line) {
			m := brokenZstd.FindStringSubmatch(line)
			garbled = m != nil && strings.Contains(said, path+": batch at position "+m[1]+": cannot decompress")
		} else if garbled {
			continue
		}
		out = append(out, line)
	}
	return out
}

var metadataPayload = regexp.MustCompile(`^\| offset: (\d+) .* payload: `)

// newerMetadataVersion reports whether two lines differ because of a metadata record with a
// version above the highest known one. Kafka decodes it as that one; kafsck refuses it.
func newerMetadataVersion(t *testing.T, path, kafka, kafsck string) bool {
	t.Helper()
	m := metadataPayload.FindStringSubmatch(kafsck)
	if m == nil || !strings.HasPrefix(kafka, m[0]+"{") || !strings.HasPrefix(kafsck, m[0]+"Error at ") {
		return false
	}
	// The exit code only says that the file is damaged.
	out, _ := exec.Command(buildKafsck(t), "dump", "--json", "--records", "--offsets", m[1], path).Output()
	for line := range strings.Lines(string(out)) {
		var record struct{ Value []byte }
		if json.Unmarshal([]byte(line), &record) != nil {
			continue
		}
		if r, err := kraft.DecodeRecord(record.Value); err == nil {
			return errors.Is(r.Exact(), kraft.ErrVersion)
		}
	}
	return false
}

// exhaustedHeap reports whether Kafka's tool died allocating a damaged length. That depends on
// its heap size, so kafsck does not predict it, but it must show the damage.
func exhaustedHeap(threw, kafsck string) bool {
	return strings.Contains(threw, "OutOfMemoryError") && strings.Contains(kafsck, "isvalid: false")
}
