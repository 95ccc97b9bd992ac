package cli

import (
	"strings"

	"kafsck/export"
	"kafsck/query"
	"kafsck/report"
)

// exportWhere is --where of export: it is asked of records. nil keeps all.
type exportWhere struct{ filter *whereFilter }

func newExportWhere(expr whereText) (*exportWhere, error) {
	f, err := newWhereFilter(&dumpOptions{where: expr, records: true})
	if f == nil || err != nil {
		return nil, err
	}
	if !f.cond.Asks(query.Record) && !f.cond.Asks(query.LegacyRecord) {
		return nil, usagef("--where asks for what records do not have: %s", f.cond.Lacks(query.Record)).hint("all names, with examples: kafsck export --help")
	}
	return &exportWhere{f}, nil
}

func (w *exportWhere) keeps(r *export.Record) bool {
	if w == nil {
		return true
	}
	w.filter.at = query.Place{Partition: r.Partition, TopicID: r.TopicID, Broker: r.Broker, BrokerKnown: r.Broker >= 0, File: r.File}
	rec := report.DumpRecord{Frame: r.Origin.Frame, Record: r.Origin.Record, TimestampType: r.TimestampType, Legacy: r.Origin.Legacy}
	decodeRecord(&rec, decoderOf(r.Partition[:max(strings.LastIndexByte(r.Partition, '-'), 0)]))
	return w.filter.record(&rec)
}
