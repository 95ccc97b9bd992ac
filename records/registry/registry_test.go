package registry

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"kafsck/batch"
)

// load takes pairs of a file's name and content.
func load(t testing.TB, files ...string) *Registry {
	t.Helper()
	r := New()
	for i := 0; i < len(files); i += 2 {
		if err := r.AddFile(files[i], []byte(files[i+1])); err != nil {
			t.Fatal(files[i], err)
		}
	}
	return r
}

// expect decodes a payload with schema 1. want is its JSON or, after "!", a part of the error.
func expect(t *testing.T, r *Registry, topic, payload, want string) {
	t.Helper()
	v := r.Decode(topic, &batch.Record{Value: []byte("\x00\x00\x00\x00\x01" + payload)}).Value
	if reason, fails := strings.CutPrefix(want, "!"); fails && !strings.Contains(v.Error, reason) || !fails && string(v.JSON()) != want {
		t.Errorf("got %.200s (%s), want %s", v.JSON(), v.Label(), want)
	}
}

func long(n int64) string { return string(binary.AppendVarint(nil, n)) }

// nested wraps an empty message in levels of prefix and a length.
func nested(prefix string, levels int) (s string) {
	for range levels {
		s = string(binary.AppendUvarint([]byte(prefix), uint64(len(s)))) + s
	}
	return s
}

const (
	proto3    = `syntax = "proto3"; `
	protoNode = proto3 + `message N { N next = 1; bytes b = 2; }`
	protoAny  = proto3 + `import "google/protobuf/any.proto"; message A { google.protobuf.Any a = 2; }`
	avroNode  = `{"type":"record","name":"a.N","fields":[{"name":"next","type":["null","N"],"default":"null"}]}`
	avroInts  = `{"type":"array","items":"int"}`
	avroMoney = `[{"type":"bytes","logicalType":"decimal","precision":30,"scale":2}]`
)

var payloads = []struct{ name, file, schema, payload, want string }{
	{"recursive type with an invalid default", "1.avsc", avroNode, "\x02\x00", `{"next":{"next":null}}`},
	{"block with a size", "1.avsc", avroInts, "\x03\x04\x02\x04\x02\x06\x00", `[1,2,3]`},
	{"decimal beyond float64", "1.avsc", avroMoney, "\x00\x12\xff\x00\x00\x00\x00\x00\x00\x00\x00", `-184467440737095516.16`},
	{"NaN", "1.avsc", `"float"`, "\x00\x00\xc0\x7f", `"NaN"`},
	{"time of day", "1.avsc", `{"type":"int","logicalType":"time-millis"}`, long(3_600_500), `"01:00:00.5"`},
	{"local time", "1.avsc", `{"type":"long","logicalType":"local-timestamp-micros"}`, long(1), `"1970-01-01T00:00:00.000001"`},
	{"time out of range", "1.avsc", `{"type":"long","logicalType":"timestamp-millis"}`, long(1 << 62), fmt.Sprint(1 << 62)},
	{"claimed string", "1.avsc", `"string"`, long(1 << 60), "!bytes needed"},
	{"claimed array", "1.avsc", avroInts, long(1 << 60), "!bad payload"},
	{"claimed empty items", "1.avsc", `{"type":"array","items":"null"}`, long(1 << 60), "!expands beyond"},
	{"long decimal", "1.avsc", avroMoney, "\x00" + long(2000) + strings.Repeat("x", 2000), "!at most 1000"},
	{"bad union", "1.avsc", avroNode, "\x01", "!union index -1"},
	{"trailing bytes", "1.avsc", `"int"`, "\x02\x02", "!more bytes"},
	{"deep Avro", "1.avsc", avroNode, strings.Repeat("\x02", 5000), "!nested deeper"},
	{"bad Avro schema", "1.avsc", `"Missing"`, "", "!unusable schema"},

	{"map entry as the registry prints it", "1.proto", proto3 + `message M { repeated TagsEntry tags = 1;
		message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; } }`, "\x00\x0a\x05\x0a\x01k\x10\x07", `{"tags":{"k":7}}`},
	{"message after a map", "1.proto", proto3 + `message M { map<string, string> m = 1; message I { bool b = 1; } }`, "\x04\x00\x00", `{"b":false}`},
	{"Confluent's types", "1.proto", proto3 + `import "confluent/meta.proto"; import "confluent/type/decimal.proto";
		message M { confluent.type.Decimal d = 1 [(confluent.field_meta) = { doc: "x" }]; }`, "\x00\x0a\x05\x0a\x01\x7b\x18\x02", `{"d":1.23}`},
	{"proto2", "1.proto", `message M { required E e = 1 [default = B]; oneof o { int32 x = 2; } extensions 3; }
		enum E { option allow_alias = true; A = 1; B = 1; } extend M { optional int32 y = 3; }`, "\x00\x08\x01\x18\x05", `{"e":"A","[y]":5}`},
	{"wrapper", "1.proto", proto3 + `import "google/protobuf/wrappers.proto"; message M { google.protobuf.Int64Value n = 1; }`, "\x00\x0a\x00", `{"n":0}`},
	{"field not in the schema", "1.proto", protoNode, "\x00\x18\x01", `{"b":"","@unknown":"GAE="}`},
	{"known Any", "1.proto", protoAny, "\x00\x12\x04\x0a\x02/A", `{"a":{"type_url":"/A","value":{}}}`},
	{"unknown Any", "1.proto", protoAny, "\x00\x12\x04\x0a\x02/B", `{"a":{"type_url":"/B","value":""}}`},
	{"deep Any", "1.proto", protoAny, "\x00" + nested("\x0a\x14/google.protobuf.Any\x12", 500), "!nested deeper"},
	{"deep Protobuf", "1.proto", protoNode, "\x00" + nested("\x0a", 500), "!depth"},
	{"claimed bytes", "1.proto", protoNode, "\x00\x12\xff\xff\xff\xff\x07", "!bad payload"},
	{"claimed indexes", "1.proto", protoNode, long(1 << 30), "!message index"},
	{"missing import", "1.proto", proto3 + `import "/etc/x.proto";`, "\x00", "!imports /etc/x.proto"},
	{"import cycle", "1.proto", proto3 + `import "1.proto";`, "\x00", "!unusable schema"},

	{"JSON", "1.json", `{}`, "{\n\"a\": 1e999}", `{"a":1e999}`},
	{"cut JSON", "1.json", `{}`, `{"a":`, "!bad payload"},
	{"deep JSON", "1.json", `{}`, strings.Repeat("[", 101) + strings.Repeat("]", 101), "!nested deeper"},
	{"Avro in a .json file", "1.json", avroNode, "\x00", `{"next":null}`},
	{"answer without an id", "1.json", `{"schema":"\"int\""}`, "\x02", `1`},
	{"unknown id", "2.json", `{}`, `{}`, "!unknown id"},
}

func TestPayloads(t *testing.T) {
	for _, c := range payloads {
		t.Run(c.name, func(t *testing.T) { expect(t, load(t, c.file, c.schema), "t", c.payload, c.want) })
	}
	expect(t, load(t, "1.json", "{}"), "t", strings.Repeat("1", maxPayload+1), "!limit of 4 MiB")
}

func TestOutputIsInProportionToThePayload(t *testing.T) {
	const schema = `{"type":"array","items":"null"}`
	expect(t, load(t, "1.avsc", schema), "t", long(100_000)+long(0), "!limit of 64 KiB plus 1000 times its size")
	expect(t, load(t, "1.avsc", schema), "t", long(10_000)+long(0), "["+strings.Repeat("null,", 9_999)+"null]")
}

func entry(id int, subject, schema string, references ...string) string {
	for i, subject := range references {
		references[i] = fmt.Sprintf(`{"name":"E","subject":%q,"version":1}`, subject)
	}
	return fmt.Sprintf(`{"id":%d,"subject":%q,"version":1,"schema":%q,"references":[%s]}`, id, subject, schema, strings.Join(references, ","))
}

func enum(symbol string) string { return `{"type":"enum","name":"E","symbols":["` + symbol + `"]}` }

func TestReferences(t *testing.T) {
	for name, c := range map[string]struct{ entries, want string }{
		"listed later":      {"[" + entry(1, "t", `["E"]`, "e") + "," + entry(2, "e", enum("A")) + "]", `"A"`},
		"subject recreated": {entry(2, "e", enum("A")) + entry(1, "t", `["E"]`, "e") + entry(3, "e", enum("B")), `"A"`},
		"in a context":      {entry(2, ":.eu:e", enum("A")) + entry(3, "e", enum("B")) + entry(1, ":.eu:t", `["E"]`, "e"), `"A"`},
		"missing":           {entry(1, "t", `["E"]`, "e"), "!version 1 of subject e"},
		"cycle":             {entry(1, "t", `["E"]`, "t"), "!unusable schema"},
	} {
		t.Run(name, func(t *testing.T) { expect(t, load(t, "all.json", c.entries), "t", "\x00\x00", c.want) })
	}
	const middle = `{"type":"record","name":"M","fields":[{"name":"e","type":"E"}]}`
	expect(t, load(t, "1-top.avsc", `["M"]`, "m.avsc", middle, "e.avsc", enum("A")), "t", "\x00\x00", `{"e":"A"}`)
}

// After an unclean election in _schemas, the registry hands out an id again.
func TestReusedID(t *testing.T) {
	r := load(t, "all.json", entry(1, "a-value", enum("A"))+entry(1, "b-value", enum("B"))+entry(1, "a-value", enum("A")))
	expect(t, r, "a", "\x00", `"A"`)
	expect(t, r, "b", "\x00", `"B"`)
	expect(t, r, "c", "\x00", "!2 different schemas")
}

func TestOtherFiles(t *testing.T) {
	for name, text := range map[string]string{"README.md": "# Schemas", "order.json": `{"type":"object"}`, "1.txt": ""} {
		if err := New().AddFile(name, []byte(text)); !errors.Is(err, ErrNoSchema) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, c := range payloads {
		if c.want != "!expands beyond" {
			f.Add(c.file, c.schema, c.payload)
		}
	}
	f.Fuzz(func(t *testing.T, file, schema, payload string) {
		r := New()
		if r.AddFile(file, []byte(schema)) != nil {
			return
		}
		v := r.Decode("t", &batch.Record{Value: []byte("\x00\x00\x00\x00\x01" + payload)}).Value
		if v == nil { // without a schema of this id, the bytes may be those of a plain number
			if len(r.byID[1]) > 0 && len(payload) != 3 {
				t.Fatal("the value was not decoded")
			}
			return
		}
		if v.Failed() == json.Valid(v.JSON()) {
			t.Fatalf("%s: %q", v.Label(), v.JSON())
		}
	})
}
