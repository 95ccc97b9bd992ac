// Package grep is the engine of kafsck grep and kafsck stats. It searches all copies of each partition with package search,
// and merges their matches by offset.
package grep

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/quietterm"
	"kafsck/internal/words"
	"kafsck/records/pattern"
	"kafsck/records/registry"
	"kafsck/records/search"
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

// run is one search for a pattern.
type run struct {
	*scan
	flags      *Options
	pattern    *pattern.Pattern
	text       dumptext.MatchText
	onTerminal bool
	line       []byte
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
	g := &run{scan: &scan{app: a, opt: &opt.Options, verb: "grep"}, flags: opt, pattern: p, onTerminal: console.IsTerminal(a.RawOut)}
	g.text = dumptext.MatchText{Finder: p, Values: dumptext.ValueFormat(opt.Values), Colour: g.onTerminal && allowsColour(), Shorten: g.onTerminal && !opt.Full}
	defer g.close()
	if err := g.open(ctx, paths, q); err != nil {
		return err
	}
	if err := g.printMatches(ctx); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if g.totals.Matches == 0 && opt.MaxCount != 0 { // only "no match" is a claim about all partitions
		g.reportAbsent()
	}
	g.conclude()
	if a.Bits == 0 && g.totals.Matches == 0 {
		a.Bits = noMatch
	}
	if g.json == nil && opt.Count {
		fmt.Fprintln(a.Output(), g.totals.Matches)
	}
	defer g.adviseOnPattern()
	return g.finish()
}

func allowsColour() bool { return os.Getenv("NO_COLOR") == "" && quietterm.Term() != "dumb" }

func (g *run) printMatches(ctx context.Context) error {
	if g.flags.MaxCount == 0 {
		return nil
	}
	for l, same := range g.records(ctx) {
		if same[0].IsControl() {
			g.markers++
			continue
		}
		g.totals.Matches++
		g.where.Shown(same[0].Key)
		if g.app.Quiet {
			break
		}
		if !g.flags.Count {
			if err := g.print(ctx, l, same); err != nil {
				return fmt.Errorf("writing the result: %w", err)
			}
		}
		if g.totals.Matches == g.flags.MaxCount {
			break
		}
	}
	return nil
}

// print writes the line of a record, given its hits in all copies.
func (g *run) print(ctx context.Context, l *log, same []*hit) error {
	first := same[0]
	rec := g.decode(first)
	rec.Visibility = g.factsOf(ctx, same)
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

// adviseOnPattern says why the pattern may have missed records.
func (g *run) adviseOnPattern() {
	a := g.app
	if a.Quiet {
		return
	}
	hasEscapedBar := !g.flags.Fixed && slices.ContainsFunc(g.flags.Patterns, func(p string) bool { return strings.Contains(p, `\|`) })
	if g.totals.Matches == 0 && hasEscapedBar && !a.JSON {
		a.Complain(`hint: as in grep -E, | separates alternatives, and \| is the character itself`)
	}
	if g.flags.Words && g.totals.Undecoded > 0 {
		a.Complain("warning: -w can miss a word in the records that were not decoded, because the length that is stored before a text may look like a letter; search without -w too")
	}
}
