package grep

import (
	"context"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/replica/visibility"
	"kafsck/report"
	"kafsck/report/dumptext"
)

// scan is what grep and stats share: the selected logs, one reading of them, and the account of what that has missed.
type scan struct {
	app  *console.App
	opt  *dump.Options
	verb string

	inputs   dump.Inputs
	notes    []logdir.Note
	logs     []*log
	query    search.Query
	where    *dump.RecordFilter
	schemas  *dump.Schemas
	marker   *dump.Marker
	json     *report.JSON // nil for text
	progress *console.Progress

	totals     report.GrepTotals
	markers    int64 // that --first or --last has selected
	unsearched dump.Unsearched
	untested   search.Untested
	changed    input.Changes
}

// open finds the logs, and adds the selectors to a query. The caller must close the scan, even after an error.
func (s *scan) open(ctx context.Context, paths []string, q search.Query) (err error) {
	a, opt := s.app, s.opt
	s.where, err = dump.NewRecordFilter(opt.Selectors, opt.Values)
	if s.where.AsksKeyEffect() {
		err = dump.ErrKeyEffect
	}
	if err != nil {
		return err
	}
	if s.where != nil {
		q.Where = s.where.Condition
	}
	s.query = q
	use := dump.SchemaUse{Shows: dumptext.ValueFormat(opt.Values) == dumptext.ValueSchema, Searches: true, Filter: s.where}
	use.Groups = q.GroupBy != nil && q.GroupBy.NeedsSchemas()
	if s.schemas, err = dump.LoadSchemas(ctx, a, opt.Schemas, paths, use); err != nil {
		return err
	}
	if a.JSON && !a.Quiet {
		s.json = a.JSONWriter(s.verb)
		s.unsearched.JSON = s.json
	}
	s.inputs = dump.Inputs{App: a, Options: opt, Failed: s.failed}
	s.marker = dump.NewMarker(&s.inputs, s.where)
	s.marker.NeedsOutcomes = q.Measures
	if q.GroupBy != nil && q.GroupBy.NeedsTransactions() {
		s.marker.JudgeTransactions()
	}
	var files []dump.LogFile
	files, s.notes = s.inputs.SearchedLogs(ctx, paths, s.schemas)
	for i := range files {
		s.marker.Serve(ctx, &files[i])
	}
	s.logs = groupLogs(ctx, files)
	return nil
}

func (s *scan) close() {
	if s.marker != nil {
		s.marker.Close()
		s.inputs.Close()
	}
}

// factsOf says why consumers may not get a record, given its hits in all copies.
func (s *scan) factsOf(ctx context.Context, same []*hit) visibility.Facts {
	files := make([]*dump.LogFile, len(same))
	for i, h := range same {
		files[i] = h.In.file
	}
	return s.marker.FactsOf(ctx, same[0].Record, files...)
}

// failed reports an input that could not be read to its end.
func (s *scan) failed(path string, err error) {
	s.totals.Errors++
	s.app.Fail(exit.Incomplete)
	s.app.Complain("%s: %s", path, err)
	if s.json != nil {
		s.json.Errors([]logdir.PathError{{Path: path, Err: err}})
	}
}

// reportAbsent names the selected partitions whose directories are missing.
func (s *scan) reportAbsent() {
	if !s.opt.InFolder {
		s.inputs.ReportAbsent()
	}
}

func (s *scan) caveats() (all search.Caveats) {
	for _, l := range s.logs {
		all.Add(l.caveats())
	}
	return all
}

// conclude completes the totals, and sets the exit code to 0 or to that of an incomplete result.
func (s *scan) conclude() {
	for _, e := range s.changed.Failed {
		s.failed(e.Path, e.Err)
	}
	t := &s.totals
	t.Unsearched = s.unsearched.Bytes
	t.Undecoded = s.caveats().Undecoded
	t.Untested = s.untested.Total()
	t.Searched -= t.Untested
	if s.app.Bits != 0 || t.Unsearched > 0 || t.Untested > 0 {
		s.app.Bits = exit.Incomplete // A warning about an unfinished repair has set the code that for grep means no match.
	}
}

func (s *scan) flush() error {
	if buffered, ok := s.app.Stdout.(interface{ Flush() error }); ok {
		return buffered.Flush()
	}
	return nil
}

// finish ends the output, and says what could not be searched.
func (s *scan) finish() error {
	a := s.app
	notes := append(s.notes, s.changed.Notes()...)
	if s.json != nil {
		s.json.Notes(notes)
		s.json.GrepSummary(a.Bits, s.totals)
	}
	err := s.flush() // The warnings come after the result.
	if !a.JSON && !a.Quiet {
		for _, n := range notes {
			a.Complain("note: %s", n.Text)
		}
		if s.markers > 0 {
			a.Complain("note: %s %s; --where '!control' counts only data", words.Count(s.markers, "transaction marker is", "transaction markers are"),
				words.If(s.query.Measures, "among the selected records, but in no sum", "counted but not shown"))
		}
	}
	s.where.ReportKeys(a)
	s.opt.LeftOut.Report(a)
	s.schemas.NoteCaveats(a, s.caveats())
	s.unsearched.Report(a)
	if s.totals.Untested > 0 {
		a.Complain("could not search %s:", words.Records(s.totals.Untested))
		s.schemas.ListFailures(a, s.untested)
	}
	return err
}
