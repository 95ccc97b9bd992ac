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

// AddSegment adds the schemas in a .log file of the registry's topic. It reads on past damage,
// and returns the first problem.
func (r *Registry) AddSegment(ctx context.Context, file *logdir.File) (problem error) {
	f, err := file.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	d := batch.NewDecompressor(batch.DefaultLimit)
	for frame, err := range segment.Walk(f, file.Size, segment.ScanOptions{NextOffset: file.BaseOffset}) {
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
	switch {
	case f.Damage != nil:
		return f.Damage
	case f.Kind != segment.Batch && f.Kind != segment.Legacy:
	case f.Raw == nil:
		return batch.ErrTooLarge
	case f.Kind == segment.Legacy:
		for rec, err := range batch.LegacyRecords(f.Raw, d) {
			if err != nil {
				return err
			}
			r.addRecord(rec.Value)
		}
	default:
		for rec, err := range f.Batch.Records(d) {
			if err != nil {
				return err
			}
			r.addRecord(rec.Value)
		}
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
