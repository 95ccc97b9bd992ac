package document

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

type table struct {
	ID      string
	Columns []string
	Rows    [][]cell
	Omitted int
}

type cell struct {
	Text   string
	Link   string // an id in the page
	Detail string // shown collapsed
}

func texts(values ...string) []cell {
	row := make([]cell, len(values))
	for i, s := range values {
		row[i].Text = visible.Escape(s)
	}
	return row
}

func newTable(id string, rows [][]cell, columns ...string) table {
	return table{ID: id, Columns: columns, Rows: rows}
}

func (t *table) add(values ...string) []cell {
	t.Rows = append(t.Rows, texts(values...))
	return t.Rows[len(t.Rows)-1]
}

// First returns the table cut to n rows.
func (t table) First(n int) table {
	if len(t.Rows) > n {
		t.Rows, t.Omitted = t.Rows[:n], len(t.Rows)-n
	}
	return t
}

// groupRows has one row for each consumer group that had read missing records of a partition.
func groupRows(name string, p *model.Partition) (rows [][]cell) {
	read, effects := map[string][]model.Loss{}, map[string]string{}
	for _, l := range p.Losses {
		if !l.Counts() {
			continue
		}
		for _, g := range l.Groups {
			l.To = &g.Read
			read[g.Group] = append(read[g.Group], l)
			// The group has one position, which is described relative to the first range.
			effects[g.Group] = cmp.Or(effects[g.Group], sentence(narrate.GroupEffect(&g)))
		}
	}
	for _, group := range slices.Sorted(maps.Keys(read)) {
		ranges := narrate.CountedRanges(read[group])
		rows = append(rows, texts(group, name, ranges.Where(), effects[group]))
	}
	return rows
}

// fillLossTables counts the records that are lost or at risk, by topic and by partition.
func (d *Document) fillLossTables() {
	v := &d.view
	v.Topics = newTable("topics", nil, "Topic", "Lost", "Recoverable", "At risk", "Partitions", "Still held by")
	v.Affected = newTable("partitions", nil, "Partition", "Lost", "Recoverable", "At risk", "Verdict", "Still held by", "Offsets")
	counted := map[string]int{}
	for i, p := range v.Partitions {
		p.ID = fmt.Sprint("p", i)
		counted[p.topic] += max(p.gone.Partitions, p.atRisk.Partitions)
		lost := words.If(p.incomplete && p.gone.Partitions == 0, "?", p.gone.Lost().Cell())
		v.Affected.add(p.Name, lost, p.gone.Recoverable.Cell(), p.atRisk.Lost().Cell(), p.Class.Word(), holders(p.gone, p.atRisk), cmp.Or(strings.Join(p.offsets, "; "), "–"))[0].Link = p.ID
	}
	for _, t := range d.topics.List() {
		if n := counted[t.Name]; n > 0 {
			v.Topics.add(t.Name, t.Gone.Lost().Cell(), t.Gone.Recoverable.Cell(), t.AtRisk.Lost().Cell(), words.Comma(n), holders(t.Gone, t.AtRisk))
		}
	}
	if v.Verdict.AtRisk.Partitions == 0 {
		v.Topics.deleteColumn("At risk")
		v.Affected.deleteColumn("At risk")
	}
}

func (t *table) deleteColumn(name string) {
	i := slices.Index(t.Columns, name)
	t.Columns = slices.Delete(t.Columns, i, i+1)
	for k, row := range t.Rows {
		t.Rows[k] = slices.Delete(row, i, i+1)
	}
}

func holders(gone, atRisk verdict.Totals) string {
	if list := verdict.Union(gone.Holders, atRisk.Holders...); len(list) > 0 {
		return page.Brokers(list)
	}
	return "–"
}

func (d *Document) fillTables(inc *incident.Incident) {
	v := &d.view
	v.Groups = newTable("groups", d.groups, "Group", "Partition", "Had read", "What happens to it")
	v.Records = newTable("records", d.records, "Partition", "Offset", "Time", "Key", "Value")

	d.fillLossTables()

	v.Findings = newTable("findings", nil, "Verdict", "Finding")
	v.Unknown = newTable("unknown", nil, "Open question or limit")
	for _, limit := range v.Limits {
		v.Unknown.add(limit)
	}
	for _, question := range slices.Sorted(maps.Keys(d.unknowns)) {
		v.Unknown.add(question + " (" + words.Some(d.unknowns[question], 5) + ")")
	}
	for _, s := range v.Statements {
		switch s.Class {
		case verdict.NotRead:
			v.Unknown.add("Could not read " + s.Text)
		case verdict.Undetermined:
			v.Unknown.add(words.Capital(s.Text))
		case verdict.Damaged, verdict.Differs, verdict.Warning, verdict.OK:
			v.Findings.add(s.Word, s.Text)[1].Detail = s.Detail
		}
	}

	v.Brokers = newTable("brokers", nil, "Broker", "Log directory", "Partitions", "Cluster")
	for _, b := range inc.Case.Brokers {
		for _, dir := range b.Dirs {
			v.Brokers.add(b.String(), dir.Path, words.Comma(len(dir.Partitions)), b.ClusterID)
		}
	}
}
