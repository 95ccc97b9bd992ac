package registry

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"kafsck/batch"
)

// registered returns a registry entry. references alternate between a name and "subject/version".
func registered(id int, subject string, version int, format, text string, references ...string) string {
	var list []string
	for i := 0; i < len(references); i += 2 {
		refSubject, refVersion, _ := strings.Cut(references[i+1], "/")
		list = append(list, fmt.Sprintf(`{"name":%q,"subject":%q,"version":%s}`, references[i], refSubject, refVersion))
	}
	return fmt.Sprintf(`{"id":%d,"subject":%q,"version":%d,"schemaType":%q,"schema":%q,"references":[%s]}`, id, subject, version, format, text, strings.Join(list, ","))
}

// conformance/schemas/java/run.sh writes the file with Avro's, Glue's and Apicurio's own classes.
func TestRecordsThatJavaWrote(t *testing.T) {
	content, err := os.ReadFile("testdata/java.jsonl")
	if err != nil || len(content) == 0 {
		t.Fatal("no cases:", err)
	}
	for line := range bytes.Lines(content) {
		var c struct {
			Name, Want, Framing string
			Schemas             []string
			Value               []byte
			Headers             map[string][]byte
		}
		if err := json.Unmarshal(line, &c); err != nil {
			t.Fatal(err)
		}
		t.Run(c.Name, func(t *testing.T) {
			if c.Framing != "" {
				rec := &batch.Record{Key: []byte("k"), Value: c.Value}
				for key, value := range c.Headers {
					rec.Headers = append(rec.Headers, batch.RecordHeader{Key: key, Value: value})
				}
				got := load(t, "1.avsc", `"int"`).Decode("t", rec)
				if got.Key != nil || !got.Value.Failed() || got.Value.Framing != c.Framing || got.Value.Cause() == "" {
					t.Errorf("got key %+v, value %+v", got.Key, got.Value)
				}
				return
			}
			var entries string
			var references []string
			last := len(c.Schemas) - 1
			for i, text := range c.Schemas[:last] {
				name := fmt.Sprint("ref", i)
				entries, references = entries+registered(i+2, name, 1, formatAvro, text), append(references, name, name+"/1")
			}
			expect(t, load(t, "all.json", entries+registered(1, "t-value", 1, formatAvro, c.Schemas[last], references...)), "t", string(c.Value), c.Want)
		})
	}
}

func TestFirstReferenceOfANameWins(t *testing.T) {
	protobuf := registered(2, "c", 1, formatProtobuf, proto3+`message C { int32 a = 1; }`) +
		registered(3, "c", 2, formatProtobuf, proto3+`message C { int32 a = 1; int32 b = 2; }`) +
		registered(4, "old", 1, formatProtobuf, proto3+`import "c.proto"; message Old { C c = 1; }`, "c.proto", "c/1")
	const top, payload = proto3 + `import "c.proto"; import "old.proto"; message T { C c = 1; }`, "\x00\x0a\x02\x10\x07"
	expect(t, load(t, "all.json", protobuf+registered(1, "t", 1, formatProtobuf, top, "c.proto", "c/2", "old.proto", "old/1")), "t", payload, `{"c":{"a":0,"b":7}}`)
	expect(t, load(t, "all.json", protobuf+registered(1, "t", 1, formatProtobuf, top, "old.proto", "old/1", "c.proto", "c/2")), "t", payload, `{"c":{"a":0,"@unknown":"EAc="}}`)

	avro := registered(2, "e", 1, formatAvro, enum("A")) + registered(3, "e", 2, formatAvro, enum("B")) +
		registered(4, "old", 1, formatAvro, `{"type":"record","name":"Old","fields":[{"name":"e","type":"E"}]}`, "E", "e/1")
	expect(t, load(t, "all.json", avro+registered(1, "t", 1, formatAvro, `["Old"]`, "E", "e/2", "Old", "old/1")), "t", "\x00\x00", `{"e":"B"}`)
	expect(t, load(t, "all.json", avro+registered(1, "t", 1, formatAvro, `["Old"]`, "Old", "old/1", "E", "e/2")), "t", "\x00\x00", `{"e":"A"}`)
	// Under different names both versions are loaded, and either choice could decode wrongly.
	expect(t, load(t, "all.json", avro+registered(1, "t", 1, formatAvro, `["E"]`, "E1", "e/1", "E2", "e/2")), "t", "\x00\x00", "!two different definitions")
}

func TestSchemaThatOnlyImports(t *testing.T) {
	entries := registered(2, "c", 1, formatProtobuf, proto3+`message A {} message B { int32 b = 1; }`) +
		registered(1, "t", 1, formatProtobuf, proto3+`import public "c.proto";`, "c.proto", "c/1")
	expect(t, load(t, "all.json", entries), "t", "\x02\x02\x08\x05", `{"b":5}`)
	expect(t, load(t, "1.proto", proto3+`import public "google/protobuf/timestamp.proto";`), "t", "\x00\x08\x01", `"1970-01-01T00:00:01Z"`)
}

// The GUIDs were computed with the classes Metadata and RuleSet of Schema Registry's source.
func TestGUIDCoversMetadataAndRules(t *testing.T) {
	for _, c := range []struct{ guid, metadata, ruleSet string }{
		{"ef524ea1b91e73173d938ade36c1db32", `null`, `null`},
		{"1d1d1f702ee55e038ce54f3b6703c50f", `{}`, `null`},
		{"0e520e15b079b9cdb293106b59e3f86e", `{"properties":{"owner":"shop"}}`, `null`},
		{"a2ab3625a5ae3b5b5e70ca72f8507af8", `{"tags":{"R.b":["PII","A"],"R.a":["X"]},"properties":{"\uff5e":"1","\ud83d\ude00":"2"},"sensitive":["z","k"]}`, `null`},
		{"5ec5037bde21db831daa796df9ae2ee2", `null`, `{"domainRules":[{"name":"n","type":"ENCRYPT"}]}`},
		{"07a1afb2cb54dd03c6dfacc47c9d0b6c", `{}`, `{"encodingRules":[{"name":"e"}],"domainRules":[{"name":"n","doc":"d","kind":"CONDITION","mode":"WRITE","type":"CEL","tags":["b","a"],"params":{"y":"1","x":"2"},"expr":"true","onSuccess":"NONE","onFailure":"DLQ","disabled":true}],"migrationRules":[{"name":"m","mode":"UPGRADE"}],"enableAt":"CLIENT"}`},
	} {
		r := New()
		r.addRecord(fmt.Appendf(nil, `{"id":1,"subject":"t-value","version":1,"schema":"\"int\"","metadata":%s,"ruleSet":%s}`, c.metadata, c.ruleSet))
		header, _ := hex.DecodeString("01" + c.guid)
		v := r.Decode("t", &batch.Record{Value: []byte{2}, Headers: []batch.RecordHeader{{Key: "__value_schema_id", Value: header}}}).Value
		if string(v.JSON()) != "1" {
			t.Errorf("metadata %s, rules %s: %s", c.metadata, c.ruleSet, v.Label())
		}
	}
}

func TestNumbersAreNotFraming(t *testing.T) {
	r := load(t, "all.json", registered(1, "orders-key", 1, formatAvro, `"int"`)+registered(2, "shop.Key", 1, formatAvro, `"int"`))
	bigEndian := func(numbers ...int64) []byte { b, _ := binary.Append(nil, binary.BigEndian, numbers); return b }
	const epochMillis, decodesWithID1, decodesWithID2 = 1796003528000, 0x01_808001, 0x02_808001
	const plain, decoded = "plain", ""
	for _, c := range []struct {
		topic string
		key   []byte
		want  Cause
	}{
		{"clicks", bigEndian(17), plain},
		{"clicks", bigEndian(epochMillis), plain},
		{"clicks", bigEndian(1 << 24), plain},
		{"clicks", bigEndian(decodesWithID1), plain},
		{"clicks", bigEndian(17, epochMillis), plain}, // windowed keys of Kafka Streams
		{"clicks", bigEndian(epochMillis, epochMillis, epochMillis), plain},
		{"clicks", bigEndian(decodesWithID2), decoded}, // the subject is named after the record
		{"clicks", bigEndian(epochMillis)[:7], CauseUnknownSchema},
		{"orders", bigEndian(decodesWithID1), decoded},
		{"orders", bigEndian(epochMillis), CauseUnknownSchema},
		{"orders", bigEndian(1 << 24), CauseBadPayload},
		{"dc1.orders", bigEndian(decodesWithID1), decoded},
		{"", bigEndian(decodesWithID1), decoded},
	} {
		got := r.Decode(c.topic, &batch.Record{Key: c.key, Value: bigEndian(epochMillis)})
		if got.Value != nil || (got.Key == nil) != (c.want == plain) || got.Key != nil && got.Key.Cause() != c.want {
			t.Errorf("topic %q, key %x: got key %+v, value %+v; want %q", c.topic, c.key, got.Key, got.Value, c.want)
		}
	}
}
