package tui

import (
	"testing"

	"kafsck/internal/fixture"
	"kafsck/records/registry"
	"kafsck/tui/batches"
)

func TestSchemaValues(t *testing.T) {
	s := newSim(t, 160, 50, openDir(fixture.Unpack(t, "schemas/broker-1"))).settle()
	source, logs := s.app.session.Source, map[string]*batches.Log{}
	for p := range source.Incident.Case.AllPartitions() {
		logs[p.Topic] = batches.LogContaining(p, p.Segments[0].Log)
	}
	source.Schemas = registry.New()
	s.app.session.Decoders.Schemas = source.Schemas
	if err := source.Schemas.AddSegment(t.Context(), logs[registry.Topic].File()); err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"avro", "protobuf", "json"} {
		s.open(recordsOf(s, logs[topic]))
		s.sees(`{"id":17,"customer":`, "decoded value (schema ", `"name": "Acme"`)
		s.keys("/").text("=value.total < 0").keys("enter").sees(`"total": -0.05`)
		checkFrame(t, s)
	}
	s.open(recordsOf(s, logs["undecodable"]))
	s.sees("value not decoded: schema 999: unknown id", "value: 15 bytes")
}
