package readable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/wire"
)

// field is a part of one of MirrorMaker's keys or values.
type field struct {
	name string
	read func(*wire.Reader) any
}

// mirrorMakerLayouts has the records of each of MirrorMaker's topics. Only a part of a topic's name is fixed, because aliases and
// separators are settings.
//
// Sources: Checkpoint, OffsetSync and Heartbeat in org.apache.kafka.connect.mirror.
var mirrorMakerLayouts = []struct {
	inTopic, label string
	key, value     []field
}{
	{"checkpoints", "MirrorMaker checkpoint",
		[]field{{"group", readString}, {"topic", readString}, {"partition", readInt32}},
		[]field{{"version", readVersion}, {"upstreamOffset", readInt64}, {"downstreamOffset", readInt64}, {"metadata", readString}}},
	{"offset-syncs", "MirrorMaker offset sync",
		[]field{{"topic", readString}, {"partition", readInt32}},
		[]field{{"upstreamOffset", readInt64}, {"downstreamOffset", readInt64}}},
	{"heartbeats", "MirrorMaker heartbeat",
		[]field{{"sourceClusterAlias", readString}, {"targetClusterAlias", readString}},
		[]field{{"version", readVersion}, {"timestamp", readInt64}}},
}

func readInt32(r *wire.Reader) any { return r.Int32() }
func readInt64(r *wire.Reader) any { return r.Int64() }

func readVersion(r *wire.Reader) any {
	version := r.Int16()
	if version != 0 {
		r.Fail("the version is unknown")
	}
	return version
}

func readString(r *wire.Reader) any {
	b := r.Bytes(int64(r.Uint16()))
	if !visible.IsText(b) {
		r.Fail("a string is not text")
	}
	return string(b)
}

// mirrorMakerRecord returns nothing unless both the key and the value have exactly the layout of the topic.
func mirrorMakerRecord(topic string, key, value []byte) Record {
	beginsWithName := len(key) > 2 && key[0] == 0 && key[1] > 0
	if !beginsWithName {
		return Record{}
	}
	for _, layout := range mirrorMakerLayouts {
		if topic != "" && !strings.Contains(topic, layout.inTopic) {
			continue
		}
		keyForm := &Form{content: asJSON(layout.key, key)}
		valueForm := &Form{Label: layout.label, content: asJSON(layout.value, value)}
		switch {
		case keyForm.content == nil:
		case valueForm.content != nil:
			return Record{keyForm, valueForm}
		case value == nil && topic != "":
			return Record{Key: keyForm}
		}
	}
	return Record{}
}

// asJSON returns nil unless b consists of exactly these fields.
func asJSON(fields []field, b []byte) []byte {
	r := wire.New(b)
	object := []byte("{")
	for _, f := range fields {
		value, err := json.Marshal(f.read(r))
		if err != nil || r.Err() != nil {
			return nil
		}
		object = fmt.Appendf(object, "%q: %s, ", f.name, value)
	}
	if r.Remaining() > 0 {
		return nil
	}
	return append(bytes.TrimSuffix(object, []byte(", ")), '}')
}
