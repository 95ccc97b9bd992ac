package state

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/tui/ui"
)

// Truncations returns what the broker of a copy has truncated between its two copies, in the order of the offsets. c may be nil.
func Truncations(p *model.Partition, c *model.Copy) []model.Change {
	if p.Changed == nil || !c.Readable() || c.State != replica.Live {
		return nil
	}
	own := lists.Filter(p.Changed.Changes, func(x model.Change) bool { return x.Kind.Truncates() && slices.Contains(x.Brokers, c.Broker) })
	lists.SortStableBy(own, func(x model.Change) int64 { return x.From })
	return own
}

// TruncatedKeys returns the key that opens the truncated records in the copy from before, if there are any. It prefers the broker
// of the selected copy, which may be nil.
func TruncatedKeys(p *model.Partition, selected *model.Copy) []ui.Binding {
	if p == nil {
		return nil
	}
	for _, c := range slices.Concat([]*model.Copy{selected}, p.Copies) {
		own := Truncations(p, c)
		if len(own) == 0 || len(p.EarlierLogs(c)) == 0 {
			continue
		}
		route := OffsetRoute{Partition: p, Copy: p.EarlierLogs(c)[0], Offset: own[0].From, Records: true}
		return []ui.Binding{ui.Key("t", "truncated", "the truncated records, in the copy from before", func(ctl ui.Control) { open(route, ctl) })}
	}
	return nil
}
