package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/format/kraft"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// appendMetadata adds a batch to the metadata log of a stopped node that has a single segment.
func (s scene) appendMetadata(values ...string) {
	name := sure(filepath.Glob(filepath.Join(s.dir, "__cluster_metadata-0", "*.log")))[0]
	old := contentOf(name)
	log := sure(kraft.Read(kraft.Input{Logs: []kraft.File{{Name: filepath.Base(name), R: strings.NewReader(old), Size: int64(len(old))}}}))
	batch := logtest.Batch{BaseOffset: log.EndOffset, Epoch: log.RaftEpoch}
	for _, v := range values {
		batch.Records = append(batch.Records, logtest.Record{Timestamp: log.EndTimeMs, Value: []byte(v)})
	}
	info := sure(os.Stat(name))
	put(name, old+string(batch.Encode()))
	s.must(os.Chtimes(name, info.ModTime(), info.ModTime()))
}

// Metadata records: frame version, type, version, fields and tagged fields.
const (
	level33          = "\x01\x0c\x00" + "\x11metadata.version\x00\x21" + "\x00"
	level40          = "\x01\x0c\x00" + "\x11metadata.version\x00\x28" + "\x00"
	unregistration   = "\x01\x1d\x00" + "\x00\x00\x00\x09" + "\x00"
	unknownType      = "\x01\x1e\x00" + "\x00"
	laterProducerIDs = "\x01\x0f\x03" + "\x00\x00\x00\x01" + "\x00\x00\x00\x00\x00\x00\x00\x01" + "\x00\x00\x00\x00\x00\x01\x00\x00" + "\x00"
	laterLayout      = "\x01\x05\x09" + "\x07"
)

func TestNewerMetadataAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		records []string
		code    int
		named   []string
	}{
		"Kafka 4.4":        {[]string{level33, unregistration}, 0, nil},
		"metadata.version": {[]string{level40}, 0, []string{"metadata.version is 40"}},
		"type and version": {[]string{unknownType, laterProducerIDs}, 0, []string{"type 30", "PRODUCER_IDS_RECORD version 3"}},
		"another layout":   {[]string{level40, laterLayout}, 2, []string{"PARTITION_CHANGE_RECORD version 9"}},
	} {
		runScene(t, name, "kraft-nodes/plain/broker-1", func(s scene) {
			s.appendMetadata(c.records...)
			for _, input := range []string{s.dir, bundleEachBroker(s.T, s.dir)} {
				code, out, _ := kafsck("check", "--json", input)
				notes := slices.DeleteFunc(lines(s.T, out), func(l map[string]any) bool { return l["kind"] != "newer-kafka" })
				if code != c.code || len(notes) != min(len(c.named), 1) {
					s.Errorf("%s: exit code %d, notes %v\n%s", input, code, notes, out)
				}
			}
			for _, verb := range []string{"", "check", "loss", "history", "predict start", "predict leader", "predict catchup", "repair plan"} {
				_, text := prose(append(strings.Fields(verb), s.dir)...)
				if strings.Contains(text, "were not written by") || strings.Contains(text, "kafsck assumed Kafka") != (c.named != nil) ||
					slices.ContainsFunc(c.named, func(name string) bool { return !strings.Contains(text, name) }) {
					s.Errorf("kafsck %s should name %q:\n%s", verb, c.named, text)
				}
			}
		})
	}
}

func TestNewerReleaseIsAccepted(t *testing.T) {
	dir := fixture.Unpack(t, "kraft-nodes/plain")
	for _, verb := range []string{"predict start", "predict leader", "predict catchup", "repair plan"} {
		for release, newer := range map[string]bool{"4": false, "4.4.0": false, "4.5": true, "5": true} {
			code, text := prose(append(strings.Fields(verb), "--kafka", release, dir)...)
			if code != 0 || strings.Contains(text, "kafsck assumed Kafka 4.4") != newer {
				t.Errorf("%s --kafka %s: exit code %d\n%s", verb, release, code, text)
			}
		}
	}
}
