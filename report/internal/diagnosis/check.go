package diagnosis

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report/internal/page"
)

// Check collects findings for kafsck check. Findings of one code and severity form a group, so that the same fact
// about a hundred partitions is printed once.
type Check struct {
	Paths *page.Paths
	Scope *page.Scope
	Level page.Level

	groups   []*checkGroup
	index    map[checkKey]*checkGroup
	errors   []string
	losses   verdict.Case
	topics   page.TopicTable
	affected int // partitions with more than notes
	notes    []string
	counts   [finding.Loss + 1]int // findings by severity
}

type checkKey struct {
	severity finding.Severity
	code     finding.Code
}

type checkGroup struct {
	key   checkKey
	n     int // findings
	shown []checkItem
}

// checkItem is one finding with the label of its partition.
type checkItem struct {
	label string
	f     finding.Finding
}

// maxShown is how many findings of a group are shown with their evidence; --json has all.
func maxShown(s finding.Severity) int {
	if s == finding.Note {
		return 3
	}
	return 5
}

// Notes adds notes about the inputs.
func (t *Check) Notes(notes []logdir.Note) {
	for _, n := range notes {
		t.notes = append(t.notes, visible.Escape(n.Text))
	}
}

// Errors adds the paths that could not be read.
func (t *Check) Errors(list []logdir.PathError) {
	for _, e := range list {
		t.errors = append(t.errors, visible.Escape(e.Path)+": "+visible.Escape(e.Err.Error()))
	}
}

// Add adds one partition. Only its findings are kept.
func (t *Check) Add(p *incident.Partition) {
	t.Errors(p.Errors)
	t.Findings(page.PartitionLabel(t.Paths, p), p.Findings)
	t.losses.Add(p)
	var codes []string
	for i := range p.Findings {
		if f := &p.Findings[i]; f.Severity > finding.Note {
			codes = append(codes, string(f.Code))
		}
	}
	if len(codes) > 0 {
		t.affected++
		t.topics.Add(p.Topic, p.Name, codes...)
	}
}

// Findings adds the findings of one partition. With an empty label, each names its own partition.
func (t *Check) Findings(label string, list []finding.Finding) {
	for i := range list {
		f := list[i]
		key := checkKey{f.Severity, f.Code}
		g := t.index[key]
		if g == nil {
			if t.index == nil {
				t.index = map[checkKey]*checkGroup{}
			}
			g = &checkGroup{key: key}
			t.index[key] = g
			t.groups = append(t.groups, g)
		}
		g.n++
		t.counts[f.Severity]++
		if len(g.shown) < maxShown(f.Severity) || page.ShowsAll(t.Paths) || page.ShowsDetail(t.Paths) && f.Severity > finding.Note {
			g.shown = append(g.shown, checkItem{cmp.Or(label, visible.Escape(f.At.Partition)), f})
		}
	}
}

// Print writes the headline, the findings, what was checked, and the next command.
func (t *Check) Print(w io.Writer) error {
	slices.SortStableFunc(t.groups, func(a, b *checkGroup) int {
		return cmp.Or(cmp.Compare(b.key.severity, a.key.severity), strings.Compare(string(a.key.code), string(b.key.code)))
	})
	top := slices.Concat(t.verdict(), page.TornHeadline(&t.losses), page.FirstSentences(t.Paths, "NOT READ ", t.errors))
	var lines []string
	for _, g := range t.groups {
		if g.key.severity == finding.Note && t.foldsNotes() {
			continue
		}
		if g.key.severity == finding.Note && !page.ShowsAll(t.Paths) {
			lines = append(lines, g.note()...)
			continue
		}
		lines = append(lines, "")
		lines = append(lines, t.group(g)...)
	}
	lines = append(lines, t.foldedNotes()...)
	bottom := slices.Concat(page.FirstSentences(t.Paths, "note     ", t.notes), []string{""}, t.footer())
	next := page.StepLines(t.Paths, t.Scope, "check")
	lines = slices.Concat(top, lines, bottom, next)
	if page.ShouldFold(t.Paths, t.affected, lines) {
		lines = slices.Concat(top, t.summary(), bottom, page.UnfoldHint(t.Paths, t.topics.Example(), "check"), next)
	}
	return page.Write(w, lines)
}

// summary shows the findings by topic, and one example of each of the worst codes.
func (t *Check) summary() []string {
	out := slices.Concat(t.topics.Lines("FINDINGS"), []string{""})
	var rest [finding.Loss + 1][]string
	for _, g := range t.groups {
		severity, first := g.key.severity, &g.shown[0]
		if severity == finding.Note && t.foldsNotes() {
			continue
		}
		if severity == finding.Note || len(out) > page.ScreenLines {
			rest[severity] = append(rest[severity], fmt.Sprintf("%s × %s", words.Comma(g.n), g.key.code))
			continue
		}
		head := string(g.key.code) + ": "
		if g.n > 1 {
			head = fmt.Sprintf("%s, %s findings, such as ", g.key.code, words.Comma(g.n))
		}
		out = append(out, page.Wrap(fmt.Sprintf("%-*s", checkIndent, severityWords[severity]), head+first.where()+visible.Escape(first.f.Summary))...)
		out = append(out, checkRow(checkIndent, "do", first.f.Next)...)
	}
	for severity, codes := range slices.Backward(rest[:]) {
		if len(codes) > 0 {
			out = append(out, page.Wrap(fmt.Sprintf("%-*s", checkIndent, severityWords[severity]), words.Some(codes, page.FoldedRows))...)
		}
	}
	return slices.Concat(out, t.foldedNotes(), page.LossPointer(&t.losses))
}

// maxListedNotes is the most notes that are listed with their places. A healthy cluster has hundreds.
const maxListedNotes = 12

func (t *Check) foldsNotes() bool {
	return t.counts[finding.Note] > maxListedNotes && !page.ShowsDetail(t.Paths)
}

// foldedNotes names the codes of the notes, if there are too many notes to list.
func (t *Check) foldedNotes() []string {
	if !t.foldsNotes() {
		return nil
	}
	var codes []string
	for _, g := range t.groups {
		if g.key.severity == finding.Note {
			codes = append(codes, string(g.key.code))
		}
	}
	return page.Wrap("note     ", "--full shows "+words.Comma(t.counts[finding.Note])+" notes: "+strings.Join(codes, ", "))
}

// verdict counts the findings, worst first.
func (t *Check) verdict() []string {
	var parts []string
	n := 0
	for s := finding.Loss; s >= finding.Warning; s-- {
		if c := t.counts[s]; c > 0 {
			n += c
			parts = append(parts, map[finding.Severity]string{
				finding.Loss:    words.Count(c, "finding", "findings") + " about lost records",
				finding.Damage:  words.Count(c, "finding", "findings") + " about damage",
				finding.Warning: words.Count(c, "warning", "warnings"),
			}[s])
		}
	}
	notes := t.counts[finding.Note]
	switch {
	case n > 0:
		return page.Wrap("FOUND    ", words.List(parts))
	case len(t.errors) > 0:
		return page.Wrap("", "No problem was found in the files that could be read.")
	case t.losses.TornCopies > 0:
		return nil
	case t.has(finding.RecordsNotDecoded):
		return page.Wrap("", "No problem was found in the records that could be decoded.")
	case t.losses.Class() >= verdict.MaybeLost:
		return page.Wrap("OK?      ", "nothing is damaged, but kafsck loss says "+t.losses.Class().Word()+": "+t.losses.Headline(t.losses.Class()))
	}
	line := "nothing is damaged"
	if t.Level == page.LevelFiles {
		line = "file names, sizes and checkpoint files are correct"
	}
	if notes > 0 && !t.foldsNotes() {
		line += fmt.Sprintf("; %s on harmless details", words.Count(notes, "note", "notes"))
	}
	return page.Wrap("OK       ", line)
}

var severityWords = [...]string{"note", "WARNING", "DAMAGE", "LOSS"}

const checkIndent = 9

// group shows the findings of one code. Text that is the same for all of them is printed once.
func (t *Check) group(g *checkGroup) []string {
	pad := strings.Repeat(" ", checkIndent)
	head := string(g.key.code)
	if g.n > 1 {
		head += fmt.Sprintf(", %s findings", words.Comma(g.n))
	}
	lines := []string{fmt.Sprintf("%-*s%s", checkIndent, severityWords[g.key.severity], head)}
	kafka, next := "", ""
	for i := range g.shown {
		it := &g.shown[i]
		lines = append(lines, page.Wrap(pad, it.where()+visible.Escape(it.f.Summary))...)
		lines = append(lines, it.proof(i > 0, page.ShowsAll(t.Paths), t.Paths.Again("check", "--json"))...)
		if k := narrate.KafkaDoes(&it.f); k != kafka {
			kafka = k
			if i > 0 || g.kafkaDiffers() {
				lines = append(lines, checkRow(checkIndent+2, "Kafka", k)...)
			}
		}
		if it.f.Next != next {
			next = it.f.Next
			if !g.sameAdvice() {
				lines = append(lines, checkRow(checkIndent+2, "do", next)...)
			}
		}
	}
	if rest := g.n - len(g.shown); rest > 0 {
		lines = append(lines, fmt.Sprintf("%s… and %s: %s", pad, words.Comma(rest)+" more", t.Paths.Again("check", "--full")))
	}
	if !g.kafkaDiffers() {
		lines = append(lines, checkRow(checkIndent, "Kafka", kafka)...)
	}
	if g.sameAdvice() {
		lines = append(lines, checkRow(checkIndent, "do", next)...)
	}
	return lines
}

// checkRow is a row with a label in a column of its own.
func checkRow(indent int, label, prose string) []string {
	return page.Wrap(fmt.Sprintf("%*s%-6s ", indent, "", label), visible.Escape(prose))
}

// kafkaDiffers reports whether Kafka reacts differently to the findings shown.
func (g *checkGroup) kafkaDiffers() bool {
	return slices.ContainsFunc(g.shown, func(x checkItem) bool { return narrate.KafkaDoes(&x.f) != narrate.KafkaDoes(&g.shown[0].f) })
}

// sameAdvice reports whether all findings that are shown have the same advice.
func (g *checkGroup) sameAdvice() bool {
	return !slices.ContainsFunc(g.shown, func(x checkItem) bool { return x.f.Next != g.shown[0].f.Next })
}

// where says what a finding is about, with a colon.
func (it *checkItem) where() string {
	where := findingPlace(it.label, &it.f)
	return words.If(where == "", "", where+": ")
}

// findingPlace names what a finding is about: "t-0 on broker 1", either half, or "".
func findingPlace(label string, f *finding.Finding) string {
	return label + words.Prefixed(words.If(label == "", "broker ", " on broker "), visible.Escape(f.At.Broker))
}

// proof prints the place and the evidence of a finding. short prints fewer places, and full prints all. more is
// the command that shows the rest.
func (it *checkItem) proof(short, full bool, more string) []string {
	pad := strings.Repeat(" ", checkIndent+2)
	f := &it.f
	var lines []string
	named := f.At.File == "" || slices.ContainsFunc(f.Evidence, func(e finding.Evidence) bool {
		return isWithin(e.Place.File, f.At.File)
	})
	if !named {
		place := visible.Escape(f.At.File)
		if f.At.Position >= 0 {
			place += fmt.Sprintf(" position %d", f.At.Position)
		}
		if f.At.From >= 0 && f.At.To > f.At.From {
			place += ", " + words.Offsets(f.At.From, f.At.To)
		}
		lines = append(lines, page.Wrap(pad, place)...)
	}
	// List as many places as fit, then the evidence that applies to all of them.
	places, said := splitEvidence(f)
	most := len(places)
	switch {
	case full:
	case short && f.Count <= 1:
		most = 1
	case short:
		most = maxPlacesMore
	case f.Count > maxPlacesShown:
		most = maxPlacesShown
	}
	most = min(most, len(places))
	for i := range places[:most] {
		lines = append(lines, page.Wrap(pad, evidenceProse(&places[i]))...)
	}
	switch {
	case f.Count > most && len(places) > most:
		line := "… and " + words.Comma(f.Count-most) + " more: " + more
		if known := max(len(places), len(f.Places)); f.Count > known {
			line += fmt.Sprintf(" lists %d of the %s", known, words.Comma(f.Count))
		}
		lines = append(lines, pad+line)
	case f.Count > most && most > 1:
		lines = append(lines, pad+"… "+words.Comma(f.Count)+" in all")
	}
	for i := range said {
		lines = append(lines, page.Wrap(pad, evidenceProse(&said[i]))...)
	}
	return lines
}

const (
	maxPlacesShown = 4 // places of the first finding of a group
	maxPlacesMore  = 2 // of each further one
)

// isWithin reports whether a path is dir or lies below it.
func isWithin(file, dir string) bool {
	return file == dir || dir == "." && file != "" || strings.HasPrefix(file, dir+"/")
}

// splitEvidence separates the evidence about single files from statements about all of them.
func splitEvidence(f *finding.Finding) (places, said []finding.Evidence) {
	for _, e := range f.Evidence {
		if len(f.Ranges) > 0 && e.Place.File == "" {
			said = append(said, e)
		} else {
			places = append(places, e)
		}
	}
	return places, said
}

// evidenceProse formats a piece of evidence as a sentence.
func evidenceProse(e *finding.Evidence) string {
	s := visible.Escape(e.Claim)
	switch {
	case e.Want != "" && e.Got != "":
		s += ": expected " + visible.Escape(e.Want) + ", found " + visible.Escape(e.Got)
	case e.Got != "":
		s += ": " + clip(visible.Escape(e.Got))
	case e.Want != "":
		s += ": expected " + visible.Escape(e.Want)
	}
	return s
}

// clip shortens a found value. The start of a damaged line is enough to locate it.
func clip(s string) string {
	most := 200
	if !strings.Contains(s, " ") {
		most = 60 // a value without spaces cannot be wrapped
	}
	if r := []rune(s); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}

// note summarises harmless findings in about one line.
func (g *checkGroup) note() []string {
	first := &g.shown[0]
	if g.n == 1 {
		return page.Wrap(fmt.Sprintf("%-*s", checkIndent, "note"), string(g.key.code)+": "+first.where()+visible.Escape(first.f.Summary)+first.file())
	}
	var where []string
	for i := range g.shown {
		if w := strings.TrimSuffix(g.shown[i].where(), ": "); w != "" && !slices.Contains(where, w) {
			where = append(where, w)
		}
	}
	line := fmt.Sprintf("%s × %s: %s", words.Comma(g.n), g.key.code, strings.Join(where, ", "))
	if g.n > len(g.shown) {
		line += fmt.Sprintf(" and %s more", words.Comma(g.n-len(g.shown)))
	}
	return page.Wrap(fmt.Sprintf("%-*s", checkIndent, "note"), line)
}

// file names the file that a note is about, and how many more there are.
func (x *checkItem) file() string {
	switch {
	case x.f.At.File == "":
		return ""
	case x.f.Count > 1:
		return fmt.Sprintf(" (%s and %d more)", visible.Escape(x.f.At.File), x.f.Count-1)
	}
	return " (" + visible.Escape(x.f.At.File) + ")"
}

// footer states the limits and scope of the check.
func (t *Check) footer() []string {
	var out []string
	if len(t.groups) > 0 {
		out = append(out, fmt.Sprintf("For details on a code, run: kafsck explain %s", t.groups[0].key.code))
	}
	if t.Level != page.LevelFiles && t.Scope.Guessed > 0 && t.Scope.Compared > 0 {
		out = append(out, page.LimitLines(t.Scope)...)
	}
	said := page.ScopeProse(t.Scope) + "; records inside batches were not decoded (--level records)"
	switch t.Level {
	case page.LevelFiles:
		said = fmt.Sprintf("Checked: file names, sizes and checkpoint files of %s, %s, %s and %s. The %s of .log files were not read (--level batches reads them)",
			page.Nodes(t.Scope), words.Count(t.Scope.Partitions, "partition", "partitions"), words.Count(t.Scope.Replicas, "replica", "replicas"),
			words.Count(t.Scope.Segments, "segment", "segments"), words.Count(t.Scope.Bytes, "byte", "bytes")) + page.ManifestClause(t.Scope)
	case page.LevelRecords:
		said = page.ScopeProse(t.Scope) + "; every record decoded"
		if t.undecoded() {
			said += " except those of batches named above"
		}
	}
	return append(out, page.ScopeLine(t.Scope, said))
}

// has reports whether there is a finding of a code.
func (t *Check) has(code finding.Code) bool {
	return slices.ContainsFunc(t.groups, func(g *checkGroup) bool { return g.key.code == code })
}

// undecoded reports whether some batch was not decoded: its CRC is wrong, its records are damaged, or it is too
// large.
func (t *Check) undecoded() bool {
	return slices.ContainsFunc(t.groups, func(g *checkGroup) bool { return check.Has(g.key.code, check.Undecoded) })
}
