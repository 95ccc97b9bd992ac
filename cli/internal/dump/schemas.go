package dump

import (
	"context"
	"fmt"
	"strings"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/export"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/registry"
	"kafsck/report"
)

// Schemas decodes keys and values for one run, and counts the failures. nil decodes nothing.
type Schemas struct {
	registry *registry.Registry
	show     bool // false: only --where needs them
	where    *whereFilter
	failed   int64
	first    string
}

// LoadSchemas reads the schemas if the output shows decoded values or the filter looks into them.
func LoadSchemas(ctx context.Context, a *console.App, named input.FileList, paths []string, show bool, filter *RecordFilter) (*Schemas, error) {
	s := &Schemas{show: show}
	if filter != nil && filter.filter != nil && (filter.filter.cond.NeedsSchemas() || show && filter.filter.cond.ReadsKeyOrValue()) {
		s.where, filter.filter.schemas = filter.filter, s
	}
	if !show && s.where == nil {
		if len(named) > 0 {
			return nil, exit.Usagef("--schemas has no effect without --value-format schema or a --where on decoded fields")
		}
		return nil, nil
	}
	var err error
	s.registry, err = input.Schemas(ctx, a, named, paths)
	return s, err
}

// decode skips Kafka's own records, whose version numbers look like the framing.
func (s *Schemas) decode(partition string, r *report.DumpRecord) registry.Record {
	if s == nil || r.Decoded != nil || r.Why != "" {
		return registry.Record{}
	}
	return s.registry.Decode(topicOf(partition), r.Record)
}

// attach decodes a record that is about to be written, and returns the reason if that fails.
func (s *Schemas) attach(partition string, r *report.DumpRecord) (failure string) {
	if s == nil || !s.show {
		return ""
	}
	r.Schema = s.decode(partition, r)
	if failure = r.Schema.Failure(); failure != "" {
		if s.failed++; s.first == "" {
			s.first = locate(partition, r.Offset, failure)
		}
	}
	return failure
}

// Attach decodes a record that is about to be exported.
func (s *Schemas) Attach(r *export.Record) {
	if s != nil && s.show {
		rec := dumpRecordOf(r)
		s.attach(r.Partition, &rec)
		r.Schema = rec.Schema
	}
}

// Report sums up the failures. Only a filter that could not see a record makes the result
// incomplete: the output still has the bytes of the others.
func (s *Schemas) Report(a *console.App) {
	switch {
	case s == nil:
		return
	case s.where != nil && s.where.undecodable != "":
		a.Fail(exit.Incomplete)
		a.Complain("--where may have missed records that could not be decoded; the first is %s", s.where.undecodable)
	case s.failed > 0:
		a.Complain("%s could not be decoded; the first is %s", words.Count(s.failed, "record", "records"), s.first)
	default:
		return
	}
	if s.registry.Empty() {
		a.Complain("hint: found no %[1]s topic; add --schemas with a copy of %[1]s-0 or a folder of schemas", registry.Topic)
	}
}

func locate(partition string, offset int64, failure string) string {
	return strings.TrimSpace(fmt.Sprintf("%s offset %d (%s)", partition, offset, failure))
}

func topicOf(partition string) string {
	return partition[:max(strings.LastIndexByte(partition, '-'), 0)]
}

func dumpRecordOf(r *export.Record) report.DumpRecord {
	rec := report.DumpRecord{Frame: r.Origin.Frame, Record: r.Origin.Record, TimestampType: r.TimestampType, Legacy: r.Origin.Legacy}
	decodeRecord(&rec, decoderOf(topicOf(r.Partition)))
	return rec
}
