package kraft

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"testing"

	"kafsck/format/schema"
	"kafsck/internal/wire"
)

func TestAnInventedReleaseLeavesBundlesIdentical(t *testing.T) {
	invented := maps.Clone(recordTypes)
	extend := func(key uint32, version int16, field schema.Field) {
		kind := *recordTypes[key]
		kind.message.Max = version
		kind.message.Fields = append(slices.Clone(kind.message.Fields), field)
		invented[key] = &kind
	}
	extend(keyTopic, 1, schema.Field{Name: "owner", Type: text, Since: 1})
	extend(keyRemoveTopic, 0, schema.Field{Name: "reason", Type: text, Tagged: true})
	invented[99] = &recordType{"INVENTED_RECORD", schema.Message{Name: "InventedRecord", Fields: fields{nameField}}}

	var id wire.UUID
	for name, value := range map[string][]byte{
		"a version": rec(keyTopic, 1, str("orders"), id[:], str("visible"), tags()),
		"a tag":     rec(keyRemoveTopic, 0, id[:], tags(tag(0, str("visible")))),
		"a type":    rec(99, 0, str("visible"), tags()),
	} {
		if decoded, err := decodeWith(invented, value); err != nil || !bytes.Contains(decoded.AppendData(nil), []byte("visible")) {
			t.Fatalf("%s: the invented tables do not decode it: %v", name, err)
		}
		today := bytes.Clone(value)
		redactRecord(bundledTypes, today)
		redactRecord(limitToUnmasked(invented), value)
		if !bytes.Equal(value, today) || bytes.Contains(value, []byte("visible")) {
			t.Errorf("%s is masked as %q, and today as %q", name, value, today)
		}
	}
}

func TestReplayDoesWithoutWhatBundlesMask(t *testing.T) {
	// The replay of a bundle is known to be right without the new parts of these types.
	masked := []uint32{keyUnregisterController}
	for key, kind := range recordTypes {
		if !reflect.DeepEqual(kind, bundledTypes[key]) != slices.Contains(masked, key) {
			t.Errorf("bundles mask the new parts of %s. Check that format/kraft/replay.go does without them, or give bundles a new version; then list the type here", kind.name)
		}
	}
}
