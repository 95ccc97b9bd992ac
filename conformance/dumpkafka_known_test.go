package conformance

import (
	"encoding/json"
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/format/kraft"
)

// This file recognises the known kinds of difference from kafka-dump-log on damaged bytes.
// docs/formats/README.md lists them for users. Any other difference fails a test.

var brokenStream = regexp.MustCompile(`position: (\d+) .* compresscodec: (?:zstd|lz4) .* isvalid: false`)

// withoutGarbled leaves out the records of zstd and LZ4 batches with a wrong CRC of which kafsck said that it cannot
// decompress them: Kafka's libraries decode some invalid streams, such as an LZ4 match at distance 0.
func withoutGarbled(lines []string, path, said string) (out []string) {
	garbled := false
	for _, line := range lines {
		if isBatch(line) {
			m := brokenStream.FindStringSubmatch(line)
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

var brokenMessage = regexp.MustCompile(`position: (\d+) .* magic: [01] compresscodec: none .* isvalid: false`)

// withoutSkipped leaves out the line that Kafka's topic decoders print for an uncompressed message of
// format 0 or 1 with an impossible key or value length. kafsck names such a message on stderr instead.
func withoutSkipped(lines []string, said string) (out []string) {
	for i, line := range lines {
		if i > 0 && strings.Contains(line, ", skipping. ") {
			if m := brokenMessage.FindStringSubmatch(lines[i-1]); m != nil && strings.Contains(said, "batch at position "+m[1]+": ") {
				continue
			}
		}
		out = append(out, line)
	}
	return out
}

// damagedGroupRecord reports whether line i of both outputs is the same record of __consumer_offsets,
// in a batch with a wrong CRC, and differs only in the decoded key and value. The decoders disagree on
// negative lengths, on versions that do not go together, and on damaged subscriptions.
func damagedGroupRecord(path string, kafka, kafsck []string, i int) bool {
	k, _, decoded := strings.Cut(kafka[i], " key: ")
	s, _, _ := strings.Cut(kafsck[i], " key: ")
	if !decoded || k != s || decoderFor(path)[0] != "--offsets-decoder" {
		return false
	}
	for _, line := range slices.Backward(kafka[:i]) {
		if isBatch(line) {
			return strings.HasSuffix(line, "isvalid: false")
		}
	}
	return false
}
