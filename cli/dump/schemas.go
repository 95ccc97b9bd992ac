package dump

import (
	"cmp"
	"context"
	"fmt"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/records/export"
	"kafsck/records/query"
	"kafsck/records/registry"
	"kafsck/records/search"
	"kafsck/report/dumptext"
)

// Schemas decodes keys and values for one run, and counts the failures. A nil Schemas decodes nothing.
type Schemas struct {
	registry *registry.Registry
	show     bool            // the output shows decoded values; otherwise only --where needs them
	where    *whereFilter    // nil without --where
	failed   search.Untested // printed records that could not be decoded
	problems []string        // of reading the schemas on demand
}

// SchemaUse says what a run does with the schemas.
type SchemaUse struct {
	Shows    bool // the output has decoded values
	Searches bool // a pattern is also looked for in them
	Groups   bool // records are grouped by a field of them
	Filter   *RecordFilter
}

// LoadSchemas reads the schemas if the output shows decoded values or the filter uses them. A search for a text reads
// them when it meets the first record that has one.
func LoadSchemas(ctx context.Context, a *console.App, named input.FileList, paths []string, use SchemaUse) (s *Schemas, err error) {
	s = &Schemas{show: use.Shows, where: use.Filter}
	if s.where != nil {
		s.where.schemas = s
	}
	isNeeded := use.Shows || use.Groups || (s.where != nil && s.where.NeedsSchemas())
	searches := use.Searches || s.where.searchesText()
	switch {
	case isNeeded || (searches && len(named) > 0):
		s.registry, err = input.Schemas(ctx, a, named, paths)
	case searches:
		s.registry = input.SchemasOnDemand(ctx, a, paths, func(format string, args ...any) {
			s.problems = append(s.problems, fmt.Sprintf(format, args...))
		})
	case len(named) > 0:
		err = exit.Usagef("--schemas has no effect without --value-format schema or a --where on the key or the value")
	}
	return s, err
}

// Shown returns the schemas if the output shows decoded keys and values, and else nil.
func (s *Schemas) Shown() *registry.Registry {
	if s == nil || !s.show {
		return nil
	}
	return s.registry
}

// decode decodes the key and value of a record. It skips the records of internal topics, which
// start with a version number that looks like a schema id.
func (s *Schemas) decode(partition string, r *dumptext.DumpRecord) registry.Record {
	if s == nil || r.Decoded != nil || r.Why != "" {
		return registry.Record{}
	}
	return s.registry.Decode(parse.Topic(partition), r.Record)
}

// attach decodes a record that is about to be written, and returns the reason if that fails.
func (s *Schemas) attach(partition string, r *dumptext.DumpRecord) (failure string) {
	if s == nil || !s.show {
		return ""
	}
	r.Schema = s.decode(partition, r)
	r.Schema = r.NeededSchemas()
	if failure = r.Schema.Failure(); failure != "" {
		s.failed.Add(cmp.Or(r.Schema.Value.Cause(), r.Schema.Key.Cause()), query.Place{Partition: partition}, r.Offset, r.Schema)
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

// Report prints the number of records that could not be decoded, by cause. The result is incomplete
// only if --where needed their fields. Otherwise the output still contains their stored bytes.
func (s *Schemas) Report(a *console.App) {
	if s == nil {
		return
	}
	failures := s.failed
	if s.Unsearched() > 0 {
		failures = s.where.doubts.Untested
		a.Fail(exit.Incomplete)
		a.Complain("%s may have missed records, because it could not look into %s:", s.where.flag, words.Records(failures.Total()))
	} else if len(failures) > 0 {
		a.Complain("%s could not be decoded:", words.Records(failures.Total()))
	}
	s.ListFailures(a, failures)
	if s.where != nil {
		s.NoteCaveats(a, s.where.doubts.Caveats)
	}
}

// NoteCaveats says how many records lacked something that a filter could have used. That does not make its result incomplete:
// the user has not asked for their decoded form, and no reader knows a time that was never stored.
func (s *Schemas) NoteCaveats(a *console.App, c search.Caveats) {
	if a.Quiet {
		c = search.Caveats{NoTime: c.NoTime, NoEpoch: c.NoEpoch} // A quiet export must not lack these records without a word.
	}
	remedy := "--value-format schema says why"
	if c.Undecoded > c.OtherFraming {
		for _, problem := range s.problems {
			a.Complain("%s", problem)
		}
		if s.registry.Empty() {
			remedy = "add --schemas with a copy of " + registry.Topic + "-0 or a folder of schemas"
		}
	}
	for _, note := range c.Notes(remedy) {
		a.Complain("note: %s", note)
	}
}

// ListFailures prints a line for each cause why records could not be decoded.
func (s *Schemas) ListFailures(a *console.App, failures search.Untested) {
	for _, f := range failures {
		a.Complain("  %s with %s; the first is at %s", words.Comma(f.Count), f.Cause, f.First)
	}
	if failures.With(registry.CauseUnknownSchema) != nil && s.registry.Empty() {
		a.Complain("hint: found no %[1]s topic; add --schemas with a copy of %[1]s-0 or a folder of schemas", registry.Topic)
	}
}

// Unsearched returns the number of records whose key or value --where needed but could not decode.
func (s *Schemas) Unsearched() int64 {
	if s == nil || s.where == nil {
		return 0
	}
	return s.where.doubts.Untested.Total()
}

// logAt tells a search how to decode the records of a file whose records have the given format.
func (s *Schemas) logAt(at query.Place, decoder Kind) search.Log {
	log := search.Log{At: at, Topic: parse.Topic(at.Partition), Metadata: decoder == kindMetadata, Internal: topicDecoders[decoder]}
	if s != nil {
		log.Schemas = s.registry
		log.ShowsDecoded = s.show
	}
	return log
}

func dumpRecordOf(r *export.Record) dumptext.DumpRecord {
	rec := dumptext.DumpRecord{Frame: r.Origin.Frame, Record: r.Origin.Record, TimestampType: r.TimestampType, Legacy: r.Origin.Legacy}
	decodeRecord(&rec, decoderOf(parse.Topic(r.Partition)))
	return rec
}
