// Package grep is the engine of kafsck grep. It searches all copies of each partition with package search, and merges
// their matches by offset.
package grep

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/quietterm"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/pattern"
	"kafsck/records/registry"
	"kafsck/records/search"
	"kafsck/report"
	"kafsck/report/dumptext"
)

// Options are the pattern and the flags of kafsck grep.
type Options struct {
	dump.Options // the selectors and the format of values
	Patterns     []string
	PatternFiles []string
	Fixed        bool
	IgnoreCase   bool
	Words        bool
	Invert       bool
	Count        bool
	MaxCount     int64 // negative for no limit
}

// noMatch is the exit code of a complete search that has found nothing.
const noMatch = 1

// run is one search.
type run struct {
	app        *console.App
	opt        *Options
	pattern    *pattern.Pattern
	where      *dump.RecordFilter
	marker     *dump.Marker
	json       *report.JSON // nil for text
	text       dumptext.MatchText
	onTerminal bool
	line       []byte
	progress   *console.Progress

	totals     report.GrepTotals
	markers    int64 // that --first or --last has selected
	unsearched dump.Unsearched
	untested   search.Untested
	caveats    search.Caveats
	changed    input.Changes
}

// Run searches the paths, and sets the exit code as grep does.
func Run(ctx context.Context, a *console.App, paths []string, opt *Options) error {
	alternatives, err := opt.readPatterns(a)
	if err != nil {
		return err
	}
	p, err := opt.compile(alternatives)
	if err != nil {
		return err
	}
	q := search.Query{Pattern: p, Invert: opt.Invert}
	if p.IsEmpty() && !opt.Invert && opt.Limit() > 0 {
		q.Pattern = nil // The selectors alone choose, so markers count as they do for dump and export.
	}
	where, err := dump.NewRecordFilter(opt.Selectors, opt.Values)
	if where.AsksKeyEffect() {
		err = dump.ErrKeyEffect
	}
	if err != nil {
		return err
	}
	if where != nil {
		q.Where = where.Condition
	}
	values := dumptext.ValueFormat(opt.Values)
	schemas, err := dump.LoadSchemas(ctx, a, opt.Schemas, paths, dump.SchemaUse{Shows: values == dumptext.ValueSchema, Searches: true, Filter: where})
	if err != nil {
		return err
	}
	g := &run{app: a, opt: opt, pattern: p, where: where, onTerminal: console.IsTerminal(a.RawOut)}
	g.text = dumptext.MatchText{Finder: p, Values: values, Colour: g.onTerminal && allowsColour(), Shorten: g.onTerminal && !opt.Full}
	if a.JSON && !a.Quiet {
		g.json = a.JSONWriter("grep")
		g.unsearched.JSON = g.json
	}
	in := dump.Inputs{App: a, Options: &opt.Options, Failed: g.failed}
	defer in.Close()
	g.marker = dump.NewMarker(&in, where)
	defer g.marker.Close()
	files, notes := in.SearchedLogs(ctx, paths, schemas)
	for i := range files {
		g.marker.Serve(ctx, &files[i])
	}
	logs := groupLogs(files)
	if err := g.printMatches(ctx, search.New(q), logs); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	for _, l := range logs {
		g.caveats.Add(l.caveats())
	}
	if g.totals.Matches == 0 && opt.MaxCount != 0 && !opt.InFolder { // only "no match" is a claim about all partitions
		in.ReportAbsent()
	}
	return g.finish(schemas, notes)
}

func allowsColour() bool { return os.Getenv("NO_COLOR") == "" && quietterm.Term() != "dumb" }

func (g *run) printMatches(ctx context.Context, s *search.Search, logs []*log) error {
	if g.opt.MaxCount == 0 {
		return nil
	}
	for l, same := range g.records(ctx, s, logs) {
		if first := same[0]; first.Legacy == nil && first.Frame.Batch.Attributes.Control() {
			g.markers++
			continue
		}
		g.totals.Matches++
		g.where.Shown(same[0].Key)
		if g.app.Quiet {
			break
		}
		if !g.opt.Count {
			if err := g.print(ctx, l, same); err != nil {
				return fmt.Errorf("writing the result: %w", err)
			}
		}
		if g.totals.Matches == g.opt.MaxCount {
			break
		}
	}
	return nil
}

// print writes the line of a record, given its hits in all copies.
func (g *run) print(ctx context.Context, l *log, same []*hit) error {
	first := same[0]
	rec := g.decode(first)
	var files []*dump.LogFile
	for _, h := range same {
		files = append(files, h.In.file)
	}
	rec.Visibility = g.marker.FactsOf(ctx, first.Record, files...)
	var brokers []model.BrokerRef
	var names []string
	for _, h := range same {
		if b := h.In.copy.broker; b != nil && !slices.Contains(brokers, *b) {
			brokers = append(brokers, *b)
			names = append(names, b.Name+words.When(h.In.copy.aside != "", " ("+h.In.copy.aside+")"))
		}
	}
	if g.json != nil {
		g.json.Record(first.In.file.Heading, &rec, g.text.Values, brokers)
		return g.json.Err()
	}
	noun := words.Plural(len(names), "broker ", "brokers ")
	if !slices.ContainsFunc(brokers, func(b model.BrokerRef) bool { return b.Known }) {
		noun = "in " // A copy without a broker id has only its folder's name.
	}
	g.line = g.text.Append(g.line[:0], l.name, words.Prefixed(noun, strings.Join(names, ",")), &rec, first.Fault)
	if _, err := g.app.Stdout.Write(g.line); err != nil || !g.onTerminal {
		return err
	}
	return g.flush() // The next match may be minutes away.
}

// decode returns a record as it is shown. Unless the user has chosen a format, a key or value with a schema is shown decoded,
// except where that would hide the match.
func (g *run) decode(h *hit) dumptext.DumpRecord {
	isAuto := g.text.Values == dumptext.ValueAuto
	rec := h.In.file.Decode(h.Record, isAuto || h.In.file.ShowsDecoded, g.opt.IsForPeople(g.app))
	if !isAuto {
		return rec
	}
	showsStored := func(stored []byte, v *registry.Value) bool {
		return v == nil || v.Failed() || (g.pattern.Match(stored) && !g.pattern.Match(v.JSON()))
	}
	if showsStored(rec.Key, rec.Schema.Key) {
		rec.Schema.Key = nil
	}
	if showsStored(rec.Value, rec.Schema.Value) {
		rec.Schema.Value = nil
	}
	return rec
}

func (g *run) flush() error {
	if buffered, ok := g.app.Stdout.(interface{ Flush() error }); ok {
		return buffered.Flush()
	}
	return nil
}

// failed reports an input that could not be read to its end.
func (g *run) failed(path string, err error) {
	g.totals.Errors++
	g.app.Fail(exit.Incomplete)
	g.app.Complain("%s: %s", path, err)
	if g.json != nil {
		g.json.Errors([]logdir.PathError{{Path: path, Err: err}})
	}
}

// finish says what could not be searched, and ends the output.
func (g *run) finish(schemas *dump.Schemas, notes []logdir.Note) error {
	a := g.app
	totals := &g.totals
	for _, e := range g.changed.Failed {
		g.failed(e.Path, e.Err)
	}
	totals.Unsearched = g.unsearched.Bytes
	totals.Undecoded = g.caveats.Undecoded
	totals.Untested = g.untested.Total()
	totals.Searched -= totals.Untested
	switch {
	case a.Bits != 0 || totals.Unsearched > 0 || totals.Untested > 0:
		a.Bits = exit.Incomplete // A warning about an unfinished repair has set the code that here means no match.
	case totals.Matches == 0:
		a.Bits = noMatch
	}
	notes = append(notes, g.changed.Notes()...)
	if g.json != nil {
		g.json.Notes(notes)
		g.json.GrepSummary(a.Bits, *totals)
	} else if g.opt.Count {
		fmt.Fprintln(a.Output(), totals.Matches)
	}
	err := g.flush() // The warnings come after the result.
	if !a.JSON && !a.Quiet {
		for _, n := range notes {
			a.Complain("note: %s", n.Text)
		}
		if g.markers > 0 {
			a.Complain("note: %s counted but not shown; --where '!control' counts only data", words.Count(g.markers, "transaction marker is", "transaction markers are"))
		}
		hasEscapedBar := slices.ContainsFunc(g.opt.Patterns, func(p string) bool { return strings.Contains(p, `\|`) })
		if totals.Matches == 0 && !g.opt.Fixed && hasEscapedBar {
			a.Complain(`hint: as in grep -E, | separates alternatives, and \| is the character itself`)
		}
	}
	g.where.ReportKeys(a)
	g.opt.LeftOut.Report(a)
	schemas.NoteCaveats(a, g.caveats)
	if g.opt.Words && totals.Undecoded > 0 && !a.Quiet {
		a.Complain("warning: -w can miss a word in those records, because the length that is stored before a text may look like a letter; search without -w too")
	}
	g.unsearched.Report(a)
	if totals.Untested > 0 {
		a.Complain("could not search %s:", words.Records(totals.Untested))
		schemas.ListFailures(a, g.untested)
	}
	return err
}
