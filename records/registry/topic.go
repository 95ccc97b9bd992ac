package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/segment"
)

// Topic is where Schema Registry stores its schemas by default.
const Topic = "_schemas"

// AddSegment adds the schemas in a .log file of the registry's topic. It continues past damage, and returns the first
// error.
func (r *Registry) AddSegment(ctx context.Context, file *logdir.File) (problem error) {
	d := batch.NewDecompressor(batch.DefaultLimit)
	for frame, err := range file.Frames(segment.ScanOptions{NextOffset: file.BaseOffset}) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if err := r.addFrame(frame, d); err != nil && problem == nil {
			problem = fmt.Errorf("position %d: %w", frame.Pos, err)
		}
	}
	return problem
}

func (r *Registry) addFrame(f *segment.Frame, d *batch.Decompressor) error {
	if f.Damage != nil {
		return f.Damage
	}
	for rec, err := range f.Records(d) {
		if err != nil {
			return err
		}
		r.addRecord(rec.Value)
	}
	return nil
}

// addRecord adds the schema in a record's value. It ignores the topic's other records:
// configuration, deletions and no-ops.
func (r *Registry) addRecord(value []byte) {
	if s := new(schema); json.Unmarshal(value, s) == nil && s.ID != nil && s.Text != "" {
		r.add(s)
	}
}
