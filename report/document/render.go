package document

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"slices"
	"strings"
	texttemplate "text/template"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

var (
	//go:embed page.html.tmpl
	pageTemplate string
	//go:embed page.css
	style string
	//go:embed page.js
	script string
	//go:embed ticket.md.tmpl
	ticketTemplate string
)

// Budgets in bytes for the details of partitions, worst first. They keep a page small enough to
// mail and a ticket small enough to paste.
const (
	pageCharts     = 7500 << 10
	pageEvidence   = 600 << 10
	ticketEvidence = 20 << 10
)

// The maximum number of paragraphs for topic owners.
const (
	pageNotices   = 500
	ticketNotices = 20
)

// HTML writes the report as one page that loads nothing else.
func (d *Document) HTML(w io.Writer) error {
	hash := sha256.Sum256([]byte(script))
	t := template.Must(template.New("").Funcs(template.FuncMap{
		"text": visible.Escape, "capital": words.Capital, "comma": words.Comma[int],
		"tone": func(h narrate.Headline) string {
			return words.If(h.Level <= narrate.LevelOK, "good", words.If(h.Class >= verdict.Damaged, "bad", "warn"))
		},
		"style":      func() template.CSS { return template.CSS(style) },
		"script":     func() template.JS { return template.JS(script) },
		"scriptHash": func() string { return base64.StdEncoding.EncodeToString(hash[:]) },
	}).Parse(pageTemplate))
	out := bufio.NewWriter(w)
	return cmp.Or(t.Execute(out, d.layout(pageCharts, pageEvidence, pageNotices)), out.Flush())
}

// Markdown writes the report without pictures and with short tables.
func (d *Document) Markdown(w io.Writer) error {
	t := texttemplate.Must(texttemplate.New("").Funcs(texttemplate.FuncMap{
		"text": escapeMarkdown, "code": visible.Escape, "number": func(index int) int { return index + 1 }, "comma": words.Comma[int],
	}).Parse(ticketTemplate))
	out := bufio.NewWriter(w)
	return cmp.Or(t.Execute(out, d.layout(0, ticketEvidence, ticketNotices)), out.Flush())
}

// layout is a view plus how many partitions get a chart and evidence, and how many topics get a paragraph.
type layout struct {
	*view
	Drawn, Proven, Notified int
}

// Title names the kind of document.
func (l layout) Title() string {
	return words.If(l.Postmortem, "Kafka postmortem", "Kafka data report")
}

// Opening returns the answers with which the Markdown begins. The prevention follows what happened and what was lost.
// The page has it after all answers, because they must fit on its first screen.
func (l layout) Opening() []answer {
	if len(l.Prevention) == 0 {
		return l.Answers
	}
	return slices.Insert(slices.Clone(l.Answers), 2, answer{Question: whatWouldHavePrevented, Text: l.Prevention})
}

// LastSteps returns the steps with which the report ends. Later steps have only a name, which several can share.
func (l layout) LastSteps() steps.List {
	return slices.CompactFunc(slices.Clone(lists.Last(l.Answers).Steps), func(a, b steps.Step) bool { return a.IsLater && b.IsLater && a.Text == b.Text })
}

// NoticeTitle is the heading of the paragraphs to forward.
func (l layout) NoticeTitle() string {
	return words.If(l.Postmortem, "What each application has to know", "For the owner of each topic")
}

// layout fits the report to the byte budgets. The evidence also gets any budget that the charts do not use.
func (d *Document) layout(charts, evidence, notices int) layout {
	const partitionMarkup, shapeMarkup, lineMarkup = 200, 64, 20
	l := layout{view: &d.view, Notified: min(len(d.view.Notices), notices)}
	for _, n := range l.Notices[:l.Notified] {
		charts -= lineMarkup + len(n.Topic) + len(n.Text)
	}
	for ; l.Drawn < len(l.Partitions) && charts > 0; l.Drawn++ {
		p := l.Partitions[l.Drawn]
		if charts -= partitionMarkup + len(p.Name) + len(p.Headline); p.Chart != nil {
			charts -= shapeMarkup * (len(p.Chart.Boxes) + len(p.Chart.Labels))
		}
	}
	for evidence += max(charts, 0); l.Proven < cmp.Or(l.Drawn, len(l.Partitions)) && evidence > 0; l.Proven++ {
		p := l.Partitions[l.Proven]
		evidence -= len(p.Headline)
		for _, line := range p.Evidence {
			evidence -= lineMarkup + len(line.Label) + len(line.Text)
		}
	}
	return l
}

// escapeMarkdown keeps a name from becoming markup, a link or a table cell.
func escapeMarkdown(s string) string {
	var b strings.Builder
	s = visible.Escape(s)
	for i, r := range s {
		if strings.ContainsRune("\\`*_[]<>|&#~@$", r) || strings.HasPrefix(s[i:], "://") || r == '.' && strings.HasSuffix(s[:i], "www") {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
