package exportrun

import (
	"context"

	"kafsck/cli/dump"
	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/export"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/replica/visibility"
	"kafsck/report/document"
	"kafsck/report/dumptext"
	"kafsck/verdict"
)

// SampleLost returns up to limit of the lost records of a partition that some copy still has. It
// leaves out internal topics, transaction markers and aborted records.
func SampleLost(ctx context.Context, p *model.Partition, limit int, format dumptext.ValueFormat, schemas *dump.Schemas) (list []document.Record, err error) {
	if limit == 0 || verdict.IsInternal(p.Topic) {
		return nil, nil
	}
	show := func(raw []byte, v *registry.Value, form *readable.Form) string {
		const maxBytes = 2000
		switch {
		case v.JSON() == nil && form != nil && dump.ValueFormat(format).ShowsText():
			return format.Show(form.Or(raw), maxBytes) + words.When(form.Label != "", " ("+form.Label+")")
		case v == nil:
			return format.Show(raw, maxBytes)
		case v.Window != nil:
			return format.Show(v.JSON(), maxBytes) + " (" + v.Window.String() + ")"
		case v.Failed():
			return format.Show(raw, maxBytes) + " (" + v.Label() + ")"
		}
		return visible.Clip(visible.Escape(string(v.JSON())), maxBytes)
	}
	for l := range model.Pieces(p.Losses) {
		c, _ := copyWithRecords(p, l)
		if c == nil || !l.Counts() {
			continue
		}
		defer c.Log.Release()
		source := export.Source{Log: c.Log, At: export.Place{Partition: p.Name}, From: *l.From, To: *l.To, Compacted: compacted(p, c)}
		for r, err := range source.Records(ctx) {
			if err != nil {
				return list, err
			}
			if r.Control || r.State == visibility.Aborted {
				continue
			}
			schemas.Attach(r)
			forms := readable.Of(p.Topic, r.Key, r.Value)
			list = append(list, document.Record{Offset: r.Offset, TimeMs: r.Timestamp, Key: show(r.Key, r.Schema.Key, forms.Key), Value: show(r.Value, r.Schema.Value, forms.Value)})
			if len(list) == limit {
				return list, nil
			}
		}
	}
	return list, nil
}
