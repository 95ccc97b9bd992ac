package batches

import (
	"cmp"

	"kafsck/batch"
	"kafsck/internal/formats/registry"
	"kafsck/internaltopic"
)

// schemas returns the registry in use, if any, and the flags that give dump the same one.
func (c *batchCursor) schemas() (*registry.Registry, []string) {
	if c.w == nil || c.w.Source == nil {
		return nil, nil
	}
	return c.w.Source.Schemas, c.w.Source.SchemaFlags
}

// withSchemas decodes a producer's record. Kafka's own records only look like the framing.
func (d *batchData) withSchemas(r *batch.Record) registry.Record {
	if d.schemas == nil || d.log.metadata || d.frame.Batch.Attributes.Control() {
		return registry.Record{}
	}
	if _, internal := internaltopic.TopicOf(d.log.part.Topic); internal {
		return registry.Record{}
	}
	return d.schemas.Decode(d.log.part.Topic, r)
}

func (d *batchData) keyCell(r *batch.Record) string {
	if decoded := d.withSchemas(&batch.Record{Key: r.Key, Headers: r.Headers}).Key.JSON(); decoded != nil {
		return string(decoded)
	}
	return preview(r.Key)
}

func (d *batchData) valueCell(r *batch.Record) string {
	const maxCell = 1000
	if decoded := d.withSchemas(r).Value.JSON(); decoded != nil {
		return string(decoded[:min(len(decoded), maxCell)])
	}
	return cmp.Or(d.decodedLine(r), d.previewValue(r))
}

func (t *recordText) schemaValue(name string, v *registry.Value) {
	if v.Failed() {
		t.add(lineBad, name+" not decoded: "+v.Label())
	} else if v != nil {
		t.bytes("decoded "+name+" ("+v.Label()+")", v.JSON())
	}
}

func addSchemaFields(line map[string]any, r registry.Record) {
	add := func(schema, content string, v *registry.Value) {
		if v != nil {
			line[schema] = v
		}
		if v.JSON() != nil {
			line[content] = v.JSON()
		}
	}
	add("keySchema", "decodedKey", r.Key)
	add("valueSchema", "decodedValue", r.Value)
}
